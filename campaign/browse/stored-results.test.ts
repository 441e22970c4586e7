// Tests the sentence about a folder of results. cli/report-results.test.ts tests how the folder is read.
import { expect, test } from "vitest";
import { describeResults, type StoredRow } from "./stored-results.js";

test("several runs with a violation are counted in the plural", () => {
  const runs = [1, 1, 1, 0].map((code) => ({ exit_code: code }) as StoredRow);

  expect(describeResults({ folder: "results", runs, finds: [], batches: [] })).toBe(
    "4 stored runs: 3 violations, 1 valid",
  );
});
