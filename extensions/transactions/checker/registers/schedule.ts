// A schedule is the current candidate of the search (search.ts) for the order in which the transactions took effect.
//
// The schedule is a topological order of the graph of dependencies, which is repaired whenever the search adds an edge
// (Marchetti-Spaccamela, Nanni and Rohnert, 1996). A "chain" is a run of writes of one key whose order is known (see
// chains.ts). To "replay" the schedule means to walk along it, and to check that no chain begins before the previous
// chain of its key has ended. The first failure is an "obstacle", which the search must remove. After a change, the
// replay resumes at the first vertex that has moved.
import { indicesBelow } from "../../../../history/index.js";
import type { Budget } from "../../../../checker/index.js";
import { emptyColumn } from "../common/facts.js";
import { moveToEnd, positionsIn } from "../common/graph.js";
import { groupsOf, type Groups } from "./accesses.js";
import type { Chains } from "./chains.js";
import { ProofGraph, type Grounds } from "./proof-graph.js";

/** Two chains of one key, in an order. */
export type Pair = readonly [earlier: number, later: number];

/**
 * Why the replay fails. Every solution puts at least one of the pairs in `remedies` into the order that is given there.
 * The pair that is most likely to help comes first.
 */
export interface Obstacle extends Grounds {
  readonly remedies: readonly Pair[];
}

export class Schedule {
  /** By vertex: its index in `order`. */
  protected readonly position: Int32Array;
  /** By replayed chain: the next replayed chain of its key. */
  protected readonly following: Int32Array;
  /** By replayed chain: the chain of its key before it. */
  readonly #preceding: Int32Array;
  /** By key: its last replayed chain. */
  readonly #current: Int32Array;
  /** By vertex: the chains that begin there. */
  readonly #beginning: Groups;
  /** The chains that the replay has entered so far, in that order. */
  readonly #replayed: number[] = [];
  /** The position in `order` up to which the replay has come. */
  #cursor = 0;

  constructor(
    readonly chains: Chains,
    readonly order: Int32Array,
    protected readonly budget: Budget,
  ) {
    const { count, key, rw } = chains;
    this.position = positionsIn(order);
    this.following = emptyColumn(key.length);
    this.#preceding = emptyColumn(count);
    this.#current = indicesBelow(key.length).slice(count);
    this.#beginning = groupsOf(indicesBelow(count), rw.to, order.length);
  }

  /**
   * Makes room for an edge from `from` to `to`, by moving `to` and its descendants behind `from`, and returns null.
   * If the edge would close a cycle, it moves nothing, and returns the edges of a path from `to` to `from`. That path
   * has as few edges as possible whose number is `avoidFrom` or larger.
   */
  makeRoom(from: number, to: number, avoidFrom: number): number[] | null {
    const { order, position } = this;
    const { graph } = this.chains;
    const first = position[to] ?? 0;
    const last = position[from] ?? 0;
    if (last < first) return null;

    const path = graph.path(to, from, { avoidFrom, position });
    this.budget.spend(1 + (graph.visited.length >> 2));
    if (path !== null) return path;

    this.#rewind(first);
    moveToEnd(order, position, first, last, (vertex) => graph.wasVisited(vertex));
    this.budget.spend((last - first) >> 4);
    return null;
  }

  /** Returns the first obstacle, or null if the whole order replays. */
  replay(): Obstacle | null {
    const { first, items } = this.#beginning;
    const { count, key } = this.chains;
    for (this.#rewind(this.#cursor); this.#cursor < this.order.length; this.#cursor++) {
      const vertex = this.order[this.#cursor] ?? 0;
      for (let index = first[vertex] ?? 0; index < (first[vertex + 1] ?? 0); index++) {
        const chain = items[index] ?? 0;
        const before = this.#current[key[chain] ?? 0] ?? 0;
        // The chain of an initial value has a number from `count` on. The graph already puts it before all others.
        if (before < count && this.overlap(before, chain) > 0) return this.#separate(before, chain);
        this.enter(before, chain);
      }
      const obstacle = this.obstacleAt(vertex);
      if (obstacle !== null) return obstacle;
    }
    return null;
  }

  /** A further check of each replayed vertex, which only `ParallelSchedule` needs. */
  protected obstacleAt(_vertex: number): Obstacle | null {
    return null;
  }

  /** Records that the replay has reached `chain`, which follows the chain `before` of the same key. */
  protected enter(before: number, chain: number): void {
    this.#preceding[chain] = before;
    this.#current[this.chains.key[chain] ?? 0] = chain;
    this.following[before] = chain;
    this.#replayed.push(chain);
  }

  /** Undoes `enter`. */
  protected leave(before: number, chain: number): void {
    this.#current[this.chains.key[chain] ?? 0] = before;
    this.following[before] = -1;
    this.#replayed.pop();
  }

  /** Undoes the replay from this position on. */
  #rewind(position: number): void {
    if (position > this.#cursor) return;
    this.budget.spend((this.#cursor - position) >> 3);
    this.#cursor = position;
    while (this.#replayed.length > 0) {
      const chain = this.#replayed[this.#replayed.length - 1] ?? 0;
      if ((this.position[this.chains.rw.to[chain] ?? 0] ?? 0) < position) break;
      this.leave(this.#preceding[chain] ?? 0, chain);
    }
  }

  /** By how many positions the chain `later` begins too early to follow the chain `earlier`. 0 if it follows it. */
  protected overlap(earlier: number, later: number): number {
    let max = 0;
    for (const { from, to } of this.chains.links)
      max = Math.max(max, (this.position[from[earlier] ?? 0] ?? 0) - (this.position[to[later] ?? 0] ?? 0));
    return max;
  }

  /** The obstacle of two chains that overlap: one of them must precede the other. */
  #separate(first: number, second: number): Obstacle {
    const remedies: Pair[] = [
      [first, second],
      [second, first],
    ];
    if (this.overlap(second, first) < this.overlap(first, second)) remedies.reverse();
    return { remedies, steps: [], edges: [] };
  }
}

/**
 * Under parallel snapshot isolation, a transaction may miss a version that comes earlier in the
 * order, unless it depends on that version's writer. So the graph has no rw edges. Instead, the replay checks each
 * read: the writer of the next version must have no path to the reader.
 */
export class ParallelSchedule extends Schedule {
  /** The edges from before the search, and then the ww edges between the replayed chains. */
  readonly #dependencies: ProofGraph;
  /** The number of edges that the graph had before the search. */
  readonly #edgesBeforeSearch: number;
  /** By vertex: the reads of its transaction. */
  readonly #reads: Groups;

  constructor(chains: Chains, order: Int32Array, budget: Budget) {
    super(chains, order, budget);
    const { graph, accesses, vertices } = chains;
    this.#edgesBeforeSearch = graph.edgeCount;
    this.#dependencies = new ProofGraph(graph.firstHelper, graph.vertexCount, graph.edgeCount + chains.count);
    for (let edge = 0; edge < graph.edgeCount; edge++)
      this.#dependencies.link(graph.sourceOf(edge), graph.target[edge] ?? 0);
    const vertexOfStep = accesses.transactionOf.map((transaction) => vertices.commit[transaction] ?? 0);
    this.#reads = groupsOf(accesses.reads, vertexOfStep, graph.vertexCount);
  }

  protected override enter(before: number, chain: number): void {
    super.enter(before, chain);
    const { count, ww } = this.chains;
    if (before < count) this.#dependencies.link(ww.from[before] ?? 0, ww.to[chain] ?? 0, before, chain);
  }

  protected override leave(before: number, chain: number): void {
    super.leave(before, chain);
    if (before < this.chains.count) this.#dependencies.truncate(this.#dependencies.edgeCount - 1);
  }

  protected override obstacleAt(reader: number): Obstacle | null {
    const { first, items } = this.#reads;
    for (let index = first[reader] ?? 0; index < (first[reader + 1] ?? 0); index++) {
      const obstacle = this.#missedDependency(reader, items[index] ?? 0);
      if (obstacle !== null) return obstacle;
    }
    return null;
  }

  /** The obstacle if a read misses the next version of its key although its transaction depends on that writer. */
  #missedDependency(reader: number, read: number): Obstacle | null {
    const { chains, position } = this;
    const graph = this.#dependencies;

    const version = chains.versionOf[read] ?? 0;
    const chain = chains.chainOf[version] ?? 0;
    const update = chains.next[version] ?? -1;
    const following = this.following[chain] ?? -1;
    if (update < 0 && following < 0) return null;

    const writer = update < 0 ? (chains.ww.to[following] ?? 0) : chains.vertexOf(chains.vertices.commit, update);
    if ((position[writer] ?? 0) >= (position[reader] ?? 0)) return null;
    const path = graph.path(writer, reader, { avoidFrom: this.#edgesBeforeSearch, position });
    this.budget.spend(1 + (graph.visited.length >> 2));
    if (path === null) return null;

    // The obstacle goes away if any ww edge between two chains on the path is reversed, or if the chain that was missed
    // comes before the one that was read.
    const remedies = path
      .filter((edge) => edge >= this.#edgesBeforeSearch)
      .map((edge): Pair => [graph.noteOf(edge, 1), graph.noteOf(edge, 0)]);
    if (update < 0 && chain < chains.count) remedies.push([following, chain]);
    remedies.sort((one, other) => this.overlap(...one) - this.overlap(...other));
    const steps = update < 0 ? [...chains.stepsOf(chain), ...chains.stepsOf(following)] : chains.updateOf(version);
    return { remedies, steps: [read, ...steps], edges: path.filter((edge) => edge < this.#edgesBeforeSearch) };
  }
}
