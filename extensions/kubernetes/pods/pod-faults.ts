// The part `pods` of a cluster (extensions/kubernetes/pods/part.ts). Each method checks the user's consent itself, so that no fault of a user
// can go around it.
import type { V1Pod } from "@kubernetes/client-node";
import { ClusterError, requireBooted, type CapabilityName, type NodeName } from "../../../cluster/index.js";
import type { Pods } from "./part.js";
import type { Installation, PodOwner } from "../manifests/types.js";
import type { RunningPods } from "../running-pods.js";
import { graceSOf, isReady, isTerminating, machineOf, nameOf, uidOf } from "./pod-facts.js";
import { removePod } from "./replacements.js";

/** `running` throws until the cluster has booted. */
export function podFaultsOf(
  { owners, operator, nodes }: Installation,
  running: () => RunningPods,
  assertCapable: (name: CapabilityName) => void,
): Pods {
  const ownerOf = (node: NodeName): PodOwner =>
    requireBooted(
      owners.find(({ members }) => members.includes(node)),
      `an owner of ${node}`,
    );
  const existingPodOf = (node: NodeName): V1Pod => {
    const pod = running().podOf(node);
    if (pod === null) throw new ClusterError(`${node} has no pod`);
    return pod;
  };

  return {
    hasOperator: operator !== null || owners.some(({ isCustom }) => isCustom),

    podOf(node) {
      const pod = running().podOf(node);
      if (pod === null) return null;
      return {
        name: nameOf(pod),
        uid: uidOf(pod),
        machine: machineOf(pod) || null,
        isReady: isReady(pod),
        isTerminating: isTerminating(pod),
        gracePeriodMs: graceSOf(pod) * 1000,
      };
    },

    async remove(node, how) {
      assertCapable("replace-pods");
      running().nodes.get(node)?.expectRemoval();
      return removePod(running().namespace.api, existingPodOf(node), how);
    },

    replicasOf: (node) => ownerOf(node).members.filter((member) => nodes.includes(member)),

    async beginRollingRestart(node) {
      assertCapable("replace-pods");
      const replicas = this.replicasOf(node);
      for (const replica of replicas) running().nodes.get(replica)?.expectRemoval();
      await running().beginRollingRestart(ownerOf(node), replicas);
      return replicas;
    },

    setCutOff: async (node, service, isCut) => running().cuts.setCutOff(node, service, isCut),
    probe: async (node, service) => running().cuts.probePod(node, service),

    whyMachineIsSpared: (machine) => running().cuts.whyMachineIsSpared(machine, running().machineNamed(machine)),

    async setMachineCutOff(machine, isCut) {
      if (!isCut) return running().cuts.healMachine(machine);

      assertCapable("cut-off-machines");
      const description = running().machineNamed(machine);
      const reason = running().cuts.whyMachineIsSpared(machine, description);
      if (reason !== null) throw new ClusterError(reason);
      await running().cuts.cutMachine(machine, description ?? {});
    },

    async probeMachine(machine) {
      const reachability = await running().cuts.probeMachine(machine);
      const conditions = running().machineNamed(machine)?.status?.conditions ?? [];
      return { ...reachability, isReady: conditions.some(({ type, status }) => type === "Ready" && status === "True") };
    },

    async killOperator() {
      assertCapable("kill-operator");
      await requireBooted(running().operator, "an operator").kill();
    },
    observeOperator: async () => requireBooted(running().operator, "an operator").observe(),
  };
}
