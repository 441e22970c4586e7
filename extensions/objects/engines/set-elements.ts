// Follows each element of a set by itself, like Jepsen's set-full checker. An element is "known" once its add is
// acknowledged or a read shows it. Every read that begins later must show it, until a remove begins. The mistakes are:
// - lost: known, but missing from a later read and from all reads after that one.
// - stale: known, missing from a later read, and then shown again.
// - phantom: shown before any add of it began.
// - duplicated: shown twice by one read.
import { countWhile } from "../../../common/index.js";
import { itemAt, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import { arrayOrEmpty, type Claim, type Found } from "../../../checker/index.js";
import { phantom } from "./answer.js";
import { MentionsByValue } from "./mentions-by-value.js";

/** What the history says about one element. */
export interface Element {
  readonly value: JsonValue;
  /** Whether the element is in the set before the first operation. */
  readonly isInitial: boolean;
  /** The first add to be called, among those that did not fail. */
  begun: Operation | null;
  /** The first add that failed. */
  denied: Operation | null;
  /** Whether an add of the element had the outcome `ok`. */
  isAcknowledged: boolean;
  /** The acknowledged add, or the get that shows the element, that returned first. */
  known: Operation | null;
  /** The time of the first call of a remove that did not fail, or Infinity. */
  removedNs: number;
  /** Each `contains` that found the element, in order of call. */
  readonly foundBy: Operation[];
  /** Each `get` that showed the element, in order of call. */
  readonly shownBy: Operation[];
}

const endOf = (operation: Operation | null): number => operation?.returnNs ?? Infinity;

/**
 * Finds the mistakes on one key. `initial` is a list of elements, or null for none.
 * To save memory, no `Element` is kept. Each is passed to `visit`, together with all `ok` gets in order of call.
 */
export function trackElements(
  operations: ReadonlyList<Operation>,
  initial: JsonValue,
  visit?: (element: Element, reads: readonly Operation[]) => void,
): readonly Found[] {
  // Each use of an element is noted as one integer: the index of an operation in `operations`, or, for a get that shows
  // the element, ~index (which is negative) of that get in `reads`.
  const mentions = new MentionsByValue(operations.length);
  const reads: Operation[] = [];
  for (let position = 0; position < operations.length; position++) {
    const operation = itemAt(operations, position);
    const { function: name, input, output, outcome } = operation;
    if (name === "get" && outcome === "ok") reads.push(operation);
    else if (name === "add" || name === "remove" || (name === "contains" && outcome === "ok" && output === true))
      mentions.add(input, position);
  }
  reads.sort((left, right) => left.callNs - right.callNs);

  const found: Found[] = [];
  for (const [index, read] of reads.entries())
    for (const value of arrayOrEmpty(read.output)) {
      const isRepeated = !mentions.add(value, ~index);
      // Each read is reported at most once.
      if (!isRepeated || found.at(-1)?.operations[0] === read) continue;
      const claims: readonly Claim[] = [{ says: "holds twice", operation: read.index, value }];
      found.push({ kind: "duplicated", name: "resurrected write", operations: [read], claims });
    }

  const initials = new Set(arrayOrEmpty(initial).map((value) => mentions.numberOf(value)));
  for (const [number, value] of mentions.values.entries()) {
    const element = newElement(value, initials.has(number));
    for (const mention of mentions.mentionsOf(number))
      recordOperation(element, mention < 0 ? itemAt(reads, ~mention) : itemAt(operations, mention));
    const mistake = tooEarly(element) ?? missed(element, reads);
    if (mistake !== null) found.push(mistake);
    visit?.(element, reads);
  }
  return found;
}

function recordOperation(element: Element, operation: Operation): void {
  const { function: name, outcome, callNs } = operation;
  if (name === "contains") element.foundBy.push(operation);
  if (name === "get") element.shownBy.push(operation);
  if (name === "remove" && outcome !== "fail") element.removedNs = Math.min(element.removedNs, callNs);

  if (name === "contains" || name === "remove") return;
  if (outcome === "ok" && endOf(operation) < endOf(element.known)) element.known = operation;
  if (name === "get") return;

  // The operation is an add. `first` names the field that keeps the earliest add with its kind of outcome.
  const first = outcome === "fail" ? "denied" : "begun";
  if (callNs < (element[first]?.callNs ?? Infinity)) element[first] = operation;
  element.isAcknowledged ||= outcome === "ok";
}

const newElement = (value: JsonValue, isInitial: boolean): Element => ({
  value,
  isInitial,
  begun: null,
  denied: null,
  isAcknowledged: false,
  known: null,
  removedNs: Infinity,
  foundBy: [],
  shownBy: [],
});

/** A finding if a read showed the element before any add of it had begun. */
function tooEarly({ value, isInitial, begun, denied, shownBy, foundBy }: Element): Found | null {
  const isEarly = (read: Operation): boolean => endOf(read) < (begun?.callNs ?? Infinity);
  const early = isInitial ? undefined : (shownBy.find(isEarly) ?? foundBy.find(isEarly));
  return early === undefined ? null : phantom(value, early, denied, begun);
}

/** Returns a finding if an element is lost or stale. `reads` are all `ok` gets, in order of call. */
export function missed(element: Element, reads: readonly Operation[]): Found | null {
  const { value, begun, isAcknowledged, known, removedNs, foundBy, shownBy } = element;
  if (known === null) return null;

  const beginsBeforeKnown = (list: readonly Operation[]) => (index: number) =>
    (list[index]?.callNs ?? Infinity) <= endOf(known);
  const lastContains = foundBy.at(-1);
  const lastShown =
    (lastContains?.callNs ?? -Infinity) > (shownBy.at(-1)?.callNs ?? -Infinity) ? lastContains : shownBy.at(-1);
  const lastShownNs = lastShown?.callNs ?? -Infinity;

  // Go through the reads that began after the element was known and ended before any remove began. A read that lacks
  // the element is stale if a later read shows it again. Otherwise the element is lost from that read on.
  let firstStale: Operation | undefined;
  let lostFrom: Operation | undefined;
  let nextShown = countWhile(shownBy.length, beginsBeforeKnown(shownBy));
  for (let index = countWhile(reads.length, beginsBeforeKnown(reads)); lostFrom === undefined; index++) {
    const read = reads[index];
    if (read === undefined || read.callNs >= removedNs) break;
    if (read === shownBy[nextShown]) nextShown += 1;
    else if (endOf(read) >= removedNs) continue;
    else if (read.callNs >= lastShownNs) lostFrom = read;
    else firstStale ??= read;
  }

  const first = lostFrom ?? firstStale;
  if (first === undefined) return null;
  const operations = [known, first];
  const lacks: Claim = { says: "lacks", operation: first.index, value, since: known.index };
  if (lostFrom === undefined) {
    const again: Claim = { says: "shown again", operation: lastShown?.index ?? first.index, value };
    return { kind: "stale", name: "stale read", operations, claims: [lacks, again] };
  }
  // An unacknowledged add that was seen and then undone is a dirty read.
  const name = isAcknowledged || begun === null ? "lost write" : "dirty read";
  return { kind: "lost", name, operations, claims: [lacks, { says: "not shown again", after: first.index, value }] };
}
