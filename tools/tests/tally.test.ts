import { expect, test } from "vitest";
import { isGreen, summaryOf, sumOf, tallyOfCheck, tallyOfPaths } from "./tally.js";

test("the summary names the skips and the owner of each failure, gives each part's time, and ends with the counts", () => {
  const results = [
    { part: "checks", tookMs: 31_200, ...sumOf([tallyOfCheck("types", true), tallyOfCheck("lint", false)]) },
    { part: "real", tookMs: 5_000, ...tallyOfCheck("extensions/jobs/a.e2e.test.ts: runs", false) },
    { part: "unit", tookMs: 99_900, passed: 7, failed: [], skipped: ["a.test.ts: needs etcd", "a.test.ts: too"] },
  ];
  expect(summaryOf(results, 101_000)).toBe(`
Skipped:
  a.test.ts: needs etcd (and 1 more)

Failed in base:
  lint

Failed in extensions/jobs:
  extensions/jobs/a.e2e.test.ts: runs

checks          31 s   1 passed, 1 failed, 0 skipped
real             5 s   0 passed, 1 failed, 0 skipped
unit           100 s   7 passed, 0 failed, 2 skipped
in all         101 s
8 passed, 2 failed, 2 skipped`);
});

test("a run is green only if a test passed and none failed", () => {
  const good = tallyOfCheck("a", true);
  const bad = tallyOfCheck("b", false);
  const onlySkips = { passed: 0, failed: [], skipped: ["c"] };
  expect([[good], [good, onlySkips], [good, bad], [onlySkips], []].map((some) => isGreen(sumOf(some)))).toEqual([
    true,
    true,
    false,
    false,
    false,
  ]);
});

test("a path that was asked for fails if none of its files ran", () => {
  const ran = { passed: 1, failed: [], skipped: [], tookMsByFile: { "cli/check.test.ts": 7 } };
  const { failed } = tallyOfPaths(["cli/", "./cli/check.test.ts", "cl", "cli/a.local.test.ts"], [ran]);
  expect(failed.map((line) => line.split(" ")[0])).toEqual(["cl", "cli/a.local.test.ts"]);
});
