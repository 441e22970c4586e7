// The verifier's own specifications of sets and queues (see verifier.ts). The models of ../models/ copy their
// whole state in each step, which takes too long for a large collection. These specifications change one hidden state
// in place instead, so each of them serves for a single replay.
import type { JsonValue, Operation } from "../../../history/index.js";
import { part, text, type Specification } from "../../../checker/index.js";

/** A key for a Map that is equal for equal values. */
const keyOf = (value: JsonValue): string | number => (typeof value === "number" ? value : text(value));
const items = (value: JsonValue): readonly JsonValue[] => (Array.isArray(value) ? (value as readonly JsonValue[]) : []);

/**
 * Builds a specification from `isLegal`, which applies an operation to a state that it keeps itself. The state that the
 * verifier sees is always `true`. `text` stands for it in the verifier's message, after the words "in state".
 */
const specificationFrom = (isLegal: (operation: Operation) => boolean): Specification<true> => ({
  initial: true,
  step: (_, operation) => isLegal(operation) || undefined,
  text: () => "that the operations before it leave",
});

export function setSpecification(initial: JsonValue): Specification<true> {
  // The operations are numbered as "steps", from 2 on, and 1 stands for the initial value. Each element is stored with
  // 0 if it is absent, or else with the last step that added or showed it. So if a get finds an element stored with its
  // own step, it has listed that element twice. Non-negative integers are kept in an array, which is much faster than a
  // Map.
  const byInteger = [] as number[];
  const byKey = new Map<string | number, number>();
  let size = 0;
  let currentStep = 1;

  /** Stores a step for an element, and returns the step that was stored before. */
  const mark = (item: JsonValue, step: number): number => {
    const isSmallInteger = typeof item === "number" && (item & 0x7fffffff) === item;
    const before = (isSmallInteger ? byInteger[item] : byKey.get(keyOf(item))) ?? 0;
    if (isSmallInteger) byInteger[item] = step;
    else byKey.set(keyOf(item), step);
    size += Math.sign(step) - Math.sign(before);
    return before;
  };
  for (const item of items(initial)) mark(item, currentStep);

  /** Whether a get may show this element: it is in the set, and the same get has not shown it already. */
  const isNewlyShown = (item: JsonValue): boolean => {
    const before = mark(item, currentStep);
    return before > 0 && before < currentStep;
  };

  return specificationFrom(({ function: called, input, output, outcome }) => {
    currentStep += 1;
    if (called === "get")
      return outcome !== "ok" || (items(output).length === size && items(output).every(isNewlyShown));
    const wasPresent = mark(input, called === "remove" ? 0 : currentStep) > 0;
    // `mark` was used to look the element up, and has stored it, so undo that for a `contains` that missed.
    if (called === "contains" && !wasPresent) mark(input, 0);
    return outcome !== "ok" || output === null || output === (called === "add" ? !wasPresent : wasPresent);
  });
}

/**
 * Returns a test of whether the dequeues of each drain come in their order, in which `placeOf` gives each its rank.
 * A drain is one request that empties the queue, recorded as several dequeues with the input `{drain, place}`.
 */
function drainOrder(placeOf: (dequeue: Operation) => number): (dequeue: Operation) => boolean {
  const reached = new Map<JsonValue, number>();
  return (dequeue) => {
    const drain = part(dequeue.input, "drain");
    if (drain === undefined) return true;
    const before = reached.get(drain) ?? 0;
    reached.set(drain, placeOf(dequeue));
    return before <= placeOf(dequeue);
  };
}

export function queueSpecification(initial: JsonValue): Specification<true> {
  const elements = items(initial).map(keyOf);
  const isInTurn = drainOrder(({ input, output }) => (output === null ? Infinity : Number(part(input, "place"))));
  let head = 0;
  return specificationFrom((operation) => {
    const { function: called, input, output, outcome } = operation;
    if (called === "enqueue") {
      elements.push(keyOf(input));
      return true;
    }
    const oldest = head < elements.length ? elements[head++] : null;
    return outcome !== "ok" || (oldest === (output === null ? null : keyOf(output)) && isInTurn(operation));
  });
}

/** An indeterminate dequeue may have taken any element. Which one is left open until the queue is next found empty. */
export function unorderedQueueSpecification(initial: JsonValue): Specification<true> {
  /**
   * What happened since the queue was last empty, in order: 1 for an enqueued copy that is still inside, 0 for one that
   * a dequeue has returned, and -1 for an indeterminate dequeue.
   */
  let changes: number[] = [];
  /** For each value, the indices of its copies in `changes`. */
  const copies = new Map<string | number, number[]>();
  const put = (value: JsonValue): void => {
    const indices = copies.get(keyOf(value)) ?? [];
    indices.push(changes.push(1) - 1);
    copies.set(keyOf(value), indices);
  };

  for (const item of items(initial)) put(item);
  // The elements of a drain may come in any order, but the dequeue that finds nothing must be last.
  const isInTurn = drainOrder(({ output }) => Number(output === null));

  return specificationFrom((operation) => {
    const { function: called, input, output, outcome } = operation;
    if (called === "enqueue") put(input);
    else if (outcome !== "ok") changes.push(-1);
    else if (output === null) {
      // The queue can be empty only if each copy that is inside has an indeterminate dequeue of its own after it.
      const left = changes.reduce((size, change) => Math.max(0, size + change), 0);
      changes = [];
      copies.clear();
      return left === 0 && isInTurn(operation);
    } else {
      // Take the newest copy, because more indeterminate dequeues can have taken an older one.
      const index = copies.get(keyOf(output))?.pop();
      if (index !== undefined) changes[index] = 0;
      return index !== undefined && isInTurn(operation);
    }
    return true;
  });
}
