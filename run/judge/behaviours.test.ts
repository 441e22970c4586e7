// Shows which behaviours of a run count as distinct, and which trial gets each. The events are made up.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../history/index.js";
import { behaviourOfLine, behavioursByTrial, type Sighting } from "./behaviours.js";

const runnerEvent = (time: number, what: string, detail: object) =>
  ({ type: "runner", time, what, detail }) as HistoryEvent;
const twoTrials = [1, 2].map((trial) => runnerEvent(100 * trial, "trial-begin", { trial, family: "churn" }));

/** How many behaviours each of the two trials gets. */
function countsOf(events: readonly HistoryEvent[], inLogs: readonly Sighting[] = []): readonly number[] {
  const byTrial = behavioursByTrial([...twoTrials, ...events], inLogs);
  return [1, 2].map((trial) => byTrial.get(trial)?.length ?? 0);
}

test("lines that differ only in numbers and random names are one behaviour", () => {
  const lines = ["group NSaWeSeg lost 3 entries", "group qYtdLPab lost 12 entries", "group NSaWeSeg kept 3 entries"];

  expect(lines.map(behaviourOfLine)).toEqual(["group lost entries", "group lost entries", "group kept entries"]);
});

test("a behaviour belongs to the first trial that shows it, and to none if it came before all faults", () => {
  const inLogs = [
    { name: "lost entries", timeNs: 250 },
    { name: "lost entries", timeNs: 150 },
    { name: "listening", timeNs: 50 },
    { name: "listening", timeNs: 250 },
  ];

  expect(countsOf([], inLogs)).toEqual([1, 0]);
});

test("a repeated order of transitions is nothing new, but one with a broken-off transition is", () => {
  const start = (time: number, completed = true) =>
    runnerEvent(time, "transition", { kind: "start", node: "n1", ended_ns: time, completed });
  const ofFirstTrial = [start(110), start(120), start(130)];

  expect(countsOf([...ofFirstTrial, start(210)])).toEqual([1, 0]);
  expect(countsOf([...ofFirstTrial, start(210, false)])).toEqual([1, 1]);
});
