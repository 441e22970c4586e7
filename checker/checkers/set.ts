// Tracks every element of a grow-only set, like Jepsen's set-full checker. An element is known once
// its add is acknowledged or a read shows it. Every read that begins later must show it.
// - lost: known, but missing from a later read and from all reads after that one.
// - stale: known, missing from a later read, and then shown again.
// - phantom: shown before any add of it began.
// - duplicated: shown twice by one read.
// - recovered: shown after an add of unknown outcome. This is not a violation.
//
// This needs no search, so it also handles hard histories. It skips elements that a client tried to
// remove.
import type { JsonValue, Operation } from "../../history/index.js";
import { denial, type Claim } from "../explain/claims.js";
import { wrongAnswer } from "../explain/in-words.js";
import { splitByKey } from "../common/keys.js";
import { canonical, getOrCreate, listOf } from "../common/values.js";
import { resultOf, type CheckerResult, type Violation, type ViolationClass } from "../common/verdict.js";

interface Element {
  readonly value: JsonValue;
  /** The first add that may have happened. */
  begun: Operation | null;
  /** The first add that failed. */
  denied: Operation | null;
  /** Some add may have happened, but none was acknowledged. */
  unknownOnly: boolean;
  /** When it was surely in the set, and by which operation. */
  known: { readonly timeNs: number; readonly by: Operation } | null;
  readonly shownBy: Operation[];
}

/** `initial`: a list of elements, or null for none. */
export function checkSet(operations: readonly Operation[], initial: JsonValue): CheckerResult {
  const violations: Violation[] = [];
  const counts = { elements: 0, lost: 0, stale: 0, phantom: 0, duplicated: 0, recovered: 0, never_read: 0 };
  for (const { operations: own } of splitByKey(operations)) judgeOne(own, initial, violations, counts);
  return resultOf("set", violations, counts);
}

type Counts = Record<"elements" | "lost" | "stale" | "phantom" | "duplicated" | "recovered" | "never_read", number>;

function judgeOne(operations: readonly Operation[], initial: JsonValue, violations: Violation[], counts: Counts): void {
  const reads = operations.filter(({ function: name, outcome }) => name === "get" && outcome === "ok");
  reads.sort((left, right) => left.callNs - right.callNs);
  const at = new Set(listOf(initial).map((value) => canonical(value)));
  const found = (
    name: ViolationClass,
    shape: string,
    read: Operation,
    by: Operation | null,
    ...why: readonly Claim[]
  ) => {
    violations.push(wrongAnswer(name, ["set", shape], by === null ? [read] : [by, read], why, operations));
  };
  for (const read of reads) {
    const strings = listOf(read.output).map((value) => canonical(value));
    const seen = new Set<string>();
    const twice = strings.find((text) => seen.size === seen.add(text).size);
    if (twice === undefined) continue;
    counts.duplicated += 1;
    const value = JSON.parse(twice) as JsonValue;
    found("resurrected write", "duplicated", read, null, { says: "holds twice", operation: read.index, value });
  }
  for (const [text, element] of elementsOf(operations, reads)) {
    counts.elements += 1;
    const { value, begun, denied, unknownOnly, known, shownBy } = element;
    const [witness] = shownBy;
    if (witness === undefined) counts.never_read += 1;
    if (witness !== undefined && unknownOnly) counts.recovered += 1;
    const early = shownBy.find(({ returnNs }) => begun === null || (returnNs ?? Infinity) < begun.callNs);
    if (early !== undefined && !at.has(text)) {
      counts.phantom += 1;
      const seenBy = early.index;
      if (denied !== null && denied.callNs <= (early.returnNs ?? Infinity))
        found("read of a failed write", "phantom", early, denied, ...denial(value, seenBy, denied));
      else found("value from nowhere", "phantom", early, begun, { says: "from nowhere", value, seenBy });
      continue;
    }
    if (known === null) continue;
    const shown = new Set(shownBy);
    const missing = reads.filter((read) => read.callNs > known.timeNs && !shown.has(read));
    const lastShown = shownBy.reduce((latest, { callNs }) => Math.max(latest, callNs), -Infinity);
    const gone = missing.find(({ callNs }) => callNs >= lastShown);
    const first = gone ?? missing[0];
    if (first === undefined) continue;
    const since = known.by.index;
    const lacks: Claim = { says: "lacks", operation: first.index, value, since };
    if (gone === undefined) {
      counts.stale += 1;
      const again = shownBy.findLast(({ callNs }) => callNs > first.callNs)?.index ?? first.index;
      found("stale read", "stale", first, known.by, lacks, { says: "shown again", operation: again, value });
      continue;
    }
    counts.lost += 1;
    // An unacknowledged add that was seen and then undone is a dirty read.
    const isAcknowledged = begun === null || !unknownOnly;
    const notAgain: Claim = { says: "not shown again", after: first.index, value };
    found(isAcknowledged ? "lost write" : "dirty read", "lost", first, known.by, lacks, notAgain);
  }
}

function elementsOf(operations: readonly Operation[], reads: readonly Operation[]): ReadonlyMap<string, Element> {
  const elements = new Map<string, Element>();
  const removed = new Set<string>();
  const of = (value: JsonValue): Element => {
    const fresh = (): Element => ({ value, begun: null, denied: null, unknownOnly: false, known: null, shownBy: [] });
    return getOrCreate(elements, canonical(value), fresh);
  };
  const know = (element: Element, timeNs: number, by: Operation): void => {
    if (element.known === null || timeNs < element.known.timeNs) element.known = { timeNs, by };
  };
  for (const operation of operations) {
    const { function: name, input, outcome, callNs, returnNs } = operation;
    if (name === "remove" && outcome !== "fail") removed.add(canonical(input));
    if (name !== "add") continue;
    const element = of(input);
    if (outcome === "fail") {
      if (element.denied === null || callNs < element.denied.callNs) element.denied = operation;
      continue;
    }
    element.unknownOnly = outcome === "info" && (element.begun === null || element.unknownOnly);
    if (element.begun === null || callNs < element.begun.callNs) element.begun = operation;
    if (returnNs !== null) know(element, returnNs, operation);
  }
  for (const read of reads)
    for (const value of listOf(read.output)) {
      const element = of(value);
      if (element.shownBy.at(-1) !== read) element.shownBy.push(read);
      know(element, read.returnNs ?? Infinity, read);
    }
  for (const text of removed) elements.delete(text);
  return elements;
}
