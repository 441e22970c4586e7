// Remembers the order of the writes in each configuration of the search (sweep.ts), so that a linearization can be
// given in the end. A configuration is one way to linearize the history so far. Configurations share most of their
// past, so the writes form one tree: each entry points to the one before it, and a configuration stores only its newest
// entry. Reads are not logged, because `placeReads` can add them later.
import { doubled } from "./configurations.js";
import type { SweepPlan } from "./plan.js";

const minEntries = 1024;
/** The log is not compacted before it has this many entries. */
const minCompactedLength = 1 << 16;

export class WriteLog {
  /**
   * For each entry, 2 · the index of its operation, plus 1 if the write was not appended but went into the "gap" before
   * the last plain write (a write that is no cas; see extension.ts).
   */
  #codes: Int32Array = new Int32Array(minEntries);
  /** For each entry, the one before it. Entries count from 1, and 0 is the empty log. */
  #previous: Int32Array = new Int32Array(minEntries);
  #length = 1;
  #compactAt = minCompactedLength;

  clear(): void {
    this.#length = 1;
    this.#compactAt = minCompactedLength;
  }

  get bytes(): number {
    return 8 * this.#codes.length;
  }

  /** Whether it is time to call `compact`. */
  get isLarge(): boolean {
    return this.#length > this.#compactAt;
  }

  /** Logs a write after the entry `previous`, and returns the new entry. */
  push(operation: number, isInGap: boolean, previous: number): number {
    if (this.#length === this.#codes.length) {
      this.#codes = doubled(this.#codes);
      this.#previous = doubled(this.#previous);
    }
    this.#codes[this.#length] = 2 * operation + (isInGap ? 1 : 0);
    this.#previous[this.#length] = previous;
    return this.#length++;
  }

  /** Frees an entry that no configuration uses. This works only for the newest entry; `compact` frees the others. */
  drop(entry: number): void {
    if (entry === this.#length - 1) this.#length = entry;
  }

  /**
   * Frees the entries that no configuration leads to, and renumbers the rest.
   * `rows` holds `count` configurations of `stride` integers each. In each configuration, the integer at the offset
   * `cell` is its newest entry, and is updated to that entry's new number.
   */
  compact(rows: Int32Array, stride: number, cell: number, count: number): void {
    // This array first marks the live entries with 1, and then holds their new numbers.
    const newEntry = new Int32Array(this.#length);
    for (let row = 0; row < count; row++) newEntry[rows[row * stride + cell] ?? 0] = 1;
    for (let entry = this.#length - 1; entry > 0; entry--)
      if (newEntry[entry] === 1) newEntry[this.#previous[entry] ?? 0] = 1;
    newEntry[0] = 0;

    let kept = 1;
    for (let entry = 1; entry < this.#length; entry++) {
      if (newEntry[entry] === 0) continue;
      this.#codes[kept] = this.#codes[entry] ?? 0;
      this.#previous[kept] = newEntry[this.#previous[entry] ?? 0] ?? 0;
      newEntry[entry] = kept++;
    }

    for (let row = 0; row < count; row++) {
      const offset = row * stride + cell;
      rows[offset] = newEntry[rows[offset] ?? 0] ?? 0;
    }
    this.#length = kept;
    this.#compactAt = Math.max(minCompactedLength, 2 * kept);
  }

  /** The indices of the writes that lead up to the entry `newest`, in the order in which they took effect. */
  writes(plan: SweepPlan, newest: number): Int32Array {
    let count = 0;
    for (let entry = newest; entry !== 0; entry = this.#previous[entry] ?? 0) count += 1;
    const codes = new Int32Array(count);
    for (let entry = newest, index = count; entry !== 0; entry = this.#previous[entry] ?? 0)
      codes[--index] = this.#codes[entry] ?? 0;

    // Cut the log into segments that each begin with an appended plain write. The writes of a segment that went into
    // the gap belong before that plain write, and the appended cas after it.
    const order = new Int32Array(count);
    let end = 0;
    for (let index = 0; index < count;) {
      const appended = codes[index] ?? 0;
      let segmentEnd = index + 1;
      const isPlain = plan.kindOf[appended >> 1]?.isCas === false;
      if (isPlain) {
        while (segmentEnd < count && !isAppendedPlainWrite(plan, codes[segmentEnd] ?? 0)) segmentEnd += 1;
        for (let later = index + 1; later < segmentEnd; later++)
          if (((codes[later] ?? 0) & 1) === 1) order[end++] = (codes[later] ?? 0) >> 1;
      }
      order[end++] = appended >> 1;
      for (let later = index + 1; later < segmentEnd; later++)
        if (((codes[later] ?? 0) & 1) === 0) order[end++] = (codes[later] ?? 0) >> 1;
      index = segmentEnd;
    }
    return order;
  }
}

function isAppendedPlainWrite(plan: SweepPlan, code: number): boolean {
  return (code & 1) === 0 && plan.kindOf[code >> 1]?.isCas === false;
}

/**
 * Places the reads between correctly ordered writes, and returns the linearization as positions in the input.
 * Here a gap is any place between two writes: gap g is before `writes[g]`. In order of call, each read takes the
 * earliest gap that its value and interval allow, and that is not before the gap of any read that returned before its
 * call. This succeeds if any placement does, because no read goes later than necessary.
 */
export function placeReads({ operations, events, kindOf }: SweepPlan, writes: Int32Array): readonly number[] {
  // For each gap, the latest call among the writes before it, and the earliest return among the writes after it.
  const latestCall = new Float64Array(writes.length + 1);
  const minReturn = new Float64Array(writes.length + 1);
  latestCall[0] = -Infinity;
  minReturn[writes.length] = Infinity;
  for (let gap = 1; gap <= writes.length; gap++)
    latestCall[gap] = Math.max(latestCall[gap - 1] ?? 0, operations[writes[gap - 1] ?? 0]?.call ?? 0);
  for (let gap = writes.length - 1; gap >= 0; gap--)
    minReturn[gap] = Math.min(minReturn[gap + 1] ?? 0, operations[writes[gap] ?? 0]?.return ?? 0);

  // The reads of each gap form a linked list, from `first` through `next` to `last`.
  const gapOf = new Int32Array(operations.length);
  const first = new Int32Array(writes.length + 1).fill(-1);
  const last = new Int32Array(writes.length + 1).fill(-1);
  const next = new Int32Array(operations.length).fill(-1);
  // The first gap after which no write returned before the current read's call, and the latest gap that was given to a
  // read that has returned.
  let firstAllowedGap = 0;
  let gapOfReturnedReads = 0;
  for (const event of events) {
    const index = event >> 1;
    const read = operations[index];
    if (read === undefined || kindOf[index] !== null) continue;
    if ((event & 1) === 1) {
      gapOfReturnedReads = Math.max(gapOfReturnedReads, gapOf[index] ?? 0);
      continue;
    }

    while ((minReturn[firstAllowedGap] ?? 0) < read.call) firstAllowedGap += 1;
    let gap = Math.max(firstAllowedGap, gapOfReturnedReads);
    for (; (latestCall[gap] ?? Infinity) <= read.return; gap++) {
      const value = gap === 0 ? 0 : (operations[writes[gap - 1] ?? 0]?.value ?? -1);
      // A `read` needs its value, and a `not` needs any other.
      if ((value === read.value) === (read.kind === "read")) break;
    }
    if (gap > writes.length || (latestCall[gap] ?? 0) > read.return)
      throw new Error("the checker accepted a read, but then found no place for it in the order of the writes");

    gapOf[index] = gap;
    const before = last[gap] ?? -1;
    if (before === -1) first[gap] = index;
    else next[before] = index;
    last[gap] = index;
  }

  const order: number[] = [];
  for (let gap = 0; gap <= writes.length; gap++) {
    for (let read = first[gap] ?? -1; read !== -1; read = next[read] ?? -1)
      order.push(operations[read]?.position ?? -1);
    if (gap < writes.length) order.push(operations[writes[gap] ?? 0]?.position ?? -1);
  }
  return order;
}
