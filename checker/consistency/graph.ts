// Finds short cycles in an order between writes.
import { addTo } from "../common/values.js";

/** Nodes are numbers from -1 on. */
export interface Edge {
  readonly from: number;
  readonly to: number;
}

/** How many starts are tried for a short cycle. */
const starts = 64;

/** Finds a cycle, or null. `first` precedes every node, so any edge to it is a cycle. */
export function cycleIn<Link extends Edge>(edges: readonly Link[], first: number): readonly Link[] | null {
  const loop = edges.find(({ from, to }) => to === first || from === to);
  if (loop !== undefined) return [loop];
  const tails = Int32Array.from(edges, ({ from }) => from + 1);
  const heads = Int32Array.from(edges, ({ to }) => to + 1);
  // A node without incoming or outgoing edges is on no cycle.
  const ahead = peel(tails, heads);
  const behind = peel(heads, tails);
  const next = new Map<number, Link[]>();
  for (const [at, edge] of edges.entries()) if (ahead.isLeft(at) && behind.isLeft(at)) addTo(next, edge.from, edge);
  let best = null as readonly Link[] | null;
  let tried = 0;
  for (const node of next.keys()) {
    best = cycleThrough(node, next, best?.length ?? Infinity) ?? best;
    if (++tried >= starts && best !== null) break;
  }
  return best;
}

/** Repeatedly removes nodes without incoming edges. Returns their order, and which edges are left. Nodes count from 0. */
export function peel(tails: Int32Array, heads: Int32Array) {
  const size = 1 + tails.reduce((most, tail, at) => Math.max(most, tail, heads[at] ?? 0), 0);
  const incoming = new Int32Array(size);
  const lastEdge = new Int32Array(size).fill(-1);
  const order = [] as number[];
  heads.forEach((head) => (incoming[head] = (incoming[head] ?? 0) + 1));
  /** By edge: the previous one with the same tail. */
  const before = tails.map((tail, at) => {
    const previous = lastEdge[tail] ?? -1;
    lastEdge[tail] = at;
    return previous;
  });
  incoming.forEach((count, node) => count === 0 && order.push(node));
  for (const node of order)
    for (let at = lastEdge[node] ?? -1; at !== -1; at = before[at] ?? -1) {
      const head = heads[at] ?? 0;
      if ((incoming[head] = (incoming[head] ?? 0) - 1) === 0) order.push(head);
    }
  return { order, isLeft: (edge: number): boolean => (incoming[tails[edge] ?? 0] ?? 0) > 0 };
}

/** By breadth first: the shortest cycle through this node that is shorter than the bound. */
function cycleThrough<Link extends Edge>(start: number, next: ReadonlyMap<number, readonly Link[]>, bound: number) {
  const reachedBy = new Map<number, Link>();
  for (let length = 1, frontier = [start]; length < bound && frontier.length > 0; length++) {
    const edges = frontier.flatMap((node) => next.get(node) ?? []);
    const cycle = edges.filter(({ to }) => to === start).slice(0, 1);
    // The list grows during the loop, until it is back at the start.
    for (const { from } of cycle) {
      const before = reachedBy.get(from);
      if (before !== undefined) cycle.push(before);
    }
    if (cycle.length > 0) return cycle.reverse();
    frontier = edges.filter((edge) => !reachedBy.has(edge.to) && reachedBy.set(edge.to, edge)).map(({ to }) => to);
  }
  return null;
}
