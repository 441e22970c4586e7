// JSON values compared by content, whatever the order of an object's fields.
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

/** Formats a value for a message, in at most 60 characters. Long values often differ at the end. */
export function show(value: JsonValue): string {
  const text = asWritten(value);
  return text.length <= 60 ? text : `${text.slice(0, 28)}…${text.slice(-29)}`;
}

/** Groups items by name and keeps their order. */
export function groupBy<Item, Name>(
  items: Iterable<Item>,
  nameOf: (item: Item) => Name,
): ReadonlyMap<Name, readonly Item[]> {
  const groups = new Map<Name, Item[]>();
  for (const item of items) addTo(groups, nameOf(item), item);
  return groups;
}

/** The first item of each name. */
export const firstOfEach = <Item>(items: Iterable<Item>, nameOf: (item: Item) => unknown): Item[] =>
  [...groupBy(items, nameOf).values()].flatMap((same) => same.slice(0, 1));

/** Puts an item at the end of the list of this name. */
export function addTo<Name, Item>(lists: Map<Name, Item[]>, name: Name, item: Item): void {
  const list = lists.get(name);
  if (list === undefined) lists.set(name, [item]);
  else list.push(item);
}

export function getOrCreate<Name, Item>(
  items: { get(name: Name): Item | undefined; set(name: Name, item: Item): unknown },
  name: Name,
  create: () => Item,
): Item {
  let item = items.get(name);
  if (item === undefined) items.set(name, (item = create()));
  return item;
}

/** The items of a list. Any other value has none. */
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
  for (const open = [value]; open.length > 0;) {
    const one = open.pop();
    if (typeof one !== "object" || one === null) continue;
    const isPlain = Array.isArray(one) || Object.getPrototypeOf(one) === Object.prototype;
    if (!isPlain || Object.isFrozen(one)) continue;
    for (const part of Object.values(Object.freeze(one))) if (typeof part === "object") open.push(part);
  }
}

/** A ratio, rounded to four decimal places. 0 if `whole` is 0. */
export function roundedRatio(part: number, whole: number): number {
  return whole === 0 ? 0 : Math.round((part / whole) * 10_000) / 10_000;
}
