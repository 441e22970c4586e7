import { expect, test } from "vitest";
import { countTransitions } from "../../nemesis/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import { describeLikelyPoints } from "./likely-points.js";
import { summarise } from "./summary.js";
import "../../system/extension.js";

const plainKill = { cause: { within: ["kill"], before: [] }, measured: { failures: 6, trials: 25, clusters: 6 } };

/** A valid run with one trial at each of these crash points. */
function validRun(...points: readonly string[]): RunSummary {
  const trials = points.map((point, index) => ({
    trial: index + 1,
    family: "crash-points",
    begin_ns: index,
    confirmed: true,
    effects: ["crash-point", `fault at ${point}`],
  }));
  return resultOf(0, { reached: { trials, workloads: [], transitions: countTransitions([]) } });
}

/** A run whose only trial has lost a write at this crash point. */
function failedRun(point: string, ...otherConditions: readonly string[]): RunSummary {
  const within = ["crash-point", "kill", `fault at ${point}`, ...otherConditions];
  const window = { fromNs: 0, likelyNs: 0, toNs: 1, conditions: { within, before: within } };
  const violation = { class: "lost write", checker: "c", fingerprint: "lost write/c", message: "why", window };
  return { ...validRun(point), ...resultOf(1, { violations: [violation] }) };
}

const atSnapshot = [failedRun("write snapshot.tmp"), failedRun("rename snapshot.tmp"), failedRun("write snapshot.tmp")];
const atLog = validRun("write log.#", "sync log.#", "write log.#");

test("the step of a plain kill names the calls on the file at which the search has failed far more often", () => {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" } }));
  for (const [run, result] of [...atSnapshot, atLog, validRun("sync snapshot.tmp")].entries()) {
    record.drew(run, record.tally.cellOf(run));
    record.ended(run, result, true);
  }

  record.repeated(0, {
    ...plainKill,
    turns: 1,
    is_confirmed: true,
    is_reproduced: true,
    clean_trials: 0,
    rate: "6 of 25 trials",
    steps: ["Minos killed n1."],
    latest: null,
    signature: { classes: ["lost write"], conditions: plainKill.cause },
    other_failures: [],
  });

  expect(summarise(record.tally, null).finds).toMatchObject([
    {
      cause: plainKill.cause,
      steps: [
        'Minos killed n1. The best moment for this is just before "write snapshot.tmp" or "rename snapshot.tmp": the search failed in 3 of 4 trials with a fault at that file.',
      ],
    },
  ]);
});

test("no point is named if a kill at any moment fails every time", () => {
  const always = { ...plainKill, measured: { failures: 5, trials: 5, clusters: 5 } };

  expect(describeLikelyPoints(always, atSnapshot, [...atSnapshot, atLog])).toBeUndefined();
});

test("no point is named if its trials fail about as often as a plain kill does", () => {
  const survived = validRun(...Array.from({ length: 7 }, () => "sync snapshot.tmp"));

  expect(describeLikelyPoints(plainKill, atSnapshot, [...atSnapshot, atLog, survived])).toBeUndefined();
});

test("no point is named if the trials at other files fail as often", () => {
  const failed = [...atSnapshot, failedRun("write log.#"), failedRun("sync log.#"), failedRun("write log.#")];

  expect(describeLikelyPoints(plainKill, failed, failed)).toBeUndefined();
});

test("a single failure names no point, however rare the failures of a plain kill are", () => {
  const rare = { ...plainKill, measured: { failures: 3, trials: 300, clusters: 10 } };
  const failed = atSnapshot.slice(0, 1);

  expect(describeLikelyPoints(rare, failed, [...failed, atLog])).toBeUndefined();
});

test("a call that was made to fail is no moment for a kill", () => {
  const failed = Array.from({ length: 4 }, () => failedRun("sync log.#", "error at sync log.#"));

  expect(describeLikelyPoints(plainKill, failed, failed)).toBeUndefined();
});

test("a find that needs no kill gets no crash point", () => {
  const partition = { ...plainKill, cause: { within: ["partition"], before: [] } };

  expect(describeLikelyPoints(partition, atSnapshot, [...atSnapshot, atLog])).toBeUndefined();
});
