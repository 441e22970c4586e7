// Which trials of a run a hunt may count as tried.
import { expect, test } from "vitest";
import { History, type HistoryEvent } from "../../history/index.js";
import { reachedBy } from "./reached.js";

function eventsOfTrial(trial: number): readonly HistoryEvent[] {
  const time = trial * 1e9;
  const spec = { kind: "kill", trial, family: "restarts" };
  return [
    { type: "runner", time, what: "trial-begin", detail: { trial, family: "restarts" } },
    { type: "fault", time, fault: trial, stage: "confirmed-on", kind: "kill", spec, targets: ["n1"], evidence: {} },
  ];
}

test("a trial is untried only if a check that it needs was left out", () => {
  const skipped = { task: "compare the replicas", because: "a replica lagged" };
  const record = {
    history: History.of([1, 2, 3].flatMap(eventsOfTrial)),
    samples: [],
    decisions: [],
    completedChecks: [],
    skippedChecks: [
      { trial: 2, ...skipped },
      { trial: 3, ...skipped, isRequired: true },
    ],
  };
  const verdict = { valid: true, violations: [], unknown: [], checkers: [] };

  const { trials } = reachedBy({ record, verdict } as unknown as Parameters<typeof reachedBy>[0], "register");

  expect(trials.map(({ confirmed }) => confirmed)).toEqual([true, true, false]);
});
