// What a container of a run may use, and what it may not do.
import type Docker from "dockerode";
import type { EngineInfo } from "./engine.js";

export interface ContainerLimits {
  /** Megabytes of 2^20 bytes, swap included. Beyond it the kernel kills. */
  readonly memoryMb: number;
  /** Processes and threads. */
  readonly pids: number;
  /** Cores, may be a fraction. */
  readonly cpus: number;
  /** Its share of a busy machine, as a multiple of a plain container's. Default: 1. */
  readonly cpuWeight?: number;
}

/** A JVM and Erlang start several threads for each core of the machine. */
export const defaultNodeLimits: ContainerLimits = { memoryMb: 1024, pids: 2048, cpus: 2 };
/**
 * Toxiproxy needs memory for a stack per connection and for the bytes of stalled links. It goes
 * before the nodes, because only quick readings of its sockets can prove a delay.
 */
export const proxyLimits: ContainerLimits = { memoryMb: 1024, pids: 512, cpus: 2, cpuWeight: 32 };

/** Some engines allow a billion, and Erlang then reserves gigabytes for its table of ports. */
const openFiles = 16_384;

/** The engine's own copy of a container's output; ours goes to the results folder as it comes. */
export const engineLog = { Type: "json-file", Config: { "max-size": "10m", "max-file": "2" } };

export function hostConfig(limits: ContainerLimits, engine: EngineInfo): Docker.HostConfig {
  const memory = Math.round(limits.memoryMb * 1024 * 1024);
  return {
    // Without an init a stop signal to process 1 is lost until the program has a handler for it.
    Init: true,
    CapDrop: ["ALL"],
    SecurityOpt: ["no-new-privileges"],
    Ulimits: [{ Name: "nofile", Soft: openFiles, Hard: openFiles }],
    LogConfig: engineLog,
    RestartPolicy: { Name: "no" },
    // The engine may refuse a limit that it cannot enforce. The run's details list those in force.
    ...(engine.memoryLimit ? { Memory: memory, MemorySwap: memory } : {}),
    ...(engine.pidsLimit ? { PidsLimit: limits.pids } : {}),
    ...(engine.cpuLimit && limits.cpuWeight !== undefined ? { CpuShares: 1024 * limits.cpuWeight } : {}),
    // The engine refuses more cores than it has.
    ...(engine.cpuLimit ? { NanoCpus: Math.round(Math.min(limits.cpus, engine.cpus) * 1e9) } : {}),
  };
}

export function describeLimits(limits: ContainerLimits, engine: EngineInfo): string {
  const parts = [
    engine.memoryLimit ? `${limits.memoryMb} MB memory` : "memory unlimited (engine cannot)",
    engine.pidsLimit ? `${limits.pids} processes` : "processes unlimited (engine cannot)",
    engine.cpuLimit ? `${Math.min(limits.cpus, engine.cpus)} cores` : "cores unlimited (engine cannot)",
  ];
  return parts.join(", ");
}
