// Lists the faults that cannot be injected into the pods of a run, each with the reason that the user sees.
import { ClusterError, type CapabilityName, type System, type UnsupportedReasons } from "../../cluster/index.js";
import type { Installation } from "./manifests/types.js";

const noFiles = "Minos does not touch the volumes of pods";

/** Stands in for each method of a node that would have to know its files. */
export const rejectFileAccess = (): Promise<never> => Promise.reject(new ClusterError(noFiles));

const neverPossible: Readonly<Record<string, readonly CapabilityName[]>> = {
  [noFiles]: ["wipe-disk", "damage-file", "latent-error", "disk-full", "disk-slow", "simulated-disk", "disk-hang"],
  "Minos cannot cut the power of a machine of Kubernetes": ["power-cut"],
  "it needs the interceptor, and the programs of pods run without it": [
    "clock",
    "clock-rate",
    "crash-points",
    "hold-syncs",
    "hold-threads",
  ],
  "it needs a proxy, and pods talk directly": [
    "shape-bandwidth",
    "shape-slicing",
    "shape-limit-data",
    "shape-reset",
    "shape-slow-close",
    "late-messages",
    "service-connections",
  ],
  "the manifests decide the members": ["change-members", "spare-nodes", "lone-member", "replace-member"],
  "the manifests decide the images and the limits of pods": ["upgrade", "cpu-quota", "memory-limit"],
  "pods cannot call the machine on which Minos runs": ["outside-service", "webhooks"],
};

function whyOperatorIsSpared({ operator, allowed }: Installation): string | null {
  if (operator === null) return "x-minos.operator names no operator";
  if (operator.namespace === null || allowed.includes("operator")) return null;
  return "the operator runs outside the run's namespace; add --allow operator if Minos may kill it";
}

/** Maps each capability to the reason why a cluster of these manifests lacks it, or to null. */
export function unsupportedReasonsOf(installation: Installation, system: System): UnsupportedReasons {
  const { owners, nodes, allowed, leader } = installation;
  const ownersOfNodes = owners.filter(({ members }) => members.some((member) => nodes.includes(member)));
  const fixedReasons = Object.entries(neverPossible).flatMap(([why, names]) =>
    names.map((name) => [name, why] as const),
  );

  return {
    ...system.unsupportedFaults,
    ...Object.fromEntries(fixedReasons),
    "replace-pods": ownersOfNodes.find(({ whyIrreplaceable }) => whyIrreplaceable !== null)?.whyIrreplaceable ?? null,
    "cut-off-machines": allowed.includes("machines")
      ? null
      : "that would hit all pods on the machine; add --allow machines if Minos may do so",
    "kill-operator": whyOperatorIsSpared(installation),
    "replace-leader":
      leader === null ? null : "a leader that a label names may stay in office while it reaches the API server",
  };
}
