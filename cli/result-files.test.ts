// A command that is refused is not green in JUnit, SARIF and the job's summary.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith, perform } from "./testing/perform.js";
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

test("a result without a file has a location, whose path begins at the root of the repository", async () => {
  const { cwd } = folderWith({ ".git": "", "back end/minos.yaml": "system: store" });
  const folder = join(cwd, "back end");

  await perform(["run", "--sarif", "s.sarif", "--no-such-option"], folder);

  const location = { physicalLocation: { artifactLocation: { uri: "back%20end/minos.yaml" } } };
  const sarif: unknown = JSON.parse(readFileSync(join(folder, "s.sarif"), "utf8"));
  expect(sarif).toMatchObject({ runs: [{ results: [{ locations: [location] }] }] });
});
