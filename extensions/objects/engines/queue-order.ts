// Turns the "stays" of values in a queue into a linearization. A stay pairs an enqueue with the dequeue that took its
// value. The value enters at some moment of the first interval, and leaves at some moment of the second:
//
//   inFromNs |-- enqueue --| inByNs        outFromNs |-- dequeue --| outByNs
//
// So between `inByNs` and `outFromNs` the value is certainly inside. A "position" is an index into the key's list of
// operations.
import { compareTimes, type OperationInterval } from "./answer.js";

/** One value's time in a queue: the intervals in which it can enter and leave. */
export interface Stay {
  /** The enqueue, or null for a value of the initial list. */
  readonly put: OperationInterval | null;
  /** The dequeue, or null if the value never leaves. */
  take: OperationInterval | null;
  /** The ends of the two intervals, as drawn at the top of this file. */
  inFromNs: number;
  inByNs: number;
  outFromNs: number;
  outByNs: number;
  /** Marks a dequeue that found the queue empty. It is treated as a value that enters and leaves at the same moment. */
  readonly isEmpty?: true;
  /** If the dequeue is part of a drain (one request that empties the queue, see queue.ts), its rank in that drain. */
  turn?: number;
}

const byTurn = (left: Stay, right: Stay): number => compareTimes(left.turn ?? 0, right.turn ?? 0);

/**
 * Orders the stays of a first-in, first-out queue, and returns the positions of their operations.
 * The next value is either the one that must enter first (`ahead`) or the one that must leave first (`behind`). If each
 * of the two has to wait for the other, `behind` has overtaken `ahead`, and the two are returned.
 */
export function linearizeFifo(
  stays: readonly Stay[],
): { readonly order: readonly number[] } | { readonly ahead: Stay; readonly behind: Stay } {
  const entering = stays.toSorted((one, other) => compareTimes(one.inByNs, other.inByNs) || byTurn(one, other));
  const leaving = stays.toSorted((one, other) => compareTimes(one.outByNs, other.outByNs) || byTurn(one, other));

  const done = new Set<Stay>();
  const order: number[] = [];
  /** The stays in the order in which they enter. Those before the index `oldest` have left again. */
  const inside: Stay[] = [];
  // The current indices into `entering`, `leaving` and `inside`.
  let nextIn = 0;
  let nextOut = 0;
  let oldest = 0;

  /** Lets the oldest values leave, as long as their dequeues have been called by `timeNs`. */
  const leaveBy = (timeNs: number): void => {
    for (let stay = inside[oldest]; stay?.take != null && stay.outFromNs <= timeNs; stay = inside[++oldest])
      order.push(stay.take.position);
  };

  for (;;) {
    const ahead = entering[nextIn];
    const behind = leaving[nextOut];
    if (ahead === undefined || behind === undefined) break;
    if (done.has(ahead)) nextIn += 1;
    else if (done.has(behind)) nextOut += 1;
    else {
      const canAheadLeaveFirst = ahead.outFromNs <= behind.outByNs;
      const canBehindEnterFirst = behind.inFromNs <= ahead.inByNs;
      if (!canAheadLeaveFirst && !canBehindEnterFirst) return { ahead, behind };

      const next = canAheadLeaveFirst ? ahead : behind;
      done.add(next);
      leaveBy(next.inFromNs);
      if (next.put !== null) order.push(next.put.position);
      inside.push(next);
      if (next.isEmpty === true) leaveBy(next.outByNs);
    }
  }

  leaveBy(Infinity);
  return { order };
}

/** Orders the stays of an unordered queue: each value enters as late as it must, and leaves as early as it can. */
export function linearizeUnordered(stays: readonly Stay[]): readonly number[] {
  // `rank` orders the moves of one moment: values leave (0), then the queue is found empty (1), then others enter (2).
  const moves: { readonly timeNs: number; readonly rank: number; readonly position: number }[] = [];
  for (const { put, take, inByNs, outFromNs, isEmpty } of stays) {
    // If the two intervals overlap, the value need not wait inside: it enters and leaves at the same moment.
    const waits = inByNs < outFromNs;
    if (put !== null) moves.push({ timeNs: waits ? inByNs : outFromNs, rank: waits ? 2 : 0, position: put.position });
    if (take !== null) moves.push({ timeNs: outFromNs, rank: isEmpty === true ? 1 : 0, position: take.position });
  }

  moves.sort((one, other) => one.timeNs - other.timeNs || one.rank - other.rank);
  return moves.map(({ position }) => position);
}
