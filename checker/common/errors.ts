// Counts failed and unknown operations by reason. This often explains why a run shows too little.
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

/** The most frequent error of some operations, whatever their outcome. Null if all succeeded. */
export function commonestError(operations: Iterable<Operation>) {
  const tally = new ReasonTally();
  for (const operation of operations) if (operation.outcome !== "ok") tally.add(reasonOf(operation));
  const { commonest } = tally;
  return commonest && { ...commonest, description: `${commonest.count} ended with "${commonest.reason}"` };
}

/** `; 8100 ended with "stream not found"`, or nothing if none has an error. */
export function withCommonestError(operations: Iterable<Operation>): string {
  const error = commonestError(filter(operations, (one) => one.error !== null));
  return error === null ? "" : `; ${error.description}`;
}

function reasonOf({ error, returnEvent }: Operation): string {
  if (error !== null && error.trim() !== "") return error;
  return returnEvent === null ? "no answer when the history ended" : "no reason was recorded";
}

/** Formats one line per outcome: `indeterminate: timed out × 12 and 3 other reasons`. */
export function formatErrors(errors: readonly ErrorCount[], max = 3): readonly string[] {
  return (["fail", "info"] as const).flatMap((outcome) => {
    const own = errors.filter((one) => one.outcome === outcome);
    if (own.length === 0) return [];
    const shown = own.slice(0, max).map(({ reason, count }) => `${reason} × ${count}`);
    const more = own.length - shown.length;
    const rest = more === 0 ? "" : ` and ${more} other ${more === 1 ? "reason" : "reasons"}`;
    return [`${outcome === "fail" ? "failed" : "indeterminate"}: ${shown.join(", ")}${rest}`];
  });
}
