// Small helpers that all checkers share: for reading JSON values of unknown shape, and for maps and lists.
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

/** Groups items by a key. Both the groups and the items in them keep their order. */
export function groupBy<Item, Key>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key,
): ReadonlyMap<Key, readonly Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) addTo(groups, keyOf(item), item);
  return groups;
}

/** Of all items with the same key, keeps only the first. */
export const firstOfEach = <Item>(items: Iterable<Item>, keyOf: (item: Item) => unknown): Item[] =>
  [...groupBy(items, keyOf).values()].flatMap((group) => group.slice(0, 1));

/** Appends an item to the list under this key, and creates that list if it is missing. */
export function addTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/** The item under this key. A missing item is created and stored first. */
export function getOrCreate<Key, Item>(
  items: { get(key: Key): Item | undefined; set(key: Key, item: Item): unknown },
  key: Key,
  create: () => Item,
): Item {
  const existing = items.get(key);
  if (existing !== undefined) return existing;

  const created = create();
  items.set(key, created);
  return created;
}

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
