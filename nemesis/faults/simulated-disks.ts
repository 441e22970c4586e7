// The faults of a simulated disk: an fsync that fails, a disk that is full, and fsyncs that hang.
//
// Such faults find nodes that acknowledge a write although it has not become durable. Only a simulated disk has
// `fail-fsync`. Real nodes have `disk-full` and `slow-call` too, so these kinds are defined beside their real actions,
// and take the simulated one from here. The simulated disk itself tells whether it has the fault.
import { hasSimulatedDisks, partOf, type DiskFault, type Disks, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { defineKind, subjects } from "./definition.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode } from "./confirmation.js";

export const failFsync = defineKind("fail-fsync", {
  description:
    "Makes the next fsync of the target's simulated disk fail. A node that has met the error restarts afterwards.",
  confirmedOn: "the simulated disk has the fault",
  confirmedOff: "the disk no longer has the fault, and the node runs",
  needs: ["simulated-disk"],
  subject: subjects.disks,
  plan: planOnNodes((nodes) => setFault(nodes, "fail-fsync")),
});

/**
 * The action that gives simulated disks the fault `kind`, and carries out `realAction` on all other disks. A fault is
 * planned without its cluster, so the choice is made when the fault begins.
 */
export function onAnyDisk(nodes: readonly NodeName[], kind: DiskFault, realAction: Action): Action {
  let action = realAction;

  return {
    ...realAction,
    begin(cluster, control) {
      if (hasSimulatedDisks(cluster)) action = setFault(nodes, kind);
      return action.begin(cluster, control);
    },
    end: (cluster, control) => action.end(cluster, control),
    confirmOn: (baseline) => action.confirmOn(baseline),
    confirmOff: (baseline, beforeHeal) => action.confirmOff(baseline, beforeHeal),
  };
}

function setFault(nodes: readonly NodeName[], kind: DiskFault): Action {
  /** The cluster's disks. `begin` stores them here, because a confirmation gets no access to the cluster. */
  let disks: Disks | undefined;

  /** Confirms that each disk has the fault `wanted`. With null, it must have no fault, and its node must run. */
  const confirmDiskHas = (wanted: DiskFault | null) =>
    confirmNodes(nodes, { processes: nodes }, (node, sample) => {
      const fault = disks?.faultOf?.(node) ?? null;
      const state = sample.processes.get(node)?.state ?? "unseen";
      return seenAtNode(fault === wanted && (wanted !== null || state === "running"), {
        state,
        extra: { disk: fault },
      });
    });

  return {
    async begin(cluster) {
      disks = partOf(cluster, "disks");
      for (const node of nodes) disks.setFault?.(node, kind);
    },
    async end() {
      for (const node of nodes) disks?.setFault?.(node, null);
    },
    startsNodes: true,
    confirmOn: () => confirmDiskHas(kind),
    confirmOff: () => confirmDiskHas(null),
  };
}
