// Tells which losses only repeat one that a hit further out in a chain of calls has shown.
//
//   orders ── Charge ──► billing ── INSERT ──► pool ── INSERT ──► db
//
// An error that the pool gets for the INSERT reaches billing as it is. And to orders, a kill of billing during a Charge is a
// broken Charge. If the outer caller loses the id when it is hit itself, the mistake is its own, and the inner one is not to blame.
import { isKill, nameOfStep, type Hit } from "../cell.js";
import { keyOfSymptom, type Attempt, type JudgedCell } from "./attempts.js";
import { isLoss } from "./group.js";

/** Whether the outer hit does to its caller what the last hit of the attempt has done to that caller. */
function standsFor(outer: Hit, { cell: { hits }, before, after }: Attempt): boolean {
  const inner = hits.at(-1);
  if (inner === undefined || outer.step.server !== inner.step.caller || isKill(outer.how)) return false;
  if (outer.step.kind === inner.step.kind) return true;

  const wasOpen = (hits.length === 1 ? before : after).some(
    ({ step, hasAnswer }) => !hasAnswer && nameOfStep(step) === nameOfStep(outer.step),
  );
  return isKill(inner.how) && outer.how === "request-lost" && wasOpen;
}

/** Maps each failed cell that a cell further out explains to the outermost such cell. */
export function outerCauses(results: readonly JudgedCell[]): ReadonlyMap<JudgedCell, JudgedCell> {
  const losses = results.filter(({ outcome, failures }) => outcome === "failed" && failures.some(isLoss));
  const plain = losses.filter(({ cell }) => cell.hits.length === 1 && cell.under_load !== true);

  const causeOf = ({ failures: [attempt] }: JudgedCell): JudgedCell | undefined =>
    attempt &&
    plain.find(
      ({ cell, failures }) =>
        keyOfSymptom(failures[0]?.symptom) === keyOfSymptom(attempt.symptom) &&
        cell.hits.some((outer) => standsFor(outer, attempt)),
    );

  const causes = new Map<JudgedCell, JudgedCell>();
  for (const result of losses) {
    const chain = [result];
    let cause = causeOf(result);
    for (; cause !== undefined && !chain.includes(cause); cause = causeOf(cause)) chain.push(cause);

    // Two services may call each other, and a circle has no outermost cell.
    const outermost = chain.at(-1);
    if (cause === undefined && outermost !== undefined && outermost !== result) causes.set(result, outermost);
  }
  return causes;
}
