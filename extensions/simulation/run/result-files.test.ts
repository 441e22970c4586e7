// Only a valid run is green in JUnit, SARIF and the job's summary.
import { expect, test } from "vitest";
import { cases } from "../../../test/testing/cases.js";
import { resultsOf } from "../../../cli/testing/result-files.js";
import "../../../system/extension.js";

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
