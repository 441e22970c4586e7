// The disk of a simulated node. A node writes one *batch* at a time: a set of changes that must become durable
// together. A batch is *pending* until its fsync returns, and durable afterwards. A crash keeps all, some or none of
// the pending batch, and the system's own recovery code must deal with that.
//
// The disk works in one of two modes, which the simulation's setting `usesFiles` chooses (`settings.ts`):
//
// - Without files, the disk is only an *image*: a value that the system defines, and to which it applies each batch
//   once that is durable. This is fast.
// - With files, the system's real storage code takes each batch, and writes it to simulated files (`files.ts`). The
//   image is kept as well, to check that code: at each start, it must recover exactly the batches that it had reported
//   as durable, with or without the batch that was pending at the crash.
import type { DamagedFile, DeterministicSystem, DiskFault, DiskFile, NodeOutput } from "../../../cluster/index.js";
import { messageOf, type Random } from "../../../common/index.js";
import { SimulatedFiles } from "./files.js";
import type { EventQueue } from "./queue.js";
import type { WorldSettings } from "./settings.js";

/** A batch that a node wants written, with the number by which the disk reports that it is durable. */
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
 * A torn write usually keeps the first few of the unsynced sectors. This is the limit of that number, about the size
 * of a small snapshot. An unsynced change of a file's name counts like a sector.
 */
const maxSectorsInTear = 24;
/** The chance that a torn write keeps scattered sectors, and not the first ones. */
const scatteredTearChance = 0.3;

export class SimulatedDisk {
  /** The batch whose fsync has not returned, or null. */
  #pending: Write | null = null;
  /** The fsyncs that a slow disk holds back. */
  #heldFsyncs: (() => void)[] = [];
  /** Null in the mode without files. */
  #files: SimulatedFiles | null;
  /** With files: the storage code of the running process. Null without files, and while the node is down. */
  #storage: { commit(write: number, batch: unknown): void } | null = null;
  /** With files: how many errors the storage code has been given since the node started. */
  #errorCount = 0;
  /** With files: the batch that was under way at the last crash. */
  #pendingAtCrash: Write | null = null;
  /**
   * With files: null if the last start recovered the state that had been durable. Otherwise a text that names the
   * recovered and the durable state, which the invariant "durable writes survive" reports.
   */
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
  /**
   * The error that the system threw when it applied a batch to the image, for example because the batch contradicts the
   * log. Every later start from this disk fails with that error.
   */
  unreadable: Error | null = null;
  /** The number of batches written, for statistics. */
  writes = 0;
  /**
   * With files: called when a sync of a file that is new or has grown begins, so that a crash can be aimed at that
   * moment. The node's code is running then, so the listener must not crash it at once, but schedule that on the queue.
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

  /** Whether a batch is pending. */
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

  /**
   * Reads the disk at a start, and returns its image. Throws DiskRefused if the system refuses a disk that a fault has
   * damaged. Any other error of the system's recovery is thrown as it is.
   */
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
    const heldFsyncs = this.#heldFsyncs;
    this.#heldFsyncs = [];
    for (const fsync of heldFsyncs) this.queue.after(this.#drawFsyncNs(), fsync);
  }

  /** Begins to write a batch and to fsync it. Throws DiskFailed if the disk is full, in the mode without files. */
  write(write: Write): void {
    if (this.#pending !== null)
      throw new Error(
        "the node wrote a new batch to its simulated disk before the fsync of the previous batch had returned",
      );
    if (this.troubled === "disk-full" && this.#files === null) throw new DiskFailed("write: no space left on the disk");

    this.#pending = write;
    this.writes += 1;

    if (this.#storage !== null) return this.#storage.commit(write.number, write.batch);

    // Without files, the write is only the wait for its fsync.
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
    // The part of the unsynced data, from 0 to 1, that survives if the write is torn.
    const survivingShare = this.random.unit();

    if (this.#files !== null) {
      this.#pendingAtCrash = write ?? this.#pendingAtCrash;
      // "kept" means that only the process died. The page cache stays, and a later crash may still take it.
      // `cutPower` asks its argument, for each unsynced sector, whether that sector survives.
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
   * Returns a function that says, for one unsynced sector after another, whether it survives the crash. The greater
   * `share` (0 to 1) is, the more survive. Disks mostly write in order, so a torn write usually keeps the first
   * sectors, and less often scattered ones.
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
        if (this.troubled !== "disk-full" || this.#storage === null) return;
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
        // A failure is excusable only if this disk has given the storage code an error. Otherwise it is a bug.
        const failure = this.#errorCount > 0 ? new DiskFailed(error.message) : error;
        // The node's code may be running right now. So the process ends in an event of its own, after that code.
        this.#deferUnlessCrashed(() => this.onFailure(failure));
      },
    });

    const found = JSON.stringify(inspectDisk?.(opened.disk));
    const durable = JSON.stringify(inspectDisk?.(this.image));
    // If the two differ, the batch that was pending at the crash may have survived, which is allowed. So apply that
    // batch to the image, and compare again.
    const pendingAtCrash = this.#pendingAtCrash;
    if (found !== durable && pendingAtCrash !== null) this.system.applyBatch(this.image, pendingAtCrash.batch);
    const expected = JSON.stringify(inspectDisk?.(this.image));
    this.forgotten = found === expected ? null : `${found} instead of ${durable}`;

    this.#pendingAtCrash = null;
    this.#storage = opened;
    this.image = opened.disk;
  }

  /** Applies the pending batch to the image, and tells the node that the batch is durable. */
  #completeWrite(): void {
    const write = this.#pending;
    if (write === null)
      return this.onFailure(new Error("the simulated disk tried to complete a write, but no write was under way"));

    this.#pending = null;
    const isReadable = this.#changeImage(() => this.system.applyBatch(this.image, write.batch));
    if (isReadable) this.onDurable(write.number);
    else this.onFailure(this.unreadable ?? new Error("the node's log on its simulated disk cannot be read"));
  }

  /** Calls `onDone` after the time of an fsync plus `extraNs`, unless the node crashes first. */
  #sync(extraNs: number, onDone: (succeeds: boolean) => void): void {
    const crashCount = this.#crashCount;
    const synced = (): void => {
      if (crashCount !== this.#crashCount) return;
      if (this.troubled === "slow-call") this.#heldFsyncs.push(synced);
      else onDone(this.troubled !== "fail-fsync");
    };
    this.queue.after(this.#drawFsyncNs() + extraNs, synced);
  }

  /** Runs the action as a separate event at the current time, unless the node crashes first. */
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
