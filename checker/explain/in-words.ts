// Puts what was found into words: a violation's claims, and the operations that its explanation names.
import type { Operation } from "../../history/index.js";
import type { CheckerResult, Violation } from "../common/verdict.js";
import type { Claim } from "./claims.js";
import { withMoments, type Clock } from "./moments.js";
import { line, tell } from "./sentence.js";

/** A violation before its claims are put into words. */
export type UntoldViolation = Omit<Violation, "sentence"> & { readonly claims: readonly Claim[] };

/**
 * `operations`: at least those that it names, as clients asked and were answered. `clock`: what the history's times are. Operations that
 * the sentence names and that are not in the core are `related`.
 */
export function inWords(
  violation: UntoldViolation,
  operations: readonly Operation[],
  clock: Clock = "times",
): Violation {
  const { sentence, named } = tell(violation.claims, operations, clock);
  const core = new Set(violation.operations);
  const { explanation } = violation;
  const told = { ...violation, sentence, related: named.filter((index) => !core.has(index)) };
  if (explanation === undefined) return told;
  const legend = legendOf(new Set(explanation.legend.map(({ operation }) => operation)), operations, clock);
  return { ...told, explanation: { ...explanation, legend } };
}

/** What these operations did, each in a line. */
export function legendOf(
  indices: ReadonlySet<number>,
  operations: readonly Operation[],
  clock: Clock = "times",
): readonly { readonly operation: number; readonly text: string }[] {
  const named = operations.filter(({ index }) => indices.has(index));
  return withMoments((moments) => named.map((one) => ({ operation: one.index, text: line(one, moments) })), clock);
}

/** The same result with its moments told as those of the history's clock. */
export function byClock<Result extends CheckerResult>(
  result: Result,
  operations: readonly Operation[],
  clock: Clock = "times",
): Result {
  if (clock === "times" || result.violations.length === 0) return result;
  const words = new Map<string, string>();
  const violations = result.violations.map((violation) => {
    const { claims } = violation;
    if (claims === undefined) return violation;
    const told = inWords({ ...violation, claims }, operations, clock);
    words.set(violation.sentence, told.sentence);
    return told;
  });
  const { keys } = result;
  if (keys === undefined) return { ...result, violations };
  const reasonOf = (reason: string | null): string | null => (reason === null ? null : (words.get(reason) ?? reason));
  return { ...result, violations, keys: keys.map((key) => ({ ...key, reason: reasonOf(key.reason) })) };
}
