// Decides whether the writes of each register (its versions) have some order that meets the requirement of a level.
//
// The levels up to causal consistency need no search (weak-levels.ts). The stronger ones do: serializability is
// NP-complete (Papadimitriou, 1979). To keep that search small, the versions are grouped into "chains", runs whose
// order is known (chains.ts). The orders of chains that have no alternative are derived first (forced-orders.ts), and
// search.ts tries the rest.
import { plural } from "../../../../common/index.js";
import { BudgetExhausted, type Budget } from "../../../../checker/index.js";
import { emptyColumn } from "../common/facts.js";
import { needsSearch } from "../common/levels.js";
import type { Accesses, Requirement } from "./accesses.js";
import { Chains } from "./chains.js";
import { ForcedOrders } from "./forced-orders.js";
import type { Decision } from "./proof-graph.js";
import { ParallelSchedule, Schedule } from "./schedule.js";
import { Search } from "./search.js";
import { decideWeakLevel } from "./weak-levels.js";

/**
 * Decides whether some order of the writes meets the requirement, which must not be a session guarantee. If the budget
 * ends during a search, the decision is unknown. A requirement that needs no search throws BudgetExhausted instead.
 */
export function decide(accesses: Accesses, requirement: Requirement, budget: Budget): Decision {
  if (!needsSearch(requirement)) return decideWeakLevel(accesses, requirement, budget);

  const chains = new Chains(accesses, requirement);
  const forced = new ForcedOrders(chains);
  try {
    const order = forced.derive(budget);
    if (order === null) return chains.graph.refutedByCycle();

    const ScheduleOfLevel = requirement.forbids === "G-single" ? ParallelSchedule : Schedule;
    const schedule = new ScheduleOfLevel(chains, order, budget);
    const contradiction = new Search(schedule, budget).run();
    if (contradiction !== null) return chains.graph.refutedBy(() => contradiction);
    return { holds: true, order: transactionsIn(schedule) };
  } catch (error) {
    if (!(error instanceof BudgetExhausted)) throw error;
    const open = `the order of ${plural(forced.openPairs, "pair")} of writes stayed open`;
    return { holds: "unknown", reason: `${open}, and the search gave up (${error.message})` };
  }
}

/** Turns the schedule's order of vertices into an order of the committed transactions. */
function transactionsIn({ chains: { accesses, vertices }, order }: Schedule): Int32Array {
  const owner = emptyColumn(order.length);
  accesses.committed.forEach((isCommitted, transaction) => {
    if (isCommitted !== 1) return;
    owner[vertices.snapshot[transaction] ?? 0] = transaction;
    owner[vertices.commit[transaction] ?? 0] = transaction;
  });
  return order.map((vertex) => owner[vertex] ?? -1).filter((transaction) => transaction >= 0);
}
