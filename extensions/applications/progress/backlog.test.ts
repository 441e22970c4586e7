// A caller gives up a held call at 2 s, and the outside service carries that call out only at 4 s.
import { expect, test } from "vitest";
import { History, type HistoryEvent } from "../../../history/index.js";
import { backlogOf, isSettledSince } from "./backlog.js";
import { callAbandoned, serviceCalled, type ServiceCall } from "../effects/events.js";

const id = 1_100_000_001;

function callAt(seconds: number, fields: Partial<ServiceCall>): HistoryEvent {
  const call = { caller: "worker", method: "POST", path: "/charges", route: "POST /charges", ids: [id] };
  return { time: seconds * 1e9, ...serviceCalled.of({ ...call, result: "carried-out", ...fields }) };
}

test.each([
  ["its retry is awaited if none has come", [], true],
  ["a retry that has overtaken it is not awaited again", [callAt(3, {})], false],
  ["a retry without an answer does not end the wait", [callAt(3, { trouble: "lose-answer" })], true],
  ["a call on another route is not its retry", [callAt(3, { route: "POST /receipts" })], true],
])("after an abandoned call, %s", (_, between, awaitsRetry) => {
  const history = History.of([
    { type: "invoke", time: 0, process: 0, thread: 0, node: "api", function: "submit", key: "k", input: id },
    { time: 2e9, ...callAbandoned.of({ caller: "worker", ids: [id] }) },
    ...between,
    callAt(4, { trouble: "hold" }),
  ]);

  expect(backlogOf(history, 0)).toMatchObject({ awaitsRetry });
});

function settledAt(seconds: number, output: boolean): readonly HistoryEvent[] {
  const question = { process: 0, thread: 0, node: "api", function: "settled", key: "k", input: null };
  return [
    { type: "invoke", time: seconds * 1e9, ...question },
    { type: "ok", time: seconds * 1e9 + 1, ...question, output },
  ];
}

test.each([
  ["is no sign of stuck work while an id that is refused for good may be that work", [], undefined],
  ["counts again once the application has given that id up", settledAt(2, true), false],
])("work that is left %s", (_, between, isSettled) => {
  const refusal = callAt(1, { result: "refused", trouble: "refuse-id-for-good" });

  expect(isSettledSince(History.of([refusal, ...between, ...settledAt(3, false)]), 3e9)).toBe(isSettled);
});
