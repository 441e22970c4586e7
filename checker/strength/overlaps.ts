// Counts how many operations on the same key each operation overlaps.
//
// The sweep walks through the history in time order, and counts the calls and the completions on each key. When an
// operation completes, it has overlapped all that were called so far, minus those that had ended before its own call.
//
// One sweep serves all keys. The history is stored in time order, so the operations of one key lie far apart in memory.
// A separate sweep for each key would jump between them, which is slower than reading the history once from end to end.
import { transactionFunction, type History } from "../../history/index.js";
import { keysOf } from "../common/access.js";
import { canonical } from "../common/values.js";

/**
 * The callbacks of `sweepOverlaps`. The parameter `key` is not the key itself, but a small number that stands for it.
 */
export interface OverlapWatch {
  /** Whether the operation with this index takes part. */
  counts(index: number): boolean;
  /** Called for each completed operation, once for each of its keys. `overlapping` includes the operation itself. */
  completed(index: number, key: number, overlapping: number): void;
}

/**
 * Calls `watch.completed` for each completed operation, and returns the most operations that were open on one key at
 * once. Two operations overlap even if one returns at the very time at which the other is called. An indeterminate
 * operation is open until its client gives up.
 */
export function sweepOverlaps(history: History, watch: OverlapWatch): number {
  const keysAt = keyNumbersIn(history);
  // By key number: how many calls and how many completions the sweep has passed so far.
  const callsOnKey: number[] = [];
  const endsOnKey: number[] = [];
  // For each open operation and each of its keys: how many operations had ended on that key before its call.
  // Only transactions have further keys, so the first key gets a compact array.
  const endedBeforeOnFirstKey = new Int32Array(history.length);
  const endedBeforeOnFurtherKeys = new Map<number, number[]>();
  // The index of the first operation whose call is not counted yet.
  let nextCall = 0;
  let maxOpen = 0;

  const countCallsUntil = (timeNs: number): void => {
    for (; nextCall < history.length && history.callNs(nextCall) <= timeNs; nextCall++) {
      if (!watch.counts(nextCall)) continue;
      const keys = keysAt(nextCall);
      for (let nth = 0; nth < keys.length; nth++) {
        const key = keys[nth] ?? 0;
        while (callsOnKey.length <= key) {
          callsOnKey.push(0);
          endsOnKey.push(0);
        }

        const calls = (callsOnKey[key] ?? 0) + 1;
        const ends = endsOnKey[key] ?? 0;
        callsOnKey[key] = calls;
        maxOpen = Math.max(maxOpen, calls - ends);
        if (nth === 0) endedBeforeOnFirstKey[nextCall] = ends;
        else endedBeforeOnFurtherKeys.getOrInsert(nextCall, []).push(ends);
      }
    }
  };

  const eventCount = history.events.length;
  for (let position = 0; position < eventCount; position++) {
    const index = history.completedBy(position);
    if (index < 0 || !watch.counts(index)) continue;
    countCallsUntil(history.completedNs(index));

    const keys = keysAt(index);
    for (let nth = 0; nth < keys.length; nth++) {
      const key = keys[nth] ?? 0;
      const endedBefore = nth === 0 ? endedBeforeOnFirstKey[index] : endedBeforeOnFurtherKeys.get(index)?.[nth - 1];
      endsOnKey[key] = (endsOnKey[key] ?? 0) + 1;
      watch.completed(index, key, (callsOnKey[key] ?? 0) - (endedBefore ?? 0));
    }
    if (keys.length > 1) endedBeforeOnFurtherKeys.delete(index);
  }

  countCallsUntil(Infinity);
  return maxOpen;
}

/** Returns a function that gives the keys of an operation as small numbers. Only a transaction has several keys. */
function keyNumbersIn(history: History): (index: number) => readonly number[] {
  const numbers = new Map(history.keys.map((key, number) => [canonical(key), number]));
  const singleKeyLists = history.keys.map((_, number) => [number]);
  const hasTransactions = history.hasFunction(transactionFunction);
  return (index) => {
    const operation = hasTransactions ? history.at(index) : undefined;
    if (operation === undefined) return singleKeyLists[history.keyNumber(index)] ?? [];
    return keysOf(operation).map((key) => numbers.getOrInsertComputed(canonical(key), () => numbers.size));
  };
}
