// Helpers that the checkers of the extensions share, mostly for the wording of their messages.
import type { Operation } from "../../history/index.js";
import type { UnknownReason } from "../common/verdict.js";
import { withMoments, type Clock, type End } from "../explain/moments.js";

/** A checker reports at most this many violations of one kind. */
export const maxShown = 5;

/** The time of an operation's return, or Infinity if it is indeterminate. */
export const endNs = ({ returnNs }: Operation): number => returnNs ?? Infinity;

/** When the last write ended, or began if it is indeterminate. A read that begins earlier may miss a write. */
export function lastWriteNs(operations: Iterable<Operation>): number {
  let last = -Infinity;
  for (const { function: name, outcome, callNs, returnNs } of operations)
    if (name !== "get" && outcome !== "fail") last = Math.max(last, returnNs ?? callNs);
  return last;
}

/** Names the client of an operation, such as `process 3 (n2)`. */
export const clientOf = ({ process, node }: Operation): string =>
  `process ${process}${node === null ? "" : ` (${node})`}`;

/**
 * Builds a sentence that names moments. `write` returns the sentence. It gets a function `at`, which formats an
 * operation's return (or its call) as `at 1.203 s`, or as `on line 7` if `clock` says that the history has no times.
 */
export const describeWith = (
  clock: Clock | undefined,
  write: (at: (operation: Operation, end?: End) => string) => string,
): string => withMoments((moments) => write((operation, end = "return") => moments.at(operation, end)), clock);

/**
 * Gives the reasons for an unknown verdict. The list is empty if `isShown`, that is, if the history has put a guarantee
 * to the test. Otherwise it has one reason with this message.
 */
export const unknownUnless = (isShown: boolean, message: string): UnknownReason[] =>
  isShown ? [] : [{ code: "nothing-to-judge", message }];
