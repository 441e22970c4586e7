// Turns the stays of values in a queue into a linearization.
import { earlier, type Step } from "./answer.js";

/** One value's time in a queue: the intervals in which it can enter and leave. */
export interface Stay {
  /** Null: it was there at first. */
  readonly put: Step | null;
  /** Null: it never leaves. */
  take: Step | null;
  inFromNs: number;
  inByNs: number;
  outFromNs: number;
  outByNs: number;
  /** A dequeue that finds nothing acts like a value that enters and leaves at one moment. */
  readonly isEmpty?: true;
  /** Its turn in a drain. */
  turn?: number;
}

const byTurn = (one: Stay, other: Stay): number => earlier(one.turn ?? 0, other.turn ?? 0);

/**
 * First in, first out. The next value is the one that must enter first, or the one that must leave
 * first. If each of the two has to wait for the other, `behind` overtook `ahead`.
 */
export function inOrder(
  stays: readonly Stay[],
): { readonly order: readonly number[] } | { readonly ahead: Stay; readonly behind: Stay } {
  const entering = stays.toSorted((one, other) => earlier(one.inByNs, other.inByNs) || byTurn(one, other));
  const leaving = stays.toSorted((one, other) => earlier(one.outByNs, other.outByNs) || byTurn(one, other));
  const done = new Set<Stay>();
  const order: number[] = [];
  const inside: Stay[] = [];
  let nextIn = 0;
  let nextOut = 0;
  let oldest = 0;
  /** Lets the oldest values leave as soon as they can. */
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
      const next = ahead.outFromNs <= behind.outByNs ? ahead : behind.inFromNs <= ahead.inByNs ? behind : null;
      if (next === null) return { ahead, behind };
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

/** Any order: each value enters as late as it must, and leaves as early as it can. */
export function inAnyOrder(stays: readonly Stay[]): readonly number[] {
  // At one moment, values leave first. Then the queue is found empty, and then others enter.
  const moves: { readonly timeNs: number; readonly rank: number; readonly position: number }[] = [];
  for (const { put, take, inByNs, outFromNs, isEmpty } of stays) {
    const waits = inByNs < outFromNs;
    if (put !== null) moves.push({ timeNs: waits ? inByNs : outFromNs, rank: waits ? 2 : 0, position: put.position });
    if (take !== null) moves.push({ timeNs: outFromNs, rank: isEmpty === true ? 1 : 0, position: take.position });
  }
  moves.sort((one, other) => one.timeNs - other.timeNs || one.rank - other.rank);
  return moves.map(({ position }) => position);
}
