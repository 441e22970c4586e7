// When the runs of a regression are enough to show a fix.
import { expect, test } from "vitest";
import { downgrade } from "../../../checker/downgrade.js";
import { resultOf, systemViolation, unknownReason, type Violation } from "../../../checker/index.js";
import { createRandom } from "../../../common/index.js";
import { lookAtOperation, noFailure } from "../../../run/index.js";
import type { RunSummary } from "../../batch/run-summary.js";
import { cleanTrialsNeeded } from "../trials/measurement.js";
import { outcomeOf } from "../trials/outcome.js";
import { Series, type EndedRun, type SeriesGoal } from "./series.js";

/** A valid run with one trial, in which the model has judged these operations. */
function validRun(operations: readonly string[], excuse?: string): EndedRun {
  const trial = { trial: 1, begin_ns: 0, effects: ["kill"], excuse };
  const result = {
    valid: true,
    reached: { trials: [trial], looks: operations.map(lookAtOperation) },
  } as unknown as RunSummary;
  return { ...outcomeOf(result, [], noFailure), result, outcome: { kind: "passed", why: "valid" } };
}

function performed(goal: Partial<SeriesGoal>, nextRun: (index: number) => EndedRun): Series {
  const series = new Series({ effects: ["kill"], modelWrites: [], wanted: { trials: 6, clusters: 6 }, ...goal });
  while (!series.isComplete && !series.isHopeless) series.runs.push(nextRun(series.runs.length));
  return series;
}

test("a bug whose failures are all excused is hardly ever called fixed, although half of its trials are clean", () => {
  const random = createRandom(1, "excuses");
  const wanted = cleanTrialsNeeded({ failures: 10, trials: 20, clusters: 20 });
  const nextRun = () => validRun([], random.chance(0.5) ? "a kill may lose data" : undefined);

  const passed = Array.from({ length: 200 }, () => performed({ wanted }, nextRun)).filter(
    ({ isComplete }) => isComplete,
  );

  expect(passed.length).toBeLessThan(3);
});

test("a single excuse doubles the clean trials that a fix needs", () => {
  const series = performed({}, (index) => validRun([], index === 2 ? "too many states" : undefined));

  expect(series).toMatchObject({ isComplete: true, counted: { trials: 12, clusters: 12 } });
});

/** A run on a busy machine, whose verdict has these violations before they are downgraded. */
function starvedRun(violations: readonly Violation[]): EndedRun {
  const excuse = { cause: "runner-starved", why: "the machine was too busy", covers: "everything" } as const;
  const { unknown } = downgrade(resultOf("availability", violations), [excuse]);
  const reasons = [unknownReason(excuse.cause, excuse.why), ...unknown];
  const result = { valid: "unknown", unknown: reasons } as unknown as RunSummary;
  return { ...outcomeOf(result, [], noFailure), result, outcome: { kind: "starved", why: excuse.why } };
}

const outage = systemViolation("unavailable", "availability", "writes", 0, "No write succeeded.");

test.for([
  ["doubles the clean trials if it has hidden a violation", [outage], 12],
  ["is only replaced if it has shown nothing wrong", [], 6],
] as const)("a run on a busy machine %s", ([, violations, trials]) => {
  const series = performed({}, (index) => (index === 2 ? starvedRun(violations) : validRun([])));

  expect(series).toMatchObject({ isComplete: true, counted: { trials } });
});

test("a bug is not called fixed if a busy machine excuses it in every other run", () => {
  const series = performed({}, (index) => (index % 2 === 1 ? starvedRun([outage]) : validRun([])));

  expect(series).toMatchObject({ isComplete: false, needsTooManyExcuses: true });
});

const modelWrites = ["bucket.put", "bucket.remove"];

test("a write of the plan that is never sent keeps all trials from counting", () => {
  const series = performed({ modelWrites }, () => validRun(["bucket.put"]));

  expect(series).toMatchObject({ isComplete: false, isIdle: true, hasUnseenWrites: true });
});

test("it is enough if one run sends a rare write of the plan", () => {
  const series = performed({ modelWrites }, (index) => validRun(index === 4 ? modelWrites : ["bucket.put"]));

  expect(series).toMatchObject({ isComplete: true, counted: { trials: 6 } });
});

test("a write of the plan is not required if the failures have shown which writes they need", () => {
  const series = performed({ modelWrites, effects: [lookAtOperation("bucket.put")] }, () => validRun(["bucket.put"]));

  expect(series.isComplete).toBe(true);
});
