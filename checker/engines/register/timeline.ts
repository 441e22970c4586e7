// Sorts one key's calls and returns, for the passes that run before a search.
import type { Scratch } from "../../common/scratch.js";
import { sortByTime } from "../../common/sort-by-time.js";
import type { RegisterColumns } from "./columns.js";

/** All rows by call, and the returned rows by return. Calls come first on ties. */
export interface Timeline {
  readonly calls: Int32Array;
  readonly ends: Int32Array;
  /** The used length of `ends`. */
  readonly answered: number;
}

/** Its arrays are in the scratch memory. */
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
