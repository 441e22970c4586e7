// Finds a read of a value that was certainly overwritten. Most real violations are of this kind, and one pass finds
// them in any history, even if values repeat.
//
//   |- put 1 -|   |- put 2 -|   |- get → 1 -|
//
// A reader needs a writer that was called before the reader returned. No operation that shows (writes or reads) another
// value may lie strictly between that writer and the reader. So take the operations that show another value and
// returned before the reader's call, and find their latest call. If all writers of the reader's value had returned
// before that call, the value was gone. A "row" is one operation, and values are numbered, with 0 for the initial value
// (columns.ts).
import type { Scratch } from "../../common/scratch.js";
import { casKind, notKind, readKind, writeKind, type RegisterColumns } from "./columns.js";
import type { Timeline } from "./timeline.js";

/** The row of the first operation to return that saw an overwritten value, or -1. */
export function findOverwritten(columns: RegisterColumns, timeline: Timeline, scratch: Scratch): number {
  const { count, kind, call, return: returns } = columns;
  const { calls, ends, answered } = timeline;
  const latest = new LatestShown();
  /** For each value, the latest return among its writers that have been called so far. */
  const written = scratch.float64(columns.values.size).fill(-Infinity);
  /** For each row, a time. Some writer of the value that the row sees must not have returned before it. */
  const needed = scratch.float64(count);

  // Go through the calls in order of time, and before each, through the returns that precede it. `end` is the index of
  // the next return in `ends`. After the last call, `row` is -1 and all remaining returns follow.
  let end = 0;
  for (let index = 0; index <= count; index++) {
    const row = index < count ? (calls[index] ?? 0) : -1;
    const time = row === -1 ? Infinity : (call[row] ?? 0);
    for (; end < answered; end++) {
      const returning = ends[end] ?? 0;
      if ((returns[returning] ?? 0) >= time) break;
      const seen = seenBy(columns, returning);
      if (seen !== -1 && isGone(seen, needed[returning] ?? 0, written[seen] ?? 0)) return returning;
      if (kind[returning] !== notKind) latest.show(call[returning] ?? 0, shownBy(columns, returning));
    }

    if (row === -1) break;
    needed[row] = latest.otherThan(seenBy(columns, row));
    if (kind[row] === readKind || kind[row] === notKind) continue;
    const value = columns.value[row] ?? 0;
    written[value] = Math.max(written[value] ?? 0, returns[row] ?? 0);
  }
  return -1;
}

/**
 * Whether the value `seen` cannot have been there: its writers had all returned (`written`) before the time `needed`,
 * or it has no writer at all. The initial value, number 0, needs no writer until another value is shown.
 */
function isGone(seen: number, needed: number, written: number): boolean {
  return written < needed || (written === -Infinity && seen !== 0);
}

/** The value that a read returned or a cas found, or -1 for any other row. */
function seenBy({ kind, value, expected }: RegisterColumns, row: number): number {
  if (kind[row] === readKind) return value[row] ?? -1;
  return kind[row] === casKind ? (expected[row] ?? -1) : -1;
}

/** The value that a read or a put shows. A cas shows two values, and gets -1, which differs from every value. */
function shownBy({ kind, value }: RegisterColumns, row: number): number {
  return kind[row] === readKind || kind[row] === writeKind ? (value[row] ?? -1) : -1;
}

/** Tracks the latest call of an operation that shows a value, and the latest among those that show a different one. */
class LatestShown {
  #call = -Infinity;
  #value = -1;
  #otherCall = -Infinity;

  show(call: number, value: number): void {
    if (call > this.#call) {
      if (value !== this.#value) this.#otherCall = this.#call;
      this.#call = call;
      this.#value = value;
    } else if (value !== this.#value && call > this.#otherCall) this.#otherCall = call;
  }

  /** The latest call that shows a value other than this one. */
  otherThan(value: number): number {
    return value !== -1 && value === this.#value ? this.#otherCall : this.#call;
  }
}
