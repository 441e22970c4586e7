// The options of a Docker cluster, and the faults that such a cluster cannot inject.
import {
  kernelCountsOnly,
  mixesTraffic,
  unsupportedOnRealNodes,
  whyNoDiskHolder,
  type UnsupportedReasons,
  type RealClusterOptions,
} from "../cluster/index.js";
import type { DockerOptions } from "./backend.js";
import { whyNoSlowDisks } from "./slow-disk.js";
import type { ContainerLimits } from "./limits.js";

export interface DockerClusterOptions extends RealClusterOptions, DockerOptions {
  /** Whether Minos runs as root. Default: as this process does. */
  readonly isRoot?: boolean;
  /** Whether the built-in proxy carries the links. Default: if the system needs it. */
  readonly builtinProxy?: boolean;
  readonly nodeLimits?: Partial<ContainerLimits>;
  /** Why disks cannot be slowed, or null if they can. Default: detected on this machine. */
  readonly noSlowDisks?: string | null;
}

/**
 * Whether the links use Minos' built-in proxy in place of Toxiproxy. By default they do if the run needs one of the
 * three things that only the built-in proxy can do: to keep dialling a node that refuses connections (`redialMs`),
 * to count the bytes of a link whose port also serves clients (`mixesTraffic`), and to deliver messages late.
 */
export function usesBuiltinProxy({
  system,
  toxiproxy = null,
  builtinProxy,
  prepare = [],
}: DockerClusterOptions): boolean {
  const isNeeded =
    mixesTraffic(system.ports) || system.timing.redialMs !== undefined || prepare.includes("late-messages");
  return builtinProxy ?? (toxiproxy === null && isNeeded);
}

/**
 * Maps each capability, such as a kind of fault, to the reason why this cluster lacks it. Null means that the
 * capability is supported.
 */
export function unsupportedReasonsOf(options: DockerClusterOptions): UnsupportedReasons {
  const { noSlowDisks = whyNoSlowDisks(), noPowerCuts = whyNoDiskHolder() } = options;
  const { isRoot = process.getuid?.() === 0 } = options;
  return {
    ...unsupportedOnRealNodes(options, usesBuiltinProxy(options)),
    "pause-program": isRoot ? null : "only root can signal a single process in a container",
    "count-lost-bytes": kernelCountsOnly,
    "power-cut": noPowerCuts,
    "disk-slow": noSlowDisks,
  };
}
