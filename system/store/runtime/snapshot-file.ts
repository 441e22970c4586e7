// The format of a snapshot file. The file holds all durable state as it is after one batch of the write-ahead log, and
// is named after that batch's sequence number. It consists of batches in the log's own format (`wal-format.ts`): first
// a *head* with the ballots, the snapshot's header and the commands after the snapshot, then one batch for each
// *piece*, which is a part of the snapshot's keys and sessions.
import type { SnapshotPiece, StorageOperation } from "../core/interface.js";
import { chunkBytes, syncFolder, writeWhole, type Steps } from "./files.js";
import { applyOperations, decodeOperations, emptyLog, encodeOperations, packer, type LoggedState } from "./replay.js";
import { encodeBatch, readBatch, type Batch } from "./wal-format.js";
import type { LogPlace } from "./wal.js";

/** The storage operation by which the core asks for a snapshot file. It carries the whole durable state. */
export type Checkpoint = Extract<StorageOperation, { readonly type: "checkpoint" }>;

export const snapshotName = (sequence: number): string => `${String(sequence).padStart(12, "0")}.snapshot`;

/**
 * Mixes the file's number into the salt of its checksums, so that the content of one file cannot pass for another's.
 */
const saltOf = (salt: number, sequence: number): number => (salt ^ sequence) >>> 0;

/**
 * Writes a snapshot file durably, and returns its size in bytes. `rest` is the operations that follow the checkpoint in
 * its batch of the log.
 */
export function* writeSnapshot(
  { files, salt }: LogPlace,
  sequence: number,
  checkpoint: Checkpoint,
  rest: readonly StorageOperation[],
): Steps<number> {
  const name = snapshotName(sequence);
  const { snapshot, log } = checkpoint.state;
  const pieces = snapshot?.pieces ?? [];

  // The head holds the checkpoint without its pieces, which follow in batches of their own. The log is moved into an
  // "append" operation, because only those get the compact encoding of commands.
  const head = encodeOperations([
    { ...checkpoint, state: { ...checkpoint.state, snapshot: snapshot && { ...snapshot, pieces: [] }, log: [] } },
    { type: "append", index: snapshot?.index ?? 0, commands: log },
    ...rest,
  ]);

  let size = 0;
  let synced = 0;
  // The batches are numbered downwards to 0, so that a reader notices if the end of the file is missing.
  for (let at = 0; at <= pieces.length; at++) {
    const batch = encodeBatch(
      pieces.length - at,
      at === 0 ? head : packer.pack(pieces[at - 1]),
      saltOf(salt, sequence),
    );
    writeWhole(files, name, batch, size);
    size += batch.length;
    // Sync after the last batch, and whenever `chunkBytes` have been written since the last sync.
    if (at < pieces.length && size - synced < chunkBytes) continue;
    yield { call: "fdatasync", name };
    synced = size;
  }

  yield syncFolder;
  return size;
}

/** Splits a snapshot file into its batches. Returns null if the file is torn or damaged. */
function snapshotBatches(bytes: Buffer, salt: number, sequence: number): readonly Batch[] | null {
  const batches: Batch[] = [];
  for (let last: Batch | null = null; last?.sequence !== 0;) {
    const batch = readBatch(bytes, last?.end ?? 0, saltOf(salt, sequence));
    if (batch === null || batch.end > bytes.length || (last !== null && batch.sequence !== last.sequence - 1))
      return null;
    batches.push(batch);
    last = batch;
  }
  return batches;
}

/** Reads the state from a snapshot file. Returns null if the file is torn or damaged. */
export function decodeSnapshot(bytes: Buffer, salt: number, sequence: number): LoggedState | null {
  const [head, ...rest] = snapshotBatches(bytes, salt, sequence) ?? [];
  if (head === undefined) return null;
  const state = emptyLog();
  applyOperations(state, decodeOperations(head.payload));
  const pieces = rest.map(({ payload }) => packer.unpack(payload) as SnapshotPiece);
  return { ...state, snapshot: state.snapshot && { ...state.snapshot, pieces } };
}
