// One row of 64 bytes for each operation. That is one cache line, so the operations of one key,
// which lie far apart, cost one miss each.

/** The 32-bit fields of a row, by their place. The two times take the first four places. */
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
  /** Outcome and attempts. */
  ending: 15,
} as const;

export const time = { call: 0, end: 1 } as const;

const pageBits = 10;
const rowMask = (1 << pageBits) - 1;
const rowBytes = 64;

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

  int(row: number, place: number): number {
    return this.#ints[row >> pageBits]?.[((row & rowMask) << 4) + place] ?? 0;
  }

  setInt(row: number, place: number, value: number): void {
    const page = this.#ints[row >> pageBits];
    if (page !== undefined) page[((row & rowMask) << 4) + place] = value;
  }

  time(row: number, place: number): number {
    return this.#times[row >> pageBits]?.[((row & rowMask) << 3) + place] ?? 0;
  }

  setTime(row: number, place: number, value: number): void {
    const page = this.#times[row >> pageBits];
    if (page !== undefined) page[((row & rowMask) << 3) + place] = value;
  }
}
