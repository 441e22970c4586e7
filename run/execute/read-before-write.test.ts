// Plans single puts, and shows what is sent in their place after a node has restarted.
import { expect, test } from "vitest";
import { nodeName, servingOf, type System } from "../../cluster/index.js";
import { nodeEvent } from "../../history/testing/node-events.js";
import type { PlannedOperation } from "../../workloads/index.js";
import { ReadBeforeWrite } from "./read-before-write.js";

const nodes = ["n1", "n2"] as const;

/** A cluster whose keys "old", "a" and "b" were written in this order and read, and whose node n1 has then restarted. */
function afterRestartOfN1(system: Pick<System, "onlyLeaderServes"> = {}) {
  const planned: PlannedOperation[] = [];
  /** The outcomes that the workload was told. */
  const told: string[] = [];
  /** The reads that fail, such as "n1 a". */
  const unreadable = new Set<string>();
  const load = new ReadBeforeWrite(
    {
      next() {
        const operation = planned.shift();
        return operation === undefined ? { type: "wait", untilMs: null } : { type: "operation", operation };
      },
      update: ({ operation, reply }) => void told.push(`${operation.function} ${reply.outcome}`),
    },
    servingOf(
      system,
      nodes.map((node) => nodeName(node)),
    ),
  );

  /** Plans one operation, and returns the functions of those that are sent for it. */
  function plan(name: string, key: string, node: (typeof nodes)[number]): readonly string[] {
    const thread = nodes.indexOf(node);
    planned.push({ function: name, key, input: 1, thread, intendedMs: 0, phase: "load" });

    const sent: string[] = [];
    for (;;) {
      const step = load.next({ nowMs: 0, freeThreads: [0, 1] });
      if (step.type !== "operation") return sent;

      const { operation } = step;
      const outcome = operation.function === "get" && unreadable.has(`${node} ${key}`) ? "fail" : "ok";
      const common = { time: 0, process: thread, function: operation.function, key };
      sent.push(operation.function);
      load.see({ ...common, type: "invoke", thread, node, input: null });
      load.see({ ...common, type: outcome, output: null });
      load.update({
        nowMs: 0,
        operation,
        reply: { outcome, output: null, error: null, attempts: 1, systemIndex: null },
      });
    }
  }

  for (const key of ["old", "a", "b"]) for (const name of ["put", "get"]) plan(name, key, "n1");
  told.length = 0;
  load.see(nodeEvent("started", "n1", 0));
  return { load, plan, told, unreadable };
}

test("the first write of a key through a restarted node follows a read, and later ones do not", () => {
  const { plan, told } = afterRestartOfN1();
  expect([plan("put", "a", "n1"), plan("put", "a", "n1")]).toEqual([["get", "put"], ["put"]]);
  expect(told).toEqual(["put ok", "put ok"]);
});

test("a key is not overwritten while its read fails, and the workload is told that the write has failed", () => {
  const { plan, told, unreadable } = afterRestartOfN1();
  unreadable.add("n1 a");
  expect(plan("put", "a", "n1")).toEqual(["get"]);
  expect(told).toEqual(["put fail"]);

  unreadable.clear();
  expect(plan("put", "a", "n1")).toEqual(["get", "put"]);
});

test("the other nodes write on while a node starts, but leave a key alone that it refuses while it serves", () => {
  const { plan, unreadable } = afterRestartOfN1();
  unreadable.add("n1 a");
  plan("get", "a", "n1");
  expect(plan("put", "a", "n2")).toEqual(["put"]);

  plan("get", "b", "n1");
  plan("get", "a", "n1");
  expect(plan("put", "a", "n2")).toEqual(["get"]);
});

test("the oldest key, and a key without a value, are written at once", () => {
  const { plan } = afterRestartOfN1();
  expect([plan("put", "old", "n1"), plan("put", "new", "n1")]).toEqual([["put"], ["put"]]);
});

test("if only the leader serves, its read frees a key for all nodes", () => {
  const { plan, unreadable } = afterRestartOfN1({ onlyLeaderServes: true });
  unreadable.add("n1 a");
  expect([plan("put", "a", "n2"), plan("put", "a", "n1")]).toEqual([["get", "put"], ["put"]]);
});

test("a damaged node holds no write back", () => {
  const { load, plan } = afterRestartOfN1();
  const fault = { fault: 0, kind: "damage-file", spec: { kind: "damage-file", at_ms: 0, for_ms: 0 }, evidence: {} };
  load.see({ ...fault, type: "fault", time: 0, stage: "confirmed-on", targets: ["n1"] });
  load.see(nodeEvent("started", "n1", 0));
  expect(plan("put", "a", "n1")).toEqual(["put"]);
});
