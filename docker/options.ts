// The options of a Docker cluster, and what it cannot do.
import type Docker from "dockerode";
import {
  kernelCountsOnly,
  mixesTraffic,
  realRefusals,
  whyNoKeeper,
  type Refusals,
  type RealClusterOptions,
} from "../cluster/index.js";
import type { ToxiproxyChoice } from "./images.js";
import { whyNoSlowDisks } from "./slow-disk.js";
import type { ContainerLimits } from "./limits.js";

export interface DockerClusterOptions extends RealClusterOptions {
  /** Default: what DOCKER_HOST says, else the local socket. */
  readonly engine?: Docker;
  /** An image with `node` on its PATH, for Node.js systems. Default: the local Node.js. */
  readonly baseImage?: string;
  /**
   * Default: the official image, else this machine's `toxiproxy-server`, else the built-in proxy.
   */
  readonly toxiproxy?: ToxiproxyChoice;
  readonly nodeLimits?: Partial<ContainerLimits>;
  /** Why disks cannot be slowed, or null if they can. Default: detected on this machine. */
  readonly noSlowDisks?: string | null;
  /** IPv4 network from which a run takes a /24. Default 10.208.0.0/12. */
  readonly addressPool?: string;
}

/** Only the built-in proxy can redial, or count the bytes of links whose port serves clients too. */
export function proxyChoiceOf({ system, toxiproxy = { kind: "auto" } }: DockerClusterOptions): ToxiproxyChoice {
  const needsBuiltin = mixesTraffic(system.ports) || system.timing.redialMs !== undefined;
  return toxiproxy.kind === "auto" && needsBuiltin ? { kind: "builtin" } : toxiproxy;
}

export function refusalsOf(options: DockerClusterOptions): Refusals {
  const { baseImage, noSlowDisks = whyNoSlowDisks(), noPowerCuts = whyNoKeeper() } = options;
  return {
    ...realRefusals(options, proxyChoiceOf(options).kind === "builtin"),
    ...(baseImage === undefined
      ? {}
      : { clock: "this machine's libfaketime fits only images that are made of this machine's own programs" }),
    "count-lost-bytes": kernelCountsOnly,
    "power-cut": noPowerCuts,
    "disk-slow": noSlowDisks,
  };
}
