// The resource limits and the security settings of the containers that Minos creates.
import type Docker from "dockerode";
import { plural } from "../common/index.js";
import type { EngineInfo } from "./engine.js";

export interface ContainerLimits {
  /** The memory in units of 2^20 bytes, including swap. The kernel kills a container that needs more. */
  readonly memoryMb: number;
  /** The number of processes and threads. */
  readonly pids: number;
  /** The number of cores, which may be a fraction. */
  readonly cpus: number;
  /** The container's share of a busy machine, as a multiple of a plain container's. Default: 1. */
  readonly cpuWeight?: number;
}

/** The limits of a node. `pids` is high, because a JVM and Erlang start several threads per core of the machine. */
export const defaultNodeLimits: ContainerLimits = { memoryMb: 1024, pids: 2048, cpus: 2 };
/**
 * The limits of Toxiproxy. It needs memory for a stack per connection, and for the bytes that wait on stalled links.
 * Its CPU weight is far above the nodes', so that it answers quickly on a busy machine. Minos confirms a delay by when
 * Toxiproxy's byte counts grow, and if reading them took long, that moment could not be told exactly.
 */
export const proxyLimits: ContainerLimits = { memoryMb: 1024, pids: 512, cpus: 2, cpuWeight: 32 };

/**
 * The limit of open files. It must be set, because the default of some engines is a billion, and Erlang then reserves
 * gigabytes for a table of them.
 */
const openFiles = 16_384;

/** Keeps the engine's own copy of a container's output small. Minos writes the output to the run's folder itself. */
export const engineLog = { Type: "json-file", Config: { "max-size": "10m", "max-file": "2" } };

export function hostConfig(limits: ContainerLimits, engine: EngineInfo): Docker.HostConfig {
  const memory = Math.round(limits.memoryMb * 1024 * 1024);
  return {
    // Without an init process, the program is process 1, and ignores a stop signal until it has a handler for it.
    Init: true,
    CapDrop: ["ALL"],
    SecurityOpt: ["no-new-privileges"],
    Ulimits: [{ Name: "nofile", Soft: openFiles, Hard: openFiles }],
    LogConfig: engineLog,
    RestartPolicy: { Name: "no" },
    // The engine may refuse a limit that it cannot enforce, so such a limit is left out. `describeLimits` says which.
    ...(engine.memoryLimit ? { Memory: memory, MemorySwap: memory } : {}),
    ...(engine.pidsLimit ? { PidsLimit: limits.pids } : {}),
    // A plain container has 1024 shares.
    ...(engine.cpuLimit && limits.cpuWeight !== undefined ? { CpuShares: 1024 * limits.cpuWeight } : {}),
    // The engine refuses more cores than it has.
    ...(engine.cpuLimit ? { NanoCpus: Math.round(Math.min(limits.cpus, engine.cpus) * 1e9) } : {}),
  };
}

export function describeLimits(limits: ContainerLimits, engine: EngineInfo): string {
  const parts = [
    engine.memoryLimit ? `${limits.memoryMb} MB memory` : "memory unlimited (Docker cannot limit this here)",
    engine.pidsLimit ? `${limits.pids} processes` : "processes unlimited (Docker cannot limit this here)",
    engine.cpuLimit
      ? plural(Math.min(limits.cpus, engine.cpus), "core")
      : "cores unlimited (Docker cannot limit this here)",
  ];
  return parts.join(", ");
}
