// Counts the synced copies of each write, and describes the counts.
import { groupBy, type Result, type Verdict } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import type { DiskTrace } from "./disk-trace.js";
import type { Write } from "./tags.js";

export const checkerName = "synced-copies";

/** Each acknowledged write is in one of the three counts. */
export type SyncedCopies = {
  /** How many writes were synced on how many nodes at their answer. The fewest copies come first. */
  readonly counted: readonly { readonly copies: number; readonly writes: number }[];
  /** No trace shows how they were stored. They may well be synced. */
  readonly not_found: number;
  /** Another request had the same value. */
  readonly not_unique: number;
};

/** Null if the run did not ask for them, or if its trace failed. */
export const syncedCopiesOf = ({ checkers }: Verdict): SyncedCopies | null =>
  (checkers.find(({ checker }) => checker === checkerName)?.details ?? null) as SyncedCopies | null;

/** `aheadMs`: how far the clock of the traces is ahead of the clock of the writes. */
export function countCopies(writes: readonly Write[], disks: readonly DiskTrace[], aheadMs: number): SyncedCopies {
  const unique = writes.flatMap(({ tag, calledMs, answeredMs }) =>
    tag === null ? [] : [copiesOf(tag, calledMs + aheadMs, answeredMs + aheadMs, disks)],
  );
  const found = unique.filter((copies) => copies !== null).toSorted((one, other) => one - other);
  return {
    counted: [...groupBy(found, Number)].map(([copies, { length }]) => ({ copies, writes: length })),
    not_found: unique.length - found.length,
    not_unique: writes.length - unique.length,
  };
}

function copiesOf(tag: string, calledMs: number, answeredMs: number, disks: readonly DiskTrace[]): number | null {
  const isInTime = (atMs = Infinity): boolean => atMs <= answeredMs;
  if (disks.some(({ writtenMs }) => isInTime(writtenMs.get(tag))))
    return disks.filter(({ syncedMs }) => isInTime(syncedMs.get(tag))).length;
  // A value that shows only after its answer may have been in a mapped log before.
  const mayBeHidden = disks.some(({ hiddenMs }) => hiddenMs.some((atMs) => atMs >= calledMs && isInTime(atMs)));
  return !mayBeHidden && disks.some(({ writtenMs }) => writtenMs.has(tag)) ? 0 : null;
}

export const notCounted = (why: string): Result => ({
  valid: true,
  warnings: [`Synced copies were not counted: ${why}.`],
});

/** The result is always valid, because a system need not promise any copy. */
export function resultOfCopies(details: SyncedCopies): Result {
  const { counted, not_found: notFound, not_unique: notUnique } = details;
  const missing = `Minos did not find the values of ${plural(notFound, "write")} in the write calls to the data directories. A system may compress or encrypt them, use mmap or io_uring, or write them later or never`;
  const [fewest] = counted;
  if (fewest === undefined)
    return { ...notCounted(notFound > 0 ? missing : "no write of a unique value was acknowledged"), details };
  const total = counted.reduce((sum, { writes }) => sum + writes, 0);
  const [who, where] =
    fewest.copies === 0 ? [fewest.writes, "no disk"] : [total, `at least ${plural(fewest.copies, "disk")}`];
  return {
    valid: true,
    message: `At their answer, ${who} of ${total} traced writes were synced on ${where}.`,
    figures: [
      ...counted.map(({ copies, writes }) => ({ name: `writes synced on ${plural(copies, "disk")}`, value: writes })),
      ...(notUnique === 0 ? [] : [{ name: "writes not traced", value: notUnique, detail: "their values repeat" }]),
    ],
    warnings: notFound === 0 ? [] : [`${missing}. The synced copies leave them out.`],
    details,
  };
}
