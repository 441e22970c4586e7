// The engine for histories that show the order of each key's writes: lists, and registers with version numbers.
// As in Elle, it builds one graph of dependencies, and looks in it for the cycles that each level forbids.
import { withinBudget } from "../../../../checker/index.js";
import { CycleFinder, workBudget } from "../common/cycles.js";
import type { Answer, Cycle, Engine } from "../common/engine.js";
import { kinds, kindsOf, topologicalOrder, splitGraph } from "../common/graph.js";
import { cycleShapes, levelRules, precedences, type CycleShape, type Precedence } from "../common/levels.js";
import { cycleOf, firstRwHelperOf, graphOf } from "./dependencies.js";
import { MissedWrites } from "./missed-writes.js";
import { orderWriters, separateWriters } from "./unseen-appends.js";
import type { Versions } from "./versions.js";

export function versionEngine(versions: Versions): Engine {
  const graph = graphOf(versions);
  const finder = new CycleFinder(graph, firstRwHelperOf(versions));
  const found = new Map<string, readonly Cycle[]>();
  /** The cycles for an explanation. The work is limited to about eight passes over the graph, and a fixed amount. */
  const cyclesOf = (shape: CycleShape, precedence: Precedence): readonly Cycle[] =>
    found.getOrInsertComputed(`${shape} ${precedence}`, () => {
      const cycles = withinBudget(() => finder.find(shape, precedence, workBudget(1e6 + 8 * graph.vertexCount)));
      return (cycles ?? []).map((hops) => cycleOf(versions, hops));
    });
  /** Turns an answer's order of vertices into one of committed transactions. Each transaction has `width` vertices. */
  const withTransactionOrder = (answer: Answer, width: 1 | 2 = 1): Answer =>
    answer.holds === true && answer.order !== null
      ? { holds: true, order: committedIn(answer.order, versions.facts.committed, width) }
      : answer;

  return (level, budget) => {
    const { forbids, precedence, mustSee } = levelRules[level];
    if (forbids === null)
      throw new Error(`the level ${level} needs the checker for sessions, but was given to the checker for versions`);

    const mask = kindsOf(forbids, precedence);
    // A broken level is explained by the cycles of all shapes and precedences that it forbids, the narrowest first.
    const broken: Answer = {
      holds: false,
      cycles: () =>
        upTo(precedences, precedence).flatMap((weaker) =>
          upTo(cycleShapes, forbids).flatMap((shape) => cyclesOf(shape, weaker)),
        ),
    };

    // G-nonadjacent is what snapshot isolation forbids. Appends that no read shows have no order yet, so one must be
    // found; see unseen-appends.ts.
    if (forbids === "G-nonadjacent") {
      const split = splitGraph(graph, mask, firstRwHelperOf(versions));
      const order = topologicalOrder(split);
      return order === null ? broken : withTransactionOrder(separateWriters(versions, split, order, budget), 2);
    }

    // Parallel snapshot isolation (G-single) allows cycles with several rw edges, so its order ignores those edges.
    const order = topologicalOrder(graph, forbids === "G-single" ? mask & ~kinds.rw : mask);
    if (order === null) return broken;
    if (forbids === "G-single")
      return finder.find(forbids, precedence, budget).length > 0
        ? broken
        : withTransactionOrder(orderWriters(versions, graph, mask, budget));

    const missedWrite = mustSee === undefined ? null : new MissedWrites(versions, order, mustSee).find(budget);
    return withTransactionOrder(answerOf(missedWrite, order));
  };
}

/** The level is broken if there is a cycle, and else it holds with this order. */
function answerOf(cycle: Cycle | null, order: Int32Array | null): Answer {
  return cycle === null ? { holds: true, order } : { holds: false, cycles: () => [cycle] };
}

/** The items up to and including `last`. */
function upTo<Item>(items: readonly Item[], last: Item): readonly Item[] {
  return items.slice(0, items.indexOf(last) + 1);
}

/**
 * The committed transactions in an order of vertices. Each transaction has `width` vertices. The array `order` is
 * overwritten.
 */
function committedIn(order: Int32Array, committed: Uint8Array, width: 1 | 2): Int32Array {
  let length = 0;
  for (let index = 0; index < order.length; index++) {
    const transaction = (order[index] ?? 0) >> (width - 1);
    if (transaction < committed.length && committed[transaction] === 1) order[length++] = transaction;
  }
  return order.slice(0, length);
}
