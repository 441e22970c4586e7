// The shapes of partitions. A shape, such as "halves" or "bridge", says which directed links of a group are cut.
//
// Most shapes are those of Jepsen. `quorum-loss`, `constrained-election` and `chained` are cases of partial
// connectivity, in which some nodes reach each other only through a third. Each function returns the links to cut, and
// draws only from the `random` that it gets.
import { nodeName, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import { linksAmong, linksBetween, majoritySize, uniqueLinks } from "./view.js";
import { linksAround, linksFrom } from "./planning.js";

/** The group to which a shape is applied. */
interface ShapeContext {
  readonly members: readonly NodeName[];
  readonly leader: NodeName | null;
  readonly random: Random;
}

type Shape = {
  /** For docs/faults.md. */
  readonly description: string;
  /** In a smaller group the shape would cut nothing. Default: 2. */
  readonly minMembers?: number;
} & (
  | { readonly links: (context: ShapeContext) => readonly DirectedLink[] }
  /** A shape that is built around the leader, and so can be cut only while the group has one. */
  | { readonly fromLeader: (leader: NodeName, context: ShapeContext) => readonly DirectedLink[] }
);

const without = (node: NodeName, members: readonly NodeName[]): readonly NodeName[] =>
  members.filter((member) => member !== node);

/** The links between the first `leftSize` members and the rest. */
const twoSides = (members: readonly NodeName[], leftSize: number): readonly DirectedLink[] =>
  linksBetween(members.slice(0, leftSize), members.slice(leftSize));

/** The leader in half of the cases, and otherwise a random member. */
const leaderOrAnyNode = ({ members, leader, random }: ShapeContext): NodeName =>
  leader !== null && random.chance(0.5) ? leader : random.pick(members);

/**
 * Jepsen's "majorities ring": each node of a shuffled ring hears a majority-sized window around it.
 * All windows differ, so no majority agrees on which nodes are reachable.
 */
function majoritiesRing({ members, random }: ShapeContext): readonly DirectedLink[] {
  const ring = random.shuffle(members);
  const window = majoritySize(ring.length);
  // A node hears this many nodes before it in the ring. The rest of its window is itself and the nodes after it.
  const reachBack = Math.floor(window / 2);
  const hears = (listener: number, speaker: number): boolean => {
    const distance = (speaker - listener + reachBack + ring.length) % ring.length;
    return distance < window;
  };
  return linksAmong(ring).filter(({ from, to }) => !hears(ring.indexOf(to), ring.indexOf(from)));
}

/**
 * All links among `members` except those from and to `hub`. When they are cut, each node reaches only the hub. This is
 * the partial connectivity that Ng, Haridi and Carbone describe (EuroSys 2023).
 */
const starAround = (hub: NodeName, members: readonly NodeName[]): readonly DirectedLink[] =>
  linksAmong(members).filter(({ from, to }) => from !== hub && to !== hub);

/** All links between nodes that are not neighbours in `row`. When they are cut, the nodes form a chain. */
const rowOf = (row: readonly NodeName[]): readonly DirectedLink[] =>
  linksAmong(row).filter(({ from, to }) => Math.abs(row.indexOf(from) - row.indexOf(to)) > 1);

/** Splits the members at random, with at least one node on each side. */
function randomHalves({ members, random }: ShapeContext): readonly DirectedLink[] {
  const shuffled = random.shuffle(members);
  const left = shuffled.slice(0, 1);
  const right = shuffled.slice(1, 2);
  for (const node of shuffled.slice(2)) {
    const side = random.chance(0.5) ? left : right;
    side.push(node);
  }
  return linksBetween(left, right);
}

/** Cuts one link, keeps another, and tosses a coin for each of the rest. */
function randomGraph({ members, random }: ShapeContext): readonly DirectedLink[] {
  const [cut, kept, ...rest] = random.shuffle(linksAmong(members));
  if (cut === undefined || kept === undefined) return [];
  return [cut, ...rest.filter(() => random.chance(0.5))];
}

const shapes = {
  "isolate-one": {
    description: "One random node is cut off from all others.",
    links: ({ members, random }) => linksAround(random.pick(members), members),
  },
  "isolate-leader": {
    description: "The leader is cut off from all others, and so does not learn that it is replaced.",
    fromLeader: (leader, { members }) => linksAround(leader, members),
  },
  halves: {
    description: "Two random sides of equal size, or almost, cannot reach each other.",
    links: ({ members, random }) => twoSides(random.shuffle(members), Math.floor(members.length / 2)),
  },
  "random-halves": {
    description: "Two random sides of any size cannot reach each other.",
    links: randomHalves,
  },
  "minority-third": {
    description: "A random third of the nodes (rounded down, at least one) is cut off from the others.",
    links: ({ members, random }) => twoSides(random.shuffle(members), Math.max(1, Math.floor(members.length / 3))),
  },
  bridge: {
    description: "Two halves cannot reach each other. One more node reaches both.",
    minMembers: 3,
    links: ({ members, random }) => {
      // The node that is left out is the bridge.
      const [, ...sides] = random.shuffle(members);
      return twoSides(sides, Math.floor(sides.length / 2));
    },
  },
  "random-graph": {
    description: "Random directions of random links are cut; at least one is, and at least one is not.",
    links: randomGraph,
  },
  "majorities-ring": {
    description:
      "The nodes form a ring. Each hears a majority, made of itself and its nearest neighbours, but no two hear the same majority.",
    minMembers: 3,
    links: majoritiesRing,
  },
  "one-way-in": {
    description: "One node can send, but receives nothing. In half of the cases, it is the leader.",
    links: (context) =>
      linksFrom(leaderOrAnyNode(context), context.members).map(({ from, to }) => ({ from: to, to: from })),
  },
  "one-way-out": {
    description: "One node receives everything, but cannot send. In half of the cases, it is the leader.",
    links: (context) => linksFrom(leaderOrAnyNode(context), context.members),
  },
  "quorum-loss": {
    description: "Only the links of one random follower remain. With five nodes, no other node reaches a majority.",
    minMembers: 3,
    fromLeader: (leader, { members, random }) => starAround(random.pick(without(leader, members)), members),
  },
  "constrained-election": {
    description: "The leader is cut off. Among the other nodes, only the links of one random node remain.",
    minMembers: 3,
    fromLeader: (leader, { members, random }) => {
      const rest = without(leader, members);
      return [...linksAround(leader, members), ...starAround(random.pick(rest), rest)];
    },
  },
  chained: {
    description: "The nodes form a row with the leader at one end, and each reaches only its neighbours.",
    minMembers: 3,
    fromLeader: (leader, { members, random }) => rowOf([leader, ...random.shuffle(without(leader, members))]),
  },
} as const satisfies Readonly<Record<string, Shape>>;

export type PartitionShape = keyof typeof shapes;
export const partitionShapes = Object.keys(shapes) as readonly PartitionShape[];

/** The definition of a shape, with its default for `minMembers`. */
export const shapeNamed = (shape: PartitionShape): Shape & { minMembers: number } => ({
  minMembers: 2,
  ...shapes[shape],
});
export const needsLeader = (shape: PartitionShape): boolean => "fromLeader" in shapes[shape];

/** The links that a shape cuts among `members`. Only some shapes need a `leader`. */
export function shapeLinks(
  shape: PartitionShape,
  members: readonly NodeName[],
  leader: NodeName | null,
  random: Random,
): readonly DirectedLink[] {
  const definition = shapeNamed(shape);
  const context = { members, leader, random };
  if ("links" in definition) return definition.links(context);
  if (leader === null) throw new Error(`a partition of the shape ${shape} needs a leader, but none is known`);
  return definition.fromLeader(leader, context);
}

/** Parses the links of a custom partition, without duplicates. Throws on the first bad name. */
export function customLinks(names: readonly string[]): readonly DirectedLink[] {
  const links = names.map((name): DirectedLink => {
    const [from = "", to = "", ...more] = name.split(">");
    if (more.length > 0 || from === to || from === "" || to === "")
      throw new Error(`"${name}" is not a directed link: expected two different nodes as in "n1>n2"`);
    return { from: nodeName(from), to: nodeName(to) };
  });
  return uniqueLinks(links);
}
