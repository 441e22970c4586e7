// The table in which `History` keeps one row of 64 bytes for each operation.
//
// Checkers read the operations of one key, which lie far apart in the table, so each read is likely a cache miss. A row
// has the size of one cache line, so that all fields of an operation cost about one miss, and not one for each field.

/**
 * The indices of the 32-bit fields within a row. The indices 0 to 3 are taken by the two 64-bit times. `key` and `kind`
 * are numbers from dictionaries.ts, and `callEvent` and `returnEvent` are positions among the history's events. The
 * fields from `process` to `lag`, except `key`, hold packed values (see packed-values.ts).
 */
export const field = {
  process: 4,
  thread: 5,
  key: 6,
  input: 7,
  output: 8,
  error: 9,
  systemIndex: 10,
  /** The time of the call minus the intended time. */
  lag: 11,
  callEvent: 12,
  /** -1 without a completion. */
  returnEvent: 13,
  /** Function, node and phase. */
  kind: 14,
  /**
   * The outcome in the lowest two bits. The other bits are the number of attempts plus 1, or 0 if that is not known.
   */
  ending: 15,
} as const;

/** The indices of the two 64-bit times within a row. */
export const time = { call: 0, end: 1 } as const;

/** A page holds 2^pageBits rows. `row & rowMask` is the index of a row within its page. */
const pageBits = 10;
const rowMask = (1 << pageBits) - 1;
const rowBytes = 64;

/**
 * The rows are stored in pages. Each page has two views of the same bytes: one with 16 integers for each row (hence
 * `<< 4` below), and one with 8 doubles (`<< 3`).
 */
export class Rows {
  readonly #ints: Int32Array[] = [];
  readonly #times: Float64Array[] = [];
  length = 0;

  /** Adds a row of zeros, and returns its number. */
  add(): number {
    if ((this.length & rowMask) === 0) {
      const page = new ArrayBuffer(rowBytes << pageBits);
      this.#ints.push(new Int32Array(page));
      this.#times.push(new Float64Array(page));
    }
    return this.length++;
  }

  int(row: number, fieldIndex: number): number {
    return this.#ints[row >> pageBits]?.[((row & rowMask) << 4) + fieldIndex] ?? 0;
  }

  setInt(row: number, fieldIndex: number, value: number): void {
    const page = this.#ints[row >> pageBits];
    if (page !== undefined) page[((row & rowMask) << 4) + fieldIndex] = value;
  }

  time(row: number, timeIndex: number): number {
    return this.#times[row >> pageBits]?.[((row & rowMask) << 3) + timeIndex] ?? 0;
  }

  setTime(row: number, timeIndex: number, value: number): void {
    const page = this.#times[row >> pageBits];
    if (page !== undefined) page[((row & rowMask) << 3) + timeIndex] = value;
  }
}
