// The neighbours that a broadcast node is offered. Source: Maelstrom's option `--topology`.

/** Whether the nodes at two places are neighbours; `one` is the lower place. */
type Adjacent = (one: number, other: number, count: number) => boolean;

const tree =
  (children: number): Adjacent =>
  (one, other) =>
    Math.floor((other - 1) / children) === one;

const shapes = {
  grid: (one, other, count) => {
    const side = Math.ceil(Math.sqrt(count));
    return other - one === side || (other - one === 1 && other % side !== 0);
  },
  line: (one, other) => other - one === 1,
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
  const near = (at: number): readonly string[] =>
    nodes.filter((_, other) => other !== at && adjacent(Math.min(at, other), Math.max(at, other), nodes.length));
  return Object.fromEntries(nodes.map((node, at) => [node, near(at)]));
}
