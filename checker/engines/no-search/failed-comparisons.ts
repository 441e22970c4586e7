// Places failed cas that report no observed value. Such an F(e) says that the value was not e at
// some moment of its interval. It only adds a constraint, so it goes into a gap of the
// linearization of all other operations.
import { countWhile } from "../../../common/index.js";
import { casKind, notKind, writeKind, type RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { violation, type NoSearchAnswer } from "./answer.js";
import type { Chains } from "./chains.js";
import { orderOf } from "./order.js";
import { hasHappened, type Writers } from "./writers.js";

/**
 * Inserts every F into `rows`, the linearization of the other operations.
 * Returns "not-applicable" if an F does not fit, but might with another order of the chains or with
 * a dropped unknown write.
 */
export function placeFailedComparisons(
  columns: RegisterColumns,
  writers: Writers,
  chains: Chains,
  rows: Int32Array,
  scratch: Scratch,
): Int32Array | NoSearchAnswer {
  const failed = failedComparisonsOf(columns);
  const conflict = findCovered(columns, writers, chains, failed, scratch);
  if (conflict !== null) return conflict;
  const gaps = chooseGaps(columns, failed, rows, scratch);
  return gaps === null
    ? { kind: "not-applicable", reason: "a failed cas fits nowhere into the first linearization found" }
    : merge(rows, failed, gaps, scratch);
}

function failedComparisonsOf({ count, kind }: RegisterColumns): Int32Array {
  const failed: number[] = [];
  for (let row = 0; row < count; row++) if (kind[row] === notKind) failed.push(row);
  return Int32Array.from(failed);
}

function describePlaces(columns: RegisterColumns, { members, start, count }: Chains, scratch: Scratch) {
  const placed = start[count] ?? 0;
  /** By row; -1 for what is in no chain. */
  const placeOf = scratch.int32(columns.count).fill(-1);
  const chainOf = scratch.int32(placed);
  /** Per chain: the row with the least return from here on, and the greatest call up to here. */
  const returnsFrom = scratch.int32(placed);
  const callsUpTo = scratch.int32(placed);
  for (let chain = 0; chain < count; chain++) {
    const from = start[chain] ?? 0;
    const end = start[chain + 1] ?? 0;
    for (let place = from, best = -1; place < end; place++) {
      const row = members[place] ?? 0;
      placeOf[row] = place;
      chainOf[place] = chain;
      if (best === -1 || (columns.call[row] ?? 0) > (columns.call[best] ?? 0)) best = row;
      callsUpTo[place] = best;
    }
    for (let place = end - 1, best = -1; place >= from; place--) {
      const row = members[place] ?? 0;
      if (best === -1 || (columns.return[row] ?? 0) < (columns.return[best] ?? 0)) best = row;
      returnsFrom[place] = best;
    }
  }
  return { placeOf, chainOf, returnsFrom, callsUpTo };
}

/** Finds an F(e) whose value e is certainly current during its whole interval. */
function findCovered(
  columns: RegisterColumns,
  { writer, next, evidence }: Writers,
  chains: Chains,
  failed: Int32Array,
  scratch: Scratch,
): NoSearchAnswer | null {
  const { placeOf, chainOf, returnsFrom, callsUpTo } = describePlaces(columns, chains, scratch);
  for (const not of failed) {
    const value = columns.value[not] ?? 0;
    const by = writer[value] ?? -1;
    if (value !== 0 && (by === -1 || !hasHappened(columns, evidence, by))) continue;
    // The virtual write has no place, and chain 0 is its own.
    const first = placeOf[by] ?? -1;
    const chain = chainOf[first] ?? 0;
    const leaving = next[value] ?? -1;
    const last = leaving === -1 ? (chains.start[chain + 1] ?? 0) - 1 : (placeOf[leaving] ?? -1);
    // The initial chain has only the virtual write, so its value may have been replaced at once.
    if (last < 0) continue;
    const begun = returnsFrom[first] ?? -1;
    const ended = callsUpTo[last] ?? -1;
    const isBegun = begun === -1 || (columns.return[begun] ?? 0) < (columns.call[not] ?? 0);
    if (isBegun && (columns.return[not] ?? 0) < (columns.call[ended] ?? 0))
      return violation(columns, evidence, "not", [begun, ended, not]);
  }
  return null;
}

/**
 * Chooses a gap for each F, in order of call. Gap `g` is before `rows[g]`.
 * An F takes the earliest gap in its interval that has another value and is not before the gap of a
 * returned F. Returns null if an F has no such gap.
 */
function chooseGaps(
  columns: RegisterColumns,
  failed: Int32Array,
  rows: Int32Array,
  scratch: Scratch,
): Int32Array | null {
  const gaps = describeGaps(columns, rows, scratch);
  const returns = Float64Array.from(failed, (row) => columns.return[row] ?? 0);
  const byReturn = orderOf(returns, scratch);
  const chosen = scratch.int32(failed.length);
  let returned = 0;
  let earliest = 0;
  for (let at = 0; at < failed.length; at++) {
    const row = failed[at] ?? 0;
    const call = columns.call[row] ?? 0;
    for (; returned < failed.length; returned++) {
      // It was called before it returned, hence before this one: its gap is chosen.
      const other = byReturn[returned] ?? 0;
      if ((returns[other] ?? 0) >= call) break;
      earliest = Math.max(earliest, chosen[other] ?? 0);
    }
    const first = countWhile(rows.length, (place) => (gaps.minReturn[place] ?? 0) < call);
    let gap = Math.max(earliest, first);
    if (gaps.value[gap] === columns.value[row]) gap = gaps.nextValue[gap] ?? 0;
    if (gap > rows.length || (gaps.greatestCall[gap] ?? 0) > (columns.return[row] ?? 0)) return null;
    chosen[at] = gap;
  }
  return chosen;
}

function describeGaps(columns: RegisterColumns, rows: Int32Array, scratch: Scratch) {
  const count = rows.length;
  /** By gap: the greatest earlier call and least later return (both ascending), and the value. */
  const greatestCall = scratch.float64(count + 1);
  const minReturn = scratch.float64(count + 1);
  const value = scratch.int32(count + 1);
  /** The next gap with another value, or one past the last gap. */
  const nextValue = scratch.int32(count + 1);
  greatestCall[0] = -Infinity;
  value[0] = 0;
  for (let gap = 1; gap <= count; gap++) {
    const row = rows[gap - 1] ?? 0;
    greatestCall[gap] = Math.max(greatestCall[gap - 1] ?? 0, columns.call[row] ?? 0);
    const isWrite = columns.kind[row] === writeKind || columns.kind[row] === casKind;
    value[gap] = (isWrite ? columns.value[row] : value[gap - 1]) ?? 0;
  }
  minReturn[count] = Infinity;
  nextValue[count] = count + 1;
  for (let gap = count - 1; gap >= 0; gap--) {
    minReturn[gap] = Math.min(minReturn[gap + 1] ?? 0, columns.return[rows[gap] ?? 0] ?? 0);
    nextValue[gap] = value[gap] === value[gap + 1] ? (nextValue[gap + 1] ?? 0) : gap + 1;
  }
  return { greatestCall, minReturn, value, nextValue };
}

/** Merges the F into their gaps, in order of call within a gap. */
function merge(rows: Int32Array, failed: Int32Array, gaps: Int32Array, scratch: Scratch): Int32Array {
  const byGap = orderOf(Float64Array.from(gaps), scratch);
  const merged = scratch.int32(rows.length + failed.length);
  let to = 0;
  let at = 0;
  for (let gap = 0; gap <= rows.length; gap++) {
    for (; at < byGap.length && gaps[byGap[at] ?? 0] === gap; at++) merged[to++] = failed[byGap[at] ?? 0] ?? 0;
    if (gap < rows.length) merged[to++] = rows[gap] ?? 0;
  }
  return merged;
}
