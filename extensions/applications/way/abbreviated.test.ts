// How a story and a diagram shorten a statement.
import { expect, test } from "vitest";
import { abbreviated } from "./way.js";

test.each([
  ["a short statement stays whole", "DELETE FROM jobs WHERE id = ?", "DELETE FROM jobs WHERE id = ?"],
  [
    "the name of a long function is not cut",
    "SELECT a_library_with_a_long_name_finish_job(?)",
    "SELECT a_library_with_a_long_name_finish_job …",
  ],
  [
    "a function that gives rows is named, and not its columns",
    "SELECT id, status, task_name, args FROM some_library_fetch_job_v2(?)",
    "SELECT … FROM some_library_fetch_job_v2 …",
  ],
  [
    "a statement that begins with WITH is named by its write",
    "WITH next AS (SELECT id FROM waiting LIMIT ? FOR UPDATE SKIP LOCKED), taken AS (UPDATE jobs SET state = ?) SELECT ?",
    "WITH … UPDATE jobs …",
  ],
])("%s", (_, statement, expected) => {
  expect(abbreviated(statement, 34)).toBe(expected);
});
