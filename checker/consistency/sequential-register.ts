// Sequential consistency (Lamport, 1979) of one register: one order must keep each session's order
// and explain every answer. This needs no search if each read's writer is certain. The operations
// on a value are contiguous, and a cas links two values. So chains of values form blocks with a
// fixed inner order, and the sessions order the blocks. These are the chains of the no-search
// engine, without times.
import { cycleIn, peel } from "./graph.js";
import { initialWrite, withProofs, type Sessions } from "./sessions.js";

/** An order of all operations, or operations that have no such order by themselves. Both are positions. */
export type BlocksAnswer = { readonly order: readonly number[] } | { readonly witness: readonly number[] };

/** Orders the blocks or finds a contradiction. Ignores steps that neither read nor write. */
export function judgeBlocks({ sessions, provedBy }: Sessions): BlocksAnswer {
  const contradiction = (witness: readonly number[]): BlocksAnswer => ({ witness: withProofs(witness, provedBy) });
  const writes = sessions.flat().filter((step) => step.writes);
  /** By write: the cas that took its value away. */
  const nextCas = new Map<number, number>();
  for (const { at, sees } of writes) {
    if (sees === null) continue;
    const rival = nextCas.get(sees);
    if (rival !== undefined) return contradiction([rival, at, sees]);
    nextCas.set(sees, at);
  }
  const chainFrom = (first: number): readonly number[] => {
    const chain = new Set([first]);
    for (const write of chain) chain.add(nextCas.get(write) ?? write);
    return [...chain];
  };
  // Block 0 is that of the initial value. Depth 0 is a block's first write, 1 its readers, 2 the next cas, and so on.
  const chains = [initialWrite, ...writes.flatMap(({ at, sees }) => (sees === null ? at : []))].map(chainFrom);
  const places = new Map(chains.flatMap((chain, block) => chain.map((write, at) => [write, { block, depth: 2 * at }])));
  // A write that no chain reaches is in a cycle of cas.
  const lost = writes.find(({ at }) => !places.has(at));
  if (lost !== undefined) return contradiction(chainFrom(lost.at));
  const placed = sessions.map((steps) =>
    steps.flatMap(({ at, sees, writes: isWrite }) => {
      const place = places.get(isWrite ? at : (sees ?? NaN));
      return place === undefined ? [] : { at, block: place.block, depth: place.depth + (isWrite ? 0 : 1) };
    }),
  );
  /** The writes of a block between two depths, and the write just before them. */
  const between = (block: number, one: number, other: number): readonly number[] =>
    (chains[block] ?? []).filter((_, at) => 2 * at >= Math.min(one, other) - 2 && 2 * at <= Math.max(one, other));
  const pairs = placed.flatMap((steps) => steps.slice(1).map((later, at) => ({ earlier: steps[at] ?? later, later })));
  // A step back inside a block is a cycle by itself.
  const edges = pairs
    .filter(({ earlier, later }) => earlier.block !== later.block || earlier.depth > later.depth)
    .map(({ earlier, later }) => ({ from: earlier.block, to: later.block, earlier, later }));
  const witness = cycleIn(edges, 0)?.flatMap(({ from, to, earlier, later }, place, cycle) => {
    const isToInitial = to === 0 && from !== 0;
    const entered = isToInitial ? earlier.depth : (cycle.at(place - 1)?.later.depth ?? 0);
    const links = [...between(from, earlier.depth, entered), ...(isToInitial ? between(0, 0, later.depth) : [])];
    return [earlier.at, later.at, ...links];
  });
  if (witness !== undefined) return contradiction(witness);
  const { order } = peel(
    Int32Array.from(edges, ({ from }) => from),
    Int32Array.from(edges, ({ to }) => to),
  );
  const ranks = new Map(order.map((block, rank) => [block, rank]));
  const rankOf = (block: number): number => ranks.get(block) ?? block;
  // The sort is stable, so steps of equal depth keep their session order.
  const all = placed.flat().sort((one, other) => rankOf(one.block) - rankOf(other.block) || one.depth - other.depth);
  return { order: all.map(({ at }) => at) };
}
