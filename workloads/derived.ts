// Derives the history of sets, counters and locks from the operations on the store. A derived
// operation keeps the index of the store operation that decided it, so violations point into the
// run.
import { all, linearizable, resultOf, unknownReason, type Checker, type CheckerResult } from "../checker/index.js";
import type { JsonValue, Operation, Outcome } from "../history/index.js";
import type { Transition } from "./objects.js";

/** Checks the registers below the objects too. `minos check` judges only these. */
export const overRegisters = (checker: Checker): Checker => ({
  ...all(linearizable("cas-register"), checker),
  model: "cas-register",
});

/** One try of a derived operation: an operation of the store that may have carried it out. */
type Attempt = Transition<unknown>;

/** `ok` if any try succeeded, else `info` if any is unknown, else `fail`. */
function outcomeOf(attempts: readonly Attempt[]): Outcome {
  if (attempts.some(({ effect }) => effect === "done")) return "ok";
  return attempts.some(({ effect }) => effect === "unknown") ? "info" : "fail";
}

/**
 * Merges tries into one operation. It spans from the first call that may have worked to the return
 * of the one that did. Throws without a try.
 */
export function derivedOf(
  attempts: readonly Attempt[],
  call: Pick<Operation, "function" | "input" | "output">,
): Operation {
  const outcome = outcomeOf(attempts);
  const able = outcome === "fail" ? attempts : attempts.filter(({ effect }) => effect !== "none");
  const [first] = able;
  const decisive = able.find(({ effect }) => effect === "done") ?? able.at(-1);
  if (first === undefined || decisive === undefined) throw new Error("a derived operation needs at least one try");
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

/** The key in the store of a derived object. */
const keyOf = (derived: JsonValue): JsonValue => (Array.isArray(derived) ? (derived[0] ?? null) : derived);

export interface DerivedCounts {
  /** The number of acknowledged changes. With none there is nothing to judge. */
  readonly done: number;
  readonly what: string;
  /** What was judged, in a sentence for the report. */
  readonly message: string;
  readonly details: { readonly [name: string]: JsonValue };
}

/** Combines the results for a derived history, and maps violations back to the store's keys. */
export function judgeDerived(
  workload: string,
  results: readonly Pick<CheckerResult, "violations">[],
  { done, what, message, details }: DerivedCounts,
): CheckerResult {
  const violations = results
    .flatMap((result) => result.violations)
    .map((violation) => ({ ...violation, key: keyOf(violation.key) }));
  const unknown =
    done > 0 ? [] : [unknownReason("function-fails", `${workload}: no ${what} was acknowledged`, "nothing-to-judge")];
  return { ...resultOf(workload, violations, details, unknown), message };
}
