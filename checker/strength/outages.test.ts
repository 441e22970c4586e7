// Shows which time-outs the faults excuse. In each run, far more than the allowed tenth of the operations times out.
import { expect, test } from "vitest";
import { nodeEvent } from "../../history/testing/node-events.js";
import { builtInKinds, lossByKindOf } from "../../nemesis/index.js";
import { judge, type JudgeInput } from "../judge.js";
import { runnerEvent } from "../testing/small-run.js";
import { steadyRun, timedOut, type SteadyCall, type SteadyRunOptions } from "../testing/steady-run.js";

type Case = Omit<SteadyRunOptions, "outcomeOf"> & {
  readonly timesOut: (call: SteadyCall) => boolean;
  readonly change?: Partial<JudgeInput>;
};

/** The standard kinds, and two that stand for those of extensions. */
const lossByKind = new Map([
  ...lossByKindOf(builtInKinds()),
  ["isolate-machine", "machine"],
  ["client-partition", "clients"],
] as const);

function judged({ timesOut, change, ...options }: Case) {
  const run = steadyRun({ ...options, outcomeOf: (call) => (timesOut(call) ? timedOut : "ok") });
  return judge({ ...run, lossByKind, ...change });
}

const fault = (kind: string, ...targets: string[]) => [{ kind, targets, fromS: 4, untilS: 12 }];
const during = ({ atS }: SteadyCall): boolean => atS > 4 && atS < 12;
const duringAt = (node: string) => (call: SteadyCall) => during(call) && call.node === node;
const bothWays = (...pairs: string[]) => pairs.flatMap((pair) => [pair, pair.split(">").toReversed().join(">")]);

const application = {
  nodes: ["api-1", "api-2"],
  members: ["api-1", "api-2", "relay", "db"],
  change: { services: { "api-1": "api", "api-2": "api", relay: "relay", db: "db" } },
};
const fiveNodes = ["n1", "n2", "n3", "n4", "n5"];

test.each<[string, Case]>([
  ["the only node is killed", { nodes: ["n1"], faults: fault("kill", "n1"), timesOut: during }],
  ["the only node is paused", { nodes: ["n1"], faults: fault("pause", "n1"), timesOut: during }],
  ["the client's own node is paused", { faults: fault("pause", "n1"), timesOut: duringAt("n1") }],
  ["a majority is down", { faults: fault("kill", "n1", "n2"), timesOut: during }],
  ["two faults take a majority", { faults: [...fault("kill", "n1"), ...fault("pause", "n2")], timesOut: during }],
  ["no side has a majority", { faults: fault("partition", ...bothWays("n1>n2", "n1>n3", "n2>n3")), timesOut: during }],
  ["the client is with the minority", { faults: fault("partition", "n2>n1", "n3>n1"), timesOut: duringAt("n1") }],
  ["the client's machine is lost", { faults: fault("isolate-machine", "n1"), timesOut: duringAt("n1") }],
  ["the majority's machine is lost", { faults: fault("isolate-machine", "n1", "n2"), timesOut: duringAt("n3") }],
  ["the client is cut off", { faults: fault("client-partition", "n1"), timesOut: duringAt("n1") }],
  ["the only database is down", { ...application, faults: fault("kill", "db"), timesOut: during }],
  [
    "the database is cut off from the tier in front of it",
    { ...application, faults: fault("partition", ...bothWays("relay>db")), timesOut: during },
  ],
  [
    "a node without a quorum still serves reads",
    { ...application, faults: fault("kill", "db"), timesOut: (call) => during(call) && call.function === "put" },
  ],
  [
    "a lease lets the minority serve for a while",
    { faults: fault("kill", "n1", "n2"), timesOut: (call) => during(call) && (call.node !== "n3" || call.atS > 5) },
  ],
  [
    "the only node recovers from a restart, within the bound",
    {
      nodes: ["n1"],
      faults: [{ kind: "restart", targets: ["n1"], fromS: 4, untilS: 4.2 }],
      events: [nodeEvent("exited", "n1", 4.05e9, { expected: true }), nodeEvent("started", "n1", 4.1e9)],
      timesOut: ({ atS }) => atS > 4 && atS < 7,
    },
  ],
])("time-outs leave a run valid if %s", (_, run) => {
  const { unknown, counts, strength } = judged(run);
  expect(unknown).toEqual([]);
  expect(counts.info / counts.operations).toBeGreaterThan(0.1);
  expect(strength.find(({ id }) => id === "operations_without_quorum")?.value).toBe(counts.info);
});

test.each<[string, Case]>([
  ["their lost machine has a majority", { faults: fault("isolate-machine", "n1", "n2"), timesOut: duringAt("n1") }],
  ["only a minority is down", { faults: fault("kill", "n1"), timesOut: during }],
  [
    "their client is with the majority",
    { faults: fault("partition", ...bothWays("n1>n2", "n1>n3")), timesOut: during },
  ],
  ["a bridge connects both sides", { faults: fault("partition", ...bothWays("n1>n3")), timesOut: during }],
  ["two of five are down", { nodes: fiveNodes, faults: fault("kill", "n1", "n2"), timesOut: during }],
  ["a link is only slow", { nodes: ["n1"], faults: fault("latency", "n1"), timesOut: during }],
  [
    "they come before the fault",
    { nodes: ["n1"], faults: fault("kill", "n1"), timesOut: ({ atS }) => atS > 1 && atS < 12 },
  ],
  [
    "they go on beyond the recovery bound",
    { nodes: ["n1"], faults: fault("kill", "n1"), timesOut: ({ atS }) => atS > 4 && atS < 18 },
  ],
  [
    "the system has served again before them",
    {
      nodes: ["n1"],
      faults: fault("kill", "n1"),
      timesOut: (call) => during(call) || (call.atS > 12.3 && call.atS < 15),
    },
  ],
  [
    "other operations succeed without the tier that is down",
    { ...application, faults: fault("kill", "relay"), timesOut: (call) => during(call) && call.atS % 0.5 > 0.2 },
  ],
])("time-outs count against a run if %s", (_, run) => {
  expect(judged(run).unknown.map(({ cause }) => cause)).toContain("indeterminate-operations");
});

const pausedUntil = (untilS: number): Case => ({
  nodes: ["n1"],
  faults: [{ kind: "pause", targets: ["n1"], fromS: 1, untilS }],
  timesOut: ({ atS }) => atS > 1 && atS < untilS,
});

test("the minimum of completed operations falls by the time without a quorum", () => {
  const { valid, strength } = judged({ ...pausedUntil(16.5), change: { requirements: { completed_operations: 200 } } });
  expect(valid).toBe(true);
  expect(strength.find(({ id }) => id === "completed_operations")).toMatchObject({ value: 90, bound: { value: 45 } });
});

test("nothing is excused in a run that had hardly any time with a quorum", () => {
  const { owner, unknown } = judged(pausedUntil(18));
  expect([owner, ...unknown.map(({ cause }) => cause)]).toEqual([
    "setup",
    "no-quorum",
    "indeterminate-operations",
    "too-short",
  ]);
});

test("the operations that were due while all clients hung count as load on a fault without a quorum", () => {
  const change = { requirements: { called_during_fault: 200 } };
  const events = [runnerEvent(20e9, "dropped-arrivals", { count: 400 })];
  const validities = ["pause", "latency"].map(
    (kind) => judged({ nodes: ["n1"], faults: fault(kind, "n1"), timesOut: during, events, change }).valid,
  );
  expect(validities).toEqual([true, "unknown"]);
});
