// Compresses linearizations. A key's operations take effect almost in order of call, so an order is
// stored as small steps through them. The page imports this file: no Node, no DOM.
import { ByteReader, ByteWriter } from "./bytes.js";

export interface KeyPlaces {
  /** An operation's key; null if there is no such operation. */
  keyOf(operation: number): number | null;
  /** Its position among the operations of that key. */
  placeOf(operation: number): number;
}

/** Null: the key has no order. */
export function writeLinearization(writer: ByteWriter, order: readonly number[] | null, places: KeyPlaces): void {
  writer.signed(order?.length ?? -1);
  if (order === null) return;
  const first = places.keyOf(order[0] ?? -1);
  const key = order.every((operation) => places.keyOf(operation) === first) ? first : null;
  writer.unsigned(key === null ? 0 : key + 1);
  let next = 0;
  for (const operation of order) {
    const place = key === null ? operation : places.placeOf(operation);
    writer.signed(place - next);
    next = place + 1;
  }
}

/** Operations of each key, in order of call. */
export function operationsByKey(key: Int32Array, keys: number): readonly Int32Array[] {
  const counts = new Int32Array(keys);
  for (const own of key) counts[own] = (counts[own] ?? 0) + 1;
  const all = Array.from(counts, (count) => new Int32Array(count));
  counts.fill(0);
  for (let row = 0; row < key.length; row++) {
    const own = key[row] ?? 0;
    const place = counts[own] ?? 0;
    const list = all[own];
    if (list !== undefined) list[place] = row;
    counts[own] = place + 1;
  }
  return all;
}

export function readLinearization(reader: ByteReader, byKey: readonly Int32Array[]): Int32Array | null {
  const length = reader.signed();
  if (length === -1) return null;
  const order = new Int32Array(length);
  const key = reader.unsigned();
  const own = key === 0 ? null : byKey[key - 1];
  if (own === undefined) throw new RangeError("the report's data orders operations of a key that it does not have");
  let next = 0;
  for (let at = 0; at < length; at++) {
    const place = next + reader.signed();
    const operation = own === null ? place : own[place];
    if (operation === undefined)
      throw new RangeError("the report's data orders an operation that its key does not have");
    order[at] = operation;
    next = place + 1;
  }
  return order;
}
