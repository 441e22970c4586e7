// Sorts the calls and returns of one key, for the two passes that run before a search: overwritten.ts and greedy.ts.
// A "row" is one operation, given by its index in the columns (columns.ts).
import type { Scratch } from "../../common/scratch.js";
import { sortByTime } from "../../common/sort-by-time.js";
import type { RegisterColumns } from "./columns.js";

export interface Timeline {
  /** All rows, in order of call. */
  readonly calls: Int32Array;
  /** The rows that returned, in order of return. Only the first `answered` entries count. */
  readonly ends: Int32Array;
  /** The number of rows that returned, that is, are not indeterminate. */
  readonly answered: number;
}

/** The arrays of the result are allocated in `scratch`. */
export function timelineOf({ count, call, return: returns }: RegisterColumns, scratch: Scratch): Timeline {
  const calls = scratch.int32(count);
  const ends = scratch.int32(count);
  let answered = 0;
  for (let row = 0; row < count; row++) {
    calls[row] = row;
    if (returns[row] !== Infinity) ends[answered++] = row;
  }

  sortByTime(calls, call);
  sortByTime(ends, returns, 0, answered);
  return { calls, ends, answered };
}
