// The engine for registers without version numbers. A read of a register shows only its latest value, so the history
// does not tell in which order the writes of a key took effect. A level holds if some such order satisfies it.
import type { Budget, IsolationLevel } from "../../../../checker/index.js";
import type { Engine } from "../common/engine.js";
import type { Facts } from "../common/facts.js";
import { levelRules, needsSearch, precedences } from "../common/levels.js";
import { accessesOf, type Requirement } from "./accesses.js";
import { cycleOfCore } from "./core.js";
import { decide } from "./decide.js";
import type { Decision } from "./proof-graph.js";

export function registerEngine(facts: Facts): Engine {
  const accesses = accessesOf(facts);
  const searched = new Map<string, Decision>();

  /**
   * Decides a requirement that needs a search. A stricter requirement is tried first, because an order that meets the
   * stricter one meets this one too. For parallel snapshot isolation, the stricter one is snapshot isolation. Otherwise
   * it is the same requirement with session order or real time added. A stricter requirement leaves fewer orders to
   * try, and most databases respect session order and real time anyway.
   */
  const search = ({ forbids, precedence }: Requirement, budget: Budget): Decision =>
    searched.getOrInsertComputed(`${forbids} ${precedence}`, () => {
      const stricter = precedences[precedences.indexOf(precedence) + 1];
      if (forbids === "G-single") {
        const snapshots = search({ forbids: "G-nonadjacent", precedence }, budget);
        if (snapshots.holds === true) return { holds: true, order: snapshots.order && commitsIn(snapshots.order) };
      } else if (stricter === "process" || (stricter === "realtime" && facts.history.time !== "none")) {
        const decision = search({ forbids, precedence: stricter }, budget);
        if (decision.holds === true) return decision;
      }
      return decide(accesses, { forbids, precedence }, budget.part({}));
    });

  const decideLevel = (level: IsolationLevel, budget: Budget): Decision => {
    const rule = levelRules[level];
    return needsSearch(rule) ? search(rule, budget) : decide(accesses, rule, budget);
  };

  return (level, budget) => {
    const decision = decideLevel(level, budget);
    return decision.holds === false
      ? { holds: false, cycles: () => cycleOfCore(accesses, level, decision.core()) }
      : decision;
  };
}

/** In an order for snapshot isolation, each transaction appears twice. Keeps the second appearance: its commit. */
function commitsIn(order: Int32Array): Int32Array {
  const running = new Set<number>();
  return order.filter((transaction) => {
    if (running.delete(transaction)) return true;
    running.add(transaction);
    return false;
  });
}
