// The graph of dependencies between transactions, as in Adya's thesis and in Elle, stored in typed arrays.
//
// The first vertices stand for transactions. The vertices from `firstHelper` on are helpers: they stand for nothing,
// and only save edges. If each of m transactions precedes each of n others, then m edges lead to one helper and n
// edges leave it, instead of m × n direct edges.
import { outcomeCodes } from "../../history/transaction-history.js";
import { sortByTime } from "../../../../checker/index.js";
import { emptyColumn, type Facts } from "./facts.js";
import type { CycleShape, Precedence } from "./levels.js";

/**
 * The kinds of edges. Each is one bit, so that a number (a `mask`) is a set of kinds.
 * A `continuation` edge leaves a helper, and counts as part of the edge that led to the helper.
 */
export const kinds = { ww: 1, wr: 2, rw: 4, process: 8, realtime: 16, continuation: 32 } as const;
/** The mask with the bits of all `kinds`. */
export const allKinds = 63;

/** The mask of the kinds of edges that cycles of this shape and precedence may have. */
export function kindsOf(shape: CycleShape, precedence: Precedence): number {
  let mask = kinds.ww | kinds.continuation;
  if (shape !== "G0") mask |= kinds.wr;
  if (shape !== "G0" && shape !== "G1c") mask |= kinds.rw;
  if (precedence !== "none") mask |= kinds.process;
  if (precedence === "realtime") mask |= kinds.realtime;
  return mask;
}

/**
 * A directed graph in which each vertex has a linked list of its outgoing edges. Edges are numbered in the order in
 * which they are added. `add` may replace the arrays of the edges by larger ones, so do not keep them across a call.
 */
export class Graph {
  /** By vertex: its newest outgoing edge, or -1. */
  readonly firstEdge: Int32Array;
  /** By edge: the next older edge from the same vertex, or -1. */
  nextEdge: Int32Array;
  /** By edge: the vertex to which it leads. */
  target: Int32Array;
  /** By edge: one of `kinds`. */
  kind: Uint8Array;
  edgeCount = 0;

  constructor(
    readonly firstHelper: number,
    readonly vertexCount: number,
    expectedEdges: number,
  ) {
    this.firstEdge = emptyColumn(vertexCount);
    this.nextEdge = new Int32Array(expectedEdges);
    this.target = new Int32Array(expectedEdges);
    this.kind = new Uint8Array(expectedEdges);
  }

  /** Ignores an edge from a vertex to itself. */
  add(from: number, to: number, kind: number): void {
    if (from === to) return;
    const edge = this.edgeCount++;
    if (edge === this.target.length) this.#grow();
    this.nextEdge[edge] = this.firstEdge[from] ?? -1;
    this.target[edge] = to;
    this.kind[edge] = kind;
    this.firstEdge[from] = edge;
  }

  /** Removes the graph's newest edge, which begins at `from`. */
  removeNewest(from: number): void {
    this.firstEdge[from] = this.nextEdge[--this.edgeCount] ?? -1;
  }

  #grow(): void {
    const { nextEdge, target, kind } = this;
    const length = Math.ceil(1.5 * target.length) + 16;
    this.nextEdge = new Int32Array(length);
    this.nextEdge.set(nextEdge);
    this.target = new Int32Array(length);
    this.target.set(target);
    this.kind = new Uint8Array(length);
    this.kind.set(kind);
  }
}

/** Adds an edge to each committed transaction from the previous one of its client. */
export function addSessions(graph: Pick<Graph, "add">, { previousInSession }: Facts): void {
  for (let transaction = 0; transaction < previousInSession.length; transaction++) {
    const previous = previousInSession[transaction] ?? -1;
    if (previous >= 0) graph.add(previous, transaction, kinds.process);
  }
}

/**
 * Adds the order of real time: a transaction precedes all that are called after it has returned.
 *
 * Helpers stand for moments, and form a chain. A transaction has an edge to the first moment after its return, and
 * one from the last moment before its call. That takes at most three edges and one helper for each transaction,
 * whatever the concurrency. The helpers are the vertices from `firstMoment` on.
 */
export function addRealTime(graph: Pick<Graph, "add">, { history, committed }: Facts, firstMoment: number): void {
  const { count, outcome, callNs, returnNs } = history;
  const calls = indicesOf(committed, 1, count);
  const returns = indicesOf(outcome, outcomeCodes.ok, count);
  sortByTime(calls, callNs);
  sortByTime(returns, returnNs);

  let moment = firstMoment - 1;
  for (let call = 0, returned = 0; call < calls.length; call++) {
    const called = calls[call] ?? 0;
    const before = returned;
    // The transactions that returned since the previous call, and before this one, lead to a new moment.
    while (returned < returns.length && (returnNs[returns[returned] ?? 0] ?? 0) < (callNs[called] ?? 0))
      graph.add(returns[returned++] ?? 0, moment + 1, kinds.realtime);
    if (returned > before) {
      moment += 1;
      if (moment > firstMoment) graph.add(moment - 1, moment, kinds.continuation);
    }
    if (moment >= firstMoment) graph.add(moment, called, kinds.continuation);
  }
}

/** The indices below `count` at which `column` holds `wanted`. */
function indicesOf(column: Uint8Array, wanted: number, count: number): Int32Array {
  const indices = new Int32Array(count);
  let length = 0;
  for (let index = 0; index < count; index++) if (column[index] === wanted) indices[length++] = index;
  return indices.subarray(0, length);
}

/**
 * Makes the graph for snapshot isolation, from the edges whose kinds are in `mask`. Each transaction t is split into
 * its snapshot, the vertex 2t, and its commit, 2t + 1. The result has a cycle exactly if the original has one without
 * two rw edges in a row (Zhang and others, "Viper", 2023). Helpers are not split. The helpers from `firstRwHelper` on
 * must be those to which rw edges lead.
 */
export function splitGraph(graph: Graph, mask: number, firstRwHelper: number): Graph {
  const { firstHelper: count, vertexCount, firstEdge, nextEdge, target, kind } = graph;
  const split = new Graph(2 * count, count + vertexCount, graph.edgeCount + 2 * count);
  for (let from = 0; from < vertexCount; from++) {
    if (from < count) split.add(2 * from, 2 * from + 1, kinds.continuation);
    for (let edge = firstEdge[from] ?? -1; edge >= 0; edge = nextEdge[edge] ?? -1) {
      const bit = kind[edge] ?? 0;
      if ((bit & mask) === 0) continue;
      const to = target[edge] ?? 0;
      // An rw edge leads from a snapshot to a commit, and any other edge from a commit to a snapshot.
      // `rw` is 1 for an rw edge, and for an edge that continues one from a helper.
      const rw = bit === kinds.rw || from >= firstRwHelper ? 1 : 0;
      const splitFrom = from < count ? 2 * from + 1 - rw : count + from;
      const splitTo = to < count ? 2 * to + rw : count + to;
      split.add(splitFrom, splitTo, bit);
    }
  }
  return split;
}

/**
 * Sorts all vertices topologically, by removing those without predecessors (Kahn, 1962). Returns null if the
 * edges of `mask` have a cycle. The order stays close to that of the transactions' numbers.
 */
export function topologicalOrder(graph: Graph, mask = allKinds): Int32Array | null {
  const { firstHelper, vertexCount, firstEdge, nextEdge, target, kind } = graph;
  const predecessorsLeft = countPredecessors(graph, mask);
  const order = new Int32Array(vertexCount);
  let length = 0;
  for (let helper = firstHelper; helper < vertexCount; helper++)
    if (predecessorsLeft[helper] === 0) order[length++] = helper;

  // `reached` walks through the transactions by number. A transaction whose predecessors are done waits until `reached`
  // has come to it, which keeps the order close to the numbers. The first `done` vertices of `order` have been removed.
  for (let reached = 0, done = 0; reached < firstHelper; reached++) {
    if (predecessorsLeft[reached] === 0) order[length++] = reached;
    while (done < length) {
      for (let edge = firstEdge[order[done++] ?? 0] ?? -1; edge >= 0; edge = nextEdge[edge] ?? -1) {
        if (((kind[edge] ?? 0) & mask) === 0) continue;
        const to = target[edge] ?? 0;
        const left = (predecessorsLeft[to] ?? 0) - 1;
        predecessorsLeft[to] = left;
        if (left === 0 && (to <= reached || to >= firstHelper)) order[length++] = to;
      }
    }
  }
  return length === vertexCount ? order : null;
}

function countPredecessors({ vertexCount, edgeCount, target, kind }: Graph, mask: number): Int32Array {
  const counts = new Int32Array(vertexCount);
  for (let edge = 0; edge < edgeCount; edge++) {
    const to = target[edge] ?? 0;
    if (((kind[edge] ?? 0) & mask) !== 0) counts[to] = (counts[to] ?? 0) + 1;
  }
  return counts;
}

/** By vertex: its position in an order of all vertices. */
export function positionsIn(order: Int32Array): Int32Array {
  const positions = new Int32Array(order.length);
  for (let index = 0; index < order.length; index++) positions[order[index] ?? 0] = index;
  return positions;
}

/**
 * Within the positions from `first` to `last` of `order`, moves the vertices for which `isMoved` holds behind the
 * others. Both groups keep their order. `position` is the result of `positionsIn` for `order`, and is updated too.
 */
export function moveToEnd(
  order: Int32Array,
  position: Int32Array,
  first: number,
  last: number,
  isMoved: (vertex: number) => boolean,
): void {
  const moved: number[] = [];
  let free = first;
  for (let index = first; index <= last; index++) {
    const vertex = order[index] ?? 0;
    if (isMoved(vertex)) moved.push(vertex);
    else {
      position[vertex] = free;
      order[free++] = vertex;
    }
  }

  for (const vertex of moved) {
    position[vertex] = free;
    order[free++] = vertex;
  }
}

export interface Components {
  /** By vertex: its component, or -1 if it is on no cycle. */
  readonly componentOf: Int32Array;
  /** By component: the number of its vertices. */
  readonly sizes: readonly number[];
  /**
   * By visited vertex: its "rank", a number that all vertices of one component share. An edge between two components
   * leads to a smaller rank, so descending ranks are a topological order of the components.
   */
  readonly rank: Int32Array;
}

/**
 * Finds the strongly connected components that have a cycle (Tarjan, 1972).
 * Only edges whose kinds are in `mask` count. To save time, `within` may give the components for a mask with more
 * kinds: a vertex that is on no cycle there is on none here, and is skipped.
 */
export function componentsOf(graph: Graph, mask = allKinds, within?: Components): Components {
  const { vertexCount, nextEdge, target, kind } = graph;
  const componentOf = emptyColumn(vertexCount);
  const sizes: number[] = [];
  // By vertex: the next of its edges to follow.
  const unexplored = graph.firstEdge.slice();
  // By vertex: Tarjan's low-link, as a height in `stack` that counts from 1. The entry is 0 before the visit.
  // Once the vertex's component is complete, the entry becomes its rank, which exceeds every height.
  const lowest = new Int32Array(vertexCount);
  let rank = vertexCount;
  // The visited vertices whose component is not complete yet.
  const stack: number[] = [];
  // The path of the depth-first search, which replaces recursion.
  const path: number[] = [];

  for (let root = 0; root < graph.firstHelper; root++) {
    if (lowest[root] === 0 && within?.componentOf[root] !== -1) path.push(root);
    while (path.length > 0) {
      const vertex = path[path.length - 1] ?? 0;
      // On the first visit, the vertex is pushed, and its low-link is its own height, which `push` returns.
      let low = lowest[vertex] || stack.push(vertex);
      let edge = unexplored[vertex] ?? -1;
      for (; edge >= 0; edge = nextEdge[edge] ?? -1) {
        const to = target[edge] ?? 0;
        if (((kind[edge] ?? 0) & mask) === 0 || within?.componentOf[to] === -1) continue;
        if (lowest[to] === 0) break;
        low = Math.min(low, lowest[to] ?? 0);
      }
      lowest[vertex] = low;
      unexplored[vertex] = edge;

      // Descend along an edge to an unvisited vertex. If there is none, the vertex is finished. If its low-link is
      // still its own height, it is the root of a component, which consists of all vertices from it up on the stack.
      if (edge >= 0) path.push(target[edge] ?? 0);
      else if (path.pop() === stack[low - 1]) {
        // A component of one vertex has no cycle, and gets no number.
        const component = stack.length > low ? sizes.push(stack.length - low + 1) - 1 : -1;
        rank += 1;
        while (stack.length >= low) {
          const member = stack.pop() ?? 0;
          componentOf[member] = component;
          lowest[member] = rank;
        }
      }
    }
  }
  return { componentOf, sizes, rank: lowest };
}
