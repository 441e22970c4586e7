// Orders the chains. X must come before Y if an operation of X returned before an operation of Y
// was called. If this relation has any cycle, it has a cycle of two chains. One pass in order of
// zones finds it. See the forward and backward zones of Gibbons and Korach ("Testing Shared
// Memories", 1997).
import type { RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { violation, type NoSearchAnswer } from "./answer.js";
import { callOf, returnOf, type Chains } from "./chains.js";
import { orderOf } from "./order.js";

/** The chains in an order that time allows: a linearization. */
export function orderChains(
  columns: RegisterColumns,
  chains: Chains,
  evidence: ReadonlyMap<number, number>,
  scratch: Scratch,
): Int32Array | NoSearchAnswer {
  const order = byZone(columns, chains, scratch);
  const { minReturnRow, greatestCallRow } = chains;
  let latest = -Infinity;
  let latestChain = 0;
  for (let place = 0; place < order.length; place++) {
    const chain = order[place] ?? 0;
    const min = returnOf(columns, minReturnRow[chain] ?? -1);
    const max = callOf(columns, greatestCallRow[chain] ?? -1);
    if (min < latest) {
      const rows = [latestChain, chain].flatMap((one) => [minReturnRow[one] ?? -1, greatestCallRow[one] ?? -1]);
      return violation(columns, evidence, "zones", rows);
    }
    // A backward zone sets no effective bound: later chains return after its greatest call.
    if (max > latest) {
      latest = max;
      latestChain = chain;
    }
  }
  return order;
}

/**
 * Sorts the chains by the earlier end of their zones, with the initial chain first.
 * Backward zones, whose operations all overlap, win ties.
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
    const min = returnOf(columns, minReturnRow[chain] ?? -1);
    const max = callOf(columns, greatestCallRow[chain] ?? -1);
    // The sort is stable: among equal keys the backward zones, which stand in front, stay there.
    const at = min >= max ? front++ : --back;
    keys[at] = Math.min(min, max);
    chains[at] = chain;
  }
  const order = scratch.int32(count);
  order[0] = 0;
  const sorted = orderOf(keys, scratch);
  for (let place = 1; place < count; place++) order[place] = chains[sorted[place - 1] ?? 0] ?? 0;
  return order;
}
