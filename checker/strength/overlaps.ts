// Counts how many operations on its key each operation overlaps. One sweep serves all keys, because
// the operations of one key lie far apart in memory.
import { transactionFunction, type History } from "../../history/index.js";
import { keysOf } from "../common/access.js";
import { addTo, canonical, getOrCreate } from "../common/values.js";

export interface OverlapWatch {
  /** Whether an operation takes part. */
  counts(index: number): boolean;
  /** Gets each completed operation, once for each of its keys. `overlapping` includes the operation itself. */
  completed(index: number, key: number, overlapping: number): void;
}

/**
 * Intervals are closed. An unknown operation is open until its client gives up.
 * Returns the most operations that were open on one key at once.
 */
export function sweepOverlaps(history: History, watch: OverlapWatch): number {
  const keysAt = keyNumbersIn(history);
  const called: number[] = [];
  const ended: number[] = [];
  // For each open operation, and each of its keys: how many had ended there before its call.
  const firstBefore = new Int32Array(history.length);
  const furtherBefore = new Map<number, number[]>();
  let next = 0;
  let max = 0;
  const callUntil = (timeNs: number): void => {
    for (; next < history.length && history.callNs(next) <= timeNs; next++) {
      if (!watch.counts(next)) continue;
      const keys = keysAt(next);
      for (let at = 0; at < keys.length; at++) {
        const key = keys[at] ?? 0;
        while (called.length <= key) called[ended.push(0) - 1] = 0;
        const calls = (called[key] = (called[key] ?? 0) + 1);
        const ends = ended[key] ?? 0;
        max = Math.max(max, calls - ends);
        if (at === 0) firstBefore[next] = ends;
        else addTo(furtherBefore, next, ends);
      }
    }
  };
  for (let position = 0, count = history.events.length; position < count; position++) {
    const index = history.completedBy(position);
    if (index < 0 || !watch.counts(index)) continue;
    callUntil(history.completedNs(index));
    const keys = keysAt(index);
    for (let at = 0; at < keys.length; at++) {
      const key = keys[at] ?? 0;
      const before = at === 0 ? firstBefore[index] : furtherBefore.get(index)?.[at - 1];
      ended[key] = (ended[key] ?? 0) + 1;
      watch.completed(index, key, (called[key] ?? 0) - (before ?? 0));
    }
    if (keys.length > 1) furtherBefore.delete(index);
  }
  callUntil(Infinity);
  return max;
}

/** Numbers the keys that an operation touches. Only a transaction has several. */
function keyNumbersIn(history: History): (index: number) => readonly number[] {
  const numbers = new Map(history.keys.map((key, number) => [canonical(key), number]));
  const alone = history.keys.map((_, number) => [number]);
  const hasTransactions = history.hasFunction(transactionFunction);
  return (index) => {
    const operation = hasTransactions ? history.at(index) : undefined;
    if (operation === undefined) return alone[history.keyNumber(index)] ?? [];
    return keysOf(operation).map((key) => getOrCreate(numbers, canonical(key), () => numbers.size));
  };
}
