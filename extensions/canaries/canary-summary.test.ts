// Tests the summary of a campaign's canary.
import { expect, test } from "vitest";
import { canaryKinds, type CanaryName } from "./kinds.js";
import { resultOf } from "../../campaign/testing/records.js";
import {
  canaryExitCode,
  canaryLines,
  canaryResult,
  canaryViolationLines,
  summariseCanary,
  type CanaryResult,
} from "./canary-summary.js";

test("a missed or never injected canary is reported and makes the campaign unknown", () => {
  const outcome = (canary: CanaryName, falsified: number, caught: boolean): CanaryResult => {
    const { meaning, oneIn } = canaryKinds[canary];
    const caughtBy = caught ? "linearizability" : null;
    const counts = { one_in: oneIn, opportunities: 9, falsified, caught, caught_by: caughtBy, staleness: null };
    return { canary, outcome: { canary, meaning, ...counts }, exit_code: caught ? 1 : 0, report: null };
  };
  const all = summariseCanary([outcome("stale-read", 3, true)], []);
  expect(canaryExitCode(all)).toBe(0);
  const some = summariseCanary(
    [
      outcome("stale-read", 3, true),
      outcome("late-put", 2, false),
      outcome("swapped-replies", 0, false),
      { canary: "forked-cas", outcome: null, exit_code: 255, report: null },
      { ...outcome("dropped-put", 0, false), broken: "interrupted" },
      { ...outcome("failed-but-applied", 1, true), broken: "interrupted" },
    ],
    [],
  );
  expect(some).toMatchObject({
    caught: 2,
    of: 6,
    missed: ["late-put"],
    not_injected: ["swapped-replies"],
    not_finished: ["forked-cas", "dropped-put"],
  });
  expect(canaryExitCode(some)).toBe(2);
  expect(canaryLines(some).map(({ text }) => text.split(/[:;]/)[0])).toEqual([
    "2 of 6 canaries caught",
    "MISSED late-put",
    "NOT INJECTED swapped-replies",
    "NOT FINISHED forked-cas",
    "NOT FINISHED dropped-put",
  ]);
  expect(canaryLines(some)[0]?.text).toContain("the canary did not finish: 2 of its runs are incomplete");
});

test.each([
  [10, "at least 90 % from 10 ms of staleness on"],
  [null, "under 90 % at every staleness"],
])("reports the detectable staleness and the number of stale reads: %s", (smallest, message) => {
  const bins = [
    { from_ms: 5, falsified: 3, caught: 1 },
    { from_ms: 10, falsified: 9, caught: 8 },
  ];
  const staleness = { bins, smallest_caught_ms: smallest };
  const outcome = {
    canary: "stale-read",
    meaning: "",
    one_in: 20,
    opportunities: 9,
    falsified: 12,
    caught: true,
  } as const;
  const result = { canary: "stale-read", exit_code: 1, report: null } as const;
  const canaries = summariseCanary(
    [{ ...result, outcome: { ...outcome, caught_by: "linearizability", staleness } }],
    [],
  );
  const counts = "1 of 1 canaries caught; 9 of 12 stale reads are caught on their own";
  expect(canaryLines(canaries)[0]?.text).toBe(`${counts}, ${message}`);
  expect(canaries.smallest_staleness_caught_ms).toBe(smallest);
});

test.for([
  ["a crash in the run of a canary is a violation of the campaign", "crash", 3, undefined, 1],
  ["a stale read in a run that has falsified nothing is a violation of the campaign", "linearizable", 0, undefined, 1],
  ["a stale read beside falsified answers is what the canary is for", "linearizable", 3, undefined, 0],
  ["an accepted crash in the run of a canary fails nothing", "crash", 3, { title: "t", link: "", isAccepted: true }, 0],
] as const)("%s", ([, checker, falsified, known, exitCode]) => {
  const violations = [{ class: "c", checker, fingerprint: "", message: "why", ...(known && { known }) }];
  const canary = { canary: "stale-read", falsified, caught: falsified > 0 };
  const run = resultOf(1, { violations, canary });

  const summary = summariseCanary([canaryResult("stale-read", run)], []);

  expect(canaryExitCode(summary)).toBe(exitCode);
  expect(canaryViolationLines(summary).some(({ text }) => text === "c: why")).toBe(exitCode === 1);
});
