// The store's disk in a simulation, for the two modes of `extensions/simulation/cluster/disk.ts`. Without files, the disk is just
// the state that its batches add up to, which is fast. With files, the store's real log and snapshot code
// (`storage.ts`) runs on simulated files.
import type { DeterministicStorage } from "../../../cluster/index.js";
import type { StorageOperation } from "../core/interface.js";
import { applyOperations, decodeOperations, encodeOperations, type LoggedState } from "./replay.js";
import { Storage } from "./storage.js";
import { encodeBatch, scanLog, segmentHeader, segmentHeaderBytes } from "./wal-format.js";

/** The state that the log of a disk adds up to. */
export type Disk = LoggedState;

/** The storage operations that one write makes durable together. */
export type Batch = readonly StorageOperation[];

/** The salt of the checksums (`wal-format.ts`). A real node draws it, but a simulation must be repeatable. */
const salt = 0x5eed;
/** The bytes of zeros behind a torn batch, which stand for the unused rest of its segment. */
const tornSlack = 4096;

/**
 * Simulates a torn write in the mode without files. It writes the first `share` (0 to 1) of the batch's bytes into an
 * empty segment, lets the real reader scan that, and applies to the disk whatever the reader accepts.
 */
export function recoverTorn(disk: Disk, batch: Batch, share: number): void {
  const bytes = encodeBatch(1, encodeOperations(batch), salt);
  const segment = Buffer.alloc(segmentHeaderBytes + bytes.length + tornSlack);
  segmentHeader(1, salt).copy(segment, 0);
  bytes.copy(segment, segmentHeaderBytes, 0, Math.floor(bytes.length * share));

  const scan = scanLog([{ number: 1, bytes: segment }], salt);
  if (!scan.ok) throw new Error(scan.error);
  for (const payload of scan.payloads) applyOperations(disk, decodeOperations(payload));
}

/** Segments are small, so that even a short run fills, creates and deletes many of them. */
const segmentBytes = 4096;

/** The store's storage code, in the form in which the simulator runs it on simulated files. */
export const realStorage: DeterministicStorage = {
  open: (files, listener) => {
    const { storage, state } = Storage.open({ files, salt, segmentBytes });
    storage.listen(listener);
    const disk: Disk = { ...state, log: [...state.log] };
    return { disk, commit: (write, batch) => storage.commit(write, batch as Batch) };
  },
};
