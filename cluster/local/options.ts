// The options of a local cluster, and what it cannot do.
import {
  kernelCountsOnly,
  unsupportedOnRealNodes,
  type UnsupportedReasons,
  type OperatingSystem,
  type RealClusterOptions,
} from "../index.js";
import type { LocalOptions } from "./backend.js";
import { whyNoPowerCuts } from "./private-disk.js";

export interface LocalClusterOptions extends RealClusterOptions, LocalOptions {
  /** Default: /proc on Linux, and ps and lsof elsewhere. */
  readonly os?: OperatingSystem;
}

export function unsupportedReasonsOf(options: LocalClusterOptions): UnsupportedReasons {
  const { toxiproxy = null, noPowerCuts = whyNoPowerCuts() } = options;
  const withoutGroup = (what: string) => `a process on loopback has no control group of its own, so ${what}`;
  return {
    ...unsupportedOnRealNodes(options, toxiproxy === null),
    "count-lost-bytes": toxiproxy === null ? null : kernelCountsOnly,
    "packet-loss": "processes on loopback share one network with the whole machine",
    "memory-limit": withoutGroup("its memory cannot be limited"),
    "cpu-quota": withoutGroup("its CPU time cannot be limited"),
    "disk-full": "processes on loopback share the machine's disk, and only root can mount a limited one for each",
    "power-cut": noPowerCuts,
    "disk-slow": withoutGroup("its disk cannot be slowed"),
  };
}
