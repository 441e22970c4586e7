// Finds short cycles of a given shape (see levels.ts) in the graph of dependencies.
//
// Any cycle proves an anomaly, but a short one is easier to understand. So the search starts a breadth-first search
// at one transaction after another, beginning with the smallest strongly connected component. Once it has a cycle,
// it goes on for a fixed amount of work, and not of time, so that every machine reports the same cycles.
import { Budget, withinBudget } from "../../../../checker/index.js";
import type { Edge } from "./engine.js";
import { emptyColumn } from "./facts.js";
import {
  allKinds,
  componentsOf,
  kinds,
  kindsOf,
  topologicalOrder,
  positionsIn,
  splitGraph,
  type Components,
  type Graph,
} from "./graph.js";
import type { CycleShape, Precedence } from "./levels.js";
import { PathFinder, type Hop, type PathRule } from "./paths.js";

/** The search collects this many cycles of any length. After that, it looks only for one shorter than all so far. */
const cyclesOfAnyLength = 12;
/** The number of vertices that the search may still visit after it has found its first cycle. */
const furtherWork = 100_000;

/** Where cycles may begin, and which vertices a cycle from `start` may pass. */
interface Region {
  readonly isStart: (transaction: number) => boolean;
  /** `isAfterRw` says that the shape forbids an rw edge as the path's next edge; see paths.ts. */
  readonly admits: (start: number, vertex: number, isAfterRw: boolean) => boolean;
}

/**
 * A budget without limits on time and memory. It ends after `configurations` units of work, such as visited vertices.
 */
export function workBudget(configurations: number): Budget {
  const zero = (): number => 0;
  return new Budget({ configurations }, zero, zero);
}

/** Finds the cycles of one graph, and caches them. */
export class CycleFinder {
  /** The cached components, by the mask of the kinds of edges that count (see `kinds`). */
  readonly #components = new Map<number, Components>();
  /** The cached cycles, by shape and precedence. */
  readonly #found = new Map<string, readonly Hop[][]>();
  #paths: PathFinder | null = null;

  /**
   * The vertices from `firstRwHelper` on are the "helpers" to which rw edges lead. A helper stands for no transaction,
   * and only saves edges (see graph.ts).
   */
  constructor(
    private readonly graph: Graph,
    private readonly firstRwHelper: number,
  ) {}

  /**
   * Returns some cycles of the shape, with the edges of session order and real time that `precedence` allows.
   * An empty list means that there is none, with one exception: the search for G-single needs a graph without G1c
   * cycles, and finds nothing in any other. `budget` limits the search for the first cycle, which takes more than
   * linear time only for G-single.
   */
  find(shape: CycleShape, precedence: Precedence, budget: Budget): readonly Hop[][] {
    return this.#found.getOrInsertComputed(`${shape} ${precedence}`, () =>
      this.#search(shape, kindsOf(shape, precedence), budget),
    );
  }

  /** The strongly connected components of the edges whose kinds are in `mask`. */
  components(mask: number): Components {
    return this.#components.getOrInsertComputed(mask, () =>
      componentsOf(this.graph, mask, mask === allKinds ? undefined : this.components(allKinds)),
    );
  }

  #search(shape: CycleShape, mask: number, budget: Budget): Hop[][] {
    const { componentOf, sizes } = this.components(mask);
    if (sizes.length === 0) return [];

    const region = this.#regionOf(shape, mask);
    const starts: number[] = [];
    for (let start = 0; start < this.graph.firstHelper; start++)
      if (componentOf[start] !== -1 && region.isStart(start)) starts.push(start);
    starts.sort((one, other) => (sizes[componentOf[one] ?? 0] ?? 0) - (sizes[componentOf[other] ?? 0] ?? 0));

    this.#paths ??= new PathFinder(this.graph);
    const paths = this.#paths;
    const furtherBudget = workBudget(furtherWork);
    const cycles: Hop[][] = [];
    let shortest = Infinity;

    for (const start of starts) {
      const maxHops = cycles.length < cyclesOfAnyLength ? Infinity : shortest - 1;
      if (maxHops < 2 || furtherBudget.spent > furtherWork) break;

      const rule: PathRule = {
        shape,
        mask,
        admits: (vertex, isAfterRw) =>
          componentOf[vertex] === componentOf[start] && region.admits(start, vertex, isAfterRw),
      };
      const walk =
        cycles.length === 0
          ? paths.find(start, start, rule, budget)
          : withinBudget(() => paths.find(start, start, rule, furtherBudget, maxHops));
      if (walk === null) continue;

      const cycle = joinSessions(firstLoopOf(walk), kinds.process);
      cycles.push(cycle);
      shortest = Math.min(shortest, cycle.length);
    }
    return cycles;
  }

  /** Narrows the search to the part of the graph in which a cycle of this shape can lie. */
  #regionOf(shape: CycleShape, mask: number): Region {
    if (shape === "G-single") return regionOfSingles(this.graph, mask);
    if (shape !== "G-nonadjacent") return { isStart: () => true, admits: () => true };

    // The split graph has two vertices for each transaction t: its snapshot 2t, and its commit. A transaction lies on a
    // G-nonadjacent cycle only if its snapshot lies on a cycle of that graph.
    const { componentOf } = componentsOf(splitGraph(this.graph, mask, this.firstRwHelper));
    return { isStart: (transaction) => componentOf[2 * transaction] !== -1, admits: () => true };
  }
}

/**
 * The region for cycles with a single rw edge. The graph is sorted topologically without its rw edges. The one rw edge
 * of a cycle must then point backwards, from a reader to a writer, and the rest of the cycle lies between the two. So
 * a search starts only at such a writer, and goes no further than its last reader.
 */
function regionOfSingles(graph: Graph, mask: number): Region {
  const { firstHelper, vertexCount, firstEdge, nextEdge, target, kind } = graph;
  const order = topologicalOrder(graph, mask & ~kinds.rw);
  if (order === null) return { isStart: () => false, admits: () => false };
  const position = positionsIn(order);

  // By vertex: the latest position of a transaction that has an rw edge to it, directly or through helpers.
  const lastReader = emptyColumn(vertexCount);
  for (let from = 0; from < vertexCount; from++) {
    const reader = (from < firstHelper ? position[from] : lastReader[from]) ?? -1;
    for (let edge = firstEdge[from] ?? -1; edge >= 0; edge = nextEdge[edge] ?? -1) {
      const to = target[edge] ?? 0;
      if (kind[edge] === kinds.rw || from >= firstHelper) lastReader[to] = Math.max(lastReader[to] ?? -1, reader);
    }
  }

  return {
    isStart: (writer) => (lastReader[writer] ?? -1) > (position[writer] ?? 0),
    admits: (writer, vertex, isAfterRw) =>
      isAfterRw ? vertex >= firstHelper : (position[vertex] ?? 0) <= (lastReader[writer] ?? -1),
  };
}

/**
 * Returns the first simple cycle within a closed walk. The search for G-nonadjacent may return a walk that passes a
 * transaction twice, because the detour keeps two rw edges apart. That detour is a cycle itself, and is returned.
 */
function firstLoopOf(walk: readonly Hop[]): readonly Hop[] {
  const hopLeaving = new Map<number, number>();
  for (const [index, { from, to }] of walk.entries()) {
    hopLeaving.set(from, index);
    if (hopLeaving.has(to)) return walk.slice(hopLeaving.get(to), index + 1);
  }
  return walk;
}

/**
 * Replaces consecutive edges of session order in a cycle by one edge. `process` is the `kind` that such edges have,
 * which differs between a `Hop` and an `Edge`.
 */
export function joinSessions<Link extends { readonly to: number; readonly kind: unknown }>(
  cycle: readonly Link[],
  process: Link["kind"],
): Link[] {
  const joined: Link[] = [];
  const first = cycle.findIndex(({ kind }) => kind !== process);
  for (const link of rotated(cycle, first)) {
    const last = joined.at(-1);
    if (last !== undefined && last.kind === process && link.kind === process)
      joined[joined.length - 1] = { ...last, to: link.to };
    else joined.push(link);
  }
  return joined;
}

/** The same cycle, beginning with the edge at the index `first`. */
export function rotated<Link>(cycle: readonly Link[], first: number): Link[] {
  return [...cycle.slice(first), ...cycle.slice(0, first)];
}

/** The narrowest of `cycleShapes` that includes this cycle. */
export function shapeOf(edges: readonly Edge[]): CycleShape {
  const rwCount = edges.filter(({ kind }) => kind === "rw").length;
  if (rwCount === 0) return edges.some(({ kind }) => kind === "wr") ? "G1c" : "G0";
  if (rwCount === 1) return "G-single";
  return edges.some(({ kind }, index) => kind === "rw" && edges.at(index - 1)?.kind === "rw")
    ? "G2-item"
    : "G-nonadjacent";
}
