// Reports every element of a set that is lost, stale, duplicated or from nowhere.
import { findLast, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { answered, keysIn } from "../common/keys.js";
import { addsOrShowsElement, unknownUnlessWritten } from "../common/model-traits.js";
import { show } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type Violation } from "../common/verdict.js";
import { trackElements, type Element } from "../engines/direct/set-elements.js";
import { violationsOf } from "../explain/describe-violation.js";

/**
 * Like Jepsen's set-full checker, it follows each element by itself. `linearizable("set")` proves more.
 * `recovered` counts the elements that are shown after an indeterminate add, which is no violation.
 * `initial`: a list of elements, or null for none.
 */
export function checkSet(operations: Sequence<Operation>, initial: JsonValue): CheckerResult {
  let violations: readonly Violation[] = [];
  const counts = { elements: 0, lost: 0, stale: 0, phantom: 0, duplicated: 0, recovered: 0, never_read: 0 };
  for (const { operations: own } of keysIn(operations)) {
    let unshown: Element | undefined;
    const found = trackElements(own, initial, (element) => {
      const { shownBy, begun, isAcknowledged, removedNs } = element;
      if (isUnshown(element)) unshown ??= element;
      if (removedNs < Infinity) return;
      counts.elements += 1;
      if (shownBy.length === 0) counts.never_read += 1;
      else if (begun !== null && !isAcknowledged) counts.recovered += 1;
    });
    for (const name of ["lost", "stale", "phantom", "duplicated"] as const)
      counts[name] += found.filter(({ kind }) => kind === name).length;
    violations = violations.concat(violationsOf("set", found, own), lostFromStart("set", unshown, own));
  }
  const isRead = answered(operations, "get", "contains").length > 0;
  const unread = unknownReason("no-observation", "no read was answered, so no answer could show a lost element");
  const unknown = isRead || violations.length > 0 ? [] : [unread];
  return unknownUnlessWritten(resultOf("set", violations, counts, unknown), operations, initial, addsOrShowsElement);
}

/** An initial element that no read shows. `trackElements` follows only those that some answer proves. */
export const isUnshown = ({ isInitial, known, removedNs }: Element): boolean =>
  isInitial && known === null && removedNs === Infinity;

/** Reports the first element of a key for which `isUnshown` holds. */
export function lostFromStart(checker: string, lost: Element | undefined, own: Sequence<Operation>): Violation[] {
  const read = lost && findLast(own, ({ function: name, outcome }) => name === "get" && outcome === "ok");
  if (read === undefined || lost === undefined) return [];
  const message = `The set began with ${show(lost.value)}, and no read shows it.`;
  return [violationAt("lost write", [checker, "initial"], [read], message)];
}
