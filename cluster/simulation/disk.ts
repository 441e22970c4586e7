// A node's disk. One batch is pending at a time, and becomes durable when its fsync returns. A
// crash keeps all, some or none of its bytes, and the system's own reader must deal with that.
//
// In some worlds the system's real storage code takes each batch, and writes it to simulated files.
// Each start must then find exactly what that code had called durable, or one batch more.
import type { DamagedFile, DeterministicSystem, DiskFault, DiskFile, NodeOutput } from "../index.js";
import { messageOf, type Random } from "../../common/index.js";
import { SimulatedFiles } from "./files.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

type Write = NonNullable<NodeOutput["write"]>;

export type CrashOutcome = "nothing under way" | "kept" | "torn" | "lost";

/** A disk operation failed, so the node must stop. */
export class DiskFailed extends Error {
  override readonly name = "DiskFailed";
}

/** The system refuses to start on this disk, as it should after damage. */
export class DiskRefused extends Error {
  override readonly name = "DiskRefused";
}

/** A torn beginning has at most this many sectors and names: about a small snapshot. */
const sectorsInTear = 24;

export class SimulatedDisk {
  #underWay: Write | null = null;
  /** The fsyncs that a slow disk holds back. */
  #held: (() => void)[] = [];
  #files: SimulatedFiles | null;
  /** The storage code of the present process. */
  #storage: { commit(write: number, batch: unknown): void } | null = null;
  /** The errors that the files gave to that code. */
  #errors = 0;
  /** With files: the batch that was under way at the last crash. */
  #uncertain: Write | null = null;
  /** With files: how the last start differed from what was durable; null if it did not. */
  forgotten: string | null = null;
  /** A fault lasts until `heal`. */
  troubled: DiskFault | null = null;
  /** Grows with each crash: an fsync that was planned before it never returns. */
  #epoch = 0;
  /** Owned by the system; what it holds survives every crash. */
  image: unknown;
  /** How often it was emptied. */
  wipes = 0;
  /** The next crash is only that of the process. */
  keepsCache = false;
  #hasDamagedFile = false;
  /** A sector gives an error instead of bytes. */
  hasUnreadableSector = false;
  #refusal: DiskRefused | null = null;
  /** The error of a log that contradicts itself. The node cannot start from this disk again. */
  unreadable: Error | null = null;
  writes = 0;
  /** With files: a sync of a file that has grown begins. It must schedule any reaction. */
  onNewFile: (() => void) | null = null;

  constructor(
    private readonly system: DeterministicSystem,
    private readonly queue: EventQueue,
    private readonly random: Random,
    private readonly settings: WorldSettings,
    private readonly durable: (write: number) => void,
    private readonly failed: (error: Error) => void,
  ) {
    this.image = system.emptyDisk();
    this.#files = this.#newFiles();
  }

  /** With files: the process has got an error, and still lives. */
  get hasFailedUnderNode(): boolean {
    return this.#storage !== null && this.#errors > 0;
  }

  get busy(): boolean {
    return this.#underWay !== null;
  }

  /** Why the system refused this disk; null if it has not. */
  get refusal(): string | null {
    return this.#refusal?.message ?? null;
  }

  /** Empty without files. */
  read(): readonly DiskFile[] {
    const files = this.#files;
    return files?.list().map((path) => ({ path, bytes: files.read(path) })) ?? [];
  }

  /** The node must be down. Its next start judges the files anew. */
  overwrite({ path, after }: DamagedFile): void {
    this.#files?.overwrite(path, after);
    this.#hasDamagedFile = true;
    this.#refusal = null;
  }

  /** Empties the disk. The node must be down. */
  wipe(): void {
    this.image = this.system.emptyDisk();
    this.wipes += 1;
    this.#files = this.#newFiles();
    this.#uncertain = null;
    this.#hasDamagedFile = false;
    this.hasUnreadableSector = false;
    this.#refusal = null;
    this.unreadable = null;
  }

  /** Reads the disk at a start. Throws DiskRefused after damage, or the error of an invalid log. */
  open(): unknown {
    if (this.#refusal !== null) throw this.#refusal;
    if (this.unreadable !== null) throw this.unreadable;
    const isDamaged = this.hasUnreadableSector || this.#hasDamagedFile;
    try {
      if (this.hasUnreadableSector) throw new Error("read: input/output error");
      if (this.#files !== null) this.#openFiles(this.#files);
    } catch (error) {
      if (!isDamaged) throw error;
      this.#refusal = new DiskRefused(messageOf(error));
      throw this.#refusal;
    }
    return this.image;
  }

  /** Fsyncs that waited for a slow disk return in their usual time from now. */
  heal(): void {
    this.troubled = null;
    for (const held of this.#held.splice(0)) this.queue.after(this.#fsyncNs(), held);
  }

  write(write: Write): void {
    if (this.#underWay !== null) throw new Error("a batch was written before the fsync of the one before it returned");
    if (this.troubled === "fill-disk" && this.#files === null) throw new DiskFailed("write: no space left on the disk");
    this.#underWay = write;
    this.writes += 1;
    if (this.#storage !== null) return this.#storage.commit(write.number, write.batch);
    this.#sync(0, (succeeds) => {
      // After a failure the batch stays pending, so the crash decides how much of it is on the disk.
      if (succeeds) this.#madeDurable();
      else this.failed(new DiskFailed("fdatasync: input/output error"));
    });
  }

  /** The process or its machine is gone. */
  crash(): CrashOutcome {
    this.#epoch += 1;
    this.#held = [];
    this.#storage = null;
    const write = this.#underWay;
    this.#underWay = null;
    const { keptAtCrashChance, tornAtCrashChance } = this.settings;
    const drawn = this.keepsCache ? -1 : this.random.unit();
    this.keepsCache = false;
    const share = this.random.unit();
    if (this.#files !== null) {
      this.#uncertain = write ?? this.#uncertain;
      const outcome =
        drawn < keptAtCrashChance ? "kept" : drawn < keptAtCrashChance + tornAtCrashChance ? "torn" : "lost";
      // If only the process dies, the page cache stays, and a later crash may still take it.
      if (outcome !== "kept") this.#files.cutPower(outcome === "torn" ? this.#tear(share) : () => false);
      return write === null ? "nothing under way" : outcome;
    }
    if (write === null) return "nothing under way";
    if (drawn < keptAtCrashChance) {
      this.#apply(() => this.system.applyBatch(this.image, write.batch));
      return "kept";
    }
    if (drawn >= keptAtCrashChance + tornAtCrashChance) return "lost";
    this.#apply(() => this.system.recoverTorn(this.image, write.batch, share));
    return "torn";
  }

  /** Disks mostly write in order. So a tear keeps a beginning, or less often scattered sectors. */
  #tear(share: number): () => boolean {
    if (this.random.chance(0.3)) return () => this.random.chance(share);
    let left = Math.floor(share * sectorsInTear);
    return () => left-- > 0;
  }

  #newFiles(): SimulatedFiles | null {
    if (this.system.storage === undefined || this.settings.usesFiles === 0) return null;
    return new SimulatedFiles(this.random, this.settings, {
      newFile: () => this.onNewFile?.(),
      beforeWrite: () => {
        if (this.troubled !== "fill-disk" || this.#storage === null) return;
        this.#errors += 1;
        throw new Error("no space left on the disk");
      },
      sync: (extraNs, end) =>
        this.#sync(extraNs, (succeeds) => {
          if (!succeeds) this.#errors += 1;
          end(succeeds ? null : new Error("input/output error"));
        }),
    });
  }

  #openFiles(files: SimulatedFiles): void {
    const { storage, inspectDisk } = this.system;
    if (storage === undefined) return;
    this.#errors = 0;
    const opened = storage.open(files, {
      durable: () => this.#madeDurable(),
      failed: (error) => {
        const failure = this.#errors > 0 ? new DiskFailed(error.message) : error;
        // It may come in the middle of a turn, which must end first.
        this.#soon(() => this.failed(failure));
      },
    });
    const [found, durable] = [opened.disk, this.image].map((disk) => JSON.stringify(inspectDisk?.(disk)));
    const uncertain = this.#uncertain;
    if (found !== durable && uncertain !== null) this.system.applyBatch(this.image, uncertain.batch);
    this.forgotten = found === JSON.stringify(inspectDisk?.(this.image)) ? null : `${found} instead of ${durable}`;
    this.#uncertain = null;
    this.#storage = opened;
    this.image = opened.disk;
  }

  #madeDurable(): void {
    const write = this.#underWay;
    if (write === null) return this.failed(new Error("a write was called durable, but none was under way"));
    this.#underWay = null;
    if (this.#apply(() => this.system.applyBatch(this.image, write.batch))) this.durable(write.number);
    else this.failed(this.unreadable ?? new Error("its log cannot be read"));
  }

  #sync(extraNs: number, end: (succeeds: boolean) => void): void {
    const epoch = this.#epoch;
    const synced = (): void => {
      if (epoch !== this.#epoch) return;
      if (this.troubled === "slow-disk") this.#held.push(synced);
      else end(this.troubled !== "fail-fsync");
    };
    this.queue.after(this.#fsyncNs() + extraNs, synced);
  }

  #soon(action: () => void): void {
    const epoch = this.#epoch;
    this.queue.after(0, () => void (epoch === this.#epoch && action()));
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
