// Checks a set element by element, and reports each one that is:
// - lost: known to be in the set, and missing from then on;
// - stale: missing from a read although it was known to be in the set, and shown again later;
// - duplicated: listed twice by one read;
// - phantom: shown although no add of it had begun.
import { findLast, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  addsOrShowsElement,
  keysIn,
  resultOf,
  show,
  successfulOperations,
  unknownReason,
  unknownUnlessWritten,
  violationAt,
  violationsOf,
  type CheckerResult,
  type Violation,
  withIsValid,
  type WithIsValid,
} from "../../../checker/index.js";
import { trackElements, type Element } from "../engines/set-elements.js";

/**
 * Checks a set by following each element separately, as Jepsen's set-full checker does. `linearizable("set")` is the
 * stricter check. `initial` lists the elements that the set has at the start, or is null for none.
 *
 * In the result's details, `recovered` counts the elements that a read has shown although their add was indeterminate.
 * That is no violation.
 *
 * @example
 * ```ts
 * import { readFileSync } from "node:fs";
 * import { checkSet, MalformedHistory, readHistory } from "minos-checker";
 *
 * const history = readHistory(readFileSync("history.edn"), { model: "set" });
 * if (history instanceof MalformedHistory) throw history;
 * console.log(checkSet(history.operations, history.initial).isValid);
 * ```
 */
export function checkSet(operations: ReadonlyList<Operation>, initial: JsonValue): WithIsValid<CheckerResult> {
  return withIsValid(judgeSet(operations, initial));
}

/** The work of `checkSet`, for the checkers that build on it. */
export function judgeSet(operations: ReadonlyList<Operation>, initial: JsonValue): CheckerResult {
  let violations: readonly Violation[] = [];
  const counts = { elements: 0, lost: 0, stale: 0, phantom: 0, duplicated: 0, recovered: 0, never_read: 0 };

  for (const { operations: operationsOnKey } of keysIn(operations)) {
    // The first element of the initial value that no read shows.
    let unshown: Element | undefined;
    const mistakes = trackElements(operationsOnKey, initial, (element) => {
      const { shownBy, begun, isAcknowledged, removedNs } = element;
      if (isUnshown(element)) unshown ??= element;
      // `removedNs` is finite if a client tried to remove the element. It may then rightly be missing, so it is not
      // counted.
      if (removedNs < Infinity) return;
      counts.elements += 1;
      if (shownBy.length === 0) counts.never_read += 1;
      // Here an add of the element has begun and was not acknowledged, yet a read shows the element.
      else if (begun !== null && !isAcknowledged) counts.recovered += 1;
    });

    for (const name of ["lost", "stale", "phantom", "duplicated"] as const)
      counts[name] += mistakes.filter(({ kind }) => kind === name).length;
    violations = violations.concat(
      violationsOf("set", mistakes, operationsOnKey),
      lostFromStart("set", unshown, operationsOnKey),
    );
  }

  const hasRead = successfulOperations(operations, "get", "contains").length > 0;
  const noReadReason = unknownReason("no-observation", "no read was answered, so no answer could show a lost element");
  const unknown = hasRead || violations.length > 0 ? [] : [noReadReason];
  return unknownUnlessWritten(resultOf("set", violations, counts, unknown), operations, initial, addsOrShowsElement);
}

/** Whether an element of the initial value was never shown by a read, although nobody removed it. */
export const isUnshown = ({ isInitial, known, removedNs }: Element): boolean =>
  isInitial && known === null && removedNs === Infinity;

/** The violation for an initial element that no read shows. Empty without such an element, or without a read. */
export function lostFromStart(
  checker: string,
  lost: Element | undefined,
  operationsOnKey: ReadonlyList<Operation>,
): Violation[] {
  const read = lost && findLast(operationsOnKey, ({ function: name, outcome }) => name === "get" && outcome === "ok");
  if (read === undefined || lost === undefined) return [];
  const message = `The set began with ${show(lost.value)}, and no read shows it.`;
  return [violationAt("lost write", [checker, "initial"], [read], message)];
}
