// What the checkers of this folder share.
import type { Operation } from "../../history/index.js";
import type { UnknownReason } from "../common/verdict.js";
import { withMoments, type Clock, type End } from "../explain/moments.js";

export const maxShown = 5;

export const endNs = ({ returnNs }: Operation): number => returnNs ?? Infinity;

/** A read that begins earlier may miss a write. An indeterminate write counts with its call. */
export function lastWriteNs(operations: Iterable<Operation>): number {
  let last = -Infinity;
  for (const one of operations)
    if (one.function !== "get" && one.outcome !== "fail") last = Math.max(last, one.returnNs ?? one.callNs);
  return last;
}

/** `process 3 (n2)`. */
export const who = ({ process, node }: Operation): string => `process ${process}${node === null ? "" : ` (${node})`}`;

/** Writes a sentence. `at` gives `at 1.203 s` or `on line 7`, by default for the answer. */
export const describeWith = (
  clock: Clock | undefined,
  write: (at: (one: Operation, end?: End) => string) => string,
): string => withMoments((moments) => write((one, end = "return") => moments.at(one, end)), clock);

/** No reason if the history shows enough, else one. */
export const unless = (isShown: boolean, message: string): UnknownReason[] =>
  isShown ? [] : [{ code: "nothing-to-judge", message }];
