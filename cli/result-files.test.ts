// A command that is refused is not green in JUnit, SARIF and the job's summary.
import { expect, test } from "vitest";
import { resultsOf } from "./testing/result-files.js";
import "../system/extension.js";

test.each([
  ["run", "--no-such-option", "unknown option"],
  ["run", "--plan plan.yaml --require-system", "no system to test was given"],
  ["campaign", "--seed 1..2 --require-system", "no system to test was given"],
  ["ci", "--only a", "has no regressions"],
])("minos %s %s replaces green files with its error", async (command, args, message) => {
  const { code, junit, sarif, summary } = await resultsOf(command, args);
  expect([code, junit]).toEqual([254, expect.stringContaining('failures="0" errors="1"')]);
  expect(sarif).toMatch(/"executionSuccessful": false[^]*"level": "error"/);
  for (const text of [junit, sarif, summary]) expect(text).toContain(message);
});
