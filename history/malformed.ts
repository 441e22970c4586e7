/** The position of a problem in the text or the event list. Unknown parts are null. */
export interface HistoryPlace {
  /** From 1. */
  readonly line: number | null;
  /** From 1, in UTF-16 code units. */
  readonly column: number | null;
  /** Position in the event list, from 0. */
  readonly event: number | null;
}

/**
 * The error for a history that cannot be judged, such as one with a return without a call.
 * `readHistory` and `readTransactions` return it, and do not throw it. Its message says what was expected and found.
 *
 * @example
 * ```ts
 * import { MalformedHistory, readHistory } from "minos-checker";
 *
 * const history = readHistory("{:type :ok, :f :read, :value 1, :process 0}");
 * if (history instanceof MalformedHistory) console.error(history.line, history.problem);
 * ```
 */
export class MalformedHistory extends Error implements HistoryPlace {
  readonly kind = "malformed";
  readonly line: number | null;
  readonly column: number | null;
  readonly event: number | null;

  constructor(
    readonly problem: string,
    place: Partial<HistoryPlace> = {},
  ) {
    super(`${describePlace(place)}${shortened(problem)}`);
    this.name = "MalformedHistory";
    this.line = place.line ?? null;
    this.column = place.column ?? null;
    this.event = place.event ?? null;
  }
}

/** The result of `read`, or the MalformedHistory that it throws. */
export function orMalformed<Result>(read: () => Result): Result | MalformedHistory {
  try {
    return read();
  } catch (error) {
    if (error instanceof MalformedHistory) return error;
    throw error;
  }
}

/**
 * Makes a fast reader report the most basic mistake of a file, and not just the first that it meets.
 *
 * `read` takes each item through all steps of validation at once. Only if it throws MalformedHistory does `check` run.
 * `check` takes all items through one step after another, and throws for the earliest step that fails. If `check` finds
 * nothing, the error of `read` is thrown.
 */
export function withEarlierMistakes<Result>(read: () => Result, check: () => void): Result {
  const result = orMalformed(read);
  if (!(result instanceof MalformedHistory)) return result;
  check();
  throw result;
}

/** Cuts the middle out of a long message. A message may quote a token, and that can be as long as the file. */
function shortened(problem: string): string {
  return problem.length <= 1000 ? problem : `${problem.slice(0, 200)}…${problem.slice(-200)}`;
}

function describePlace({ line = null, column = null }: Partial<HistoryPlace>): string {
  const parts: string[] = [];
  if (line !== null) parts.push(`line ${line}`);
  if (column !== null) parts.push(`column ${column}`);
  return parts.length === 0 ? "" : `${parts.join(", ")}: `;
}

/** The text that is appended to the error for a file that may be a user's first attempt at writing a history. */
export const ownHistoryHint = "; for a file of your own test, see docs/checker.md#write-a-history";
