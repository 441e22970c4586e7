// Decides sequential consistency (Lamport, 1979) of one register: one order of all operations must keep the order of
// each session (history/session.ts) and explain every answer. A "step" is one operation of a session.
//
// No search is needed if the write that each read saw is known. A write and its readers must be adjacent in the order,
// and a cas must directly follow the readers of the value that it replaces. So a put and the chain of cas behind it
// form a "block" with a fixed inner order:
//
//   put 1, get 1, cas 1→2, get 2, cas 2→3
//
// Each session orders the blocks that it visits, and a topological sort of the blocks gives the answer.
// engines/no-search/chains.ts uses the same chains, but orders them by real time.
// A "position" is an index into the key's list of operations.
import { cycleIn, sortTopologically, type Edge } from "./graph.js";
import { initialWrite, withProofs, type Sessions, type SessionStep } from "./sessions.js";

/** Either an order of all operations, or some operations that have no such order. Both lists hold positions. */
export type BlocksAnswer = { readonly order: readonly number[] } | { readonly witness: readonly number[] };

/** The positions of the writes of one block: a put, or `initialWrite`, and then each cas that continues it. */
type Chain = readonly number[];

/** Where an operation stands. Block 0 is that of the initial value. */
interface Slot {
  readonly block: number;
  /**
   * The rank within the block: 0 for its first write, 1 for the readers of that write, 2 for the next cas, and so on.
   */
  readonly depth: number;
}

type PlacedStep = Slot & Pick<SessionStep, "position" | "isIndeterminate">;

/** An edge between blocks, with its reason: two steps of one session. */
interface BlockEdge extends Edge {
  readonly earlier: PlacedStep;
  readonly later: PlacedStep;
}

/** Orders the blocks or finds a contradiction. Ignores steps that neither read nor write. */
export function judgeBlocks({ sessions, provedBy }: Sessions): BlocksAnswer {
  const contradiction = (witness: readonly number[]): BlocksAnswer => ({ witness: withProofs(witness, provedBy) });
  const writes = sessions.flat().filter((step) => step.writes);

  /** For each write, the cas that replaced its value. Two such cas contradict each other. */
  const nextCas = new Map<number, number>();
  for (const { position, sees } of writes) {
    if (sees === null) continue;
    const rival = nextCas.get(sees);
    if (rival !== undefined) return contradiction([rival, position, sees]);
    nextCas.set(sees, position);
  }

  const chainFrom = (first: number): Chain => {
    // The loop also visits the writes that it adds, and ends when it meets one that is already in the set.
    const chain = new Set([first]);
    for (const write of chain) chain.add(nextCas.get(write) ?? write);
    return [...chain];
  };

  const puts = writes.filter(({ sees }) => sees === null).map(({ position }) => position);
  const chains = [initialWrite, ...puts].map(chainFrom);
  const slots = new Map<number, Slot>();
  for (const [block, chain] of chains.entries()) {
    for (const [link, write] of chain.entries()) slots.set(write, { block, depth: 2 * link });
  }

  // A cas that belongs to no chain is in a cycle, such as `cas 1→2` and `cas 2→1` without a put of either value.
  const unreached = writes.find(({ position }) => !slots.has(position));
  if (unreached !== undefined) return contradiction(chainFrom(unreached.position));

  const placed = sessions.map((steps) => placeSteps(steps, slots));
  const edges = placed.flatMap(edgesOfSession);
  const cycle = cycleIn(edges, 0);
  if (cycle !== null) return contradiction(witnessOfCycle(cycle, chains));

  return { order: inOrderOfBlocks(placed.flat(), edges) };
}

/** Gives each step of a session its slot. A write has its own, and a read stands just behind the write that it saw. */
function placeSteps(steps: readonly SessionStep[], slotsOfWrites: ReadonlyMap<number, Slot>): readonly PlacedStep[] {
  const placed: PlacedStep[] = [];
  for (const { position, sees, writes, isIndeterminate } of steps) {
    const write = writes ? position : sees;
    const slot = write === null ? undefined : slotsOfWrites.get(write);
    if (slot !== undefined)
      placed.push({ position, isIndeterminate, block: slot.block, depth: slot.depth + (writes ? 0 : 1) });
  }
  return placed;
}

/**
 * A session that moves from one block to another orders the two. If it moves backwards within a block, it gets an edge
 * from that block to itself, which is a cycle.
 */
function edgesOfSession(steps: readonly PlacedStep[]): readonly BlockEdge[] {
  const edges: BlockEdge[] = [];
  // The last acknowledged step so far. An indeterminate step follows it, and does not take its place.
  let earlier: PlacedStep | null = null;
  for (const later of steps) {
    if (earlier !== null && (earlier.block !== later.block || earlier.depth > later.depth))
      edges.push({ from: earlier.block, to: later.block, earlier, later });
    if (!later.isIndeterminate) earlier = later;
  }
  return edges;
}

/**
 * The positions of the operations that show a cycle: the two steps of each edge, and in each block the writes that
 * connect the step at which the cycle enters the block with the step at which it leaves.
 */
function witnessOfCycle(cycle: readonly BlockEdge[], chains: readonly Chain[]): readonly number[] {
  /** The writes of a block between two depths, and the write just before them. */
  const writesBetween = (block: number, depth: number, otherDepth: number): readonly number[] =>
    (chains[block] ?? []).filter(
      (_, link) => 2 * link >= Math.min(depth, otherDepth) - 2 && 2 * link <= Math.max(depth, otherDepth),
    );

  return cycle.flatMap(({ from, to, earlier, later }, index) => {
    // An edge into block 0 is a contradiction by itself, because that block must come first.
    const isToInitial = to === 0 && from !== 0;
    const enteredDepth = isToInitial ? earlier.depth : (cycle.at(index - 1)?.later.depth ?? 0);
    const writesOfInitial = isToInitial ? writesBetween(0, 0, later.depth) : [];
    return [earlier.position, later.position, ...writesBetween(from, earlier.depth, enteredDepth), ...writesOfInitial];
  });
}

/** Sorts the steps by a topological order of their blocks, and then by depth. Returns their positions. */
function inOrderOfBlocks(steps: PlacedStep[], edges: readonly BlockEdge[]): readonly number[] {
  const { order } = sortTopologically(
    Int32Array.from(edges, ({ from }) => from),
    Int32Array.from(edges, ({ to }) => to),
  );
  const ranks = new Map(order.map((block, rank) => [block, rank]));
  // The sort knows only the blocks up to the greatest one that has an edge. The others follow in the order of number.
  const rankOf = (block: number): number => ranks.get(block) ?? block;

  // The sort is stable, so steps of equal depth keep their session order.
  steps.sort((one, other) => rankOf(one.block) - rankOf(other.block) || one.depth - other.depth);
  return steps.map(({ position }) => position);
}
