// A column is a typed array with one number for each transaction, step or value. A full one is replaced by a larger
// copy.

type Column = Int32Array | Float64Array | Uint8Array;

/**
 * A copy with four times the room. The spare room wastes little, because the operating system gives real memory only to
 * the pages that are written.
 */
export function withMoreCapacity<Kind extends Column>(column: Kind): Kind {
  const larger = new (column.constructor as new (length: number) => Kind)(4 * column.length);
  larger.set(column);
  return larger;
}
