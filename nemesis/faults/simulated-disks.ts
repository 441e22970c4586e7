// The faults that a disk carries out by itself, if its cluster offers that (`Disks.setFault`), as a simulated one does.
// Real nodes have `disk-full` and `slow-call` too, so these kinds are defined beside their real actions, and take the
// other action from here. The disk itself tells whether it has the fault.
import { hasSimulatedDisks, partOf, type DiskFault, type Disks, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { confirmNodes, seenAtNode } from "./confirmation.js";

/**
 * The action that gives simulated disks the fault `kind`, and carries out `realAction` on all other disks. A fault is
 * planned without its cluster, so the choice is made when the fault begins.
 */
export function onAnyDisk(nodes: readonly NodeName[], kind: DiskFault, realAction: Action): Action {
  let action = realAction;

  return {
    ...realAction,
    begin(cluster, control) {
      if (hasSimulatedDisks(cluster)) action = setDiskFault(nodes, kind);
      return action.begin(cluster, control);
    },
    end: (cluster, control) => action.end(cluster, control),
    confirmOn: (baseline) => action.confirmOn(baseline),
    confirmOff: (baseline, beforeHeal) => action.confirmOff(baseline, beforeHeal),
  };
}

/** The action that gives the disks of these nodes the fault `kind`. */
export function setDiskFault(nodes: readonly NodeName[], kind: DiskFault): Action {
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
