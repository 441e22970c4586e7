// When a hunt ends its runs, and what a run counts as that was cut off. budget.local.test.ts has the processes.
import { expect, test } from "vitest";
import { kindOfRun } from "../batch/account.js";
import { resultOf, unknownFor } from "../testing/records.js";
import { endOfHunt, withLateness } from "./budget.js";

const shortestRunMs = 30_000;

test.for([60_000, 120_000, 480_000, 8 * 3_600_000])(
  "with a budget of %i ms, the last run is killed within a tenth more",
  (budgetMs) => {
    const { plannedMs, interruptMs, killMs } = endOfHunt(budgetMs, shortestRunMs);

    expect(plannedMs).toBeGreaterThan(shortestRunMs);
    expect(interruptMs - plannedMs).toBeGreaterThanOrEqual(15_000);
    expect(killMs - interruptMs).toBeGreaterThanOrEqual(5_000);
    expect(1.1 * budgetMs - killMs).toBeGreaterThanOrEqual(3_000);
  },
);

test("a budget that is shorter than any run lets the first run finish, and still ends one that is stuck", () => {
  expect(endOfHunt(5_000, shortestRunMs)).toEqual({
    plannedMs: 5_000,
    verdictMs: 105_000,
    interruptMs: 120_000,
    killMs: 125_000,
  });
});

const cutOffAfter = (durationMs: number) => unknownFor("interrupted", { cut_off: "stuck", duration_ms: durationMs });

test.for([
  ["a run that was a little late says nothing", cutOffAfter(80_000), "inconclusive"],
  ["a run that was stuck for minutes keeps the hunt from passing", cutOffAfter(300_000), "unjudged"],
  [
    "a late run whose history nobody has judged keeps the hunt from passing",
    { ...cutOffAfter(80_000), error: { code: "killed", message: "" } },
    "unjudged",
  ],
  ["a run with a violation is a violation, however late", resultOf(1, { duration_ms: 300_000 }), "violation"],
] as const)("%s", ([, run, kind]) => {
  expect(kindOfRun(withLateness(run, 60_000, 30_000))).toBe(kind);
});
