// No fault begins before one id has gone all the way.
import { expect, test } from "vitest";
import { onLocalNode, projectOf } from "../../../test/verdicts/project.js";

test("an application that drops the path of its address gets no fault, and is told that Minos refused its calls", async () => {
  const project = projectOf("local");

  await project.minos(
    onLocalNode("run", "joins_url", "--nemesis outside-failures --time-limit 10s --recovery-bound 2s"),
  );

  const { unknown, summary } = project.verdict();
  expect(unknown[0]?.message, summary).toMatch(/no fault began: Minos refused \d+ calls.*lacked the random path/);
});
