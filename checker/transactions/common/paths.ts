// Shortest paths between transactions, breadth first. A state is a vertex with one bit, which says
// whether the path may not take an rw edge next.
import type { Budget } from "../../common/budget.js";
import { kinds, type Graph } from "./graph.js";
import type { CycleShape } from "./levels.js";

/** A way from one transaction to another, perhaps through helpers. `edge` is its first edge. */
export interface Hop {
  readonly from: number;
  readonly to: number;
  readonly kind: number;
  readonly edge: number;
}

export interface PathRule {
  /** Limits the rw edges. */
  readonly shape: CycleShape;
  readonly mask: number;
  /** Whether a path may pass this vertex. */
  readonly admits: (vertex: number, isAfterRw: boolean) => boolean;
}

export class PathFinder {
  /** By state: the number of the last search that reached it, and from where. */
  readonly #search: Int32Array;
  readonly #previous: Int32Array;
  readonly #edge: Int32Array;
  #searches = 0;

  constructor(private readonly graph: Graph) {
    this.#search = new Int32Array(2 * graph.vertexCount);
    this.#previous = new Int32Array(2 * graph.vertexCount);
    this.#edge = new Int32Array(2 * graph.vertexCount);
  }

  /** Finds a path of at most `max` hops, or null. A run of process edges counts as one hop. */
  find(start: number, goal: number, { shape, mask, admits }: PathRule, budget: Budget, max = Infinity): Hop[] | null {
    const { firstHelper, firstEdge, nextEdge, target, kind } = this.graph;
    const setBy = shape === "G2-item" ? 0 : kinds.rw;
    const keptBy = shape === "G-single" ? mask : kinds.onward;
    const search = (this.#search[2 * start] = ++this.#searches);
    let frontier = [2 * start];
    for (let length = 1; length <= max && frontier.length > 0; length++) {
      const further: number[] = [];
      for (const state of frontier) {
        const isInSession = length > 1 && kind[this.#edge[state] ?? 0] === kinds.process;
        for (let edge = firstEdge[state >> 1] ?? -1; edge >= 0; edge = nextEdge[edge] ?? -1) {
          const bit = (kind[edge] ?? 0) & mask;
          if (bit === 0 || (bit === kinds.rw && state % 2 === 1)) continue;
          const to = target[edge] ?? 0;
          const isAfterRw = bit === setBy || (state % 2 === 1 && (bit & keptBy) !== 0);
          if (to === goal && !(isAfterRw && shape === "G-nonadjacent")) return this.#trace(start, state, edge);
          const next = 2 * to + Number(isAfterRw);
          if (this.#search[next] === search || this.#search[2 * to] === search || !admits(to, isAfterRw)) continue;
          this.#search[next] = search;
          this.#previous[next] = state;
          this.#edge[next] = edge;
          (to >= firstHelper || (isInSession && bit === kinds.process) ? frontier : further).push(next);
        }
      }
      budget.spend(frontier.length);
      frontier = further;
    }
    return null;
  }

  /** Whether the last search, of the shape G2-item, came to this vertex. */
  hasReached(vertex: number): boolean {
    return this.#search[2 * vertex] === this.#searches;
  }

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
