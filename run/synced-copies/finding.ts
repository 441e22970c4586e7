// Counts the synced copies of each write: the nodes that had synced its value to disk when its client got the answer.
// The result is a checker's finding, such as "At their answer, 290 of 290 traced writes were synced on at least 2
// disks."
import { groupBy, type Result, type Verdict } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import type { DiskTrace } from "./disk-trace.js";
import type { Write } from "./tags.js";

export const checkerName = "synced-copies";

/** Each acknowledged write is in one of the three counts. */
export type SyncedCopies = {
  /** How many writes were synced on how many nodes at their answer. The fewest copies come first. */
  readonly counted: readonly { readonly copies: number; readonly writes: number }[];
  /** The writes whose value no trace shows in time. They may well be synced, for example through mmap. */
  readonly not_found: number;
  /** The writes whose value another request had too, so that a trace cannot tell them apart. */
  readonly not_unique: number;
};

/** The counts in a verdict. Null if the run did not ask for them, or if its trace failed. */
export const syncedCopiesOf = ({ checkers }: Verdict): SyncedCopies | null =>
  (checkers.find(({ checker }) => checker === checkerName)?.details ?? null) as SyncedCopies | null;

/**
 * Counts the copies of all writes. `aheadMs` is how far the clock of the traces is ahead of the clock of the writes.
 */
export function countCopies(writes: readonly Write[], disks: readonly DiskTrace[], aheadMs: number): SyncedCopies {
  // The number of copies of each write with a unique value, or null where the traces cannot tell.
  const copiesOfUniqueWrites = writes.flatMap(({ tag, calledMs, answeredMs }) =>
    tag === null ? [] : [copiesOf(tag, calledMs + aheadMs, answeredMs + aheadMs, disks)],
  );
  const knownCopies = copiesOfUniqueWrites.filter((copies) => copies !== null).toSorted((a, b) => a - b);
  return {
    counted: [...groupBy(knownCopies, Number)].map(([copies, { length }]) => ({ copies, writes: length })),
    not_found: copiesOfUniqueWrites.length - knownCopies.length,
    not_unique: writes.length - copiesOfUniqueWrites.length,
  };
}

/** How many disks had synced the tag by the answer, or null if the traces cannot tell. */
function copiesOf(tag: string, calledMs: number, answeredMs: number, disks: readonly DiskTrace[]): number | null {
  const isInTime = (atMs = Infinity): boolean => atMs <= answeredMs;
  if (disks.some(({ writtenMs }) => isInTime(writtenMs.get(tag))))
    return disks.filter(({ syncedMs }) => isInTime(syncedMs.get(tag))).length;

  // No trace shows the value before its answer. That proves 0 copies only if it shows later, and if no hidden call,
  // such as an msync of a memory-mapped log, can have synced it in time.
  const mayBeHidden = disks.some(({ hiddenMs }) => hiddenMs.some((atMs) => atMs >= calledMs && isInTime(atMs)));
  return !mayBeHidden && disks.some(({ writtenMs }) => writtenMs.has(tag)) ? 0 : null;
}

export const notCounted = (why: string): Result => ({
  valid: true,
  warnings: [`Synced copies were not counted: ${why}.`],
});

/** The checker's result for these counts. It is always valid, because a system need not promise any synced copy. */
export function resultOfCopies(details: SyncedCopies): Result {
  const { counted, not_found: notFound, not_unique: notUnique } = details;
  const missing = `Minos did not find the values of ${plural(notFound, "write")} in the write calls to the data directories. A system may compress or encrypt them, use mmap or io_uring, or write them later or never`;

  const [fewest] = counted;
  if (fewest === undefined)
    return { ...notCounted(notFound > 0 ? missing : "no write of a unique value was acknowledged"), details };

  const total = counted.reduce((sum, { writes }) => sum + writes, 0);
  const summary =
    fewest.copies === 0
      ? `${fewest.writes} of ${total} traced writes were synced on no disk`
      : `${total} of ${total} traced writes were synced on at least ${plural(fewest.copies, "disk")}`;
  return {
    valid: true,
    message: `At their answer, ${summary}.`,
    figures: [
      ...counted.map(({ copies, writes }) => ({ name: `writes synced on ${plural(copies, "disk")}`, value: writes })),
      ...(notUnique === 0 ? [] : [{ name: "writes not traced", value: notUnique, detail: "their values repeat" }]),
    ],
    warnings: notFound === 0 ? [] : [`${missing}. The synced copies leave them out.`],
    details,
  };
}
