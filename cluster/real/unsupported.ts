// Says which capabilities (../capabilities.ts) a cluster of real nodes lacks, and why, so that a run can refuse a fault
// before it starts. That depends on the machine, and on what the system declares. Each backend adds further reasons.
import { capabilitiesOfPart, type UnsupportedReasons } from "../capabilities.js";
import { ClusterError, type ClusterOptions } from "../cluster.js";
import { nameInMessages } from "../system.js";
import { unsupportedByInterceptors, whyNoInterceptors } from "./interceptor/program.js";
import type { RealClusterOptions } from "./real-cluster.js";
import { mixesTraffic } from "./topology.js";

/** Why a cluster with a real Toxiproxy cannot count lost bytes. */
export const kernelCountsOnly =
  "the kernel's counters of Toxiproxy's sockets do not distinguish lost bytes from late ones";

/**
 * For each capability: why real nodes of this system lack it, or null if they have it. `isBuiltin` says whether Minos'
 * built-in proxy carries the traffic between the nodes, and not a real Toxiproxy.
 */
export function unsupportedOnRealNodes(
  options: RealClusterOptions & { readonly toxiproxy?: string | null | undefined },
  isBuiltin: boolean,
): UnsupportedReasons {
  const { system, toxiproxy = null } = options;
  const name = nameInMessages(system);
  const reasonUnless = (isSupported: boolean | undefined, reason: string) => (isSupported === true ? null : reason);
  const whyNoLinkFaults = reasonUnless(
    isBuiltin || !mixesTraffic(system.ports),
    `clients and peers of ${name} use one port, and only the built-in proxy counts them apart`,
  );
  const hasCrashPoints = (system.unsupportedFaults?.["crash-points"] ?? whyNoInterceptors()) === null;
  const adviceOnFailedSyncs = hasCrashPoints ? "; to fail a sync of a real node, use crash-point in a plan file" : "";

  return {
    ...Object.fromEntries(capabilitiesOfPart("links").map((capability) => [capability, whyNoLinkFaults])),
    "late-messages": reasonUnless(
      toxiproxy === null,
      "only the built-in proxy can hold single connections, so leave --toxiproxy out",
    ),
    "wipe-disk": reasonUnless(
      system.wipedNodeMayRejoin || system.rejectsWipedNodes,
      `${name} says neither that a node may rejoin with an empty disk, nor that the others reject such a node`,
    ),
    ...unsupportedByInterceptors(),
    // A system that cannot run behind the interceptor for crash points cannot do so for held threads either.
    "hold-threads": system.unsupportedFaults?.["crash-points"] ?? unsupportedByInterceptors()["hold-threads"] ?? null,
    "latent-error": "only the simulation has sectors that cannot be read",
    "simulated-disk": `only a simulated disk has this fault${adviceOnFailedSyncs}`,
    upgrade: reasonUnless(
      system.runningVersion !== undefined,
      `${name} does not say which version a node runs (docs/systems.md#test-a-rolling-upgrade)`,
    ),
    ...system.unsupportedFaults,
  };
}

/** Throws ClusterError unless a real cluster can be made of these options. */
export function assertValidOptions({ system, nodes, replication, runId }: ClusterOptions): void {
  if (!/^[a-z0-9-]{1,100}$/.test(runId))
    throw new ClusterError(`invalid run id "${runId}": use lower-case letters, digits and "-"`);
  if (new Set(nodes).size !== nodes.length) throw new ClusterError("two nodes have the same name");

  const problem = system.refuses(nodes.length, replication);
  if (problem !== null) throw new ClusterError(problem);
}
