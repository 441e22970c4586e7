// Derives the orders of chains that have no alternative, so that the search need not guess them. A chain is a run of
// writes of one key whose order is known; see chains.ts.
//
// One chain must precede another if the opposite order would close a cycle. Each such order adds edges, which may
// force further orders, so the derivation runs in rounds. In a long history, only chains that lie close together are
// compared. The search finds the other forced orders when it needs them.
import { indicesBelow } from "../../../../history/index.js";
import type { Budget } from "../../../../checker/index.js";
import { topologicalOrder, positionsIn, type Graph } from "../common/graph.js";
import { groupsOf, lastBelow } from "./accesses.js";
import type { Chains } from "./chains.js";

/** The bit sets of all vertices together have at most this many 32-bit words, unless `minWordsEach` needs more. */
const maxWords = 1 << 22;
/** The bit set of each vertex may have at least this many words, however large the graph is. */
const minWordsEach = 8;
/** A chain is compared with at most this many chains before it. */
const maxCompared = 64;
/**
 * The comparisons for a chain also end once this many earlier chains have turned out to need no edge to it, because
 * they already precede a nearer chain that precedes it.
 */
const maxImplied = 6;

/** For each vertex, the set of its ancestors among those shortly before it in an order. */
class Ancestors {
  position: Int32Array = new Int32Array();
  readonly #words: number;
  /**
   * One row of `#words` words for each position in the order, with a bit for each ancestor. The first word of a row
   * covers the 32 positions among which the row's own lies, and each further word covers the 32 positions before.
   */
  readonly #bits: Int32Array;

  constructor(private readonly graph: Graph) {
    const { vertexCount } = graph;
    this.#words = Math.min((vertexCount >> 5) + 1, Math.max(minWordsEach, Math.floor(maxWords / vertexCount)));
    this.#bits = new Int32Array(this.#words * vertexCount);
  }

  /** Fills the bit sets for a topological order. */
  compute(order: Int32Array): void {
    const { firstEdge, nextEdge, target } = this.graph;
    const position = positionsIn(order);
    this.position = position;
    const words = this.#words;
    const bits = this.#bits.fill(0);
    for (let from = 0; from < order.length; from++) {
      const row = from * words;
      // Each vertex counts as its own ancestor. `<<` uses only the lowest five bits of `from`.
      bits[row] = (bits[row] ?? 0) | (1 << from);
      for (let edge = firstEdge[order[from] ?? 0] ?? -1; edge >= 0; edge = nextEdge[edge] ?? -1) {
        const to = position[target[edge] ?? 0] ?? 0;
        const shift = (to >> 5) - (from >> 5);
        const end = row + Math.min(words - shift, (from >> 5) + 1);
        for (let word = row, into = to * words + shift; word < end; word++, into++)
          bits[into] = (bits[into] ?? 0) | (bits[word] ?? 0);
      }
    }
  }

  /** Whether a path leads from one vertex to another. Returns `ifFar` if they are too far apart for the bit sets. */
  reaches(ancestor = 0, vertex = 0, ifFar = false): boolean {
    const from = this.position[ancestor] ?? 0;
    const to = this.position[vertex] ?? 0;
    const shift = (to >> 5) - (from >> 5);
    if (shift >= this.#words) return ifFar;
    return shift >= 0 && ((this.#bits[to * this.#words + shift] ?? 0) & (1 << from)) !== 0;
  }
}

export class ForcedOrders {
  /** The pairs of neighbouring chains for which the last round found no forced order. */
  openPairs = 0;
  readonly #ancestors: Ancestors;
  /** For `#orderBefore`: the first vertices of the chains that it has already put before the current one. */
  readonly #orderedStarts = new Int32Array(maxCompared);

  constructor(private readonly chains: Chains) {
    const { graph, rw, ww } = chains;
    this.#ancestors = new Ancestors(graph);
    graph.explainNext((earlier, later, before) => {
      // The order of the two chains was forced by a path for the ww edge or by one for the rw edge (see
      // `#mustPrecede`). The path that exists is short, but a search for the other one might visit the whole graph in
      // vain. So both are searched with a limit that grows.
      for (let maxVisits = 256; ; maxVisits *= 4) {
        const pathAlong = ({ from, to }: typeof ww) =>
          graph.path(to[earlier] ?? 0, from[later] ?? 0, { before, maxVisits });
        const wwPath = pathAlong(ww);
        const rwPath = pathAlong(rw);
        const edges = wwPath ?? rwPath;
        if (edges || maxVisits > graph.vertexCount)
          return { steps: [...chains.stepsOf(earlier), ...chains.stepsOf(later)], edges: edges ?? [] };
      }
    });
  }

  /** Adds edges until nothing changes. Returns a topological order, or null if there is a cycle. */
  derive(budget: Budget): Int32Array | null {
    const { graph } = this.chains;
    for (;;) {
      const order = topologicalOrder(graph);
      if (order === null) return null;
      const { edgeCount } = graph;
      this.#ancestors.compute(order);
      this.#compareChains();
      budget.spend(edgeCount >> 3);
      if (graph.edgeCount === edgeCount) return order;
    }
  }

  /** One round: sorts the chains of each key by where they begin, and compares each with those shortly before it. */
  #compareChains(): void {
    const { count, key, rw, accesses } = this.chains;
    const { position } = this.#ancestors;
    const begins = rw.to.subarray(0, count).map((vertex) => position[vertex] ?? 0);
    const inOrder = groupsOf(indicesBelow(count), begins, position.length).items;
    const { first, items } = groupsOf(inOrder, key, accesses.history.keyCount);
    const ascending = items.map((chain) => begins[chain] ?? 0);

    this.openPairs = 0;
    for (let index = 0; index < count; index++) {
      const chain = items[index] ?? 0;
      const from = first[key[chain] ?? 0] ?? 0;
      const end = first[(key[chain] ?? 0) + 1] ?? 0;
      // A chain that must precede this one cannot begin after this one's end, so `last` is the last candidate.
      const last = lastBelow(ascending, index, end, (position[rw.from[chain] ?? 0] ?? 0) + 1);
      this.#orderBefore(chain, items, Math.max(from, last + 1 - maxCompared), last);
      if (index > from && !this.#mustPrecede(items[index - 1] ?? 0, chain)) this.openPairs += 1;
    }
  }

  /** Whether putting `later` before `earlier` would close a cycle. */
  #mustPrecede(earlier: number, later: number): boolean {
    const { rw, ww } = this.chains;
    return (
      this.#ancestors.reaches(rw.to[earlier], rw.from[later]) || this.#ancestors.reaches(ww.to[earlier], ww.from[later])
    );
  }

  /**
   * Adds the edges to `chain` from those `candidates`, between the indices `first` and `last`, that must precede it.
   * A candidate that precedes a nearer one is left out, because the nearer one's edges serve both.
   */
  #orderBefore(chain: number, candidates: Int32Array, first: number, last: number): void {
    const { graph, links, rw } = this.chains;
    const ancestors = this.#ancestors;
    // `found` counts the candidates that were put before `chain`, and `implied` those that were left out.
    for (let index = last, found = 0, implied = 0; index >= first && implied < maxImplied; index--) {
      const candidate = candidates[index] ?? 0;
      if (candidate === chain || !this.#mustPrecede(candidate, chain)) continue;
      let nearer = 0;
      while (nearer < found && !ancestors.reaches(rw.to[candidate], this.#orderedStarts[nearer])) nearer++;
      if (nearer < found) {
        implied += 1;
        continue;
      }
      this.#orderedStarts[found++] = rw.to[candidate] ?? 0;
      for (const { from, to } of links)
        if (!ancestors.reaches(from[candidate], to[chain], true))
          graph.link(from[candidate] ?? 0, to[chain] ?? 0, candidate, chain);
    }
  }
}
