// Compresses linearizations, the orders of operations that the checker found for valid keys. The operations of a key
// take effect almost in order of call. So each operation is replaced by its position among the operations of its key,
// and only its difference from the previous position plus one is stored, which is mostly 0.
//
// A linearization is written as its length (-1 if there is none), the index of its key plus one, and the differences.
// If its operations have several keys, 0 is written for the key, and a position is an index among all operations.
import { ByteReader, ByteWriter } from "./bytes.js";

/** Finds an operation among the operations of its key. */
export interface KeyPositions {
  /** The index of an operation's key, or null if there is no such operation. */
  keyOf(operation: number): number | null;
  /** The position of an operation among the operations of its key. */
  positionOf(operation: number): number;
}

/** Appends one linearization. `order` is null if the key has none. */
export function writeLinearization(writer: ByteWriter, order: readonly number[] | null, positions: KeyPositions): void {
  writer.signed(order?.length ?? -1);
  if (order === null) return;

  const firstKey = positions.keyOf(order[0] ?? -1);
  const key = order.every((operation) => positions.keyOf(operation) === firstKey) ? firstKey : null;
  writer.unsigned(key === null ? 0 : key + 1);

  let expected = 0;
  for (const operation of order) {
    const position = key === null ? operation : positions.positionOf(operation);
    writer.signed(position - expected);
    expected = position + 1;
  }
}

/** Lists the rows (the indices of the operations) of each key, in order of call. `keyColumn` has each row's key. */
export function operationsByKey(keyColumn: Int32Array, keyCount: number): readonly Int32Array[] {
  const counts = new Int32Array(keyCount);
  for (const key of keyColumn) counts[key] = (counts[key] ?? 0) + 1;
  const rowsByKey = Array.from(counts, (count) => new Int32Array(count));

  // From here on, `counts` says how many rows of each key have been filled in.
  counts.fill(0);
  for (let row = 0; row < keyColumn.length; row++) {
    const key = keyColumn[row] ?? 0;
    const position = counts[key] ?? 0;
    const rows = rowsByKey[key];
    if (rows !== undefined) rows[position] = row;
    counts[key] = position + 1;
  }
  return rowsByKey;
}

/** Reads the next linearization as rows, or null if its key has none. `byKey` comes from `operationsByKey`. */
export function readLinearization(reader: ByteReader, byKey: readonly Int32Array[]): Int32Array | null {
  const length = reader.signed();
  if (length === -1) return null;

  const order = new Int32Array(length);
  const storedKey = reader.unsigned();
  const rowsOfKey = storedKey === 0 ? null : byKey[storedKey - 1];
  if (rowsOfKey === undefined)
    throw new RangeError("the report's data is damaged: an order of operations refers to a key that does not exist");

  let expected = 0;
  for (let index = 0; index < length; index++) {
    const position = expected + reader.signed();
    const operation = rowsOfKey === null ? position : rowsOfKey[position];
    if (operation === undefined)
      throw new RangeError(
        "the report's data is damaged: the order of a key refers to an operation that does not exist",
      );
    order[index] = operation;
    expected = position + 1;
  }
  return order;
}
