// Small helpers that all checkers share: for reading JSON values of unknown shape, and for lists.
import { asWritten, canonical, fieldOf, type JsonValue } from "../../history/index.js";

export { canonical, fieldOf };

/** An object's field if it is a number, otherwise null. */
export function numberIn(object: JsonValue, name: string): number | null {
  const value = fieldOf(object, name);
  return typeof value === "number" ? value : null;
}

/** An object's field if it is a string, otherwise null. */
export function stringIn(object: JsonValue | undefined, name: string): string | null {
  const value = fieldOf(object, name);
  return typeof value === "string" ? value : null;
}

const maxShownLength = 60;

/** Formats a value for a message. A long value loses its middle, because such values often differ at the end. */
export function show(value: JsonValue): string {
  const text = asWritten(value);
  // The first 28 characters, the ellipsis and the last 29 stay just below the limit.
  return text.length <= maxShownLength ? text : `${text.slice(0, 28)}…${text.slice(-29)}`;
}

/** Of all items with the same key, keeps only the first. */
export const firstOfEach = <Item>(items: Iterable<Item>, keyOf: (item: Item) => unknown): Item[] =>
  [...Map.groupBy(items, keyOf).values()].flatMap((group) => group.slice(0, 1));

/** The value if it is an array, and otherwise an empty array. */
export function arrayOrEmpty(value: JsonValue | undefined): readonly JsonValue[] {
  return Array.isArray(value) ? (value as readonly JsonValue[]) : [];
}

/** Runs a generator to its end, and returns its result. */
export function runToCompletion<Result>(steps: Generator<unknown, Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Freezes all lists and plain objects in a value. */
export function freezeDeeply(value: unknown): void {
  const pending = [value];
  while (pending.length > 0) {
    const next = pending.pop();
    if (typeof next !== "object" || next === null) continue;
    const isPlain = Array.isArray(next) || Object.getPrototypeOf(next) === Object.prototype;
    if (!isPlain || Object.isFrozen(next)) continue;

    Object.freeze(next);
    for (const child of Object.values(next)) if (typeof child === "object") pending.push(child);
  }
}

/** A ratio, rounded to four decimal places. 0 if `whole` is 0. */
export function roundedRatio(part: number, whole: number): number {
  return whole === 0 ? 0 : Math.round((part / whole) * 10_000) / 10_000;
}
