// Only a valid run is green in JUnit, SARIF and the job's summary.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { cases } from "../test/testing/cases.js";
import { folderWith } from "./testing/perform.js";
import "../system/extension.js";

const green = '<testsuites><testsuite failures="0" errors="0"/></testsuites>';

async function resultsOf(command: string, args: string) {
  const { cwd, minos } = folderWith({ "j.xml": green, "plan.yaml": "requirements: { completed_operations: 9999 }" });
  vi.stubEnv("GITHUB_STEP_SUMMARY", join(cwd, "summary.md"));
  onTestFinished(() => void vi.unstubAllEnvs());
  const { code } = await minos(command, "--junit", "j.xml", "--sarif", "new/s.sarif", ...args.split(" "));
  const [junit, sarif, summary] = ["j.xml", "new/s.sarif", "summary.md"].map((name) =>
    readFileSync(join(cwd, name), "utf8"),
  );
  return { code, junit, sarif, summary };
}

const short = "--on simulation --nodes 3 --keys 1 --time-limit 1s --rate 50 --seed 1 --nemesis none";

const verdicts = [
  ["an unknown verdict", `${short} --plan plan.yaml`, 2, 'failures="0" errors="1"', "unknown"],
  ["a violation", `${short} --mutant M15 --time-limit 2s --rate 200`, 1, 'failures="1" errors="0"', "VIOLATION"],
  ["a valid run", short, 0, 'failures="0" errors="0"', "valid"],
] as const;

test.each(verdicts.slice(0, cases(3, 1)))("%s shows as such in each file", async (_, args, exitCode, counts, label) => {
  const { code, junit, sarif, summary } = await resultsOf("run", args);
  expect([code, junit]).toEqual([exitCode, expect.stringContaining(`tests="1" ${counts}`)]);
  expect(sarif?.includes('"level": "error"')).toBe(exitCode !== 0);
  expect(summary).toMatch(new RegExp(`^### minos run\\n\\n\`+text\\n. ${label}`, "i"));
});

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
