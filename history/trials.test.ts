import { expect, test } from "vitest";
import type { FaultStage, HistoryEvent } from "./event.js";
import { countTrialsByFamily, trialAt, trialsOf } from "./trials.js";

const mark = (what: "trial-begin" | "trial-end", time: number, trial: number, family: string): HistoryEvent => ({
  type: "runner",
  time,
  what,
  detail: { trial, family },
});
const fault = (time: number, trial: number, stage: FaultStage, background = false): HistoryEvent => ({
  type: "fault",
  time,
  fault: time,
  stage,
  kind: "kill",
  spec: { kind: "kill", trial, background },
  targets: ["n1"],
  evidence: {},
});

const trials = trialsOf([
  mark("trial-begin", 10, 1, "churn"),
  fault(11, 1, "confirmed-on"),
  mark("trial-end", 15, 1, "churn"),
  mark("trial-begin", 20, 2, "links"),
  fault(21, 2, "confirmed-on", true),
  fault(22, 2, "unconfirmed"),
]);

test("a time belongs to the last trial that has begun, also after that trial's end", () => {
  expect([9, 10, 17, 20, 99].map((timeNs) => trialAt(trials, timeNs)?.trial)).toEqual([undefined, 1, 1, 2, 2]);
});

test("a trial in which only the background took effect does not count as carried out", () => {
  expect(countTrialsByFamily(trials)).toEqual({ churn: 1 });
});
