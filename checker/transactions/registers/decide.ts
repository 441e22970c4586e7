// Decides whether some order of versions meets a requirement. From parallel snapshot isolation up, that
// takes a search: serializability is NP-complete (Papadimitriou, 1979).
import { plural } from "../../../common/index.js";
import { BudgetExhausted, type Budget } from "../../common/budget.js";
import { emptyColumn } from "../common/facts.js";
import { needsSearch } from "../common/levels.js";
import type { Accesses, Requirement } from "./accesses.js";
import { Chains } from "./chains.js";
import { ForcedOrders } from "./forced-orders.js";
import type { Decision } from "./proof-graph.js";
import { ParallelSchedule, Schedule } from "./schedule.js";
import { Search } from "./search.js";
import { decideWeakLevel } from "./weak-levels.js";

/** Not for session guarantees. Only a requirement that needs no search may throw BudgetExhausted. */
export function decide(accesses: Accesses, requirement: Requirement, budget: Budget): Decision {
  if (!needsSearch(requirement)) return decideWeakLevel(accesses, requirement, budget);
  const chains = new Chains(accesses, requirement);
  const forced = new ForcedOrders(chains);
  try {
    const order = forced.derive(budget);
    if (order === null) return chains.graph.refutedByCycle();
    const schedule = new (requirement.forbids === "G-single" ? ParallelSchedule : Schedule)(chains, order, budget);
    const contradiction = new Search(schedule, budget).run();
    if (contradiction !== null) return chains.graph.refutedBy(() => contradiction);
    return { holds: true, order: transactionsIn(schedule) };
  } catch (error) {
    if (!(error instanceof BudgetExhausted)) throw error;
    const open = `the order of ${plural(forced.openPairs, "pair")} of writes stayed open`;
    return { holds: "unknown", reason: `${open}, and the search gave up (${error.message})` };
  }
}

function transactionsIn({ chains: { accesses, vertices }, order }: Schedule): Int32Array {
  const owner = emptyColumn(order.length);
  accesses.committed.forEach((isCommitted, transaction) => {
    if (isCommitted === 1)
      owner[vertices.snapshot[transaction] ?? 0] = owner[vertices.commit[transaction] ?? 0] = transaction;
  });
  return order.map((vertex) => owner[vertex] ?? -1).filter((transaction) => transaction >= 0);
}
