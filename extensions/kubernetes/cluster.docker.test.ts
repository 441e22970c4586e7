// The one run on a real Kubernetes that every commit gets. A Kubernetes is costly to start, so at night the same one
// also shows that a cluster of pods keeps the promises of every cluster, with one node on each of three machines.
import { join } from "node:path";
import type { V1Pod } from "@kubernetes/client-node";
import { expect, onTestFinished, test } from "vitest";
import { clusterConformance } from "../../cluster/testing/cluster-conformance.js";
import { isNightly } from "../../test/testing/cases.js";
import { lenientPlan } from "../../test/testing/minos.js";
import { Api } from "./api.js";
import { KubernetesCluster } from "./cluster.js";
import { readManifests } from "./manifests/read.js";
import { namespaceOfRun, removeRun, RunNamespace } from "./namespace.js";
import { readProbeFailures } from "./pods/probes.js";
import { Command, only } from "./testing/command.js";
import { writeManifests } from "./testing/tiny-manifests.js";
import { objectOf, podWith } from "./testing/web.js";
import { describeWithKubernetes, examples } from "./testing/with-kubernetes.js";

// The new pod comes last, because its peers may need a while to learn its address.
const faults = [
  { kind: "partition", shape: "custom", links: ["etcd-0>etcd-1", "etcd-1>etcd-0"], mode: "stall" },
  { kind: "cut-off", from: "api-server", target: only("etcd-0") },
  { kind: "kill", target: only("etcd-1") },
  { kind: "delete-pod", how: "delete", target: only("etcd-2") },
].map((fault) => ({ ...fault, paced: true, glitch: true, at_ms: 0, for_ms: 500 }));

describeWithKubernetes("a cluster of pods", (kubernetes) => {
  test("a run of etcd confirms its faults, is valid, keeps the logs of a replaced pod, and leaves nothing", async () => {
    const system = ["--kubernetes", join(examples, "etcd"), "--system", "etcd"];
    const load = ["--time-limit", "10s", "--rate", "30", "--keys", "1", "--operation-timeout", "5s"];
    const command = new Command(kubernetes(), ["run", ...system, ...load, ...lenientPlan({ faults })]);

    const { code, out } = await command.started.ended;

    expect(code, out).toBe(0);
    expect(command.countFaults("confirmed-on")).toBe(faults.length);
    expect(command.countFaults("confirmed-off")).toBe(faults.length);

    const [oldPod, newPod] = command.read("nodes/etcd-2/log.txt").split("etcd-2 is now the new pod");
    expect(oldPod).toContain("ready to serve client requests");
    expect(newPod).toContain("ready to serve client requests");
    expect(command.read("services/kubernetes-events/log.txt")).toContain("Killing pod/etcd-2");
    await command.expectNothingLeft();
  });

  if (!isNightly) return;

  test("a kubelet counts the failures of a liveness probe", async () => {
    const api = await Api.connect(kubernetes().context);
    const namespace = await RunNamespace.create(api, "probes");
    onTestFinished(async () => {
      await removeRun(api, namespace.name);
    });
    await expect.poll(() => api.find(`${namespace.path}/serviceaccounts/default`), { timeout: 30_000 }).not.toBeNull();
    const livenessProbe = { tcpSocket: { port: 1 }, periodSeconds: 1, failureThreshold: 1_000 };
    await api.call(
      "POST",
      `${namespace.path}/pods`,
      objectOf("v1", "Pod", "deaf", { spec: podWith({ livenessProbe }) }),
    );

    const failures = async () => readProbeFailures(api, await api.call<V1Pod>("GET", `${namespace.path}/pods/deaf`));
    await expect
      .poll(async () => (await failures())?.liveness ?? 0, { timeout: 90_000, interval: 1_000 })
      .toBeGreaterThan(1);
    expect(await failures()).toMatchObject({ startup: 0 });
  });

  async function leftovers(runId: string): Promise<readonly string[]> {
    const namespaces = await kubernetes().kubectl("get", "namespaces", "--output", "name");
    return namespaces.split("\n").filter((name) => name.includes(namespaceOfRun(runId)));
  }

  clusterConformance(
    "kubernetes",
    async (options) => {
      const file = writeManifests(options.directory, options.system, options.nodes);
      const installation = readManifests([file], { targets: options.nodes, serve: options.nodes });
      // Kubernetes restarts a node that dies at its boot a few times before Minos gives it up.
      const system = { ...options.system, timing: { ...options.system.timing, bootTimeoutMs: 120_000 } };
      // With probes, a link would deliver bytes even if the system's own got stuck.
      return new KubernetesCluster({ ...options, system, installation, context: kubernetes().context, probes: false });
    },
    { leftovers, cutsPackets: true },
  );
});
