// Counts failed and indeterminate operations by their error. The commonest error often explains why a run shows too
// little.
import { ReasonTally, filter, type CountedReason, type History, type Operation } from "../../history/index.js";

export interface ErrorCount extends CountedReason {
  readonly outcome: "fail" | "info";
}

/** Counts the reasons for each outcome, most frequent first. */
export function countErrors(history: History): readonly ErrorCount[] {
  return (["fail", "info"] as const).flatMap((outcome) => {
    const tally = new ReasonTally();
    for (const operation of history.where((index) => history.outcome(index) === outcome))
      tally.add(reasonOf(operation));
    return tally.rows.map((row) => ({ outcome, ...row }));
  });
}

export interface CommonestError extends CountedReason {
  /** For a message: `8100 ended with "stream not found"`. */
  readonly description: string;
}

/** The most frequent error among the operations that did not succeed. Null if all succeeded. */
export function commonestError(operations: Iterable<Operation>): CommonestError | null {
  const tally = new ReasonTally();
  for (const operation of operations) if (operation.outcome !== "ok") tally.add(reasonOf(operation));

  const { commonest } = tally;
  return commonest && { ...commonest, description: `${commonest.count} ended with "${commonest.reason}"` };
}

/**
 * A clause to append to a message, such as `; 8100 ended with "stream not found"`. Empty if no operation has an error.
 */
export function withCommonestError(operations: Iterable<Operation>): string {
  const error = commonestError(filter(operations, (operation) => operation.error !== null));
  return error === null ? "" : `; ${error.description}`;
}

function reasonOf({ error, returnEvent }: Operation): string {
  if (error !== null && error.trim() !== "") return error;
  return returnEvent === null ? "no answer when the history ended" : "no reason was recorded";
}

/** Formats one line per outcome: `indeterminate: timed out × 12 and 3 other reasons`. */
export function formatErrors(errors: readonly ErrorCount[], maxReasons = 3): readonly string[] {
  const lines: string[] = [];
  for (const outcome of ["fail", "info"] as const) {
    const ofOutcome = errors.filter((error) => error.outcome === outcome);
    if (ofOutcome.length === 0) continue;

    const label = outcome === "fail" ? "failed" : "indeterminate";
    const shown = ofOutcome.slice(0, maxReasons).map(({ reason, count }) => `${reason} × ${count}`);
    const omitted = ofOutcome.length - shown.length;
    const noun = omitted === 1 ? "reason" : "reasons";
    const more = omitted === 0 ? "" : ` and ${omitted} other ${noun}`;
    lines.push(`${label}: ${shown.join(", ")}${more}`);
  }
  return lines;
}
