// The machine of one node, as far as a power cut changes it. docs/faults.md#what-a-restart-resets describes this for users.
//
// A killed process loses no page, so a correct program may trust its unsynced files as long as the machine has not
// booted again. It can tell that by the boot id, by the boot time, or by a mark in shared memory:
//
//   start:  if (boot id == the id in my folder) load the unsynced index, else replay the synced log
//
// If a power cut dropped the index and left the boot id, Minos would accuse this program of a loss. So in a run with
// power cuts, each node starts through the program `minos-boot` (program/boot.c). After a cut, that gives the node a
// new boot id and boot time, and after a kill the same ones as before. Each backend sees to the shared memory itself.
//
// Whatever could not be reset is reported as a `NotReset`, and checker/downgrade.ts then blames the node for nothing
// that follows.
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { getSystemErrorName } from "node:util";
import { messageOf, packageInfo } from "../../../common/index.js";
import type { NotReset } from "../../../history/index.js";
import type { NodeName } from "../../names.js";

/** The executable of `minos-boot`. The package contains it, built for each architecture from the C in program/. */
export const bootProgram = (): string => join(packageInfo().root, "cluster/real/boot/program", `boot-${process.arch}`);

/** Shared memory that has outlasted a power cut. */
export interface OldMemory extends Omit<NotReset, "node" | "state" | "cut_ms_ago"> {
  /** Which of the node's cuts it has outlasted, counted from 1. */
  readonly cut: number;
}

/** What a backend does for a `Machine`. */
export interface MachineHost {
  /** Empties the node's shared memory, runs `minos-boot new` with this id, and returns its output. */
  newBoot(bootId: string): Promise<string>;
  /** Reads the file to which `minos-boot enter` reports. */
  readReport(): Promise<string>;
  oldMemory(): Promise<readonly OldMemory[]>;
}

/** One boot after a power cut. */
interface Boot {
  readonly id: string;
  /** The time of the cut, by `performance.now`. */
  readonly cutAtMs: number;
}

/** The meaning of each word in the report of `minos-boot`. `step` is what has failed. */
const reportedWords = new Map<string, Pick<NotReset, "state" | "access"> & { readonly step: string }>([
  // A program reads its clocks without any system call, so nobody can see which of them it reads.
  ["time-kept", { state: "boot-time", access: "unobservable", step: "entering a time namespace" }],
  ["id-read", { state: "boot-id", access: "read", step: "mounting a new one" }],
  ["id-unwatched", { state: "boot-id", access: "unobservable", step: "mounting a new one" }],
]);

/**
 * The boot times of a machine lie at least this far apart. The boot time moves whenever the clock is corrected, so a correct program
 * may take two close ones for the same boot, and no real machine boots that fast.
 */
const minBootDistanceMs = 5_000;

export class Machine {
  readonly #boots: Boot[] = [];
  #booted: Promise<void> = Promise.resolve();
  /** When the latest boot took place, by `performance.now`. */
  #bootedAtMs = -Infinity;

  constructor(
    private readonly node: NodeName,
    private readonly host: MachineHost,
  ) {}

  /** Begins a new boot. Call this after a power cut, when the node is dead. A failure shows in `booted`. */
  reboot(): void {
    const id = randomUUID();
    this.#boots.push({ id, cutAtMs: performance.now() });

    this.#booted = this.#booted.then(async () => {
      const tooEarlyMs = this.#bootedAtMs + minBootDistanceMs - performance.now();
      if (tooEarlyMs > 0) await elapse(tooEarlyMs);

      const waitMs = Number(await this.host.newBoot(id));
      await elapse(waitMs);
      this.#bootedAtMs = performance.now();
    });
    this.#booted.catch(() => undefined);
  }

  /** Resolves when the node may start. A boot takes up to a second, and longer if it closely follows the last one. */
  booted(): Promise<void> {
    return this.#booted;
  }

  /** Lists the state that has outlasted a power cut, and that the node may have read afterwards. Never rejects. */
  async notReset(): Promise<readonly NotReset[]> {
    const [firstBoot] = this.#boots;
    if (firstBoot === undefined) return [];

    try {
      const [report, memory] = await Promise.all([this.host.readReport(), this.host.oldMemory()]);
      return [...this.#parseReport(report), ...memory.flatMap((old) => this.#describeMemory(old))];
    } catch (error) {
      const why = `whether its reset has worked could not be found out: ${messageOf(error)}`;
      return [{ ...this.#after(firstBoot), state: "boot-time", access: "unobservable", why }];
    }
  }

  /** Parses the lines "BOOT_ID WORD ERRNO". Each start adds its own, so only the first line with each word counts. */
  #parseReport(report: string): readonly NotReset[] {
    const byWord = new Map<string, NotReset>();
    for (const [, id, word = "", errno] of report.matchAll(/^(\S+) (\S+) ([1-9]\d{0,3})$/gm)) {
      const boot = this.#boots.find((candidate) => candidate.id === id);
      const meaning = reportedWords.get(word);
      if (boot === undefined || meaning === undefined || byWord.has(word)) continue;

      const { state, access, step } = meaning;
      const why = `${step} failed with ${getSystemErrorName(-Number(errno))}`;
      byWord.set(word, { ...this.#after(boot), state, access, why });
    }
    return [...byWord.values()];
  }

  #describeMemory({ cut, ...memory }: OldMemory): readonly NotReset[] {
    const boot = this.#boots[cut - 1];
    return boot === undefined ? [] : [{ ...this.#after(boot), state: "shared-memory", ...memory }];
  }

  #after({ cutAtMs }: Boot): Pick<NotReset, "node" | "cut_ms_ago"> {
    return { node: this.node, cut_ms_ago: Math.ceil(performance.now() - cutAtMs) };
  }
}
