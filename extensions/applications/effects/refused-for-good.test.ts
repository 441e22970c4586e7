// Three ids of one key were accepted. The first has had its effect, and the outside service refuses the second for good.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { effectsModel } from "./checker.js";
import { effectsAwaited, effectsPromised, serviceCalled, type ServiceCall } from "./events.js";

const ids = { done: 1_100_000_001, refused: 1_100_000_002, behind: 1_100_000_003 };
const refusal = { ids: [ids.refused], result: "refused", trouble: "refuse-id-for-good" } as const;

function judge(calls: readonly Partial<ServiceCall>[], ordered = false, later: readonly HistoryEvent[] = []) {
  const operations = Object.values(ids).map((id, index) =>
    operation(index, "submit", id, null, index * 1e9, (index + 0.5) * 1e9, { process: index, node: "api" }),
  );
  const call = { caller: "relay", method: "POST", path: "/charges", ids: [ids.done], result: "carried-out" } as const;
  const events: HistoryEvent[] = [
    { type: "phase", time: 0, phase: "load" },
    { time: 0, ...effectsPromised.of({ delivery: "exactly-once", ordered, source: "service" }) },
    ...[{}, ...calls].map((fields, index) => ({
      time: (3 + index) * 1e9,
      ...serviceCalled.of({ ...call, ...fields }),
    })),
    { time: 40e9, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 30_000 }) },
    ...later,
  ];
  return effectsModel.checker.check({ mode: "run", initial: null, faults: [], operations, events });
}

test("an id that is refused for good is excused, and does not count as having had its effect", () => {
  const { valid, message } = judge([refusal, { ids: [ids.behind] }, refusal]);

  expect(valid).toBe(true);
  expect(message).toContain("Of 3 accepted ids, 2 had an effect.");
});

test("an id that waits behind it is lost, and the first refusal is the likely cause", () => {
  const { violations } = judge([refusal, refusal]);

  expect(violations).toMatchObject([{ class: "lost effect", window: { likelyNs: 4e9 } }]);
  expect(violations?.[0]?.message).toMatch(/^The id 1100000003 .* behind the id 1100000002, /);
});

test("under a promise of order, the later ids of its key may wait for it", () => {
  expect(judge([refusal, refusal], true).valid).toBe(true);
});

test("an id that was refused only for a while still owes its effect", () => {
  const { violations } = judge([{ ...refusal, trouble: "refuse-id" }, { ids: [ids.behind] }]);

  expect(violations).toMatchObject([{ class: "lost effect" }]);
});

test("a lost id that was accepted before the refused one is not said to wait behind it", () => {
  const ofLast = { ...refusal, ids: [ids.behind] };
  const { violations } = judge([ofLast, ofLast]);

  expect(violations?.[0]?.message).toMatch(/^The id 1100000002 /);
  expect(violations?.[0]?.message).not.toContain("behind");
});

const detail = { pid: null, incarnation: "2" };
const restart: HistoryEvent = { type: "node", time: 41e9, node: "relay", what: "started", expected: true, detail };

test.for([
  ["the refused id that was tried all along", [refusal, refusal], false, "behind the id 1100000002"],
  ["a restart", [refusal], true, "after a restart of relay"],
  ["the load, if nothing else has changed", [refusal], false, "when the load had begun again"],
] as const)("an effect that comes after the wait is put down to %s", ([, calls, hasRestart, words]) => {
  const call = { caller: "relay", method: "POST", path: "/charges", ids: [ids.behind], result: "carried-out" } as const;
  const late = { time: 42e9, ...serviceCalled.of(call) };
  const heal = { type: "phase", time: 50e9, phase: "heal" } as const;
  const { violations } = judge(calls, false, [...(hasRestart ? [restart] : []), late, heal]);

  expect(violations?.[0]?.message).toContain(words);
});
