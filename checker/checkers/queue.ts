// Tracks every element of a queue, in any dequeue order. This needs no search, so it also handles
// hard histories, such as a drain by many clients.
// - lost: enqueued before a dequeue began that found nothing, and never dequeued.
// - stale: the same, but a later dequeue returned it.
// - duplicated: dequeued more often than enqueued.
// - phantom: dequeued before any enqueue of it began.
//
// A dequeue of unknown outcome may have taken any element. After it begins, an empty dequeue proves
// nothing.
import type { JsonValue, Operation } from "../../history/index.js";
import { denial, type Claim } from "../explain/claims.js";
import { wrongAnswer } from "../explain/in-words.js";
import { splitByKey } from "../common/keys.js";
import { canonical, getOrCreate, listOf } from "../common/values.js";
import { resultOf, type CheckerResult, type Violation, type ViolationClass } from "../common/verdict.js";

export interface Element {
  readonly value: JsonValue;
  /** The first acknowledged enqueue. */
  acknowledged: Operation | null;
  /** The call time of the first enqueue that may have happened. */
  begunNs: number;
  denied: Operation | null;
  /** How often it may have been put in. */
  put: number;
  readonly taken: Operation[];
}

/** `initial`: a list of elements, or null for none. */
export function checkQueue(operations: readonly Operation[], initial: JsonValue): CheckerResult {
  const violations: Violation[] = [];
  const counts = { elements: 0, lost: 0, stale: 0, duplicated: 0, phantom: 0 };
  for (const { operations: own } of splitByKey(operations)) {
    const elements = elementsOf(own, initial);
    counts.elements += elements.length;
    for (const found of [...taken(elements), ...leftIn(elements, own)]) {
      counts[found.kind] += 1;
      violations.push(violationOf("queue", found, own));
    }
  }
  return resultOf("queue", violations, counts);
}

/** Puts a finding into words. `operations` are those of its key. */
export function violationOf(checker: string, found: Found, operations: readonly Operation[]): Violation {
  const { kind, name, operations: core, claims } = found;
  return wrongAnswer(name, [checker, kind], core, claims, operations);
}

export interface Found {
  readonly kind: "lost" | "stale" | "duplicated" | "phantom";
  readonly name: ViolationClass;
  /** The last one gave the answer that is wrong. */
  readonly operations: readonly Operation[];
  readonly claims: readonly Claim[];
}

export function elementsOf(operations: readonly Operation[], initial: JsonValue): readonly Element[] {
  const elements = new Map<string, Element>();
  const of = (value: JsonValue): Element => {
    const fresh = (): Element => ({ value, acknowledged: null, begunNs: Infinity, denied: null, put: 0, taken: [] });
    return getOrCreate(elements, canonical(value), fresh);
  };
  for (const value of listOf(initial)) {
    const element = of(value);
    element.put += 1;
    element.begunNs = -Infinity;
  }
  for (const operation of operations) {
    const { function: name, input, output, outcome, callNs, returnNs } = operation;
    if (name === "dequeue" && outcome === "ok" && output !== null) of(output).taken.push(operation);
    if (name !== "enqueue") continue;
    const element = of(input);
    if (outcome === "fail") {
      element.denied ??= operation;
      continue;
    }
    element.put += 1;
    element.begunNs = Math.min(element.begunNs, callNs);
    if (returnNs !== null && returnNs < (element.acknowledged?.returnNs ?? Infinity)) element.acknowledged = operation;
  }
  return [...elements.values()];
}

/** The elements that came out too early or too often. */
export function taken(elements: readonly Element[]): readonly Found[] {
  return elements.flatMap(({ value, begunNs, denied, put, taken: by }): readonly Found[] => {
    const early = by.find(({ returnNs }) => (returnNs ?? Infinity) < begunNs);
    if (early !== undefined) {
      const isDenied = denied !== null && denied.callNs <= (early.returnNs ?? Infinity);
      return [
        {
          kind: "phantom",
          name: isDenied ? "read of a failed write" : "value from nowhere",
          operations: isDenied ? [denied, early] : [early],
          claims: isDenied
            ? denial(value, early.index, denied)
            : [{ says: "from nowhere", value, seenBy: early.index }],
        },
      ];
    }
    const [other, ...others] = by.toSorted((left, right) => (left.returnNs ?? 0) - (right.returnNs ?? 0));
    const last = others.at(-1);
    if (by.length <= put || other === undefined || last === undefined) return [];
    const claim: Claim = {
      says: "taken again",
      value,
      operation: last.index,
      other: other.index,
      taken: by.length,
      put,
    };
    return [{ kind: "duplicated", name: "resurrected write", operations: [other, ...others], claims: [claim] }];
  });
}

/** The first dequeue that found nothing though an element was there. */
function leftIn(elements: readonly Element[], operations: readonly Operation[]): readonly Found[] {
  const dequeues = operations.filter(({ function: name }) => name === "dequeue");
  const unknownNs = dequeues.reduce(
    (least, { outcome, callNs }) => (outcome === "info" ? Math.min(least, callNs) : least),
    Infinity,
  );
  const empty = dequeues
    .filter(
      ({ outcome, output, returnNs }) => outcome === "ok" && output === null && (returnNs ?? Infinity) < unknownNs,
    )
    .toSorted((left, right) => left.callNs - right.callNs);
  const known = elements
    .flatMap(({ value, acknowledged, taken: by }) => {
      const takenNs = by.reduce((least, { callNs }) => Math.min(least, callNs), Infinity);
      return acknowledged === null ? [] : [{ value, acknowledged, takenNs, by }];
    })
    .toSorted((left, right) => (left.acknowledged.returnNs ?? 0) - (right.acknowledged.returnNs ?? 0));
  let next = 0;
  /** The element in the queue that is dequeued last. */
  let latest = known[0];
  for (const dequeue of empty) {
    for (; (known[next]?.acknowledged.returnNs ?? Infinity) < dequeue.callNs; next++)
      if ((known[next]?.takenNs ?? 0) > (latest?.takenNs ?? 0)) latest = known[next];
    if (next === 0 || latest === undefined || latest.takenNs <= (dequeue.returnNs ?? Infinity)) continue;
    const { value, acknowledged, by } = latest;
    const left: Claim = { says: "left in", operation: dequeue.index, value, since: acknowledged.index };
    const [later] = by;
    return [
      {
        kind: later === undefined ? "lost" : "stale",
        name: later === undefined ? "lost write" : "stale read",
        operations: [acknowledged, dequeue],
        claims: [
          left,
          later === undefined
            ? { says: "not shown again", after: dequeue.index, value }
            : { says: "shown again", operation: later.index, value },
        ],
      },
    ];
  }
  return [];
}
