// Carries the faults of pods out on a model of Kubernetes, whose calls may also do nothing.
import { expect, test } from "vitest";
import { ExpectedExits, type NodeEnd, type NodeName } from "../../../cluster/index.js";
import type { Pods } from "../pods/part.js";
import { fourStages, n1, n2, never, setUpTrials, type Setup } from "../../../nemesis/testing/fake-executor.js";
import { platformOf } from "./common.js";
import { createFakePods, podTimesMs } from "../testing/fake-pods.js";
import type { Sequence, Step } from "../../../nemesis/trial.js";
import type { ClientControl } from "../../../nemesis/faults/client-control.js";

const onLeader = { target: { by: "leader", group: 0 }, for_ms: 1_000 } as const;
const deletion: Step = { kind: "delete-pod", how: "delete", ...onLeader };
const roll: Step = { kind: "rolling-restart", ...onLeader };
const cut: Step = { kind: "cut-off", from: "api-server", ...onLeader };
const isolation: Step = { kind: "isolate-machine", ...onLeader };
const operatorKill: Step = { kind: "kill-operator", target: { by: "all" }, for_ms: 1_000 };

type PodSetup = Setup & { readonly stubs?: (pods: Pods) => Partial<Pods> };

function setUpPods(sequence: Sequence, { stubs, ...setup }: PodSetup = {}) {
  const run = setUpTrials([{ family: "listed", at_ms: 0, sequences: [sequence] }], setup);
  const pods = createFakePods(run.cluster, run.time);
  const exits = new ExpectedExits();
  const stubbed = { ...pods, ...stubs?.(pods) };
  Object.assign(run.cluster, { exits, pods: stubbed, platform: platformOf(stubbed) });
  return { ...run, exits, finish: () => run.time.drive(run.nemesis.run(never), 600_000).then(() => run) };
}

const carryOut = (step: Step, setup?: PodSetup) => setUpPods({ steps: [step] }, setup).finish();
const nothing = async (): Promise<void> => undefined;

test.for([deletion, roll, cut, isolation, operatorKill])("$kind is confirmed on and off", async (step) => {
  const { stages } = await carryOut(step);

  expect(stages()).toEqual(fourStages);
});

test.for([deletion, roll, cut, isolation, operatorKill])(
  "$kind is unconfirmed if its call does nothing",
  async (step) => {
    const stubs = (): Partial<Pods> => ({
      remove: async () => "accepted",
      beginRollingRestart: async () => [],
      setCutOff: nothing,
      setMachineCutOff: nothing,
      killOperator: nothing,
    });

    const { stages } = await carryOut(step, { stubs });

    expect(stages()[1]).toBe("0 unconfirmed");
  },
);

test.for([cut, isolation])("$kind is not seen to end if its heal does nothing", async (step) => {
  const stubs = (pods: Pods): Partial<Pods> => ({
    setCutOff: (node, service) => pods.setCutOff(node, service, true),
    setMachineCutOff: (machine) => pods.setMachineCutOff(machine, true),
  });

  const { stages } = await carryOut(step, { stubs });

  expect(stages()).toEqual([...fourStages.slice(0, 3), "0 unconfirmed"]);
});

test("a deletion does not claim that its node is down, because the new pod may answer at any time", async () => {
  const { stage } = await carryOut(deletion);

  expect(stage("confirmed-on").evidence.nodes).toEqual({ n1: { extra: { is_pod_leaving: true, has_exited: true } } });
});

test("a rolling restart lasts until the last replica is ready in a new pod", async () => {
  const { stage } = await carryOut(roll);

  expect(stage("confirmed-off").targets).toEqual(["n1", "n2", "n3"]);
  expect(stage("confirmed-off").atMs).toBeGreaterThanOrEqual(3 * (podTimesMs.grace + podTimesMs.ready));
});

test.for([
  ["eviction-refused", { ...deletion, how: "evict" }],
  ["never-reached", cut],
] as const)("a fault without effect ends at once, with the cause %s", async ([cause, step]) => {
  const stubs = (): Partial<Pods> => ({
    remove: async () => "refused",
    probe: async () => ({ isReached: false, droppedPackets: 0 }),
  });

  const { stage } = await carryOut(step, { stubs });

  expect(stage("unconfirmed").evidence.no_effect?.cause).toBe(cause);
  expect(stage("confirmed-off").atMs).toBe(0);
});

test("a node can be restarted while it is cut off", async () => {
  const restart: Step = { kind: "restart", how: "kill", ...onLeader, start_ms: 500 };

  const { stages } = await setUpPods({ exact: true, steps: [cut, restart] }).finish();

  expect(stages()).toEqual(expect.arrayContaining(["1 confirmed-on", "1 confirmed-off", "0 confirmed-off"]));
});

test("the end of a pause waits for a pod that an operator has replaced meanwhile", async () => {
  const run = setUpPods({ steps: [{ kind: "pause", ...onLeader, for_ms: 31_000 }] }, { defects: { bootMs: 20_000 } });
  void run.cluster.pods?.remove(n1, "delete");

  await run.finish();

  expect(run.stages()).toEqual(fourStages);
});

test.for([
  ["may give up", { code: 1, afterMs: 0, expected: true }],
  ["must not die of a signal", { code: 139, afterMs: 0, expected: false }],
  ["must not exit long after the heal", { code: 1, afterMs: 60_000, expected: false }],
] as const)("a node that was cut off %s", async ([, { code, afterMs, expected }]) => {
  const { finish, time, exits } = setUpPods({ steps: [cut] });
  const exit: NodeEnd = { type: "exited", node: n1, code, signal: null, expected: false, logTail: [] };

  await finish();
  await time.drive(time.delay(afterMs, never), 600_000);

  expect(exits.judge(exit)[0]).toMatchObject({ expected });
});

test.for([
  ["a failed lookup is excused", "FATAL cannot resolve db-1.db", "notice"],
  ["anything else is a crash", "FATAL the log is corrupt", "panic"],
  ["a mistake in a lookup is a crash", "FATAL lookup: runtime error: index out of range", "panic"],
] as const)("after a cut, a declared fatal line about %s", async ([, line, type]) => {
  const { finish, exits } = setUpPods({ steps: [cut] });

  await finish();

  expect(exits.judge({ type: "panic", node: n1, line })).toMatchObject([{ type }]);
});

test("the loss of a machine hits all its nodes, and a short one goes unnoticed", async () => {
  const { stage } = await carryOut(isolation);

  expect(stage("confirmed-off")).toMatchObject({ targets: ["n1", "n4"], evidence: { machine: { was_missed: false } } });
});

const allOnOneMachine = (pods: Pods): Partial<Pods> => ({ podOf: () => pods.podOf(n1) });

test.for<[string, PodSetup]>([
  ["the cluster spares it", { stubs: () => ({ whyMachineIsSpared: () => "it runs the control plane" }) }],
  ["it has the majority of a system that needs survivors", { stubs: allOnOneMachine, needsSurvivor: true }],
])("a machine is not cut off if %s", async ([, setup]) => {
  const { stages } = await carryOut(isolation, setup);

  expect(stages()).toEqual(["0 void"]);
});

test.for([
  ["Kubernetes has missed it, if the failover is quick", { by: "leader", failoverMs: 1_000, endS: 55 }],
  ["a new leader serves, if the failover is slow", { by: "leader", failoverMs: 70_000, endS: 80 }],
  ["its limit, if no failover comes", { by: "leader", failoverMs: Infinity, endS: 130 }],
  ["Kubernetes has missed it, if it has no leader", { by: "follower", failoverMs: Infinity, endS: 55 }],
] as const)("a machine stays cut off until 10 s after %s", async ([, { by, failoverMs, endS }]) => {
  let writeCount = 0;
  const clients = { writesThrough: () => writeCount++ } as unknown as ClientControl;
  const leaderOf = (_: number, nowMs: number): NodeName => (nowMs < failoverMs ? n1 : n2);
  const times = { for_ms: 120_000, until: "machine-missed", linger_ms: 10_000 } as const;
  const step: Step = { kind: "isolate-machine", target: { by, group: 0 }, ...times };

  const { stage } = await setUpPods({ exact: true, steps: [step] }, { clients, leaderOf }).finish();

  expect(stage("heal-requested").atMs).toBe(endS * 1_000);
  expect(stage("confirmed-off").evidence.machine?.was_missed).toBe(true);
});

test.for([
  ["the nodes name a dead leader", n1, true],
  ["the nodes name no leader", null, true],
  ["a new leader is ready", n2, false],
  ["the system has no leaders", undefined, false],
] as const)("a kill of the operator knows whether it met a failover when %s", async ([, leader, isDuring]) => {
  const { cluster, finish, stage } = setUpPods({ steps: [operatorKill] });
  const statusOf = cluster.status.bind(cluster);
  const groups = [{ group: 0, members: cluster.nodes.slice(0, 3), leader }];
  Object.assign(cluster, { status: async (node: NodeName) => ({ ...(await statusOf(node, never)), groups }) });
  cluster.crash(n1);

  await finish();

  expect(stage("confirmed-on").evidence.during_failover).toBe(isDuring);
});
