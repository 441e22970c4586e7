import { expect, test } from "vitest";
import { systemViolation, type Verdict } from "../../checker/index.js";
import { History, type FaultEvidence, type HistoryEvent } from "../../history/index.js";
import { notTestedUnlessHeld, withHeldThreads } from "./held-threads.js";

/** The end of a fault at 10 s. */
const endWith = (evidence: FaultEvidence): HistoryEvent => ({
  type: "fault",
  time: 10e9,
  fault: 0,
  stage: "confirmed-off",
  kind: "hold-threads",
  spec: { kind: "hold-threads" },
  targets: [],
  evidence,
});
const holdAt = (atS: number, name: string) => ({ function: name, ms_ago: (10 - atS) * 1_000 });
const messagesOf = (...events: readonly HistoryEvent[]) =>
  notTestedUnlessHeld(events, { able: true }).map(({ message }) => message);

/** The violation of a read from 2 s to 4 s, in a run with these holds. */
function violationWith(...holds: readonly ReturnType<typeof holdAt>[]) {
  const get = { process: 0, function: "get", key: "k0" };
  const history = History.of([
    { ...get, type: "invoke", time: 2e9, thread: 0, node: "n1", input: null, phase: "load" },
    { ...get, type: "ok", time: 4e9, output: 1 },
    endWith({ nodes: { n1: { holds } } }),
  ]);
  const window = { fromNs: 2e9, likelyNs: 2e9, toNs: 5e9 };
  const violations = [{ ...systemViolation("lost write", "any", "get", 5e9, "Lost."), window, operations: [0] }];

  return withHeldThreads({ violations } as unknown as Verdict, history).violations[0];
}

test("a violation first suspects the hold during its operation, and none that came after it", () => {
  expect(violationWith(holdAt(1, "early"), holdAt(3, "during"), holdAt(6, "late"))).toMatchObject({
    message: "Lost. Around then, Minos held a thread in during on n1.",
    window: { functions: ["during", "early"] },
  });
});

test("the message says nothing of a distant hold, which a repeat still gets", () => {
  expect(violationWith(holdAt(1, "early"))).toMatchObject({ message: "Lost.", window: { functions: ["early"] } });
});

test.each([
  ["example.com/db/v2/server.(*log).trim.func1", "server.(*log).trim.func1"],
  ["example.com/raft/v3.(*node).run", "raft.(*node).run"],
  ["example.com/tree.(*Tree[[]example.com/db.Row]).Find", "tree.(*Tree).Find"],
  ["example.com/tree.Find[struct { []int; example.com/d", "tree.Find…"],
])("the message shortens %s, and the window keeps it whole", (name, shortName) => {
  expect(violationWith(holdAt(3, name))).toMatchObject({
    message: `Lost. Around then, Minos held a thread in ${shortName} on n1.`,
    window: { functions: [name] },
  });
});

test("a fault that has held no thread leaves races on the list of what is not tested", () => {
  expect(messagesOf(endWith({ nodes: { n1: { holds: [] } } }))).toHaveLength(1);
  expect(messagesOf(endWith({ nodes: { n1: { holds: [holdAt(1, "main.get")] } } }))).toEqual([]);
});

test("a hold in a helper process does not hide that the server beside it cannot have any", () => {
  const nodes = { db: { holds: [holdAt(1, "main.supervise")], why_no_holds: "java is a virtual machine" } };

  expect(messagesOf(endWith({ nodes })).join()).toContain("because java is a virtual machine");
});

test("holds on one node do not hide that another cannot have any", () => {
  const nodes = { db: { holds: [holdAt(1, "main.get")] }, api: { why_no_holds: "java is a virtual machine" } };

  expect(messagesOf(endWith({ nodes }))).toEqual([
    "Narrow races between threads were not tested on all nodes. Minos cannot hold the threads, because java is a virtual machine.",
  ]);
});
