// Sets and queues for `verifyLinearization`, whose cost does not grow with their size. They change
// their state in place, so each serves one replay.
import type { JsonValue, Operation } from "../../history/index.js";
import { part, text, type Specification } from "./verifier.js";

const name = (value: JsonValue): string | number => (typeof value === "number" ? value : text(value));
const items = (value: JsonValue): readonly JsonValue[] => (Array.isArray(value) ? (value as readonly JsonValue[]) : []);

const replay = (isLegal: (operation: Operation) => boolean): Specification<true> => ({
  initial: true,
  step: (_, operation) => isLegal(operation) || undefined,
  text: () => "that the operations before it leave",
});

export function setSpecification(initial: JsonValue): Specification<true> {
  // By element: 0 if it is absent, else the last step that added or showed it. An array is much faster than a Map.
  const whole = [] as number[];
  const others = new Map<string | number, number>();
  let size = 0;
  let now = 1;
  /** Returns the step before. */
  const mark = (item: JsonValue, step: number): number => {
    const isWhole = typeof item === "number" && (item & 0x7fffffff) === item;
    const before = (isWhole ? whole[item] : others.get(name(item))) ?? 0;
    if (isWhole) whole[item] = step;
    else others.set(name(item), step);
    size += Math.sign(step) - Math.sign(before);
    return before;
  };
  for (const item of items(initial)) mark(item, now);
  const isNewlyShown = (item: JsonValue): boolean => {
    const before = mark(item, now);
    return before > 0 && before < now;
  };
  return replay(({ function: called, input, output, outcome }) => {
    now += 1;
    if (called === "get")
      return outcome !== "ok" || (items(output).length === size && items(output).every(isNewlyShown));
    const had = mark(input, called === "remove" ? 0 : now) > 0;
    if (called === "contains" && !had) mark(input, 0);
    return outcome !== "ok" || output === null || output === (called === "add" ? !had : had);
  });
}

/** Whether the answered dequeues of each drain come in their order. */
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
  const line = items(initial).map(name);
  const isInTurn = drainOrder(({ input, output }) => (output === null ? Infinity : Number(part(input, "place"))));
  let head = 0;
  return replay((operation) => {
    const { function: called, input, output, outcome } = operation;
    if (called === "enqueue") return line.push(name(input)) > 0;
    const oldest = head < line.length ? line[head++] : null;
    return outcome !== "ok" || (oldest === (output === null ? null : name(output)) && isInTurn(operation));
  });
}

/** What an unknown dequeue took is decided when the queue is next found empty. */
export function unorderedQueueSpecification(initial: JsonValue): Specification<true> {
  /** Since the queue was last empty: 1 for a copy that no dequeue has returned, -1 for an unknown dequeue. */
  let changes: number[] = [];
  const copies = new Map<string | number, number[]>();
  const put = (value: JsonValue): void => {
    const places = copies.get(name(value)) ?? [];
    places.push(changes.push(1) - 1);
    copies.set(name(value), places);
  };
  for (const item of items(initial)) put(item);
  const isInTurn = drainOrder(({ output }) => Number(output === null));
  return replay((operation) => {
    const { function: called, input, output, outcome } = operation;
    if (called === "enqueue") put(input);
    else if (outcome !== "ok") changes.push(-1);
    else if (output === null) {
      const left = changes.reduce((size, change) => Math.max(0, size + change), 0);
      changes = [];
      copies.clear();
      return left === 0 && isInTurn(operation);
    } else {
      // The newest copy, because more unknown dequeues can have taken an older one.
      const place = copies.get(name(output))?.pop();
      if (place !== undefined) changes[place] = 0;
      return place !== undefined && isInTurn(operation);
    }
    return true;
  });
}
