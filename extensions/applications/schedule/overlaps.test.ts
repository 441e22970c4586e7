// Which open calls prove that two jobs of a key have overlapped, and when a run has tested that. Times are in seconds.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { Submissions } from "../effects/submissions.js";
import { operation } from "../../../checker/testing/builders.js";
import { runnerEvent } from "../../../checker/testing/small-run.js";
import { judgeOverlaps, overlapsSoFar } from "./overlaps.js";
import { callClosed } from "./events.js";

const call = (caller: string, id: number, from: number, to: number, isAbandoned = false): HistoryEvent => ({
  time: to * 1e9,
  ...callClosed.of({ caller, ids: [id], open_ms: (to - from) * 1000, is_abandoned: isAbandoned }),
});

const fault = (kind: string, node: string, from: number, to: number): HistoryEvent[] =>
  (["requested", "confirmed-off"] as const).map((stage, index) => {
    const time = (index === 0 ? from : to) * 1e9;
    return { type: "fault", time, fault: 0, kind, stage, targets: [node], spec: { kind }, evidence: {} };
  });

/** The ids up to 19 have one key, and 20 has another. By default, all were accepted at 5 s. */
function submissionsOf(acceptedAt = (_id: number) => 5): Submissions {
  const submissions = new Submissions();
  for (let id = 0; id <= 20; id += 1) {
    const timeNs = acceptedAt(id) * 1e9;
    submissions.add(operation(id, "submit", id, null, timeNs - 1e9, timeNs, { key: id < 20 ? "k0" : "k1" }));
  }
  return submissions;
}

const judge = (events: readonly HistoryEvent[], acceptedAt?: (id: number) => number) =>
  judgeOverlaps(submissionsOf(acceptedAt), events);

const overlap = [call("a", 1, 10, 13), call("b", 2, 12, 12.1)];
const death = { type: "node", time: 11e9, node: "a", what: "exited", expected: true, detail: {} } as HistoryEvent;

test.each([
  ["two open calls of one key are a violation", overlap, 1],
  ["so is one job on two workers", [call("a", 1, 10, 13), call("b", 1, 12, 12.1)], 1],
  ["a held call is no excuse", [...overlap, ...fault("outside-service", "a", 9, 13)], 1],
  ["the restart of a worker is no excuse", [...overlap, ...fault("kill", "b", 9, 11)], 1],
  ["a pause before both submits is no excuse", [...overlap, ...fault("pause", "a", 1, 2)], 1],
  ["jobs of different keys may overlap", [call("a", 1, 10, 13), call("b", 20, 12, 12.1)], 0],
  ["the calls that an API makes before it accepts are no jobs", [call("a", 1, 4.5, 4.9), call("b", 2, 4.6, 4.8)], 0],
  ["one job may make two calls at once", [call("a", 1, 10, 13), call("a", 1, 12, 12.1)], 0],
  ["a caller may have given up just before Minos noticed it", [call("a", 1, 10, 12.1, true), call("b", 2, 12, 13)], 0],
  ["a dead worker runs no job, although its connection stays open", [...overlap, death], 0],
])("%s", (_, events, count) => {
  expect(judge(events).violations).toHaveLength(count);
});

test.each([
  ["pause", "b"],
  ["kill", "db"],
  ["closed-connections", "db"],
])("an overlap after the fault %s of %s is a warning", (kind, node) => {
  expect(judge([...overlap, ...fault(kind, node, 6, 9)])).toMatchObject({ violations: [], warnings: { length: 1 } });
});

test.each([
  ["holds of a worker in a row are a pause, and so an excuse", 31, 0],
  ["holds with time between them are no excuse", 150, 1],
])("%s", (_, everyMs, count) => {
  const holds = Array.from({ length: 16 }, (_hold, index) => ({ function: "renew", ms_ago: 3_000 - index * everyMs }));
  const details = { spec: { kind: "hold-threads", hold_ms: 30 }, evidence: { nodes: { a: { holds } } } };
  const events = fault("hold-threads", "a", 9, 14).map((event, index) =>
    index === 0 ? event : { ...event, ...details },
  );

  expect(judge([...overlap, ...events]).violations).toHaveLength(count);
});

test("an overlap is not certain while the holds before it are unknown", () => {
  const calls = [...overlap, call("a", 3, 30, 31)];
  const holds = fault("hold-threads", "a", 9, 32);

  expect(overlapsSoFar(submissionsOf(), [...calls, ...holds.slice(0, 1)])).toEqual([]);
  expect(overlapsSoFar(submissionsOf(), [...calls, ...holds])).toHaveLength(1);
});

test("an overlap on a machine that stood still is neither a violation nor valid", () => {
  const starved = runnerEvent(12e9, "node-starved", { node: "a", waited_ms: 900, ran_ms: 9 });

  expect(judge([...overlap, starved])).toMatchObject({ violations: [], unknown: [{ cause: "nodes-starved" }] });
});

const inTurnOn = (workerCount: number): HistoryEvent[] =>
  Array.from({ length: 20 }, (_, id) => call(`worker-${id % workerCount}`, id, 10 + id, 10.5 + id));

test("two workers that take turns at a backlog have kept the promise", () => {
  expect(judge(inTurnOn(2))).toEqual({ violations: [], unknown: [], warnings: [] });
});

test.each([
  ["there were no calls", judge([])],
  ["there was only one worker", judge(inTurnOn(1))],
  ["no job ever waited for another", judge(inTurnOn(2), (id) => 9.9 + id)],
  ["any overlap would have been excused", judge([...inTurnOn(2), ...fault("pause", "db", 6, 9)])],
])("the promise is not tested if %s", (_, { unknown }) => {
  expect(unknown).toMatchObject([{ cause: "no-observation" }]);
});
