// Judges a register with distinct written values without a search. It takes O(n log n) for any number of clients and
// indeterminate operations.
//
// Gibbons and Korach ("Testing Shared Memories", 1997) showed that if a value is written once, its write and its reads
// are contiguous in every linearization. This engine extends the idea to indeterminate operations, and to cas:
//
// 1. writers.ts finds the write of each value, and the indeterminate writes that must have happened.
// 2. chains.ts joins a write, its reads, the cas that replaced its value, and so on, into a "chain".
// 3. zones.ts orders the chains by real time.
// 4. failed-comparisons.ts inserts the refused cas that do not report the value that they found.
//
// The engine answers "not-applicable" to any history that it cannot decide, and never guesses.
import type { Budget } from "../../common/budget.js";
import { notKind, type RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import type { NoSearchAnswer } from "./answer.js";
import { buildChains, type Chains } from "./chains.js";
import { placeFailedComparisons } from "./failed-comparisons.js";
import { orderOf } from "./order.js";
import { findWriters } from "./writers.js";
import { orderChains } from "./zones.js";

export type { Conflict, NoSearchAnswer } from "./answer.js";

/**
 * Judges the columns of a register (../register/columns.ts). The order that it returns is in scratch memory, and so is
 * valid only while `scratch` is. Throws BudgetExhausted.
 */
export function judgeWithoutSearch(unsorted: RegisterColumns, scratch: Scratch, budget?: Budget): NoSearchAnswer {
  const columns = inOrderOfCall(unsorted, scratch);
  budget?.poll();
  const writers = findWriters(columns, scratch);
  // Each step returns either its result, or the engine's final answer, which has the field `kind`.
  if ("kind" in writers) return writers;

  budget?.poll();
  const chains = buildChains(columns, writers, scratch);
  if ("kind" in chains) return chains;

  budget?.poll();
  const order = orderChains(columns, chains, writers.evidence, scratch);
  if (!(order instanceof Int32Array)) return order;
  let rows = concatenate(chains, order, scratch);

  if (columns.kind.includes(notKind)) {
    budget?.poll();
    const withFailed = placeFailedComparisons(columns, writers, chains, rows, scratch);
    if (!(withFailed instanceof Int32Array)) return withFailed;
    rows = withFailed;
  }

  for (let index = 0; index < rows.length; index++) rows[index] = columns.position[rows[index] ?? 0] ?? 0;
  return { kind: "linearizable", order: rows };
}

/** The rows of all chains, with the chains in this order. */
function concatenate({ members, start, count }: Chains, order: Int32Array, scratch: Scratch): Int32Array {
  const rows = scratch.int32(start[count] ?? 0);
  let to = 0;
  for (let rank = 0; rank < count; rank++) {
    const chain = order[rank] ?? 0;
    const end = start[chain + 1] ?? 0;
    for (let index = start[chain] ?? 0; index < end; index++) rows[to++] = members[index] ?? 0;
  }
  return rows;
}

/** Sorts the rows by call, which the later steps rely on. A recorded history is sorted already. */
function inOrderOfCall(columns: RegisterColumns, scratch: Scratch): RegisterColumns {
  const { count, call } = columns;
  let sorted = 1;
  while (sorted < count && (call[sorted - 1] ?? 0) <= (call[sorted] ?? 0)) sorted += 1;
  if (sorted >= count) return columns;

  const order = orderOf(call, scratch);
  return {
    count,
    values: columns.values,
    position: order.map((row) => columns.position[row] ?? 0),
    kind: Uint8Array.from(order, (row) => columns.kind[row] ?? 0),
    value: order.map((row) => columns.value[row] ?? 0),
    expected: order.map((row) => columns.expected[row] ?? 0),
    call: Float64Array.from(order, (row) => columns.call[row] ?? 0),
    return: Float64Array.from(order, (row) => columns.return[row] ?? 0),
  };
}
