// A sequence is a list that may make its items on demand, so that a long history needs no object for each operation.
// This file also has the counterparts of `filter`, `find` and the like, which work without turning it into an array.
import { guardLimits } from "../read-file.js";

/** What an array and a `History` have in common. Two reads of one index may give different objects. */
export interface Sequence<Item> extends Iterable<Item> {
  readonly length: number;
  /** `index` counts from 0, and is never negative. */
  at(index: number): Item | undefined;
}

/** A view of the items at some indices of another sequence. */
export class SequenceView<Item> implements Sequence<Item> {
  readonly length: number;

  constructor(
    readonly all: Sequence<Item>,
    /** The indices in `all` of the view's items. */
    readonly indices: Int32Array,
  ) {
    this.length = indices.length;
  }

  at(index: number): Item | undefined {
    const from = this.indices[index];
    return from === undefined ? undefined : this.all.at(from);
  }

  [Symbol.iterator](): Iterator<Item> {
    return itemsOf(this);
  }
}

/** A sequence that may grow: it asks `lengthOf` for its length each time. */
export function sequenceOf<Item>(lengthOf: () => number, at: Sequence<Item>["at"]): Sequence<Item> {
  return {
    get length() {
      return lengthOf();
    },
    at,
    [Symbol.iterator]() {
      return itemsOf(this);
    },
  };
}

export function* itemsOf<Item>(items: Pick<Sequence<Item>, "length" | "at">): Generator<Item> {
  for (let index = 0; index < items.length; index++) {
    const item = items.at(index);
    if (item !== undefined) yield item;
  }
}

/** The item at an index that must exist. */
export function itemAt<Item>(items: Sequence<Item>, index: number): Item {
  const item = index < 0 ? undefined : items.at(index);
  if (item === undefined)
    throw new Error(`expected an item at index ${index}, but the sequence has the length ${items.length}`);
  return item;
}

/** All items in memory. An array is not copied. Throws OutOfMemory. */
export function toArray<Item>(items: Sequence<Item>): readonly Item[] {
  if (Array.isArray(items)) return items as readonly Item[];
  const list: Item[] = [];
  // This loop avoids the sequence's iterator, which would double the time.
  for (let item = items.at(0); item !== undefined; item = items.at(list.length)) {
    list.push(item);
    guardLimits();
  }
  return list;
}

/** Like an array's `filter`, but lazy: it keeps no item in memory. */
export function* filter<Item>(items: Iterable<Item>, holds: (item: Item) => boolean): Generator<Item> {
  for (const item of items) if (holds(item)) yield item;
}

/** Like `find`. */
export function find<Item>(items: Iterable<Item>, holds: (item: Item) => boolean): Item | undefined {
  for (const item of items) if (holds(item)) return item;
  return undefined;
}

/** Like `some`. */
export const some = <Item>(items: Iterable<Item>, holds: (item: Item) => boolean): boolean =>
  find(items, holds) !== undefined;

/** Like `findLast`. */
export function findLast<Item>(items: Sequence<Item>, holds: (item: Item) => boolean): Item | undefined {
  const reversed = lazySequence(items.length, (index) => itemAt(items, items.length - 1 - index));
  return find(reversed, holds);
}

/** A sequence that makes an item anew whenever it is read. */
export function lazySequence<Item>(length: number, make: (index: number) => Item): Sequence<Item> {
  const at = (index: number): Item | undefined => (index < length ? make(index) : undefined);
  return sequenceOf(() => length, at);
}

/** Like an array's `filter`, but it keeps only the indices of the items. */
export function pickWhere<Item>(items: Sequence<Item>, holds: (item: Item) => boolean): SequenceView<Item> {
  const indices = indicesBelow(items.length).filter((index) => holds(itemAt(items, index)));
  return new SequenceView(items, indices);
}

/** The numbers from 0 to `length - 1`. */
export function indicesBelow(length: number): Int32Array {
  const indices = new Int32Array(length);
  for (let index = 0; index < length; index++) indices[index] = index;
  return indices;
}
