// The disk of a simulated node. A node writes one *batch* of changes at a time, which is *pending* until its fsync
// returns, and durable afterwards. A crash keeps all, some or none of the pending batch, and the system's own recovery
// code must deal with that.
//
// The disk works in one of two modes, which the world's setting `usesFiles` chooses:
//
// - Without files, the disk is only an *image*: a value that the system defines, and to which it applies each batch
//   once that is durable. This is fast.
// - With files, the system's real storage code takes each batch, and writes it to simulated files (`files.ts`). The
//   image is kept as well, as an oracle: at each start, the storage code must recover exactly what it had called
//   durable, or that and the batch that was pending at the crash.
import type { DamagedFile, DeterministicSystem, DiskFault, DiskFile, NodeOutput } from "../index.js";
import { messageOf, type Random } from "../../common/index.js";
import { SimulatedFiles } from "./files.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

type Write = NonNullable<NodeOutput["write"]>;

/** What a crash did to the pending batch. "torn" means that only a part of its bytes reached the disk. */
export type CrashOutcome = "nothing under way" | "kept" | "torn" | "lost";

/** A disk operation failed, so the node must stop. */
export class DiskFailed extends Error {
  override readonly name = "DiskFailed";
}

/** The system refuses to start on this disk, as it should after damage. */
export class DiskRefused extends Error {
  override readonly name = "DiskRefused";
}

/**
 * A crash that keeps only the first unsynced sectors and file names keeps at most this many: about a small snapshot.
 */
const maxSectorsInTear = 24;
/** The chance that a torn write keeps scattered sectors, and not the first ones. */
const scatteredTearChance = 0.3;

export class SimulatedDisk {
  #pending: Write | null = null;
  /** The fsyncs that a slow disk holds back. */
  #heldFsyncs: (() => void)[] = [];
  #files: SimulatedFiles | null;
  /** With files: the storage code of the running process. Null without files, and while the node is down. */
  #storage: { commit(write: number, batch: unknown): void } | null = null;
  /** With files: how many errors the storage code has been given since the node started. */
  #errorCount = 0;
  /** With files: the batch that was under way at the last crash. */
  #pendingAtCrash: Write | null = null;
  /** With files: how the state recovered at the last start differed from the durable one, or null if it did not. */
  forgotten: string | null = null;
  /** The fault that is injected into this disk, or null. It lasts until `heal` is called. */
  troubled: DiskFault | null = null;
  /** Counts crashes, so that an fsync that began before a crash can tell that it must never return. */
  #crashCount = 0;
  /** The durable state, in a form that only the system understands. It survives every crash. */
  image: unknown;
  /** How often the disk was wiped. */
  wipes = 0;
  /** If true, the next crash ends only the process. The page cache survives, so the pending batch is kept. */
  keepsCache = false;
  #hasDamagedFile = false;
  /** If true, reading the disk at a start fails with an I/O error. */
  hasUnreadableSector = false;
  /** The error with which the system refused to start from this damaged disk. Later starts throw it again. */
  #refusal: DiskRefused | null = null;
  /** The error of a log that contradicts itself. The node cannot start from this disk again. */
  unreadable: Error | null = null;
  /** The number of batches written, for statistics. */
  writes = 0;
  /**
   * With files: called when a sync of a grown file begins. The listener must not act at once, but schedule its action.
   */
  onNewFile: (() => void) | null = null;

  constructor(
    private readonly system: DeterministicSystem,
    private readonly queue: EventQueue,
    private readonly random: Random,
    private readonly settings: WorldSettings,
    /** Called with the number of a write when its fsync has returned. */
    private readonly onDurable: (write: number) => void,
    /** Called with an error that ends the node's process. */
    private readonly onFailure: (error: Error) => void,
  ) {
    this.image = system.emptyDisk();
    this.#files = this.#createFiles();
  }

  /** With files: whether the process was given a disk error, and is still running. */
  get hasFailedUnderNode(): boolean {
    return this.#storage !== null && this.#errorCount > 0;
  }

  get busy(): boolean {
    return this.#pending !== null;
  }

  /** Why the system refused this disk; null if it has not. */
  get refusal(): string | null {
    return this.#refusal?.message ?? null;
  }

  /** The content of all files. In the mode without files, the list is empty. */
  read(): readonly DiskFile[] {
    const files = this.#files;
    return files?.list().map((path) => ({ path, bytes: files.read(path) })) ?? [];
  }

  /** Damages a file. The node must be down, and its next start decides anew whether to refuse the disk. */
  overwrite({ path, after }: DamagedFile): void {
    this.#files?.overwrite(path, after);
    this.#hasDamagedFile = true;
    this.#refusal = null;
  }

  /** Empties the disk. The node must be down. */
  wipe(): void {
    this.image = this.system.emptyDisk();
    this.wipes += 1;
    this.#files = this.#createFiles();
    this.#pendingAtCrash = null;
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

  /** Ends the injected fault. Fsyncs that a slow disk held back return after their usual time, counted from now. */
  heal(): void {
    this.troubled = null;
    for (const fsync of this.#heldFsyncs.splice(0)) this.queue.after(this.#drawFsyncNs(), fsync);
  }

  /** Begins to write a batch and to fsync it. Throws DiskFailed if the disk is full, in the mode without files. */
  write(write: Write): void {
    if (this.#pending !== null) throw new Error("a batch was written before the fsync of the one before it returned");
    if (this.troubled === "fill-disk" && this.#files === null) throw new DiskFailed("write: no space left on the disk");

    this.#pending = write;
    this.writes += 1;

    if (this.#storage !== null) return this.#storage.commit(write.number, write.batch);
    this.#sync(0, (succeeds) => {
      // After a failure the batch stays pending, so the crash decides how much of it is on the disk.
      if (succeeds) this.#completeWrite();
      else this.onFailure(new DiskFailed("fdatasync: input/output error"));
    });
  }

  /** Crashes the process or its machine, and decides what becomes of the pending batch. */
  crash(): CrashOutcome {
    this.#crashCount += 1;
    this.#heldFsyncs = [];
    this.#storage = null;
    const write = this.#pending;
    this.#pending = null;

    const outcome = this.keepsCache ? "kept" : this.#drawCrashOutcome();
    this.keepsCache = false;
    const survivingShare = this.random.unit();

    if (this.#files !== null) {
      this.#pendingAtCrash = write ?? this.#pendingAtCrash;
      // "kept" means that only the process died. The page cache stays, and a later crash may still take it.
      if (outcome === "torn") this.#files.cutPower(this.#drawTear(survivingShare));
      if (outcome === "lost") this.#files.cutPower(() => false);
      return write === null ? "nothing under way" : outcome;
    }

    if (write === null) return "nothing under way";
    if (outcome === "kept") this.#changeImage(() => this.system.applyBatch(this.image, write.batch));
    if (outcome === "torn") this.#changeImage(() => this.system.recoverTorn(this.image, write.batch, survivingShare));
    return outcome;
  }

  #drawCrashOutcome(): "kept" | "torn" | "lost" {
    const { keptAtCrashChance, tornAtCrashChance } = this.settings;
    const drawn = this.random.unit();
    if (drawn < keptAtCrashChance) return "kept";
    return drawn < keptAtCrashChance + tornAtCrashChance ? "torn" : "lost";
  }

  /**
   * Returns a function that says, for one unsynced sector after another, whether it survives the crash. Disks mostly
   * write in order, so a tear usually keeps the first sectors, and less often scattered ones.
   */
  #drawTear(share: number): () => boolean {
    if (this.random.chance(scatteredTearChance)) return () => this.random.chance(share);

    let sectorsLeft = Math.floor(share * maxSectorsInTear);
    return () => sectorsLeft-- > 0;
  }

  #createFiles(): SimulatedFiles | null {
    if (this.system.storage === undefined || this.settings.usesFiles === 0) return null;
    return new SimulatedFiles(this.random, this.settings, {
      newFile: () => this.onNewFile?.(),
      beforeWrite: () => {
        if (this.troubled !== "fill-disk" || this.#storage === null) return;
        this.#errorCount += 1;
        throw new Error("no space left on the disk");
      },
      sync: (extraNs, onDone) =>
        this.#sync(extraNs, (succeeds) => {
          if (!succeeds) this.#errorCount += 1;
          onDone(succeeds ? null : new Error("input/output error"));
        }),
    });
  }

  /** Lets the system's storage code recover from the files, and compares what it finds with the image. */
  #openFiles(files: SimulatedFiles): void {
    const { storage, inspectDisk } = this.system;
    if (storage === undefined) return;
    this.#errorCount = 0;

    const opened = storage.open(files, {
      durable: () => this.#completeWrite(),
      failed: (error) => {
        const failure = this.#errorCount > 0 ? new DiskFailed(error.message) : error;
        // The failure may be reported in the middle of the node's turn, which must end first.
        this.#deferUnlessCrashed(() => this.onFailure(failure));
      },
    });

    const found = JSON.stringify(inspectDisk?.(opened.disk));
    const durable = JSON.stringify(inspectDisk?.(this.image));
    // The batch that was pending at the crash may have survived, so a difference is first put down to that batch.
    const pendingAtCrash = this.#pendingAtCrash;
    if (found !== durable && pendingAtCrash !== null) this.system.applyBatch(this.image, pendingAtCrash.batch);
    const expected = JSON.stringify(inspectDisk?.(this.image));
    this.forgotten = found === expected ? null : `${found} instead of ${durable}`;

    this.#pendingAtCrash = null;
    this.#storage = opened;
    this.image = opened.disk;
  }

  #completeWrite(): void {
    const write = this.#pending;
    if (write === null) return this.onFailure(new Error("a write was called durable, but none was under way"));

    this.#pending = null;
    const isReadable = this.#changeImage(() => this.system.applyBatch(this.image, write.batch));
    if (isReadable) this.onDurable(write.number);
    else this.onFailure(this.unreadable ?? new Error("its log cannot be read"));
  }

  /** Calls `onDone` after the time of an fsync plus `extraNs`, unless the node crashes first. */
  #sync(extraNs: number, onDone: (succeeds: boolean) => void): void {
    const crashCount = this.#crashCount;
    const synced = (): void => {
      if (crashCount !== this.#crashCount) return;
      if (this.troubled === "slow-disk") this.#heldFsyncs.push(synced);
      else onDone(this.troubled !== "fail-fsync");
    };
    this.queue.after(this.#drawFsyncNs() + extraNs, synced);
  }

  #deferUnlessCrashed(action: () => void): void {
    const crashCount = this.#crashCount;
    this.queue.after(0, () => {
      if (crashCount === this.#crashCount) action();
    });
  }

  /** Lets the system change the image. If it throws, the disk is unreadable from now on, and the result is false. */
  #changeImage(change: () => void): boolean {
    try {
      change();
      return true;
    } catch (error) {
      this.unreadable ??= error instanceof Error ? error : new Error(String(error));
      return false;
    }
  }

  #drawFsyncNs(): number {
    const { fsyncNs, slowFsyncChance, slowFsyncNs } = this.settings;
    if (slowFsyncChance > 0 && this.random.chance(slowFsyncChance)) return this.random.unit() * slowFsyncNs;
    return fsyncNs * (0.5 + this.random.unit());
  }
}
