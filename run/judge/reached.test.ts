// Which trials of a run a hunt may count as tried.
import { expect, test } from "vitest";
import { History, runnerEvents, type HistoryEvent } from "../../history/index.js";
import { reachedBy } from "./reached.js";

function eventsOfTrial(trial: number): readonly HistoryEvent[] {
  const time = trial * 1e9;
  const spec = { kind: "kill", trial, family: "restarts" };
  return [
    { type: "runner", time, what: "trial-begin", detail: { trial, family: "restarts" } },
    { type: "fault", time, fault: trial, stage: "confirmed-on", kind: "kill", spec, targets: ["n1"], evidence: {} },
  ];
}

test("a trial is marked if a recorded excuse holds during it", () => {
  const events = [1, 2, 3].flatMap(eventsOfTrial);
  const secondNs = runnerEvents(events, "trial-begin")[1]?.time ?? NaN;
  const detail = { cause: "test-failed", why: "b1 was given up", covers: "wrong-data", from_ns: secondNs } as const;
  const history = History.of([...events, { type: "runner", time: 1e12, what: "excuse", detail }]);
  const record = { history, samples: [], decisions: [], completedChecks: [] };
  const verdict = { valid: true, violations: [], unknown: [], checkers: [] };

  const { trials } = reachedBy({ record, verdict } as unknown as Parameters<typeof reachedBy>[0], "register");

  expect(trials.map(({ excuse }) => excuse)).toEqual([undefined, "b1 was given up", "b1 was given up"]);
});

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
