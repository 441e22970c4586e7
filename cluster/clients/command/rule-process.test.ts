// Tests how Minos asks a client for the parts of its own rule, and what it makes of a rule that misbehaves.
import { expect, test } from "vitest";
import { inVirtualTime } from "../../../test/testing/clock.js";
import type { ClientRule, DrawPrompt } from "../../index.js";
import { clientsOf, type Script } from "./testing/scripted.js";

const prompt: DrawPrompt = { count: 0, seed: 7, key: "k0", keys: ["k0", "k1"], completed: [] };
const booking: Parameters<ClientRule["judge"]>[0][number] = {
  index: 0,
  process: 2,
  node: "n1",
  function: "book",
  key: "k0",
  input: 12,
  outcome: "info",
  output: null,
  error: "timeout",
  callNs: 1_500_000,
  returnNs: null,
  callEvent: 0,
  returnEvent: 1,
  phase: "load",
};

function ruleOf(script: Script) {
  const described = { functions: ["book"], rule: { reads: [], draws: true, settles: false } };
  const { clients, processes, events } = clientsOf(script, described, "run-");
  const { rule } = clients;
  if (rule === undefined) throw new Error("the client has a rule");

  return {
    events,
    requests: () => processes.flatMap(({ seen }) => seen),
    draw: () => inVirtualTime(rule.draw(prompt)),
    judge: () => inVirtualTime(rule.judge([booking, { ...booking, index: 1 }], 2_000)),
  };
}

test("a rule draws with the keys that its functions see, and the run gets them without their prefix", async () => {
  const { draw, requests } = ruleOf(() => ({ ok: { f: "book", input: 12, key: "run-k1" } }));

  expect(await draw()).toEqual({ function: "book", key: "k1", input: 12 });
  expect(requests()).toEqual([{ id: 1, f: "draw", input: { ...prompt, key: "run-k0", keys: ["run-k0", "run-k1"] } }]);
});

test("a rule that draws an unknown function ends the run with the reason", async () => {
  const { draw, events } = ruleOf(() => ({ ok: { f: "cancel" } }));

  expect(await draw()).toBeNull();
  const detail = 'the rule\'s draw answered `{"f":"cancel"}`: f: expected one of book';
  expect(events).toEqual([{ type: "error", detail, endsRun: true, cause: "client" }]);
});

test("a rule that draws a request of Minos is told to rename its operation", async () => {
  const { draw, events } = ruleOf(() => ({ ok: { f: "status" } }));

  expect(await draw()).toBeNull();
  expect(events).toMatchObject([{ detail: expect.stringContaining("Give your operation another name") as string }]);
});

test("a rule gets the history in the words of the protocol, and its violations end with their latest operation", async () => {
  const violation = { class: "sold twice", message: "Seat 12 was sold twice.", operations: [1, 0] };
  const { judge, requests } = ruleOf(() => ({ ok: { checked: 2, violations: [violation] } }));

  expect(await judge()).toEqual({ checked: 2, violations: [{ ...violation, count: 1, operations: [0, 1] }] });
  const first = { index: 0, process: 2, node: "n1", f: "book", key: "run-k0", input: 12, outcome: "info" };
  expect(requests()[0]?.["input"]).toContainEqual({
    ...first,
    output: null,
    call_ms: 1.5,
    return_ms: null,
    final: false,
  });
});

const exiting: Script = (_request, process) => {
  process.exit(2, "panic: nil map\n");
  return null;
};

const violating = (operations: readonly number[]) => () => ({
  ok: { checked: 1, violations: [{ class: "sold twice", message: "It was.", operations }] },
});

test.each<[string, Script, RegExp]>([
  ["throws", () => ({ info: "KeyError('seat')" }), /judge failed: KeyError\('seat'\)/],
  ["stays silent", () => null, /judge failed: .* within 2 s/],
  ["exits", exiting, /code 2.*panic: nil map/],
  ["does not count its cases", () => ({ ok: { violations: [] } }), /checked: expected/],
  ["names no operation", violating([]), /expected at least one index/],
  ["names an operation that does not exist", violating([2]), /expected the index of an operation/],
])("a rule that %s gives no judgement, but its error", async (_mistake, script, error) => {
  expect(await ruleOf(script).judge()).toEqual({
    checked: 0,
    violations: [],
    error: expect.stringMatching(error) as string,
  });
});
