// In the workload `broadcast`, each node is told which others are its neighbours. That is only a suggestion: a node may
// send to any other. Source: Maelstrom's option `--topology`.

/** Whether two of `count` nodes are neighbours, given their indices. */
type Adjacent = (lower: number, higher: number, count: number) => boolean;

/** A tree in which each node has this many children, numbered level by level. */
function tree(children: number): Adjacent {
  return (lower, higher) => Math.floor((higher - 1) / children) === lower;
}

const shapes = {
  /** A square, filled row by row. */
  grid: (lower, higher, count) => {
    const side = Math.ceil(Math.sqrt(count));
    const isBelow = higher - lower === side;
    const isNextInRow = higher - lower === 1 && higher % side !== 0;
    return isBelow || isNextInRow;
  },
  line: (lower, higher) => higher - lower === 1,
  total: () => true,
  tree: tree(2),
  tree2: tree(2),
  tree3: tree(3),
  tree4: tree(4),
} satisfies Record<string, Adjacent>;

export type Topology = keyof typeof shapes;
export const topologies = Object.keys(shapes) as readonly Topology[];

/** The neighbours of each node. */
export function neighboursIn(topology: Topology, nodes: readonly string[]): Record<string, readonly string[]> {
  const adjacent: Adjacent = shapes[topology];
  const neighboursOf = (index: number): readonly string[] =>
    nodes.filter((_, peer) => peer !== index && adjacent(Math.min(index, peer), Math.max(index, peer), nodes.length));
  return Object.fromEntries(nodes.map((node, index) => [node, neighboursOf(index)]));
}
