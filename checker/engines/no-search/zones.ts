// Orders the chains by real time. A chain is a run of operations that is contiguous in every linearization (chains.ts).
// Chain X must come before chain Y if an operation of X returned before an operation of Y was called. If this relation
// has any cycle, it has one of just two chains.
//
// The "zone" of a chain is the interval between its first return and its last call (Gibbons and Korach, "Testing Shared
// Memories", 1997). If the return comes first, the zone is "forward", and the chain must span all of it. Otherwise it
// is "backward": all operations overlap, and the whole chain can happen at one moment. After sorting the chains by
// their zones, one pass either confirms that order or finds two chains that conflict.
import type { RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { violation, type NoSearchAnswer } from "./answer.js";
import { callOf, returnOf, type Chains } from "./chains.js";
import { orderOf } from "./order.js";

/**
 * Returns the chains in an order that real time allows, or the conflict of two chains. `evidence` is
 * `Writers.evidence` (writers.ts).
 */
export function orderChains(
  columns: RegisterColumns,
  chains: Chains,
  evidence: ReadonlyMap<number, number>,
  scratch: Scratch,
): Int32Array | NoSearchAnswer {
  const order = byZone(columns, chains, scratch);
  const { minReturnRow, greatestCallRow } = chains;
  // The latest call in the chains that were passed so far, and the chain that has it.
  let latestCall = -Infinity;
  let latestChain = 0;
  for (let rank = 0; rank < order.length; rank++) {
    const chain = order[rank] ?? 0;
    const firstReturn = returnOf(columns, minReturnRow[chain] ?? -1);
    const lastCall = callOf(columns, greatestCallRow[chain] ?? -1);
    if (firstReturn < latestCall) {
      const rows = [latestChain, chain].flatMap((member) => [
        minReturnRow[member] ?? -1,
        greatestCallRow[member] ?? -1,
      ]);
      return violation(columns, evidence, "zones", rows);
    }

    // A backward zone may raise `latestCall` too, which does no harm: it is sorted by its last call, so no later chain
    // has a return before that.
    if (lastCall > latestCall) {
      latestCall = lastCall;
      latestChain = chain;
    }
  }
  return order;
}

/**
 * Sorts the chains by the earlier end of their zones, with the chain of the initial value first.
 * If a backward zone and a forward zone have the same key, the backward one comes first.
 */
function byZone(
  columns: RegisterColumns,
  { count, minReturnRow, greatestCallRow }: Chains,
  scratch: Scratch,
): Int32Array {
  const keys = scratch.float64(count - 1);
  const chains = scratch.int32(keys.length);
  let front = 0;
  let back = count - 1;
  for (let chain = 1; chain < count; chain++) {
    const firstReturn = returnOf(columns, minReturnRow[chain] ?? -1);
    const lastCall = callOf(columns, greatestCallRow[chain] ?? -1);
    // Backward zones fill the list from the front, and forward zones from the back. The sort is stable, so a backward
    // zone stays before a forward zone with the same key.
    const index = firstReturn >= lastCall ? front++ : --back;
    keys[index] = Math.min(firstReturn, lastCall);
    chains[index] = chain;
  }

  const order = scratch.int32(count);
  order[0] = 0;
  const sorted = orderOf(keys, scratch);
  for (let rank = 1; rank < count; rank++) order[rank] = chains[sorted[rank - 1] ?? 0] ?? 0;
  return order;
}
