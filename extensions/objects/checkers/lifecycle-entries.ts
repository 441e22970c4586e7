// Sorts the operations on one bucket (lifecycle.ts) by the entries that they concern.
import { countWhile } from "../../../common/index.js";
import { itemAt, type Operation } from "../../../history/index.js";
import { arrayOrEmpty, endNs, numberIn } from "../../../checker/index.js";
import { isExpiring } from "./lifecycle-excuses.js";

/** A remove, a clear or a drop that may have happened. */
export interface Deletion {
  readonly operation: Operation;
  /** The deletion takes nothing that is put after this time. Infinity unless it was acknowledged. */
  readonly doneNs: number;
  /** No listing that is called after this time may show what was deleted. */
  readonly visibleNs: number;
}

/** One entry, with its operations in order of call. */
export interface Entry {
  readonly id: number;
  readonly puts: Operation[];
  readonly removes: Deletion[];
  readonly shownBy: Operation[];
}

export interface Bucket {
  readonly entries: readonly Entry[];
  readonly clearsAndDrops: readonly Deletion[];
  /** The listings that are judged, in order of call. */
  readonly listings: readonly Operation[];
}

export const isPut = (operation: Operation): boolean => operation.function === "bucket-put" || isExpiring(operation);

/** Takes the writes that may have happened, and the listings that are judged. The final reads begin at `finalNs`. */
export function bucketOf(writes: readonly Operation[], listings: readonly Operation[], finalNs: number): Bucket {
  const entries = new Map<number, Entry>();
  const entryOf = (id: number): Entry =>
    entries.getOrInsertComputed(id, () => ({ id, puts: [], removes: [], shownBy: [] }));
  const acknowledgedPuts = writes.filter((write) => isPut(write) && write.outcome === "ok");

  const deletionOf = (operation: Operation): Deletion => {
    const doneNs = operation.output === false ? Infinity : endNs(operation);
    if (operation.function !== "bucket-drop") return { operation, doneNs, visibleNs: doneNs };

    // A drop may take time to reach all nodes. That time is over once the next bucket of this name holds an entry.
    const [nextPut] = calledAfter(doneNs, acknowledgedPuts);
    return { operation, doneNs, visibleNs: nextPut === undefined ? Math.max(doneNs, finalNs - 1) : endNs(nextPut) };
  };

  const clearsAndDrops: Deletion[] = [];
  for (const write of writes) {
    const { function: name, input } = write;
    if (isPut(write)) entryOf(numberIn(input, "entry") ?? Number(input)).puts.push(write);
    else if (name === "bucket-remove") entryOf(Number(input)).removes.push(deletionOf(write));
    else if (name === "bucket-clear" || name === "bucket-drop") clearsAndDrops.push(deletionOf(write));
  }

  for (const listing of listings)
    for (const id of arrayOrEmpty(listing.output)) entryOf(Number(id)).shownBy.push(listing);
  return { entries: [...entries.values()], clearsAndDrops, listings };
}

/** The operations that were called after a time. The list must be in order of call. */
export function* calledAfter(timeNs: number, operations: readonly Operation[]): Generator<Operation> {
  const first = countWhile(operations.length, (index) => itemAt(operations, index).callNs <= timeNs);
  for (let index = first; index < operations.length; index++) yield itemAt(operations, index);
}

/** Of the listings that were called after `timeNs` and lack the entry, the one that was answered first. */
export function firstWithout({ shownBy }: Entry, timeNs: number, { listings }: Bucket): Operation | undefined {
  const showing = new Set(shownBy);
  let first: Operation | undefined;
  for (const listing of calledAfter(timeNs, listings)) {
    const answeredNs = first === undefined ? Infinity : endNs(first);
    if (listing.callNs > answeredNs) break;
    if (!showing.has(listing) && endNs(listing) < answeredNs) first = listing;
  }
  return first;
}
