// Every fault ends by itself when Minos dies, and none reaches a bystander. Each fault is observed through kubectl, and so
// without Minos. The bystander is a copy of the system, with the same names and labels, in another namespace.
import { afterAll, beforeAll, expect, test, type TestContext } from "vitest";
import { readText } from "../../cluster/index.js";
import { outputOf, sudo } from "../../docker/testing/swarm.js";
import { lenientPlan, processesWith } from "../../test/testing/minos.js";
import { agentLabel } from "./namespace.js";
import type { Kubernetes } from "./testing/cluster.js";
import { Command, createObjects, only, patiently, webOptions } from "./testing/command.js";
import { controllerOf, objectOf, podWith, webAsStatefulSet } from "./testing/web.js";
import { describeWithKubernetes } from "./testing/with-kubernetes.js";

const bystander = `bystander-${process.pid}`;
const promisedEndMs = 60_000;
const settings = { nodes: ["web"], serve: ["web-0"], operator: `${bystander}/manager` };
let cluster: Kubernetes;

/** Resolves with true if the pods of a namespace show a fault, with false if they are well, and otherwise with null. */
type Symptom = (namespace: string) => Promise<boolean | null>;

interface ObservedFault {
  readonly fault: object;
  readonly symptom: Symptom;
}

const get = (namespace: string, path: string, ...what: readonly string[]) =>
  cluster.kubectl("get", "--namespace", namespace, ...what, "--output", `jsonpath=${path}`);

function ask(namespace: string, pod: string, path: string): Promise<string | null> {
  const url = `/api/v1/namespaces/${namespace}/pods/${pod}:8080/proxy/${path}/`;
  return cluster.kubectl("get", "--request-timeout", "5s", "--raw", url).catch(() => null);
}

function isSilent(pod: string): Symptom {
  return async (namespace) => (await ask(namespace, pod, "alive")) === null;
}

function cannotReach(pod: string, host: string, port = 8080): Symptom {
  return async (namespace) => {
    const outcome = await ask(namespace, pod, `reach/${host}/${port}`);
    if (outcome === "answered") return false;
    return outcome === "timeout" ? true : null;
  };
}

function isUnready(...what: readonly string[]): Symptom {
  const path = "{..deletionTimestamp}{..containerStatuses[0].ready}";
  return async (namespace) => (await get(namespace, path, "pods", "--ignore-not-found", ...what)) !== "true";
}

const isRollingOut: Symptom = async (namespace) =>
  (await get(namespace, "{.status.updatedReplicas} {.status.readyReplicas}", "statefulset/web")) !== "3 3";

const on = (pod: string, fault: object, symptom = isSilent(pod)): ObservedFault => ({
  fault: { ...fault, target: only(pod) },
  symptom,
});

const partition: ObservedFault = {
  fault: { kind: "partition", shape: "custom", mode: "drop", links: ["web-0>web-1", "web-1>web-0"] },
  symptom: cannotReach("web-0", "web-1.web"),
};
const pause = on("web-2", { kind: "pause" });
const machineCut = on("web-1", { kind: "isolate-machine" });

/** The faults of a row share a run, because the boot costs most. None of them causes the symptom of another. */
const withoutConsent: Readonly<Record<string, readonly ObservedFault[]>> = {
  "kill, terminate and pause": [on("web-0", { kind: "kill" }), on("web-1", { kind: "terminate" }), pause],
  "partition and pause-program": [partition, on("web-2", { kind: "pause-program", program: 0 })],
  "latency and a cut from the API server": [
    on("web-0", { kind: "latency", latency_ms: 1_200, jitter_ms: 0 }, cannotReach("web-0", "web-2.web")),
    on("web-1", { kind: "cut-off", from: "api-server" }, cannotReach("web-1", "kubernetes.default", 443)),
  ],
  "packet-loss and a cut from DNS": [
    on("web-0", { kind: "packet-loss", percent: 100 }, cannotReach("web-0", "web-2.web")),
    on("web-1", { kind: "cut-off", from: "dns" }, cannotReach("web-1", "web-2.web")),
  ],
};

/**
 * A fault that replaces a pod ends only if the run has the consent `open-network`. Without it, a new pod needs its
 * firewall, and so does not start after the death of Minos (firewall/).
 */
const replacingPods: typeof withoutConsent = {
  "a deletion and an eviction": [
    on("web-1", { kind: "delete-pod", how: "delete" }, isUnready("web-1")),
    on("web-2", { kind: "delete-pod", how: "evict" }, isUnready("web-2")),
  ],
  "the replacements of a rolling restart": [on("web-0", { kind: "rolling-restart" }, isRollingOut)],
};

const symptomsIn = (namespace: string, faults: readonly ObservedFault[]) =>
  Promise.all(faults.map(({ symptom }) => symptom(namespace)));

/** Starts a run, and resolves when all its faults show. Minos itself would not end them within the test. */
async function runInto(observed: readonly ObservedFault[], ...options: readonly string[]): Promise<Command> {
  const faults = observed.map(({ fault }) => ({ ...fault, at_ms: 1_000, for_ms: 400_000 }));
  const plan = [...lenientPlan({ faults }), "--time-limit", "10m", "--operation-timeout", "30s", ...options];
  const command = new Command(cluster, ["run", ...webOptions(webAsStatefulSet(), settings), ...plan]);

  await command.waitForFaults(faults.length);
  await expect.poll(() => symptomsIn(command.namespace, observed), { interval: 500 }).toEqual(observed.map(() => true));
  return command;
}

/** Call this at the moment of the death. The test's annotation tells how long the faults have outlived it. */
async function expectEnd(namespace: string, faults: readonly ObservedFault[], { annotate }: TestContext) {
  const diedMs = performance.now();
  const inTime = { interval: 1_000, timeout: promisedEndMs };
  await expect.poll(() => symptomsIn(namespace, faults), inTime).toEqual(faults.map(() => false));
  await annotate(`the faults had ended after ${((performance.now() - diedMs) / 1000).toFixed(1)} s`);
}

async function expectCleanMachines(): Promise<void> {
  const inspectors = await get(bystander, "{.items[*].metadata.name}", "pods", "--selector", "app=inspector");
  for (const pod of inspectors.split(" ")) {
    const rules = await cluster.sh(`kubectl exec --namespace ${bystander} ${pod} -- iptables-nft -t mangle -S`);
    expect(rules).toContain("KUBE-");
    expect(rules).not.toMatch(/MINOS|NFQUEUE/);
  }
}

async function killAndClean(command: Command, faults: readonly ObservedFault[], context: TestContext): Promise<void> {
  command.started.child.kill("SIGKILL");
  await expectEnd(command.namespace, faults, context);

  const agentPhases = () => get(command.namespace, "{..phase}", "pods", "--selector", agentLabel);
  await expect.poll(agentPhases, patiently).toBe("Succeeded Succeeded Succeeded");
  await expectCleanMachines();

  expect(await command.clean()).toMatchObject({ code: 0 });
  await command.expectNothingLeft();
}

/** No new connection reaches a machine that is cut off, so this goes through the host's own process table. */
async function killAgents(namespace: string): Promise<void> {
  const uids = (await get(namespace, "{.items[*].metadata.uid}", "pods", "--selector", agentLabel)).split(" ");
  expect(uids).toHaveLength(3);

  const isOfRun = (pid: number) => uids.some((uid) => readText(`/proc/${pid}/cgroup`)?.includes(uid));
  await outputOf(...sudo, "kill", "-KILL", ...processesWith("/minos/agent.mjs").filter(isOfRun).map(String));
}

describeWithKubernetes("the death of Minos", (kubernetes) => {
  beforeAll(async () => {
    cluster = kubernetes();
    const slowStart = { startupProbe: { exec: { command: ["true"] }, initialDelaySeconds: 8, periodSeconds: 2 } };
    await createObjects(cluster, bystander, [
      objectOf("v1", "Namespace", bystander),
      ...webAsStatefulSet(),
      controllerOf("Deployment", "manager", podWith(slowStart)),
      controllerOf("DaemonSet", "inspector", podWith({ securityContext: { privileged: true } }, { hostNetwork: true })),
    ]);
    await cluster.kubectl("rollout", "status", "--namespace", bystander, "statefulsets,deployments,daemonsets");
  });
  afterAll(() => cluster.kubectl("delete", "namespace", bystander));

  test.for(Object.entries({ ...withoutConsent, ...replacingPods }))(
    "%s spare a bystander, and end after SIGKILL",
    async (row, context) => {
      const [name, faults] = row;
      const containersOfBystander = () => get(bystander, "{..containerID}", "pods");
      const before = await containersOfBystander();
      const command = await runInto(faults, ...(name in replacingPods ? ["--allow", "open-network"] : []));

      expect(await symptomsIn(bystander, faults)).toEqual(faults.map(() => false));
      await killAndClean(command, faults, context);

      expect(await containersOfBystander()).toBe(before);
    },
  );

  test("a killed operator of another namespace returns after SIGKILL, in its old pod", async (context) => {
    const operator = ["--selector", "app=manager"];
    const podUid = () => get(bystander, "{.items[0].metadata.uid}", "pods", ...operator);
    const before = await podUid();
    const kill = {
      fault: { kind: "kill-operator", target: { by: "all" } },
      symptom: () => isUnready(...operator)(bystander),
    };

    await killAndClean(await runInto([kill], "--allow", "operator"), [kill], context);

    expect(await podUid()).toBe(before);
  });

  test("the run of a killed hunt ends, and removes its namespace", async ({ annotate }) => {
    const command = new Command(cluster, ["hunt", ...webOptions(webAsStatefulSet(), settings), "--seed", "1"]);
    await command.waitForFaults(1);

    command.started.child.kill("SIGKILL");

    const diedMs = performance.now();
    const namespaces = () => cluster.kubectl("get", "namespaces");
    await expect.poll(namespaces, { ...patiently, timeout: promisedEndMs }).not.toContain(command.namespace);
    await annotate(`the namespace was gone after ${((performance.now() - diedMs) / 1000).toFixed(1)} s`);
    await command.expectNothingLeft();
  });

  test("the cut of a machine ends after SIGKILL", async (context) => {
    await killAndClean(await runInto([machineCut], "--allow", "machines"), [machineCut], context);
  });

  test("the cut of a machine and a pause end while Minos is frozen, and its verdict is then unknown", async (context) => {
    const command = await runInto([machineCut, pause], "--allow", "machines");

    command.started.child.kill("SIGSTOP");
    await expectEnd(command.namespace, [machineCut, pause], context);
    command.started.child.kill("SIGCONT");

    const { code, out } = await command.started.ended;
    expect(code, out).toBe(2);
    expect(command.read("verdict.json")).toContain("lost its connection to the agent");
    await command.expectNothingLeft();
    await expectCleanMachines();
  });

  test("the cut of a machine and a pause end even if the agents are killed too", async (context) => {
    const command = await runInto([machineCut, pause], "--allow", "machines");

    // Neither side may notice the death of the other one, and tidy up.
    command.started.child.kill("SIGSTOP");
    await killAgents(command.namespace);

    await killAndClean(command, [machineCut, pause], context);
  });
});
