// To which trial a failure is attributed. The plan has one earlier trial and a loop, and a trial begins every 10 s.
import { expect, test } from "vitest";
import type { RunSummary, SeenViolation } from "../../batch/run-summary.js";
import { countTrials, describeLacking } from "./measurement.js";
import { outcomeOf } from "./outcome.js";

const trialWith = (kind: string) => ({
  family: "listed",
  sequences: [{ steps: [{ kind, target: { by: "all" }, for_ms: 1 }] }],
});
const faults = [trialWith("kill"), { composition: "loop", times: 5, faults: [trialWith("pause")] }];
const signature = { classes: ["stale read"] };

const violationAt = (seconds: number | null, more: Partial<SeenViolation> = {}): SeenViolation => ({
  class: "stale read",
  checker: "linearizability",
  fingerprint: "f",
  message: "",
  timeNs: seconds === null ? null : seconds * 1e9,
  ...more,
});

function runWith(...violations: readonly SeenViolation[]): RunSummary {
  const trials = [1, 2, 3, 4, 5, 6].map((trial) => {
    return {
      trial,
      family: "listed",
      begin_ns: trial * 10e9,
      confirmed: true,
      effects: [trial === 1 ? "kill" : "pause"],
    };
  });
  const valid = violations.length === 0;
  return { exit_code: valid ? 0 : 1, duration_ms: 1, summary: "", valid, violations, reached: { trials } } as never;
}

test("each pass of a valid run is a trial, which also lists what the earlier trials did", () => {
  const { end, trials } = outcomeOf(runWith(), faults, signature);

  expect(end).toBe("clean");
  expect(trials).toEqual(Array.from({ length: 5 }, () => ["earlier kill", "pause"]));
});

/** The run, in which each trial from the fourth on has needed an excuse. */
function withExcuses(run: RunSummary): RunSummary {
  const trials = run.reached?.trials.map((trial) =>
    trial.trial < 4 ? trial : { ...trial, excuse: "b1 was given up" },
  );
  return { ...run, reached: { trials } } as never;
}

test("a trial that has needed an excuse does not count for a fix", () => {
  const outcomes = [outcomeOf(withExcuses(runWith()), faults, signature)];

  expect(countTrials(outcomes, ["pause"]).trials).toBe(2);
  expect(describeLacking(outcomes, ["pause"])).toBe("3 of 5 trials had to be excused, because b1 was given up");
});

test("a trial with the failure counts although it has needed an excuse", () => {
  const outcomes = [outcomeOf(withExcuses(runWith(violationAt(45))), faults, signature)];

  expect(countTrials(outcomes, ["pause"]).trials).toBe(3);
});

test("damage that shows again and again is one failure, in the trial in which it first showed", () => {
  const { end, trials } = outcomeOf(runWith(violationAt(55), violationAt(35), violationAt(45)), faults, signature);

  expect([end, trials.length]).toEqual(["failed", 2]);
});

test("a failure counts for the last trial of its window", () => {
  const lost = violationAt(21, { window: { fromNs: 21e9, likelyNs: 21e9, toNs: 900e9 } });

  expect(outcomeOf(runWith(lost), faults, signature)).toMatchObject({ trials: { length: 5 }, seenAfterTrials: null });
});

test.each([
  [5, 0],
  [15, 1],
  [25, 2],
  [35, null],
])("a failure after %i s says that %s trials of the plan were enough", (seconds, seenAfterTrials) => {
  expect(outcomeOf(runWith(violationAt(seconds)), faults, signature).seenAfterTrials).toBe(seenAfterTrials);
});

test("another violation is not the failure", () => {
  const outcome = outcomeOf(runWith(violationAt(35, { class: "crash" })), faults, signature);

  expect(outcome).toMatchObject({ end: "other", symptom: null });
});

test("a crash that another log line reports is another failure", () => {
  const crash = violationAt(35, { class: "crash", logLine: "panic: index out of range" });

  expect(outcomeOf(runWith(crash), faults, { classes: ["crash"], crash: "5d41a0" }).end).toBe("other");
});

test("each trial has the looks of the run, and those of the checks that followed it", () => {
  const run = runWith();
  const trials = run.reached?.trials.map((begun) => ({ ...begun, looks: begun.trial <= 2 ? ["check leaks"] : [] }));
  const reached = { ...run.reached, trials, looks: ["answer to get"] } as NonNullable<typeof run.reached>;

  expect(outcomeOf({ ...run, reached }, faults, signature).trials.slice(0, 2)).toEqual([
    ["earlier kill", "pause", "check leaks", "answer to get"],
    ["earlier kill", "pause", "answer to get"],
  ]);
});

test("a plan without a loop is one trial", () => {
  expect(outcomeOf(runWith(), [{ trial: 1 }], signature).trials).toEqual([["kill", "pause"]]);
});

test("a failure has had a split brain even if only its second violation shows one", () => {
  const withSplitBrain = violationAt(36, { splitBrain: {} as never });

  const { failure } = outcomeOf(runWith(violationAt(35), withSplitBrain), faults, signature);

  expect(failure?.isSplitBrain).toBe(true);
});
