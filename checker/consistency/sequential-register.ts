// Decides sequential consistency (Lamport, 1979) of one register: one order of all operations must keep the order of
// each session and explain every answer.
//
// No search is needed if the write that each read saw is known. A write and its readers must be adjacent in the order,
// and a cas must directly follow the readers of the value that it replaces. So a put and the chain of cas behind it
// form a "block" with a fixed inner order:
//
//   put 1, get 1, cas 1→2, get 2, cas 2→3
//
// Each session orders the blocks that it visits, and a topological sort of the blocks gives the answer.
// engines/no-search/chains.ts uses the same chains, but orders them by real time.
import { cycleIn, sortTopologically } from "./graph.js";
import { initialWrite, withProofs, type Sessions } from "./sessions.js";

/** Either an order of all operations, or some operations that have no such order. Both lists hold positions. */
export type BlocksAnswer = { readonly order: readonly number[] } | { readonly witness: readonly number[] };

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

  const chainFrom = (first: number): readonly number[] => {
    const chain = new Set([first]);
    for (const write of chain) chain.add(nextCas.get(write) ?? write);
    return [...chain];
  };

  // Block 0 is that of the initial value. Depth 0 is a block's first write, 1 its readers, 2 the next cas, and so on.
  const puts = writes.filter(({ sees }) => sees === null).map(({ position }) => position);
  const chains = [initialWrite, ...puts].map(chainFrom);
  const slots = new Map<number, { readonly block: number; readonly depth: number }>();
  for (const [block, chain] of chains.entries()) {
    for (const [link, write] of chain.entries()) slots.set(write, { block, depth: 2 * link });
  }
  // A write that no chain reaches is in a cycle of cas.
  const unreached = writes.find(({ position }) => !slots.has(position));
  if (unreached !== undefined) return contradiction(chainFrom(unreached.position));

  const placed = sessions.map((steps) =>
    steps.flatMap(({ position, sees, writes: isWrite }) => {
      const slot = slots.get(isWrite ? position : (sees ?? NaN));
      return slot === undefined ? [] : { position, block: slot.block, depth: slot.depth + (isWrite ? 0 : 1) };
    }),
  );

  /** The writes of a block between two depths, and the write just before them. */
  const writesBetween = (block: number, depth: number, otherDepth: number): readonly number[] =>
    (chains[block] ?? []).filter(
      (_, link) => 2 * link >= Math.min(depth, otherDepth) - 2 && 2 * link <= Math.max(depth, otherDepth),
    );
  const pairs = placed.flatMap((steps) =>
    steps.slice(1).map((later, index) => ({ earlier: steps[index] ?? later, later })),
  );
  // A step back inside a block is a cycle by itself.
  const edges = pairs
    .filter(({ earlier, later }) => earlier.block !== later.block || earlier.depth > later.depth)
    .map(({ earlier, later }) => ({ from: earlier.block, to: later.block, earlier, later }));

  // Within each block on the cycle, the witness needs the cas that link where the cycle enters to where it leaves.
  const witness = cycleIn(edges, 0)?.flatMap(({ from, to, earlier, later }, index, cycle) => {
    const isToInitial = to === 0 && from !== 0;
    const entered = isToInitial ? earlier.depth : (cycle.at(index - 1)?.later.depth ?? 0);
    const links = [
      ...writesBetween(from, earlier.depth, entered),
      ...(isToInitial ? writesBetween(0, 0, later.depth) : []),
    ];
    return [earlier.position, later.position, ...links];
  });
  if (witness !== undefined) return contradiction(witness);

  const { order } = sortTopologically(
    Int32Array.from(edges, ({ from }) => from),
    Int32Array.from(edges, ({ to }) => to),
  );
  const ranks = new Map(order.map((block, rank) => [block, rank]));
  const rankOf = (block: number): number => ranks.get(block) ?? block;
  // The sort is stable, so steps of equal depth keep their session order.
  const all = placed.flat().sort((one, other) => rankOf(one.block) - rankOf(other.block) || one.depth - other.depth);
  return { order: all.map(({ position }) => position) };
}
