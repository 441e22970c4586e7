// Counts failed and unknown operations by reason. This often explains why a run shows too little.
import { ReasonTally, type CountedReason, type Operation } from "../../history/index.js";

export interface ErrorCount extends CountedReason {
  readonly outcome: "fail" | "info";
}

/** Counts the reasons for each outcome, most frequent first. */
export function countErrors(operations: readonly Operation[]): readonly ErrorCount[] {
  return (["fail", "info"] as const).flatMap((outcome) => {
    const tally = new ReasonTally();
    for (const operation of operations) if (operation.outcome === outcome) tally.add(reasonOf(operation));
    return tally.rows.map((row) => ({ outcome, ...row }));
  });
}

function reasonOf({ error, returnEvent }: Operation): string {
  if (error !== null && error.trim() !== "") return error;
  return returnEvent === null ? "no answer when the history ended" : "no reason was recorded";
}

/** Formats one line per outcome: `unknown outcome: timed out × 12 and 3 other reasons`. */
export function formatErrors(errors: readonly ErrorCount[], most = 3): readonly string[] {
  return (["fail", "info"] as const).flatMap((outcome) => {
    const own = errors.filter((one) => one.outcome === outcome);
    if (own.length === 0) return [];
    const shown = own.slice(0, most).map(({ reason, count }) => `${reason} × ${count}`);
    const more = own.length - shown.length;
    const rest = more === 0 ? "" : ` and ${more} other ${more === 1 ? "reason" : "reasons"}`;
    return [`${outcome === "fail" ? "failed" : "unknown outcome"}: ${shown.join(", ")}${rest}`];
  });
}
