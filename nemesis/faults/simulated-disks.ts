// Faults that only a simulated disk can have: an fsync that fails, a disk that is full, and fsyncs that hang.
//
// Such faults find nodes that acknowledge a write although it has not become durable. They are injected by triggers,
// which are rules that react to a message between nodes (`../triggers.ts`). Real clusters refuse them. The simulated
// disk itself tells whether it has the fault.
import { partOf, type DiskFault, type Disks, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { defineKind } from "./definition.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode } from "./confirmation.js";

const defineDiskFault = <const K extends DiskFault>(kind: K, description: string) =>
  defineKind(kind, {
    description,
    confirmedOn: "the simulated disk has the fault",
    confirmedOff: "the disk no longer has the fault, and the node runs",
    tests: kind === "fill-disk" ? ["full-disks"] : [],
    needs: ["simulated-disk"],
    plan: planOnNodes((nodes) => setFault(nodes, kind)),
  });

export const simulatedDiskFaults = [
  defineDiskFault(
    "fail-fsync",
    "Makes the next fsync of the target's simulated disk fail. A node that has met the error restarts afterwards.",
  ),
  defineDiskFault(
    "fill-disk",
    "Makes writes to the target's simulated disk fail. A node that has met the error restarts afterwards.",
  ),
  defineDiskFault("slow-disk", "Holds the fsyncs of the target's simulated disk until the fault ends."),
] as const;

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
