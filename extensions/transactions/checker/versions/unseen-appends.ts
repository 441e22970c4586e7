// Orders the unseen appends: those that committed, but that no read shows.
//
// Under the snapshot levels, one of two writers of a key commits before the other begins. No read tells which of two
// unseen appends came first, so a backtracking search chooses an order for each pair. If both orders of a pair close a
// forbidden cycle, the search returns to the latest choice that has a part in those cycles. That is conflict-directed
// backjumping (Prosser, "Hybrid Algorithms for the Constraint Satisfaction Problem", 1993).
import type { Budget } from "../../../../checker/index.js";
import { edgeOfSteps, type Answer, type Edge } from "../common/engine.js";
import {
  allKinds,
  componentsOf,
  kinds,
  moveToEnd,
  topologicalOrder,
  positionsIn,
  type Graph,
} from "../common/graph.js";
import { PathFinder, type Hop } from "../common/paths.js";
import { edgeOf, withProof } from "./dependencies.js";
import type { Versions } from "./versions.js";

/**
 * The part of the search that differs between levels. A pair of appends is given as a ww edge, whose direction is the
 * order to try first.
 */
interface Problem {
  readonly graph: Graph;
  /** Returns a pair that still needs an order. `choices` is the number of choices so far. */
  nextPair(choices: number): Edge | undefined;
  /** Adds one edge to the graph, or returns the path that would make it a forbidden cycle. */
  add(pair: Edge): readonly Hop[] | null;
  remove(pair: Edge): void;
  /** The order of the vertices that results once all pairs are ordered. */
  order(): Int32Array | null;
}

/** Why an order of a pair is impossible. */
interface DeadEnd {
  /** The indices of the earlier choices that lead to the dead end. */
  readonly causes: Set<number>;
  /** The steps that prove it. */
  readonly steps: ReadonlySet<number>;
  /**
   * The longest of the cycles that the dead end closes, for the explanation. The shorter ones tend to rule out only
   * orders that are plainly impossible, and so say less about the anomaly.
   */
  readonly edges: readonly Edge[];
}

/** An order that the search has chosen for two appends. */
interface Choice {
  readonly pair: Edge;
  /** Why the opposite order fails, if it was tried. */
  readonly opposite: DeadEnd | null;
}

/** Searches for an order of all pairs that closes no forbidden cycle. Leaves the graph as it was. */
function solve(versions: Versions, problem: Problem, budget: Budget): Answer {
  const firstChosenEdge = problem.graph.edgeCount;
  const choices: Choice[] = [];
  const undoFrom = (position: number): void => {
    for (const { pair } of choices.splice(position).reverse()) problem.remove(pair);
  };
  // The edges from `firstChosenEdge` on are those of `choices`, in the same order.
  const deadEndOf = (pair: Edge, path: readonly Hop[]): DeadEnd => {
    const edges = [pair, ...path.map((hop) => choices[hop.edge - firstChosenEdge]?.pair ?? edgeOf(versions, hop))];
    const steps = [
      ...edges.flatMap(({ fromStep, toStep }) => (fromStep < 0 ? [] : [fromStep, toStep])),
      ...withProof(versions, edges).support,
    ];
    return {
      causes: new Set(path.map(({ edge }) => edge - firstChosenEdge).filter((index) => index >= 0)),
      steps: new Set(steps),
      edges,
    };
  };

  try {
    for (let pair = problem.nextPair(0); pair !== undefined; pair = problem.nextPair(choices.length)) {
      let choice: Choice = { pair, opposite: null };
      for (let path = problem.add(choice.pair); path !== null; path = problem.add(choice.pair)) {
        let deadEnd = deadEndOf(choice.pair, path);
        // While both orders of a pair have failed, jump back to the latest choice that is a cause.
        while (choice.opposite !== null) {
          deadEnd = joinDeadEnds(choice.opposite, deadEnd);
          const { causes, steps, edges } = deadEnd;
          const latest = Math.max(-1, ...causes);
          const cause = choices[latest];
          if (cause === undefined)
            return { holds: false, cycles: () => [{ edges, support: [...steps], assumesOrder: true }] };
          causes.delete(latest);
          undoFrom(latest);
          choice = cause;
        }
        budget.spend(deadEnd.steps.size);
        choice = {
          pair: edgeOfSteps(versions.facts, "ww", choice.pair.toStep, choice.pair.fromStep),
          opposite: deadEnd,
        };
      }
      choices.push(choice);
    }
    return { holds: true, order: problem.order() };
  } finally {
    undoFrom(0);
  }
}

function joinDeadEnds(first: DeadEnd, second: DeadEnd): DeadEnd {
  return {
    causes: new Set([...first.causes, ...second.causes]),
    steps: new Set([...first.steps, ...second.steps]),
    edges: second.edges.length > first.edges.length ? second.edges : first.edges,
  };
}

/** The unseen appends of each key that has several. */
function unseenAppendsByKey({ writes, firstWrite, firstUnseen }: Versions): number[][] {
  const rivals: number[][] = [];
  for (const [key, first] of firstUnseen.entries())
    if ((firstWrite[key + 1] ?? 0) - first > 1) rivals.push([...writes.subarray(first, firstWrite[key + 1])]);
  return rivals;
}

/**
 * Orders the unseen appends for snapshot isolation. `graph` is the result of `splitGraph`, in which transaction t has
 * its snapshot at the vertex 2t and its commit at 2t + 1. `order` is a topological order of it, which is changed until
 * no two writers of a key overlap. To make room for a new edge, only the vertices between its ends are moved
 * (Marchetti-Spaccamela, Nanni and Rohnert, 1996).
 */
export function separateWriters(versions: Versions, graph: Graph, order: Int32Array, budget: Budget): Answer {
  const position = positionsIn(order);
  const overlaps = overlapsIn(versions, position, budget);
  const paths = new PathFinder(graph);
  const add = ({ from, to }: Edge): readonly Hop[] | null => {
    const first = position[2 * to] ?? 0;
    const last = position[2 * from + 1] ?? 0;
    const admits = (vertex: number): boolean => (position[vertex] ?? 0) < last;
    const path = paths.find(2 * to, 2 * from + 1, { shape: "G2-item", mask: allKinds, admits }, budget);
    if (path !== null)
      return path
        .filter(({ kind }) => kind !== kinds.continuation)
        .map((hop) => ({ ...hop, from: hop.from >> 1, to: hop.to >> 1 }));

    budget.spend(Math.max(0, last - first) >> 4);
    moveToEnd(order, position, first, last, (vertex) => paths.hasReached(vertex));
    graph.add(2 * from + 1, 2 * to, kinds.ww);
    return null;
  };
  const remove = ({ from }: Edge): void => graph.removeNewest(2 * from + 1);
  return solve(versions, { graph, nextPair: () => overlaps.next().value, add, remove, order: () => order }, budget);
}

/**
 * Yields pairs of unseen appends to one key whose transactions overlap. The caller changes `position` after each pair,
 * which may make others overlap. So the generator passes over all keys again and again, until a pass finds none.
 */
function* overlapsIn(versions: Versions, position: Int32Array, budget: Budget): Generator<Edge, undefined> {
  const rivals = unseenAppendsByKey(versions);
  const snapshotOf = (step: number): number => position[2 * (versions.facts.transactionOf[step] ?? 0)] ?? 0;
  const commitOf = (step: number): number => position[2 * (versions.facts.transactionOf[step] ?? 0) + 1] ?? 0;
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const appends of rivals) {
      appends.sort((one, other) => commitOf(one) - commitOf(other));
      for (let index = 1; index < appends.length; index++) {
        const earlier = appends[index - 1] ?? 0;
        const later = appends[index] ?? 0;
        if (commitOf(earlier) < snapshotOf(later) || commitOf(later) < snapshotOf(earlier)) continue;
        hasChanged = true;
        yield edgeOfSteps(versions.facts, "ww", earlier, later);
      }
    }
    budget.spend(rivals.length);
  }
}

/**
 * Orders the unseen appends for parallel snapshot isolation, without making a cycle with at most one rw edge. Writers
 * in different strongly connected components take the order of their components, which makes no cycle. So only the
 * pairs within one component need a search.
 */
export function orderWriters(versions: Versions, graph: Graph, mask: number, budget: Budget): Answer {
  const { rank } = componentsOf(graph, mask);
  const pairs: Edge[] = [];
  for (const rivals of unseenAppendsByKey(versions)) {
    for (const appends of Map.groupBy(rivals, (step) => rank[versions.facts.transactionOf[step] ?? 0]).values()) {
      for (const [index, later] of appends.entries()) {
        budget.spend(index);
        for (const earlier of appends.slice(0, index)) pairs.push(edgeOfSteps(versions.facts, "ww", earlier, later));
      }
    }
  }

  const paths = new PathFinder(graph);
  const add = ({ from, to }: Edge): readonly Hop[] | null => {
    const admits = (vertex: number): boolean => rank[vertex] === rank[from];
    const path = paths.find(to, from, { shape: "G-single", mask, admits }, budget);
    if (path === null) graph.add(from, to, kinds.ww);
    return path;
  };
  const order = (): Int32Array | null =>
    topologicalOrder(graph, mask & ~kinds.rw)?.sort((one, other) => (rank[other] ?? 0) - (rank[one] ?? 0)) ?? null;
  const remove = ({ from }: Edge): void => graph.removeNewest(from);
  return solve(versions, { graph, nextPair: (choices) => pairs[choices], add, remove, order }, budget);
}
