// A node's disk. One batch is pending at a time, and becomes durable when its fsync returns. A
// crash keeps all, some or none of its bytes, and the system's own reader must deal with that.
import type { DeterministicSystem, DiskDamage, NodeOutput } from "../cluster/index.js";
import { messageOf, type Random } from "../history/index.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

type Write = NonNullable<NodeOutput["write"]>;

/**
 * Disk faults: the next fsync fails, the disk is full, or fsyncs are slow.
 * The first two end the process, because the page cache is undefined after a failed fsync.
 */
export const diskTroubles = ["fail-fsync", "fill-disk", "slow-disk"] as const;
export type DiskTrouble = (typeof diskTroubles)[number];

export type CrashOutcome = "nothing under way" | "kept" | "torn" | "lost";

/** A disk operation failed, so the node must stop. */
export class DiskFailed extends Error {
  override readonly name = "DiskFailed";
}

/** The system refuses to start on this disk, as it should after damage. */
export class DiskRefused extends Error {
  override readonly name = "DiskRefused";
}

/** The limit of flipped bits in one place: a sector. */
const sectorBits = 512 * 8;

export class SimulatedDisk {
  #underWay: Write | null = null;
  /** An fsync that a slow disk holds back. */
  #held: (() => void) | null = null;
  #trouble: DiskTrouble | null = null;
  /** Grows with each crash: an fsync that was planned before it never returns. */
  #epoch = 0;
  /** Owned by the system; what it holds survives every crash. */
  image: unknown;
  /** How often it was emptied. */
  wipes = 0;
  /** Damage that no start has read yet. */
  #damage: DiskDamage[] = [];
  #unreadableSector = false;
  #refusal: DiskRefused | null = null;
  /** The error of a log that contradicts itself. The node cannot start from this disk again. */
  unreadable: Error | null = null;
  writes = 0;

  constructor(
    private readonly system: DeterministicSystem,
    private readonly queue: EventQueue,
    private readonly random: Random,
    private readonly settings: WorldSettings,
    private readonly durable: (write: number) => void,
    private readonly failed: (error: Error) => void,
  ) {
    this.image = system.emptyDisk();
  }

  get busy(): boolean {
    return this.#underWay !== null;
  }

  /** Why the system refused this disk; null if it has not. */
  get refusal(): string | null {
    return this.#refusal?.message ?? null;
  }

  /**
   * Flips bits in a durable batch, which the node sees at its next start. Null if impossible.
   * It spares the last batch, where damage would look like a torn tail.
   */
  flipBits(random: Random, bits: number): DiskDamage | null {
    const count = this.system.batchesOn?.(this.image) ?? 0;
    if (this.system.recoverDamaged === undefined || count < 2 || this.#damage.length > 0) return null;
    const damage = { batch: random.integer(0, count - 2), at: random.unit(), bits: Math.min(bits, sectorBits) };
    this.#damage.push(damage);
    return damage;
  }

  /** A sector gives an error instead of bytes from now on. */
  breakSector(): void {
    this.#unreadableSector = true;
  }

  /** Empties the disk. The node must be down. */
  wipe(): void {
    this.image = this.system.emptyDisk();
    this.wipes += 1;
    this.#damage = [];
    this.#unreadableSector = false;
    this.#refusal = null;
    this.unreadable = null;
  }

  /** Reads the disk at a start. Throws DiskRefused after damage, or the error of an invalid log. */
  open(): unknown {
    if (this.#refusal !== null) throw this.#refusal;
    if (this.unreadable !== null) throw this.unreadable;
    try {
      if (this.#unreadableSector) throw new Error("read: input/output error");
      if (this.#damage.length > 0) this.system.recoverDamaged?.(this.image, this.#damage);
    } catch (error) {
      this.#refusal = new DiskRefused(messageOf(error));
      throw this.#refusal;
    }
    this.#damage = [];
    return this.image;
  }

  /** Starts a fault, which lasts until `heal`. */
  trouble(how: DiskTrouble): void {
    this.#trouble = how;
  }

  /** Fsyncs that waited for a slow disk return in their usual time from now. */
  heal(): void {
    this.#trouble = null;
    const held = this.#held;
    this.#held = null;
    if (held !== null) this.queue.after(this.#fsyncNs(), held);
  }

  get troubled(): DiskTrouble | null {
    return this.#trouble;
  }

  write(write: Write): void {
    if (this.#underWay !== null) throw new Error("a batch was written before the fsync of the one before it returned");
    if (this.#trouble === "fill-disk") throw new DiskFailed("write: no space left on the disk");
    this.#underWay = write;
    this.writes += 1;
    const epoch = this.#epoch;
    const synced = (): void => {
      if (epoch !== this.#epoch) return;
      if (this.#trouble === "slow-disk") {
        this.#held = synced;
        return;
      }
      // The batch stays pending, so the crash decides how much of it is on the disk.
      if (this.#trouble === "fail-fsync") return this.failed(new DiskFailed("fdatasync: input/output error"));
      this.#underWay = null;
      if (this.#apply(() => this.system.applyBatch(this.image, write.batch))) this.durable(write.number);
      else this.failed(this.unreadable ?? new Error("its log cannot be read"));
    };
    this.queue.after(this.#fsyncNs(), synced);
  }

  /** The process or its machine is gone. */
  crash(): CrashOutcome {
    this.#epoch += 1;
    this.#held = null;
    const write = this.#underWay;
    this.#underWay = null;
    const { keptAtCrashChance, tornAtCrashChance } = this.settings;
    const drawn = this.random.unit();
    const share = this.random.unit();
    if (write === null) return "nothing under way";
    if (drawn < keptAtCrashChance) {
      this.#apply(() => this.system.applyBatch(this.image, write.batch));
      return "kept";
    }
    if (drawn >= keptAtCrashChance + tornAtCrashChance) return "lost";
    this.#apply(() => this.system.recoverTorn(this.image, write.batch, share));
    return "torn";
  }

  /** False when what is on the disk contradicts itself from now on. */
  #apply(change: () => void): boolean {
    try {
      change();
      return true;
    } catch (error) {
      this.unreadable ??= error instanceof Error ? error : new Error(String(error));
      return false;
    }
  }

  #fsyncNs(): number {
    const { fsyncNs, slowFsyncChance, slowFsyncNs } = this.settings;
    if (slowFsyncChance > 0 && this.random.chance(slowFsyncChance)) return this.random.unit() * slowFsyncNs;
    return fsyncNs * (0.5 + this.random.unit());
  }
}
