// Which exits of a container are expected. A wrong yes hides a crash, and a wrong no accuses a correct system.
// The tests play the API server, and the agent only keeps book.
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, type ClusterEvent } from "../../../cluster/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { exited, podNamed, running, terminating, type PodParts } from "../testing/pods.js";
import { PodNode, type PodNodeOptions } from "./pod-node.js";
import { ProbeEvents, readProbeFailures } from "./probes.js";

const withProbe = { containers: [{ name: "main", livenessProbe: {} }] };
const nothing = (): undefined => undefined;

/** The status of a container that has ended with this code, ten seconds after its start. */
function lived(id: string, code: number, startedMs = 0) {
  const times = { startedAt: new Date(startedMs), finishedAt: new Date(startedMs + 10_000) };
  return { state: { terminated: { ...exited(id, code).state.terminated, ...times } } };
}

/** Returns a node whose pod `db` runs the container `first`. */
async function startNode({ findsProcess = true, msSinceFault = Infinity, codeInBoot = 2, hasMetrics = true } = {}) {
  const events: ClusterEvent[] = [];
  const suspendedPods = new Set<string>();
  const killed: string[] = [];
  const probeEvents = new ProbeEvents();
  const kubelet = {
    failedProbes: 7,
    async readText() {
      if (!hasMetrics) throw new Error("forbidden");
      const counter = (uid: string, count: number) =>
        `prober_probe_total{container="main",pod_uid="${uid}",probe_type="Liveness",result="failed"} ${count}\n`;
      return counter("another", 100) + counter("db", kubelet.failedProbes);
    },
  };
  const agent = {
    async ask(query: string, id: string) {
      if (query === "observe") return killed.includes(id) ? null : { isPaused: false };
      killed.push(id);
      return findsProcess;
    },
    async begin(_fault: string, podUid: string) {
      suspendedPods.add(podUid);
      return async () => suspendedPods.delete(podUid);
    },
  };
  const follower = {
    path: join(temporaryFolder(), "log.txt"),
    notes: new Set(),
    beginLife: nothing,
    expectEnd: nothing,
    endLife: (_status: unknown, report: (findings: object) => void) => report({}),
  };
  const fakes = {
    agents: { on: async () => agent },
    follower,
    logs: { follow: () => [] },
    backOffs: { skip: nothing },
  };
  const node = new PodNode({
    ...(fakes as unknown as PodNodeOptions),
    node: nodeName("db"),
    probeEvents,
    probeFailuresOf: (pod) => readProbeFailures(kubelet, pod),
    msSinceFault: () => msSinceFault,
    emit: (event) => events.push(event),
  });
  onTestFinished(() => node.close());

  async function show(parts: PodParts): Promise<void> {
    const pod = podNamed("db", parts);
    node.update(pod, pod);
    await inVirtualTime(elapse(1_000));
  }

  function tell(reason: string, message = ""): void {
    const involvedObject = { uid: "db", fieldPath: "spec.containers{main}" };
    probeEvents.add({ metadata: {}, involvedObject, reason, message, lastTimestamp: new Date(5_000) });
  }

  await show({ main: { ...running("first"), lastState: exited("of-the-boot", codeInBoot).state } });
  await node.takeOver();
  const exits = () => events.filter((event) => event.type === "exited");
  return {
    node,
    show,
    tell,
    kubelet,
    killed,
    events,
    exits,
    suspendedPods,
    types: () => events.map(({ type }) => type),
  };
}

test("a fatal signal during the boot is reported, although the kubelet has restarted the container", async () => {
  const { events } = await startNode({ codeInBoot: 139 });

  expect(events).toMatchObject([{ type: "panic", process: { signal: "SIGSEGV" } }, { type: "started" }]);
});

test.each<[string, PodParts, object]>([
  ["an exit for which nobody has asked is unexpected", { main: exited("first", 1) }, { expected: false, code: 1 }],
  ["an exit with code 0 is unexpected too", { main: exited("first", 0) }, { expected: false }],
  [
    "an exit is seen even if the next container runs already",
    { main: { ...running("second"), lastState: exited("first", 139).state } },
    { expected: false, signal: "SIGSEGV" },
  ],
  [
    "the exit of a pod that a controller deletes is expected",
    { metadata: terminating, main: exited("first", 143) },
    { expected: true, byController: true },
  ],
  ["a pod may vanish without an exit", { metadata: { uid: "new" }, main: running("second") }, { expected: true }],
  ["a liveness probe alone explains no exit", { spec: withProbe, main: exited("first", 0) }, { expected: false }],
  ["a liveness probe explains no error", { spec: withProbe, main: exited("first", 2) }, { expected: false }],
  [
    "a liveness probe explains no lack of memory",
    { spec: withProbe, main: exited("first", 137, "OOMKilled") },
    { expected: false, outside: "out-of-memory" },
  ],
  [
    "an eviction by the kubelet comes from outside",
    { status: { phase: "Failed", reason: "Evicted" }, main: exited("first", 137) },
    { outside: "signal" },
  ],
])("%s", async (_, parts, exit) => {
  const { show, exits } = await startNode();

  await show(parts);

  expect(exits()).toMatchObject([exit]);
});

test("an event of the kubelet excuses the container that it stops, and not the next one", async () => {
  const { tell, show, exits } = await startNode();

  tell("Killing");
  await show({ spec: withProbe, main: lived("first", 2) });
  tell("Killing");
  await show({ spec: withProbe, main: lived("second", 2, 11_000) });

  expect(exits()).toMatchObject([{ expected: true }, { expected: false }]);
});

test("a late event of a failed probe explains a kill, of which the user hears if no fault was on", async () => {
  const { tell, show, events } = await startNode();

  setTimeout(() => tell("Unhealthy", "Liveness probe failed"), 200);
  await show({ spec: withProbe, main: lived("first", 137) });

  expect(events).toMatchObject([{ type: "started" }, { expected: true }, { type: "error" }]);
});

test.each([
  ["is expected if the probe has failed often enough", 137, 3, true, [{ expected: true }, { type: "notice" }]],
  ["is judged if the probe has not failed", 137, 0, true, [{ expected: false }]],
  ["is judged if the probe has not failed, also with code 0", 0, 0, true, [{ expected: false }]],
  ["is judged if its code is that of an error", 1, 3, true, [{ expected: false }]],
  ["is undecided if the probe has failed too rarely", 143, 1, true, [{ type: "exited" }, { type: "error" }]],
  ["is undecided if the kubelet tells nothing", 137, 3, false, [{ type: "exited" }, { type: "error" }]],
])("soon after a fault, an exit without any event %s", async (_, code, failures, hasMetrics, told) => {
  const { show, kubelet, events } = await startNode({ msSinceFault: 20_000, hasMetrics });
  await show({ spec: withProbe, main: { ...running("second"), lastState: exited("first", 2).state } });
  events.length = 0;

  kubelet.failedProbes += failures;
  await show({ spec: withProbe, main: lived("second", code) });

  expect(events).toMatchObject(told);
  expect(events[0]).not.toHaveProperty("byController");
});

test("after two unseen restarts, the first exit is told as unseen and the second one is judged", async () => {
  const { show, events } = await startNode();

  await show({ main: { ...running("third"), lastState: exited("second", 2).state } });

  expect(events).toMatchObject([
    { incarnation: "first" },
    { code: null, signal: null, expected: true },
    { type: "error" },
    { incarnation: "second" },
    { code: 2, expected: false },
    { incarnation: "third" },
  ]);
});

test.each(["an event", "a long fault"])("a held container is replaced after %s", async (sign) => {
  const { node, show, tell, killed, events } = await startNode();
  await node.end("SIGKILL");
  await show({ spec: withProbe, main: running("second") });

  if (sign === "an event") tell("Killing");
  else await inVirtualTime(elapse(20_000));
  await Promise.all([node.start(), show({ main: { ...running("third"), lastState: exited("second", 137).state } })]);

  expect(killed).toEqual(["first", "second"]);
  expect(events).toMatchObject([{ incarnation: "first" }, { type: "exited" }, { incarnation: "third" }]);
});

test("a kill between two containers hits the next one", async () => {
  const { node, show, killed } = await startNode();
  await show({ main: exited("first", 0) });

  await Promise.all([node.end("SIGKILL"), show({ main: running("second") })]);

  expect(killed).toEqual(["second"]);
});

test("a rollout of a fault gets 30 seconds of a longer grace period, and the history says so", async () => {
  const { node, show, killed, events } = await startNode();
  const leaving = { metadata: terminating, spec: { terminationGracePeriodSeconds: 1_800 } };

  node.expectRemoval();
  await show({ ...leaving, main: running("first") });
  await inVirtualTime(elapse(30_000));
  await show({ ...leaving, main: exited("first", 137) });

  expect(killed).toEqual(["first"]);
  expect(events.at(-1)).toEqual({
    type: "notice",
    detail: "db was killed while it stopped: Minos grants 30 s of its grace period of 1800 s",
  });
});

test("an eviction that was refused excuses no crash", async () => {
  const { node, show, exits } = await startNode();

  node.expectRemoval();
  await show({ main: exited("first", 2) });

  expect(exits()).toMatchObject([{ expected: false }]);
});

test("a killed node stays down until its start, also in a new pod", async () => {
  const { node, show, exits, types, suspendedPods } = await startNode();

  await node.end("SIGKILL");
  await show({ main: running("second") });
  await show({ metadata: { uid: "new" }, main: running("third") });

  expect(exits()).toMatchObject([{ expected: true, signal: "SIGKILL" }]);
  expect(node.takesConnections).toBe(false);
  expect([...suspendedPods]).toEqual(["new"]);

  await node.start();

  expect(types()).toEqual(["started", "exited", "started"]);
  expect([...suspendedPods]).toEqual([]);
});

test("a kill excuses no crash just before it", async () => {
  const { node, show, exits } = await startNode({ findsProcess: false });

  await node.end("SIGKILL");
  await show({ main: exited("first", 2) });

  expect(exits()).toMatchObject([{ expected: false, code: 2 }]);
});

test("a crash at the start after a kill is seen, although the container was never reported to run", async () => {
  const { node, show, exits } = await startNode();
  await node.end("SIGKILL");
  await show({ main: exited("first", 137) });

  await Promise.all([node.start(), show({ main: exited("second", 2) })]);

  expect(exits()).toMatchObject([{ expected: true }, { expected: false, code: 2 }]);
});
