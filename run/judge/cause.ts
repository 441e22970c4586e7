// Says what the cause of a bug is, as far as experiments can show it, and whether a further failure has that cause.
//
// Each violation lists its conditions, which are all that the faults had done by then (conditions.ts). Most of
// them are innocent. Shrinking removes the faults that the failure does not need, and the conditions that are left in
// every failure of the small plan are its cause:
//
//   the recorded run    latency, pause, kill-caller, kill, broken request COMMIT
//
//   a repeat            kill-caller, kill, broken request COMMIT, broken request SELECT
//   another repeat      kill-caller, kill, broken request COMMIT
//   the cause           kill-caller, kill, broken request COMMIT
//
// Igor (Jiang and others, CCS 2021) likewise groups crashes only after it has minimised them.
import type { Conditions } from "../../checker/index.js";
import { fileOfBite, fileOfFailedRead, isSyncAfterRename } from "./bites.js";

/** The conditions that all these failures have had. Undefined without a failure, or if one has not listed its own. */
export function commonConditions(failures: readonly (Conditions | undefined)[]): Conditions | undefined {
  const [first] = failures;
  if (first === undefined || failures.includes(undefined)) return undefined;

  const common = (part: keyof Conditions): readonly string[] =>
    first[part].filter((name) => failures.every((failure) => failure?.[part].includes(name) === true));
  const within = common("within");
  return { within, before: common("before").filter((name) => !within.includes(name)) };
}

/**
 * A bug may lie between two calls, such as the removal of a log and the renaming of a snapshot. A crash at any call in between
 * provokes it, and shrinking keeps only one of them. So two crash points are alike if they are at the same file. The sync of a
 * folder counts for a file that is renamed there, because only that sync makes the new name last.
 *
 * A program mostly opens and reads a file in one step, which has one handler for errors. So two failed reads of a file are alike too,
 * whichever call has failed. A failed write and a failed sync are not.
 */
export const isSameConditionOrFile = (first: string, second: string): boolean =>
  first === second ||
  isSyncAfterRename(first, second) ||
  isSyncAfterRename(second, first) ||
  [fileOfBite, fileOfFailedRead].some((fileOf) => fileOf(first) !== null && fileOf(first) === fileOf(second));

/** The conditions of a cause that a failure has not had. By default, only the very same condition counts. */
export function lackingConditions(
  cause: Conditions,
  failure: Conditions | undefined,
  isMetBy = (name: string, other: string): boolean => name === other,
): readonly string[] {
  const lacking = (part: keyof Conditions): readonly string[] =>
    cause[part].filter((name) => failure?.[part].some((other) => isMetBy(name, other)) !== true);
  return [...lacking("within"), ...lacking("before")];
}

/** How many conditions a cause has. The fewer they are, the more failures it explains. */
export const sizeOfCause = (cause: Conditions | undefined): number =>
  cause === undefined ? 0 : cause.within.length + cause.before.length;
