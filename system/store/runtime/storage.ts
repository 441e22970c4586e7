// A node's durable state: the log, and the last two snapshots beside it. The log reaches back to the
// older one, so that the node survives the loss of the newer.
//
// The node's own snapshot only sums up the log. So it is written in the background, after its batch.
// A peer's snapshot brings what the log lacks. So it is durable first, and its batch only points to it.
import type { StorageListener } from "../../../cluster/index.js";
import type { DurableState, StorageOperation } from "../core/interface.js";
import { Background, numbersOf, syncFolder, type Steps } from "./files.js";
import { applyOperations, decodeOperations, emptyLog, encodeOperations, type LoggedState } from "./replay.js";
import { decodeSnapshot, snapshotName, writeSnapshot, type Checkpoint } from "./snapshot-file.js";
import { CorruptLogError, WriteAheadLog, type LogPlace } from "./wal.js";

export interface Listener extends StorageListener {
  /** The work on a snapshot file begins, or has ended with all its trimming. `installed`: a peer sent it. */
  snapshot?(stage: "begun" | "done", file: string, installed: boolean): void;
}

export interface OpenedStorage {
  readonly storage: Storage;
  readonly state: DurableState;
  /** A torn tail of the log was cut. */
  readonly cut: boolean;
  /** Newer snapshot files that were torn or damaged. */
  readonly passedOver: readonly string[];
}

/** The payload of a batch whose operations are in the snapshot file of the same number. */
const seeSnapshot = Buffer.alloc(0);

export class Storage {
  /** True from a commit until it is durable. */
  busy = false;
  readonly counters = { snapshots: 0, snapshotBytes: 0 };
  #listener: Listener | null = null;
  #isSaving = false;
  /** The snapshot that waits for the one under way. A newer one takes its place. */
  #nextSave: Steps | null = null;

  private constructor(
    private readonly place: LogPlace,
    private readonly background: Background,
    readonly log: WriteAheadLog,
    /** The numbers of the snapshot files, from the oldest. */
    private readonly snapshots: number[],
  ) {}

  /** Recovers from the newest whole snapshot and the log behind it. Throws CorruptLogError. */
  static open(place: LogPlace): OpenedStorage {
    const { files } = place;
    const background = new Background(files);
    const { log, payloads, cut } = WriteAheadLog.open(place, background);
    const numbers = numbersOf(files.list(), ".snapshot");
    const newest = numbers.at(-1) ?? 0;
    if (newest > log.nextSequence)
      throw new CorruptLogError(
        `the write-ahead log ends before batch ${log.nextSequence}, but there was a batch ${newest}`,
      );
    // A snapshot without its batch was never acknowledged.
    const logged = numbers.filter((number) => number < log.nextSequence);
    const { base, state } = newestWhole(place, logged);
    const passedOver = logged.filter((number) => number > base).map(snapshotName);
    const first = log.nextSequence - payloads.length;
    const needed = payloads.slice(base + 1 - first);
    if (base + 1 < first || needed.some((payload) => payload.length === seeSnapshot.length)) {
      const what = passedOver.length === 0 ? "a snapshot is missing" : `${passedOver.join(" and ")}: damaged`;
      throw new CorruptLogError(`${what}, and the write-ahead log does not hold the same state`);
    }
    for (const payload of needed) applyOperations(state, decodeOperations(payload));
    for (const number of numbers)
      files.now({ call: number > base ? "unlink" : "fdatasync", name: snapshotName(number) });
    // The next batch must not meet an old snapshot of its number.
    files.now(syncFolder);
    const kept = numbers.filter((number) => number <= base);
    return { storage: new Storage(place, background, log, kept), state, cut, passedOver };
  }

  get snapshotFiles(): number {
    return this.snapshots.length;
  }

  listen(listener: Listener): void {
    this.#listener = listener;
    this.background.failed = (error) => listener.failed(error);
  }

  /**
   * Writes one batch, up to write number `write`, and calls the listener when it is durable.
   * It must not be busy. The caller collects writes in the meantime (group commit).
   */
  commit(write: number, operations: readonly StorageOperation[]): void {
    if (this.background.stopped) return;
    if (this.busy) throw new Error("a batch was committed before the last one was durable");
    this.busy = true;
    const durable = (): void => {
      this.busy = false;
      this.#listener?.durable(write);
    };
    const checkpoint = operations.findLast(isCheckpoint);
    if (checkpoint === undefined) return this.log.append(encodeOperations(operations), durable);
    const sequence = this.log.nextSequence;
    const rest = operations.slice(operations.indexOf(checkpoint) + 1);
    if (operations.some((operation) => isCheckpoint(operation) && operation.installed))
      return this.#queue(this.#save(sequence, checkpoint, rest, () => this.log.append(seeSnapshot, durable)));
    this.log.append(encodeOperations(operations.filter((operation) => !isCheckpoint(operation))), () => {
      this.#queue(this.#save(sequence, checkpoint, rest, null));
      durable();
    });
  }

  /** Abandons pending work; it was never acknowledged. */
  close(): void {
    this.background.stopped = true;
    this.place.files.close();
  }

  #queue(save: Steps): void {
    this.#nextSave = save;
    if (!this.#isSaving) this.background.run(this.#saveAll());
  }

  *#saveAll(): Steps {
    this.#isSaving = true;
    for (let save = this.#nextSave; save !== null; save = this.#nextSave) {
      this.#nextSave = null;
      yield* save;
    }
    this.#isSaving = false;
  }

  *#save(
    sequence: number,
    checkpoint: Checkpoint,
    rest: readonly StorageOperation[],
    saved: (() => void) | null,
  ): Steps {
    this.#listener?.snapshot?.("begun", snapshotName(sequence), saved !== null);
    const before = this.snapshots.at(-1) ?? 0;
    this.counters.snapshotBytes = yield* writeSnapshot(this.place, sequence, checkpoint, rest);
    this.counters.snapshots++;
    this.snapshots.push(sequence);
    saved?.();
    for (const old of this.snapshots.splice(0, this.snapshots.length - 2))
      yield { call: "unlink", name: snapshotName(old) };
    yield* this.log.trim(before);
    this.#listener?.snapshot?.("done", snapshotName(sequence), saved !== null);
  }
}

const isCheckpoint = (operation: StorageOperation): operation is Checkpoint => operation.type === "checkpoint";

/** `base` is the number of its batch, or 0 for the empty state. */
function newestWhole({ files, salt }: LogPlace, numbers: readonly number[]): { base: number; state: LoggedState } {
  for (const base of numbers.toReversed()) {
    const state = decodeSnapshot(files.read(snapshotName(base)), salt, base);
    if (state !== null) return { base, state };
  }
  return { base: 0, state: emptyLog() };
}
