// Tests the checker of elections on handmade histories. The lease lasts one second in all of them.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { answering, faultAt, historyOf, judged, type Answer } from "./testing/answers.js";
import { candidatePaused } from "./events.js";

const judge = (answers: readonly Answer[], others: readonly HistoryEvent[] = []) => judged(historyOf(answers, others));

/** Process 1 leads from 2 s on. */
const successor = [...answering(1, null, 0, 2_000), ...answering(1, 1, 2_000, 9_000)];
/** Process 0 leads until this time. */
const leadingUntil = (untilMs: number) => [...answering(0, 1, 0, untilMs), ...answering(0, null, untilMs, 9_000)];
/** Process 0 gives no answer from 1 s to 3 s, and then leads on until this time. */
const absentAndLeadingUntil = (untilMs: number) =>
  leadingUntil(untilMs).filter(({ callMs }) => callMs < 1_000 || callMs > 3_000);

test("a leader that steps down before its successor begins is valid", () => {
  expect(judge([...leadingUntil(1_900), ...successor])).toMatchObject({
    valid: true,
    message: "No two candidates led at once, in 2 tenures with 1 handover.",
    warnings: [],
  });
});

test("a leader that goes on beside its successor is a violation, which names the three answers that prove it", () => {
  const history = historyOf([...leadingUntil(2_500), ...successor]);

  const [violation, ...others] = judged(history).violations;

  expect(others).toEqual([]);
  expect(violation?.message).toBe(
    'Process 0 still believed that it was the leader of "k0" when process 1 did too, so both led at once for at least 444 ms. Process 1 answered yes between two yeses of the tenure 1 of process 0. Minos measured no pause, starvation or wrong clock that would excuse the old leader.',
  );
  expect(violation?.operations.map((index) => history.callNs(index) / 1e6)).toEqual([2_000, 2_005, 2_050]);
});

test("a run in which one candidate leads all the time is unknown", () => {
  const { unknown } = judge([...answering(0, 1, 0, 3_000), ...answering(1, null, 0, 3_000)]);

  expect(unknown).toMatchObject([{ cause: "no-handover" }]);
});

test("a client that gives each yes a new number is unknown, because no overlap could show", () => {
  const counting = [...leadingUntil(2_500), ...successor].map((answer, index) => ({
    ...answer,
    tenure: answer.tenure === null ? null : index + 1,
  }));

  expect(judge(counting).unknown).toMatchObject([{ cause: "no-handover" }]);
});

test("a run that ends without a leader is unknown", () => {
  const lastAnswer: Answer = { process: 1, tenure: null, callMs: 9_100, returnMs: 9_101, isFinal: true };

  const { unknown } = judge([...leadingUntil(1_900), ...successor, lastAnswer]);

  expect(unknown).toMatchObject([{ message: "no candidate led after all faults had ended" }]);
});

test("a restarted candidate that counts from 1 again has two tenures", () => {
  const restarted = answering(0, 1, 3_000, 4_000).map((answer) => ({ ...answer, session: 3 }));

  const { valid } = judge([...answering(0, 1, 0, 1_000), ...answering(1, 1, 1_500, 2_500), ...restarted]);

  expect(valid).toBe(true);
});

test("a service that was down, and then counts from 1 again, has two tenures", () => {
  const down = answering(0, null, 1_000, 3_000).map((answer): Answer => ({ ...answer, outcome: "fail" }));
  const service = [...answering(0, 1, 0, 1_000), ...down, ...answering(0, 1, 3_000, 4_000)];

  const { valid } = judge([...service, ...answering(1, 1, 1_500, 2_500)]);

  expect(valid).toBe(true);
});

/** The answers that the service of thread 0 gives after an indeterminate question, and so as a new process. */
const asNewProcess = (answers: readonly Answer[]) => answers.map((answer) => ({ ...answer, process: 2, thread: 0 }));

test("a service that leads on after an indeterminate question has not handed the lead over", () => {
  const unanswered: Answer = { process: 0, tenure: null, callMs: 1_000, returnMs: 1_001, outcome: "info" };
  const service = [...answering(0, 1, 0, 1_000), unanswered, ...asNewProcess(answering(0, 1, 1_050, 3_000))];

  expect(judge([...service, ...answering(1, null, 0, 3_000)]).unknown).toMatchObject([{ cause: "no-handover" }]);
});

test.each(["fail", "info"] as const)(
  "a service that was paused for less than a lease keeps its excuse after a question that ended with %s",
  (outcome) => {
    const unanswered: Answer = { process: 0, tenure: null, callMs: 1_300, returnMs: 2_090, outcome };
    const awake = answering(0, 1, 2_100, 2_300);
    const service = [...answering(0, 1, 0, 1_300), unanswered, ...(outcome === "info" ? asNewProcess(awake) : awake)];

    const { violations, unknown } = judge([...service, ...successor], faultAt("n1", "pause", 1_290, 2_090));

    expect(violations).toEqual([]);
    expect(unknown).toMatchObject([{ cause: "no-handover" }]);
  },
);

test("a question that fails at once is no excuse for a service that leads on", () => {
  const failed: Answer = { process: 0, tenure: null, callMs: 2_000, returnMs: 2_001, outcome: "fail" };

  expect(judge([...answering(0, 1, 0, 2_000), failed, ...answering(0, 1, 2_100, 2_300), ...successor]).valid).toBe(
    false,
  );
});

test.each([0, true, "1"])("the answer %j is no number of a tenure", (tenure) => {
  expect(judge(answering(0, tenure, 0, 100)).unknown).toMatchObject([{ code: "malformed" }]);
});

const slowAnswer: Answer = { process: 0, tenure: 1, callMs: 1_000, returnMs: 3_000 };
const starved: HistoryEvent = {
  type: "runner",
  time: 3e9,
  what: "node-starved",
  detail: { node: "n1", waited_ms: 1_900, ran_ms: 100 },
};
const lag: HistoryEvent = { type: "runner", time: 3e9, what: "lag", detail: { lag_ms: 2_000 } };
const pauseOfThread = (thread: number): HistoryEvent => ({
  time: 3e9,
  ...candidatePaused.of({ thread, paused_ms: 2_000 }),
});

const excuses: readonly (readonly [reason: string, answers: readonly Answer[], events: readonly HistoryEvent[]])[] = [
  ["it was paused", [slowAnswer], [pauseOfThread(0)]],
  ["it was paused", [], faultAt("n1", "pause", 1_000, 3_000)],
  ["its clock was wrong", [], faultAt("n1", "clock-rate", 1_000, 3_000)],
  ["it was starved", [], [starved]],
  ["the machine was starved", [], [lag]],
];

test.each(excuses)("an old leader is excused if %s, and that handover tests nothing", (reason, answers, events) => {
  const { violations, unknown } = judge([...absentAndLeadingUntil(3_500), ...answers, ...successor], events);

  expect(violations).toEqual([]);
  expect(unknown).toMatchObject([{ cause: "no-handover", message: expect.stringContaining(reason) as string }]);
});

test.each(excuses)("the excuse that %s ends after two leases, and the violation says so", (reason, answers, events) => {
  const { violations } = judge([...absentAndLeadingUntil(5_500), ...answers, ...successor], events);

  expect(violations[0]?.message).toContain(`had an excuse while ${reason}, but still led more than two leases later`);
});

test("a slow answer neither excuses an old leader nor accuses it, even if another candidate was paused", () => {
  const result = judge([...absentAndLeadingUntil(3_500), slowAnswer, ...successor], [pauseOfThread(2)]);

  expect(result).toMatchObject({ valid: "unknown", unknown: [{ cause: "slow-leader" }], warnings: [] });
});

test("an old leader that still leads two leases after a slow answer is a violation", () => {
  expect(judge([...absentAndLeadingUntil(5_500), slowAnswer, ...successor]).valid).toBe(false);
});

test("a starved server does not excuse one of the candidates that share it", () => {
  const answers = [...leadingUntil(2_500), ...successor].map((answer) => ({ ...answer, node: "n1" }));

  expect(judge(answers, [starved]).valid).toBe(false);
});

test("a pause of the node does not excuse a candidate that answers meanwhile", () => {
  expect(judge([...leadingUntil(2_500), ...successor], faultAt("n1", "pause", 1_000, 3_000)).valid).toBe(false);
});

test("a wrong clock of the new leader does not excuse the old one", () => {
  expect(judge([...leadingUntil(2_500), ...successor], faultAt("n2", "clock-rate", 1_000, 3_000)).valid).toBe(false);
});

test("a candidate that stands still for a lease before its first yes may be the old leader", () => {
  const lateYeses = [slowAnswer, ...answering(0, 1, 3_050, 3_500)].map((answer, index) =>
    index === 0 ? { ...answer, callMs: 2_020, returnMs: 3_030 } : answer,
  );

  expect(judge([...lateYeses, ...successor]).violations).toEqual([]);
});

test("a check of a growing history reports an overlap only when no excuse can follow any more", () => {
  const answers = [...leadingUntil(2_500), ...successor];
  const validAt = (nowMs: number) =>
    judged(historyOf(answers.filter(({ returnMs }) => returnMs < nowMs)), "checkPrefix").valid;

  expect([validAt(4_000), validAt(6_000)]).toEqual([true, false]);
});
