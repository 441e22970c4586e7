// Some workloads build sets, counters and locks out of get, put and cas (objects.ts). The recorded history then has
// only those three functions, but the checkers of sets and counters need operations such as `add`. This file helps to
// derive that second history from the first:
//
//   recorded:  get → "7:1,2"   cas "7:1,2" → "7:1,2,3"
//   derived:   get → [1, 2]    add 3
//
// A derived operation keeps the index of the recorded operation that decided it, so violations point into the run.
import { resultOf, unknownReason, type CheckerResult } from "../../../checker/index.js";
import type { JsonValue, Operation, Outcome } from "../../../history/index.js";
import type { Transition } from "./objects.js";

/** One attempt at a derived operation: a recorded operation that may have carried it out. */
type Attempt = Transition<unknown>;

/** Returns `ok` if any attempt succeeded, else `info` if any is indeterminate, else `fail`. */
function outcomeOf(attempts: readonly Attempt[]): Outcome {
  if (attempts.some(({ effect }) => effect === "done")) return "ok";
  return attempts.some(({ effect }) => effect === "unknown") ? "info" : "fail";
}

/**
 * Merges the attempts at one derived operation into that operation, which gets the function, the input and the output
 * in `call`. It lasts from the call of the first attempt that may have taken effect, to the return of the attempt that
 * did. Throws if there is no attempt.
 */
export function derivedOf(
  attempts: readonly Attempt[],
  call: Pick<Operation, "function" | "input" | "output">,
): Operation {
  const outcome = outcomeOf(attempts);
  const candidates = outcome === "fail" ? attempts : attempts.filter(({ effect }) => effect !== "none");
  const [first] = candidates;
  const decisive = candidates.find(({ effect }) => effect === "done") ?? candidates.at(-1);
  if (first === undefined || decisive === undefined)
    throw new Error("expected at least one try of an operation that is built from get, put and cas, but found none");

  return {
    ...decisive.operation,
    ...call,
    key: decisive.object,
    output: outcome === "ok" ? call.output : null,
    outcome,
    callNs: first.operation.callNs,
    returnNs: outcome === "info" ? null : decisive.operation.returnNs,
  };
}

/** The key of a derived operation is the pair [key in the store, id of the object]. Returns the key in the store. */
const keyOf = (derived: JsonValue): JsonValue => (Array.isArray(derived) ? (derived[0] ?? null) : derived);

/** What a workload says about its derived history, besides the violations. */
export interface DerivedCounts {
  /** The number of acknowledged changes. With none there is nothing to judge. */
  readonly acknowledged: number;
  /** What a message calls one change, such as "addition to a set". */
  readonly changeName: string;
  /** What was judged, in a sentence for the report. */
  readonly message: string;
  readonly details: { readonly [name: string]: JsonValue };
}

/** Combines the results for a derived history, and maps violations back to the store's keys. */
export function judgeDerived(
  workload: string,
  results: readonly Pick<CheckerResult, "violations">[],
  { acknowledged, changeName, message, details }: DerivedCounts,
): CheckerResult {
  const violations = results
    .flatMap((result) => result.violations)
    .map((violation) => ({ ...violation, key: keyOf(violation.key) }));

  const nothingToJudge = `${workload}: no ${changeName} was acknowledged`;
  const unknown = acknowledged > 0 ? [] : [unknownReason("function-fails", nothingToJudge, "nothing-to-judge")];
  return { ...resultOf(workload, violations, details, unknown), message };
}
