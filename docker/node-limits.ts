// Implements the faults that limit a container's memory, CPU time and disk writes. All work through its control group.
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { ClusterError, type NodeName } from "../cluster/index.js";
import { callEngine, EngineError, inspectContainer } from "./engine.js";
import type { ContainerLimits } from "./limits.js";
import { readCgroups } from "./cgroups.js";
import { limitWrites } from "./slow-disk.js";

/** The lowest limit that the engine accepts. */
const minMemoryBytes = 6 * 1024 * 1024;
/** The memory limits to try in turn, as shares of the memory in use. The kernel may refuse the lower ones. */
const memoryShares = [0.7, 0.85, 1] as const;
/** How long `exhaustMemory` tries to get the node killed, and how often it lowers the limit meanwhile. */
const exhaustWithinMs = 8_000;
const exhaustPollMs = 100;

export interface NodeLimitsOptions {
  readonly docker: Docker;
  readonly node: NodeName;
  readonly container: () => Docker.Container;
  /** The limits when no fault is active. */
  readonly limits: Pick<ContainerLimits, "memoryMb" | "cpus">;
}

export class NodeLimits {
  /** For each limit that is in force, the function that lifts it. */
  readonly #undo = new Map<"cpu" | "disk" | "memory", () => Promise<void>>();

  constructor(private readonly options: NodeLimitsOptions) {}

  /** Lifts all limits that faults have set. */
  async restore(): Promise<void> {
    for (const undo of this.#undo.values()) await undo();
  }

  /** Limits the node to this many cores. Null restores its usual limit. */
  async limitCpu(cores: number | null): Promise<void> {
    const { limits, node } = this.options;
    this.#undo.set("cpu", () => this.limitCpu(null));
    await this.#update(`limit the CPU time of ${node}`, {
      NanoCpus: Math.round(Math.min(cores ?? limits.cpus, limits.cpus) * 1e9),
    });
    if (cores === null) this.#undo.delete("cpu");
  }

  /** Limits the rate of writes, or with null lifts that limit. The limit also ends when the container stops. */
  async slowDisk(bytesPerS: number | null): Promise<void> {
    const { docker, container, node } = this.options;
    const { Id, State } = await inspectContainer(container(), node);
    if (!State.Running && bytesPerS === null) return;

    const cgroups = State.Pid > 0 ? readCgroups(State.Pid, Id) : null;
    if (cgroups === null)
      throw new ClusterError(
        `the disk of ${node} cannot be slowed, because its container is not running on this machine`,
      );

    this.#undo.set("disk", () => this.slowDisk(null));
    await limitWrites(docker, cgroups, bytesPerS);
    if (bytesPerS === null) this.#undo.delete("disk");
  }

  /**
   * Lowers the memory limit until the kernel kills the node.
   * The kernel may refuse a limit below the current usage, and kills only when a process asks for more memory. So this
   * measures the usage again and again, and each time sets the lowest of a few limits that the kernel accepts.
   */
  async exhaustMemory(): Promise<void> {
    const { container, node } = this.options;
    this.#undo.set("memory", () => this.restoreMemory());
    const giveUpMs = performance.now() + exhaustWithinMs;
    while (performance.now() < giveUpMs) {
      if (!(await inspectContainer(container(), node)).State.Running) return;
      await this.#tightenMemory();
      await elapse(exhaustPollMs);
    }
    throw new ClusterError(`Minos lowered the memory limit of ${node}, but the kernel did not kill the node`);
  }

  async restoreMemory(): Promise<void> {
    await this.#setMemoryLimit(this.options.limits.memoryMb * 1024 * 1024);
    this.#undo.delete("memory");
  }

  async #tightenMemory(): Promise<void> {
    const { container, node } = this.options;
    const stats = await callEngine(`measure ${node}`, () => container().stats({ stream: false, "one-shot": true }));
    // If the node has ended, the engine reports no usage.
    const inUse = (stats.memory_stats as { readonly usage?: number } | undefined)?.usage ?? 0;
    for (const share of memoryShares) {
      try {
        return await this.#setMemoryLimit(Math.max(minMemoryBytes, inUse * share));
      } catch (error) {
        // An HTTP status means that the engine has refused this limit, so the next higher one is tried.
        if (!(error instanceof EngineError) || error.status === null) throw error;
      }
    }
  }

  async #setMemoryLimit(bytes: number): Promise<void> {
    const whole = Math.ceil(bytes);
    await this.#update(`limit the memory of ${this.options.node}`, { Memory: whole, MemorySwap: whole });
  }

  async #update(action: string, limits: object): Promise<void> {
    await callEngine(action, () => this.options.container().update(limits));
  }
}
