// Finds and ends all processes of a run, also those that have left their group or their parent.
import type { ChildProcess } from "node:child_process";
import { setTimeout as elapse } from "node:timers/promises";
import { messageOf } from "../../common/index.js";
import { operatingSystem, sendSignal, type OperatingSystem } from "../index.js";
import { RunRegistration, survivorsOf, type ChildRecord, type RunRecord } from "./registry.js";

const goneWithinMs = 5_000;
const pollMs = 10;

export const describeChild = ({ what, pid }: ChildRecord): string => `${what}, process ${pid}`;

/**
 * Kills until two scans in a row find nothing, because a process may fork during a scan.
 * `node`: only the processes of the node at this position. Throws if it cannot scan.
 */
export async function killSurvivors(record: RunRecord, os: OperatingSystem, node?: number) {
  const giveUpMs = performance.now() + goneWithinMs;
  // Remembered, because a process without a mark is known only by its parent.
  const seen = new Map<number, ChildRecord>();
  for (let emptyScans = 0; ;) {
    const children = [...(node === undefined ? record.children : []), ...seen.values()];
    const living = survivorsOf({ ...record, children }, await os.processes(), node);
    const isLate = seen.size > 0 && performance.now() > giveUpMs;
    for (const one of living) {
      seen.set(one.pid, one);
      sendSignal(one, "SIGKILL");
    }
    emptyScans = living.length === 0 ? emptyScans + 1 : 0;
    if (emptyScans === 2 || isLate)
      return { killed: [...seen.values()].filter((one) => !living.includes(one)), stubborn: living };
    if (living.length > 0) await elapse(pollMs);
  }
}

/** The registration of a run that starts processes. If Minos exits before `end`, it kills them. */
export class RunProcesses extends RunRegistration {
  readonly #groups = new Set<number>();

  constructor(
    runId: string,
    directory: string,
    private readonly os: OperatingSystem = operatingSystem,
  ) {
    super(runId, directory);
    process.on("exit", this.#killAtExit);
  }

  /** Takes a child that leads a process group. Until its exit, no stranger can have that number. */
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

  async killNode(node: number): Promise<void> {
    await killSurvivors(this.record(), this.os, node);
  }

  /** Kills all processes, and says what may be left. Then the record stays for `minos clean`. */
  async end(): Promise<readonly string[]> {
    const left = await killSurvivors(this.record(), this.os).then(
      ({ stubborn }) => stubborn.map(describeChild),
      (error: unknown) => [
        `any process outside of the nodes' process groups, because ${messageOf(error)}; minos clean removes it`,
      ],
    );
    this.#killGroups();
    process.off("exit", this.#killAtExit);
    if (left.length === 0) this.close();
    return left;
  }

  #killGroups(): void {
    for (const pid of this.#groups) sendSignal({ pid: -pid }, "SIGKILL");
  }

  readonly #killAtExit = (): void => {
    try {
      for (const one of survivorsOf(this.record(), this.os.processesSync())) sendSignal(one, "SIGKILL");
    } catch {
      // The record stays, so `minos clean` finds the rest.
    }
    this.#killGroups();
  };
}
