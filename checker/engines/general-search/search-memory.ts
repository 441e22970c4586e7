// The working memory of the general search (wing-gong.ts). A history often has many small keys, and allocating these
// arrays would cost more than searching one of them. So one instance is kept and lent to each search in turn.
import type { Operation } from "../../../history/index.js";
import { sortByTime } from "../../common/sort-by-time.js";
import { DeadEnds } from "./dead-ends.js";

/** An instance whose capacity is more than this many operations is not kept for the next search. */
const keptOperations = 2 ** 15;

/**
 * The arrays of a search, which are indexed by rank or by event. An operation's "rank" is its number when the completed
 * operations are counted first and the indeterminate ones after them, both in order of call. An event is the call or
 * the return of a completed operation.
 */
export class SearchMemory {
  /** How many operations the arrays can hold. */
  capacity = 0;
  /** For each rank, the operation's index in the search's input. */
  positionOf = new Int32Array(0);
  /** The ranks of the completed operations, in order of return. */
  ends = new Int32Array(0);
  /** For each rank, the indices of its call and its return in `events`. */
  callAt = new Int32Array(0);
  returnAt = new Int32Array(0);
  /** The events in order of time: 2 · rank for a call, and one more for a return. */
  events = new Int32Array(0);
  /** The links of a doubly linked list over the events that are not linearized yet. */
  next = new Int32Array(0);
  previous = new Int32Array(0);
  /** For each rank, the times of its call and its return. */
  callTimes = new Float64Array(0);
  returnTimes = new Float64Array(0);
  /** The cache of dead ends, which is empty between searches. */
  readonly dead = new DeadEnds();

  /** Makes room for this many operations. The contents of the arrays are not kept. */
  reserve(operations: number): void {
    if (operations <= this.capacity) return;

    const capacity = Math.max(64, operations, Math.min(2 * this.capacity, keptOperations));
    this.capacity = capacity;
    this.positionOf = new Int32Array(capacity);
    this.ends = new Int32Array(capacity);
    this.callAt = new Int32Array(capacity);
    this.returnAt = new Int32Array(capacity);
    this.events = new Int32Array(2 * capacity + 1);
    this.next = new Int32Array(2 * capacity + 1);
    this.previous = new Int32Array(2 * capacity + 1);
    this.callTimes = new Float64Array(capacity);
    this.returnTimes = new Float64Array(capacity);
  }

  /**
   * Ranks the operations: fills `positionOf`, `callTimes` and `returnTimes`. Returns the number of completed
   * operations.
   */
  rank(operations: readonly Operation[]): number {
    const { positionOf, callTimes, returnTimes } = this;
    const count = operations.length;
    let completed = 0;
    for (let position = 0; position < count; position++) {
      const operation = operations[position];
      if (operation === undefined) continue;
      // For the sort, the times are indexed by position. They are stored by rank afterwards.
      callTimes[position] = operation.callNs;
      if (operation.returnNs !== null) positionOf[completed++] = position;
    }

    let next = completed;
    if (completed < count)
      for (let position = 0; position < count; position++)
        if (operations[position]?.returnNs === null) positionOf[next++] = position;

    sortByTime(positionOf, callTimes, 0, completed);
    sortByTime(positionOf, callTimes, completed, count);
    for (let rank = 0; rank < count; rank++) {
      const operation = operations[positionOf[rank] ?? -1];
      callTimes[rank] = operation?.callNs ?? 0;
      returnTimes[rank] = operation?.returnNs ?? Infinity;
    }
    return completed;
  }
}

/** The instance that waits for the next search, or null while it is lent. */
let pooled: SearchMemory | null = null;

export function borrowSearchMemory(): SearchMemory {
  const memory = pooled ?? new SearchMemory();
  pooled = null;
  return memory;
}

export function giveBackSearchMemory(memory: SearchMemory): void {
  memory.dead.clear();
  if (memory.capacity <= keptOperations) pooled = memory;
}
