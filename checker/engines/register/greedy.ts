// Tries to find a linearization of a register in one pass, before the search of sweep.ts starts. The pass never
// backtracks, so getting stuck proves nothing. The verifier checks its result like any other linearization.
//
// The pass walks through the calls and returns in order of time. An operation that is called but not placed is
// "pending". A pending read is placed as soon as the value matches, which is always safe. A write is placed as late as
// possible: when it returns, or when a returning operation needs its value. If several pending writes would do, the one
// that returns first is used. A "row" is one operation, and values are numbered, with 0 for the initial value
// (columns.ts).
//
// An operation that was called before the last plain write (a put, not a cas) may also go into the "gap" just before
// that write, where nothing later sees it. If a write could go either into the gap or to the end, the pass looks ahead:
// it uses the gap if the current value is seen again before the value of that write is.
import type { Budget } from "../../common/budget.js";
import type { Scratch } from "../../common/scratch.js";
import { casKind, notKind, readKind, writeKind, type RegisterColumns } from "./columns.js";
import type { Timeline } from "./timeline.js";

/** The pass gives up after it has looked at `baseScans` pending operations, plus `scansPerOperation` for each row. */
const scansPerOperation = 48;
const baseScans = 512;
/** How many returns ahead the pass looks for an operation that sees a value. */
const lookAheadReturns = 24;
/** To produce a value that an operation needs, at most this many pending writes are placed one after the other. */
const maxChainLength = 3;

/** Returns a linearization as positions, in scratch memory, or null if the pass gets stuck. Throws BudgetExhausted. */
export function linearizeGreedily(
  columns: RegisterColumns,
  timeline: Timeline,
  scratch: Scratch,
  budget: Budget,
): Int32Array | null {
  return new Greedy(columns, timeline, scratch, budget).run();
}

class Greedy {
  readonly #columns: RegisterColumns;
  readonly #timeline: Timeline;
  readonly #budget: Budget;
  /** For each row, 1 if it is placed or is about to be. */
  readonly #placed: Uint8Array;
  /** The order as a linked list: the row that follows each row, or -1. The first row is at the extra index `count`. */
  readonly #next: Int32Array;
  /** Receives the result. */
  readonly #order: Int32Array;
  /** The pending writes and reads. Only the first `#pendingWrites` and `#pendingReads` entries count. */
  readonly #writes: Int32Array;
  readonly #reads: Int32Array;
  #pendingWrites = 0;
  #pendingReads = 0;
  /** The writes that `#findChain` has found. */
  readonly #chain: Int32Array;
  /** How many more pending operations the pass may look at before it gives up. */
  #scansLeft: number;

  /** The register's value at the end of the order, and the last row of the order. */
  #value = 0;
  #last: number;
  /** The time of the latest call that the pass has reached. */
  #now = -Infinity;
  /** The gap: the row before it, the value there, and the latest time of call with which an operation fits into it. */
  #gapAfter: number;
  #gapValue = 0;
  #gapCall = -Infinity;

  constructor(columns: RegisterColumns, timeline: Timeline, scratch: Scratch, budget: Budget) {
    const { count } = columns;
    this.#columns = columns;
    this.#timeline = timeline;
    this.#budget = budget;
    this.#placed = scratch.uint8(count).fill(0);
    this.#next = scratch.int32(count + 1);
    this.#order = scratch.int32(count);
    this.#writes = scratch.int32(count);
    this.#reads = scratch.int32(count);
    this.#chain = scratch.int32(maxChainLength);
    this.#scansLeft = baseScans + scansPerOperation * count;
    this.#last = count;
    this.#next[count] = -1;
    this.#gapAfter = count;
  }

  run(): Int32Array | null {
    const { count, kind, call, return: returns } = this.#columns;
    const { calls, ends, answered } = this.#timeline;
    // The index into `ends` of the next return.
    let end = 0;
    for (let index = 0; index <= count; index++) {
      const row = index < count ? (calls[index] ?? 0) : -1;
      const time = row === -1 ? Infinity : (call[row] ?? 0);
      // Handle the returns that precede this call. After the last call, `row` is -1 and all remaining returns follow.
      for (; end < answered; end++) {
        const returning = ends[end] ?? 0;
        if ((returns[returning] ?? 0) >= time) break;
        if (this.#placed[returning] === 1) continue;
        this.#budget.spend(1);
        if (!this.#place(returning, end + 1) || this.#scansLeft < 0) return null;
      }

      if (row === -1) break;
      this.#now = time;
      if (kind[row] === writeKind || kind[row] === casKind) this.#writes[this.#pendingWrites++] = row;
      else if (this.#isLegalAt(row, this.#value)) this.#append(row);
      else this.#reads[this.#pendingReads++] = row;
    }
    return this.#positions();
  }

  #positions(): Int32Array {
    const { count, position } = this.#columns;
    let length = 0;
    for (let row = this.#next[count] ?? -1; row !== -1; row = this.#next[row] ?? -1)
      this.#order[length++] = position[row] ?? -1;
    return this.#order.subarray(0, length);
  }

  /**
   * Places a row that is returning. Returns false if it cannot. `end` is the index of the next return in the timeline.
   */
  #place(row: number, end: number): boolean {
    const { kind, call, value, expected } = this.#columns;
    const rowKind = kind[row];
    if (rowKind === notKind) return this.#changeValue();

    // The value that the row needs to find, or -1 for any.
    let neededValue = -1;
    if (rowKind === readKind) neededValue = value[row] ?? 0;
    else if (rowKind === casKind) neededValue = expected[row] ?? 0;
    this.#placed[row] = 1;

    // Prefer the gap if the row does not fit at the end, or if it would replace a value there that is about to be seen.
    if ((call[row] ?? 0) <= this.#gapCall) {
      const length = this.#findChain(this.#gapValue, neededValue, this.#gapCall, 0);
      if (length !== -1 && (!this.#isReachable(neededValue) || this.#isCurrentValueSeenFirst(value[row] ?? 0, end))) {
        // Search again, because `#isReachable` overwrote the chain.
        const chainLength = this.#findChain(this.#gapValue, neededValue, this.#gapCall, 0);
        for (let index = 0; index < chainLength; index++) this.#placeInGap(this.#chain[index] ?? 0);
        this.#placeInGap(row);
        return true;
      }
    }

    const length = this.#findChain(this.#value, neededValue, this.#now, 0);
    if (length === -1) return false;
    for (let index = 0; index < length; index++) this.#placeAtEnd(this.#chain[index] ?? 0);
    this.#placeAtEnd(row);
    return true;
  }

  /** Whether pending writes can lead from the current value to `neededValue`. */
  #isReachable(neededValue: number): boolean {
    return this.#findChain(this.#value, neededValue, this.#now, 0) !== -1;
  }

  /**
   * Whether the operations that return next see the current value before they see `otherValue`. The look ahead stops
   * at a put that has not been called yet, because that put replaces either value.
   */
  #isCurrentValueSeenFirst(otherValue: number, end: number): boolean {
    const { kind, call, value, expected } = this.#columns;
    const { ends, answered } = this.#timeline;
    if (otherValue === this.#value) return false;

    const until = Math.min(answered, end + lookAheadReturns);
    for (let index = end; index < until; index++) {
      const row = ends[index] ?? 0;
      if (this.#placed[row] === 1) continue;
      const rowKind = kind[row];
      if (rowKind === writeKind && (call[row] ?? 0) > this.#now) return false;
      if (rowKind !== readKind && rowKind !== casKind) continue;
      const seenValue = rowKind === readKind ? value[row] : expected[row];
      if (seenValue === this.#value) return true;
      if (seenValue === otherValue) return false;
    }
    return false;
  }

  /**
   * Places a pending write that changes the current value. A returning row of the kind `not` (a refused cas, see
   * columns.ts) needs that, because it says that the register held another value. Returns false if there is no such
   * write.
   */
  #changeValue(): boolean {
    const { kind, value, expected, return: returns } = this.#columns;
    let best = -1;
    this.#scansLeft -= this.#pendingWrites;
    for (let index = 0; index < this.#pendingWrites; index++) {
      const row = this.#writes[index] ?? 0;
      if (this.#placed[row] === 1 || value[row] === this.#value) continue;
      if (kind[row] === casKind && expected[row] !== this.#value) continue;
      if (best === -1 || (returns[row] ?? 0) < (returns[best] ?? 0)) best = row;
    }

    if (best === -1) return false;
    this.#placed[best] = 1;
    this.#placeAtEnd(best);
    return true;
  }

  /**
   * Fills `#chain` with pending writes, called by the time `calledBy`, that lead from the value `from` to the value
   * `to`. `to` is -1 for any value. Returns the chain's length, or -1 if there is none. The search runs backwards from
   * `to`, and `depth` is the number of writes that it has chosen so far.
   */
  #findChain(from: number, to: number, calledBy: number, depth: number): number {
    if (to === -1 || from === to) return 0;
    if (depth === maxChainLength) return -1;

    const { kind, call, value, expected, return: returns } = this.#columns;
    let best = -1;
    let hasCas = false;
    this.#scansLeft -= this.#pendingWrites;
    for (let index = 0; index < this.#pendingWrites; index++) {
      const row = this.#writes[index] ?? 0;
      if (value[row] !== to || this.#placed[row] === 1 || (call[row] ?? 0) > calledBy) continue;
      if (kind[row] === casKind && expected[row] !== from) hasCas = true;
      else if (best === -1 || (returns[row] ?? 0) < (returns[best] ?? 0)) best = row;
    }
    if (best !== -1) {
      this.#chain[0] = best;
      return 1;
    }
    if (!hasCas) return -1;

    // No single write will do. Try each cas to the target, after a chain that leads to its expected value.
    for (let index = 0; index < this.#pendingWrites && this.#scansLeft >= 0; index++) {
      const row = this.#writes[index] ?? 0;
      if (value[row] !== to || this.#placed[row] === 1 || (call[row] ?? 0) > calledBy) continue;
      // Mark the cas for the moment, so that the chain before it cannot use it again.
      this.#placed[row] = 1;
      const lengthBefore = this.#findChain(from, expected[row] ?? 0, calledBy, depth + 1);
      this.#placed[row] = 0;
      if (lengthBefore === -1) continue;
      this.#chain[lengthBefore] = row;
      return lengthBefore + 1;
    }
    return -1;
  }

  /** Whether a row of the kind `read` or `not` is legal when the register holds the value `current`. */
  #isLegalAt(row: number, current: number): boolean {
    return (this.#columns.value[row] === current) === (this.#columns.kind[row] === readKind);
  }

  #append(row: number): void {
    this.#placed[row] = 1;
    this.#next[this.#last] = row;
    this.#next[row] = -1;
    this.#last = row;
  }

  /** Places a row at the end of the order, followed by the reads that it satisfies. */
  #placeAtEnd(row: number): void {
    const rowKind = this.#columns.kind[row];
    if (rowKind === writeKind) {
      this.#gapAfter = this.#last;
      this.#gapValue = this.#value;
      this.#gapCall = this.#now;
    }

    this.#append(row);
    if (rowKind === readKind) return this.#removePending(this.#reads, this.#pendingReads--, row);
    this.#removePending(this.#writes, this.#pendingWrites--, row);
    this.#value = this.#columns.value[row] ?? 0;

    this.#scansLeft -= this.#pendingReads;
    for (let index = this.#pendingReads - 1; index >= 0; index--) {
      const read = this.#reads[index] ?? 0;
      if (this.#placed[read] === 1 || !this.#isLegalAt(read, this.#value)) continue;
      this.#append(read);
      this.#reads[index] = this.#reads[--this.#pendingReads] ?? 0;
    }
  }

  #linkIntoGap(row: number): void {
    this.#placed[row] = 1;
    this.#next[row] = this.#next[this.#gapAfter] ?? -1;
    this.#next[this.#gapAfter] = row;
    this.#gapAfter = row;
  }

  /** Places a row before the last plain write, followed by the reads that it satisfies. */
  #placeInGap(row: number): void {
    const { kind, call, value } = this.#columns;
    this.#linkIntoGap(row);
    if (kind[row] === readKind) return this.#removePending(this.#reads, this.#pendingReads--, row);
    this.#removePending(this.#writes, this.#pendingWrites--, row);
    this.#gapValue = value[row] ?? 0;

    this.#scansLeft -= this.#pendingReads;
    for (let index = this.#pendingReads - 1; index >= 0; index--) {
      const read = this.#reads[index] ?? 0;
      if (this.#placed[read] === 1 || !this.#isLegalAt(read, this.#gapValue) || (call[read] ?? 0) > this.#gapCall)
        continue;
      this.#linkIntoGap(read);
      this.#reads[index] = this.#reads[--this.#pendingReads] ?? 0;
    }
  }

  /** Removes a row from the first `length` entries of `rows`, by moving the last of them into its place. */
  #removePending(rows: Int32Array, length: number, row: number): void {
    for (let index = 0; index < length; index++) {
      if (rows[index] !== row) continue;
      rows[index] = rows[length - 1] ?? 0;
      return;
    }
  }
}
