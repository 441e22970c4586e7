// Finds shortest paths between transactions by breadth-first search.
//
// Some shapes of cycles limit the rw edges: G-single allows one, and G-nonadjacent none directly after another. So
// the search visits states instead of vertices. The state `2 * vertex` may take an rw edge next, and the state
// `2 * vertex + 1` may not.
import type { Budget } from "../../../../checker/index.js";
import { kinds, type Graph } from "./graph.js";
import type { CycleShape } from "./levels.js";

/**
 * One step of a path, from one transaction to the next. It may pass helper vertices, which stand for no transaction
 * (see graph.ts). `edge` is the number of its first edge in the graph, and `kind` is that edge's bit from `kinds`.
 */
export interface Hop {
  readonly from: number;
  readonly to: number;
  readonly kind: number;
  readonly edge: number;
}

export interface PathRule {
  /** The shape that the path must fit, which limits its rw edges. */
  readonly shape: CycleShape;
  /** The kinds of edges that the path may take. */
  readonly mask: number;
  /** Whether a path may pass this vertex. `isAfterRw` says that it could take no rw edge from there. */
  readonly admits: (vertex: number, isAfterRw: boolean) => boolean;
}

export class PathFinder {
  /** By state: the number of the last search that reached it, and the state and the edge by which it came. */
  readonly #lastSearch: Int32Array;
  readonly #previous: Int32Array;
  readonly #edge: Int32Array;
  #searches = 0;

  constructor(private readonly graph: Graph) {
    this.#lastSearch = new Int32Array(2 * graph.vertexCount);
    this.#previous = new Int32Array(2 * graph.vertexCount);
    this.#edge = new Int32Array(2 * graph.vertexCount);
  }

  /**
   * Finds a path of at most `maxHops` hops, or returns null. Consecutive edges of session order count as one hop for
   * that limit, because an explanation shows them as one.
   */
  find(
    start: number,
    goal: number,
    { shape, mask, admits }: PathRule,
    budget: Budget,
    maxHops = Infinity,
  ): Hop[] | null {
    const { firstHelper, firstEdge, nextEdge, target, kind } = this.graph;
    // After an edge of `forbiddingKind`, no rw edge may follow for as long as the path takes edges of `keepingKinds`.
    const forbiddingKind = shape === "G2-item" ? 0 : kinds.rw;
    const keepingKinds = shape === "G-single" ? mask : kinds.continuation;
    const search = ++this.#searches;
    this.#lastSearch[2 * start] = search;

    let frontier = [2 * start];
    for (let length = 1; length <= maxHops && frontier.length > 0; length++) {
      const nextFrontier: number[] = [];
      for (const state of frontier) {
        const isInSession = length > 1 && kind[this.#edge[state] ?? 0] === kinds.process;
        for (let edge = firstEdge[state >> 1] ?? -1; edge >= 0; edge = nextEdge[edge] ?? -1) {
          const bit = (kind[edge] ?? 0) & mask;
          if (bit === 0 || (bit === kinds.rw && state % 2 === 1)) continue;
          const to = target[edge] ?? 0;
          const isAfterRw = bit === forbiddingKind || (state % 2 === 1 && (bit & keepingKinds) !== 0);
          // If the path is a cycle, its last edge is followed by its first, which may be an rw edge. So for
          // G-nonadjacent, the goal must not be entered by an rw edge.
          if (to === goal && !(isAfterRw && shape === "G-nonadjacent")) return this.#trace(start, state, edge);

          const next = 2 * to + Number(isAfterRw);
          if (this.#lastSearch[next] === search || this.#lastSearch[2 * to] === search || !admits(to, isAfterRw))
            continue;
          this.#lastSearch[next] = search;
          this.#previous[next] = state;
          this.#edge[next] = edge;
          // Passing a helper, or going on in a session, does not make the path longer.
          const isSameHop = to >= firstHelper || (isInSession && bit === kinds.process);
          if (isSameHop) frontier.push(next);
          else nextFrontier.push(next);
        }
      }
      budget.spend(frontier.length);
      frontier = nextFrontier;
    }
    return null;
  }

  /**
   * Whether the last search came to this vertex. Only the state `2 * vertex` is looked at, so that search must have had
   * the shape G2-item, which uses no other states.
   */
  hasReached(vertex: number): boolean {
    return this.#lastSearch[2 * vertex] === this.#searches;
  }

  /** Follows the states back from the goal to the start, and returns the hops in forward order. */
  #trace(start: number, lastState: number, lastEdge: number): Hop[] {
    const { firstHelper, target, kind } = this.graph;
    const hops: Hop[] = [];
    for (let state = lastState, edge = lastEdge; ; state = this.#previous[state] ?? 0) {
      const to = hops.at(-1)?.from ?? target[lastEdge] ?? 0;
      if (state >> 1 < firstHelper) hops.push({ from: state >> 1, to, kind: kind[edge] ?? 0, edge });
      if (state === 2 * start) return hops.reverse();
      edge = this.#edge[state] ?? 0;
    }
  }
}
