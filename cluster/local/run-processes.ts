// Finds and ends all processes of a run, also those that have left their group or their parent.
import type { ChildProcess } from "node:child_process";
import { setTimeout as elapse } from "node:timers/promises";
import { messageOf } from "../../common/index.js";
import { operatingSystem, sendSignal, type OperatingSystem } from "../index.js";
import { RunRegistration, survivorsOf, type ChildRecord, type RunRecord } from "./registry.js";

/** How long killed processes may take to disappear. */
const goneWithinMs = 5_000;
const pollMs = 10;

export const describeChild = ({ what, pid }: ChildRecord): string => `${what}, process ${pid}`;

/**
 * Kills the processes of a run until two scans in a row find none, because a process may fork during a scan.
 * Returns those that were `killed`, and the `stubborn` ones that were still alive at the time limit.
 * If `node` is a node's position, only that node's processes are killed. Rejects if processes cannot be listed.
 */
export async function killSurvivors(record: RunRecord, os: OperatingSystem, node?: number) {
  const giveUpMs = performance.now() + goneWithinMs;
  // A process without the run's mark (marks.ts) is recognised only as the child of a process of the run. Once its
  // parent is killed, a later scan would miss it, so every process that was found is remembered here, by pid.
  const seen = new Map<number, ChildRecord>();

  for (let emptyScans = 0; ;) {
    const children = [...(node === undefined ? record.children : []), ...seen.values()];
    const living = survivorsOf({ ...record, children }, await os.processes(), node);
    const isLate = seen.size > 0 && performance.now() > giveUpMs;
    for (const child of living) {
      seen.set(child.pid, child);
      sendSignal(child, "SIGKILL");
    }

    emptyScans = living.length === 0 ? emptyScans + 1 : 0;
    if (emptyScans === 2 || isLate)
      return { killed: [...seen.values()].filter((child) => !living.includes(child)), stubborn: living };
    if (living.length > 0) await elapse(pollMs);
  }
}

/**
 * The record of a run's processes (registry.ts), with the means to kill them. If Minos exits before `end` was called,
 * an exit handler kills them.
 */
export class RunProcesses extends RunRegistration {
  /** The process groups that are killed as a last resort. */
  readonly #groups = new Set<number>();

  constructor(
    runId: string,
    directory: string,
    private readonly os: OperatingSystem = operatingSystem,
  ) {
    super(runId, directory);
    process.on("exit", this.#killAtExit);
  }

  /** Remembers the process group that a child leads, until the child exits. After that, its number may be reused. */
  holdGroup(child: ChildProcess): void {
    const { pid } = child;
    if (pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
    this.#groups.add(pid);
    child.once("exit", () => this.#groups.delete(pid));
  }

  /** The living processes that have the mark of the node at this position, and their descendants. */
  async ofNode(node: number): Promise<readonly ChildRecord[]> {
    return survivorsOf({ ...this.record(), children: [] }, await this.os.processes(), node);
  }

  /** Kills the processes that have the mark of the node at this position, and their descendants. */
  async killNode(node: number): Promise<void> {
    await killSurvivors(this.record(), this.os, node);
  }

  /**
   * Kills all processes, and returns descriptions of any that may still live. In that case, the record stays on disk,
   * so that `minos clean` can try again.
   */
  async end(): Promise<readonly string[]> {
    const leftBehind = await killSurvivors(this.record(), this.os).then(
      ({ stubborn }) => stubborn.map(describeChild),
      (error: unknown) => [
        `any process outside of the nodes' process groups, because ${messageOf(error)}; minos clean removes it`,
      ],
    );

    this.#killGroups();
    process.off("exit", this.#killAtExit);
    if (leftBehind.length === 0) this.close();
    return leftBehind;
  }

  #killGroups(): void {
    // A negative pid stands for the whole process group.
    for (const pid of this.#groups) sendSignal({ pid: -pid }, "SIGKILL");
  }

  readonly #killAtExit = (): void => {
    try {
      for (const child of survivorsOf(this.record(), this.os.processesSync())) sendSignal(child, "SIGKILL");
    } catch {
      // The record stays, so `minos clean` finds the rest.
    }
    this.#killGroups();
  };
}
