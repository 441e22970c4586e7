// Topological sorting and short cycles, for the graphs that say which write must precede which. A cycle proves that no
// order exists. The user has to read that cycle, so a short one is preferred.

/** A directed edge. Nodes are integers of at least -1. */
export interface Edge {
  readonly from: number;
  readonly to: number;
}

/** Once a cycle is known, the search for a shorter one ends after this many start nodes. */
const maxStartNodes = 64;

/**
 * Returns a short cycle, or null if there is none. The node `first` counts as preceding all others, so a single edge
 * that leads to it is returned as a cycle.
 */
export function cycleIn<Link extends Edge>(edges: readonly Link[], first: number): readonly Link[] | null {
  const loop = edges.find(({ from, to }) => to === first || from === to);
  if (loop !== undefined) return [loop];

  // The sort needs nodes that count from 0, so each is shifted by one.
  const tails = Int32Array.from(edges, ({ from }) => from + 1);
  const heads = Int32Array.from(edges, ({ to }) => to + 1);
  // A topological sort cannot remove an edge of a cycle, whether it runs along the edges or against them. So only the
  // edges that both sorts leave over are searched.
  const forwards = sortTopologically(tails, heads);
  const backwards = sortTopologically(heads, tails);

  const edgesFrom = new Map<number, Link[]>();
  for (const [index, edge] of edges.entries())
    if (forwards.isLeftOver(index) && backwards.isLeftOver(index)) edgesFrom.getOrInsert(edge.from, []).push(edge);

  let best = null as readonly Link[] | null;
  let tried = 0;
  for (const node of edgesFrom.keys()) {
    best = cycleThrough(node, edgesFrom, best?.length ?? Infinity) ?? best;
    if (++tried >= maxStartNodes && best !== null) break;
  }
  return best;
}

export interface TopologicalOrder {
  /** The nodes that no cycle leads to, in topological order. */
  readonly order: readonly number[];
  /** Whether the sort could not remove the edge with this index, because it starts on a cycle or downstream of one. */
  readonly isLeftOver: (edge: number) => boolean;
}

/**
 * Kahn's topological sort, which repeatedly removes the nodes without incoming edges.
 * Edge i leads from `tails[i]` to `heads[i]`, and nodes count from 0.
 */
export function sortTopologically(tails: Int32Array, heads: Int32Array): TopologicalOrder {
  const size = 1 + tails.reduce((most, tail, edge) => Math.max(most, tail, heads[edge] ?? 0), 0);
  const incoming = new Int32Array(size);
  const lastEdge = new Int32Array(size).fill(-1);
  const order = [] as number[];

  for (const head of heads) incoming[head] = (incoming[head] ?? 0) + 1;
  // The edges that leave a node form a linked list, which starts at `lastEdge` and continues in `previousEdge`.
  const previousEdge = tails.map((tail, edge) => {
    const previous = lastEdge[tail] ?? -1;
    lastEdge[tail] = edge;
    return previous;
  });

  incoming.forEach((count, node) => count === 0 && order.push(node));
  // `order` is also the queue of nodes to remove, and grows during the loop.
  for (const node of order) {
    for (let edge = lastEdge[node] ?? -1; edge !== -1; edge = previousEdge[edge] ?? -1) {
      const head = heads[edge] ?? 0;
      const remaining = (incoming[head] ?? 0) - 1;
      incoming[head] = remaining;
      if (remaining === 0) order.push(head);
    }
  }
  return { order, isLeftOver: (edge: number): boolean => (incoming[tails[edge] ?? 0] ?? 0) > 0 };
}

/** A breadth-first search for the shortest cycle through `start` that has fewer than `bound` edges. */
function cycleThrough<Link extends Edge>(
  start: number,
  edgesFrom: ReadonlyMap<number, readonly Link[]>,
  bound: number,
) {
  const reachedBy = new Map<number, Link>();
  for (let length = 1, frontier = [start]; length < bound && frontier.length > 0; length++) {
    const edges = frontier.flatMap((node) => edgesFrom.get(node) ?? []);
    const cycle = edges.filter(({ to }) => to === start).slice(0, 1);
    // If an edge leads back to `start`, trace the path to it backwards. The loop also visits the edges that it appends.
    for (const { from } of cycle) {
      const before = reachedBy.get(from);
      if (before !== undefined) cycle.push(before);
    }
    if (cycle.length > 0) return cycle.reverse();

    frontier = [];
    for (const edge of edges) {
      if (reachedBy.has(edge.to)) continue;
      reachedBy.set(edge.to, edge);
      frontier.push(edge.to);
    }
  }
  return null;
}
