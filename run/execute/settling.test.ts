// Only requests sent long enough after the last return show that a system has settled.
import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import type { JsonValue, Outcome } from "../../history/index.js";
import { Settling } from "./settling.js";
import { nodeEvent } from "../../history/testing/node-events.js";

const second = 1e9;
const nodes = nodeNames(2);

function settling(onlyWrites = false) {
  const heard = new Settling({
    nodes,
    groups: () => [{ group: 0, members: nodes }],
    groupOfKey: () => 0,
    afterReturnMs: 5_000,
    onlyWrites,
  });
  let process = 0;
  const ask = (
    node: string,
    name: string,
    [from, to]: readonly [number, number],
    type: Outcome,
    output?: JsonValue,
  ) => {
    process += 1;
    const what = { process, function: name, key: "k" };
    heard.see({ type: "invoke", time: from * second, thread: 0, node, input: null, ...what });
    heard.see({ type, time: to * second, output: output ?? null, ...what });
  };
  const fault = (stage: "confirmed-on" | "confirmed-off", at: number) =>
    heard.see({
      type: "fault",
      time: at * second,
      fault: 0,
      stage,
      kind: "pause",
      spec: { kind: "pause" },
      targets: ["n1"],
      evidence: {},
    });
  const missing = (asked = false) => heard.missing({ asked, without: new Set() });
  return { heard, ask, fault, missing };
}

test("answers count from some time after a return on, and the next return begins anew", () => {
  const { heard, ask, fault, missing } = settling();
  fault("confirmed-on", 1);
  expect(heard.countsFromNs).toBeNull();
  fault("confirmed-off", 3);
  expect(heard.countsFromNs).toBe(8 * second);
  ask("n1", "put", [7, 9], "ok");
  expect(missing()).toEqual({ nodes: ["n1", "n2"], groups: [0] });
  ask("n1", "put", [8, 9], "ok");
  ask("n2", "get", [8, 9], "ok");
  expect(missing()).toEqual({ nodes: [], groups: [] });
  heard.see(nodeEvent("started", "n2", 10 * second));
  expect(missing()).toEqual({ nodes: ["n1", "n2"], groups: [0] });
});

test("once the wait is skipped, the next answers count, and earlier ones still do not", () => {
  const { heard, ask, fault, missing } = settling();
  fault("confirmed-off", 3);
  ask("n1", "put", [3.5, 3.6], "ok");

  heard.skipWait(4 * second);
  ask("n2", "put", [4.5, 4.6], "ok");
  heard.skipWait(5 * second);

  expect(missing()).toEqual({ nodes: ["n1"], groups: [] });
});

test("a group needs an accepted write, and a node needs an answer", () => {
  const { ask, fault, missing } = settling();
  fault("confirmed-off", 0);
  ask("n1", "get", [6, 7], "ok");
  ask("n1", "cas", [6, 7], "ok", { status: "mismatch", observed: 1 });
  ask("n2", "put", [6, 7], "fail");
  ask("n2", "put", [6, 7], "info");
  expect(missing()).toEqual({ nodes: ["n2"], groups: [0] });
  ask("n1", "cas", [6, 7], "ok", { status: "ok", observed: 1 });
  expect(missing()).toEqual({ nodes: ["n2"], groups: [] });
});

test("an unasked node is missing, unless only asked nodes count", () => {
  const { ask, fault, missing } = settling();
  fault("confirmed-off", 0);
  ask("n2", "get", [6, 7], "info");
  expect(missing()).toEqual({ nodes: ["n1", "n2"], groups: [0] });
  expect(missing(true)).toEqual({ nodes: ["n2"], groups: [] });
});

test("a node that starts again by design after the final heal does not prolong the run", () => {
  const { heard } = settling();
  const start = (at: number) => heard.see(nodeEvent("started", "n1", at * second));
  start(1);
  heard.see({ type: "phase", time: 2 * second, phase: "quiet" });
  start(3);
  expect(heard.countsFromNs).toBe(6 * second);
});

test.each([
  ["a fault of the clients' connections needs no load after it", "clients", false, null],
  ["a fault of the connections between services needs load after it", "services", false, 8 * second],
  ["a workload without any read needs load after each fault", "clients", true, 8 * second],
])("%s", (_, of, onlyWrites, countsFromNs) => {
  const { heard } = settling(onlyWrites);
  const spec = { kind: "lost-answers", of };

  heard.see({
    type: "fault",
    time: 3 * second,
    fault: 0,
    stage: "confirmed-off",
    kind: spec.kind,
    spec,
    targets: [],
    evidence: {},
  });

  expect(heard.countsFromNs).toBe(countsFromNs);
});
