// Places the "failed comparisons": the cas that were refused, and do not report the value that they found. This file
// writes F(e), or just F, for such a cas with the expected value e. It says only that the value was not e at some
// moment of its interval. It changes nothing, so the other operations are linearized first, and each F then goes into a
// "gap" between two of them. Rows and value numbers are those of ../register/columns.ts, and chains.ts defines a chain.
import { countWhile } from "../../../common/index.js";
import { casKind, notKind, writeKind, type RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { violation, type NoSearchAnswer } from "./answer.js";
import type { Chains } from "./chains.js";
import { orderOf } from "./order.js";
import { hasHappened, type Writers } from "./writers.js";

/**
 * Inserts every F into `rows`, the linearization of the other operations. Returns a violation if an F cannot fit into
 * any linearization. Returns "not-applicable" if an F does not fit into this one, but might fit with another order of
 * the chains, or with an indeterminate write that `rows` leaves out.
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
    ? {
        kind: "not-applicable",
        reason: "a cas that reported a mismatch has no place in the first order of operations that was tried",
      }
    : merge(rows, failed, gaps, scratch);
}

function failedComparisonsOf({ count, kind }: RegisterColumns): Int32Array {
  const failed: number[] = [];
  for (let row = 0; row < count; row++) if (kind[row] === notKind) failed.push(row);
  return Int32Array.from(failed);
}

/** Builds lookup tables over `members`, which holds the rows of all chains, one chain after the other. */
function indexChains(columns: RegisterColumns, { members, start, count }: Chains, scratch: Scratch) {
  const placed = start[count] ?? 0;
  /** For each row, its index in `members`, or -1 if it is in no chain. */
  const placeOf = scratch.int32(columns.count).fill(-1);
  /** For each index of `members`, its chain. */
  const chainOf = scratch.int32(placed);
  /** For each index, the row that returns first among this member and the later ones of its chain. */
  const returnsFrom = scratch.int32(placed);
  /** For each index, the row that is called last among this member and the earlier ones of its chain. */
  const callsUpTo = scratch.int32(placed);

  for (let chain = 0; chain < count; chain++) {
    const from = start[chain] ?? 0;
    const end = start[chain + 1] ?? 0;
    for (let index = from, best = -1; index < end; index++) {
      const row = members[index] ?? 0;
      placeOf[row] = index;
      chainOf[index] = chain;
      if (best === -1 || (columns.call[row] ?? 0) > (columns.call[best] ?? 0)) best = row;
      callsUpTo[index] = best;
    }
    for (let index = end - 1, best = -1; index >= from; index--) {
      const row = members[index] ?? 0;
      if (best === -1 || (columns.return[row] ?? 0) < (columns.return[best] ?? 0)) best = row;
      returnsFrom[index] = best;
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
  const { placeOf, chainOf, returnsFrom, callsUpTo } = indexChains(columns, chains, scratch);
  for (const failedCas of failed) {
    const value = columns.value[failedCas] ?? 0;
    const writerRow = writer[value] ?? -1;
    if (value !== 0 && (writerRow === -1 || !hasHappened(columns, evidence, writerRow))) continue;

    // The value is current from the member `first` to the member `last`. No row writes the initial value, so for that
    // value `first` is -1, and the chain is 0.
    const first = placeOf[writerRow] ?? -1;
    const chain = chainOf[first] ?? 0;
    const replacingCas = next[value] ?? -1;
    const last = replacingCas === -1 ? (chains.start[chain + 1] ?? 0) - 1 : (placeOf[replacingCas] ?? -1);
    // If chain 0 is empty, nothing shows that the initial value lasted for any time.
    if (last < 0) continue;
    // The value is certainly current from the return of `firstReturning` to the call of `lastCalled`.
    const firstReturning = returnsFrom[first] ?? -1;
    const lastCalled = callsUpTo[last] ?? -1;
    const isBegun = firstReturning === -1 || (columns.return[firstReturning] ?? 0) < (columns.call[failedCas] ?? 0);
    if (isBegun && (columns.return[failedCas] ?? 0) < (columns.call[lastCalled] ?? 0))
      return violation(columns, evidence, "not", [firstReturning, lastCalled, failedCas]);
  }
  return null;
}

/**
 * Chooses a gap for each F, in order of call. Gap `g` is before `rows[g]`. An F(e) takes the earliest gap in its
 * interval at which the value is not e, and which is not before the gap of any F that returned before its call. Returns
 * null if an F has no such gap.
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
  let returnedCount = 0;
  let earliestGap = 0;

  for (let index = 0; index < failed.length; index++) {
    const row = failed[index] ?? 0;
    const call = columns.call[row] ?? 0;
    for (; returnedCount < failed.length; returnedCount++) {
      // An F that returned before this one was called has been handled already, and this one must not precede it.
      const earlier = byReturn[returnedCount] ?? 0;
      if ((returns[earlier] ?? 0) >= call) break;
      earliestGap = Math.max(earliestGap, chosen[earlier] ?? 0);
    }

    const firstGapInInterval = countWhile(rows.length, (index) => (gaps.minReturn[index] ?? 0) < call);
    let gap = Math.max(earliestGap, firstGapInInterval);
    if (gaps.value[gap] === columns.value[row]) gap = gaps.nextValue[gap] ?? 0;
    if (gap > rows.length || (gaps.greatestCall[gap] ?? 0) > (columns.return[row] ?? 0)) return null;
    chosen[index] = gap;
  }
  return chosen;
}

/** Builds lookup tables over the gaps of the linearization `rows`. Gap `g` is before `rows[g]`. */
function describeGaps(columns: RegisterColumns, rows: Int32Array, scratch: Scratch) {
  const count = rows.length;
  /** For each gap, the latest call before it. */
  const greatestCall = scratch.float64(count + 1);
  /** For each gap, the earliest return after it. */
  const minReturn = scratch.float64(count + 1);
  /** For each gap, the register's value there. */
  const value = scratch.int32(count + 1);
  /** For each gap, the next gap with another value, or one past the last gap. */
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

/** Merges each F into its gap. If several share a gap, they stay in order of call. */
function merge(rows: Int32Array, failed: Int32Array, gaps: Int32Array, scratch: Scratch): Int32Array {
  const byGap = orderOf(Float64Array.from(gaps), scratch);
  const merged = scratch.int32(rows.length + failed.length);
  let to = 0;
  let index = 0;
  for (let gap = 0; gap <= rows.length; gap++) {
    for (; index < byGap.length && gaps[byGap[index] ?? 0] === gap; index++)
      merged[to++] = failed[byGap[index] ?? 0] ?? 0;
    if (gap < rows.length) merged[to++] = rows[gap] ?? 0;
  }
  return merged;
}
