// Sequential consistency (Lamport, 1979) of one register: one order must keep each session's order
// and explain every answer. This needs no search if each read's writer is certain. The operations
// on a value are contiguous, and a cas links two values. So chains of values form blocks with a
// fixed inner order, and the sessions order the blocks. These are the chains of the no-search
// engine, without times.
import { addTo } from "../common/values.js";
import { cycleIn, type Edge } from "./graph.js";
import { initialWrite, withProofs, type Sessions, type Step } from "./sessions.js";

export type BlocksAnswer =
  /** An order of all operations, as positions. */
  | { readonly kind: "order"; readonly order: readonly number[] }
  /** Positions of operations that have no such order by themselves. */
  | { readonly kind: "contradiction"; readonly witness: readonly number[] };

interface Place {
  readonly root: number;
  /** 0 is the root, 1 its readers, 2 the cas that replaced it, 3 that cas's readers, and so on. */
  readonly depth: number;
}

/** Two consecutive operations of a session, which order two blocks. */
interface BlockEdge extends Edge {
  readonly leaving: Place;
  readonly arriving: Place;
  readonly earlier: Step;
  readonly later: Step;
}

class Blocks {
  /** By write: its place. */
  readonly places = new Map<number, Place>();
  /** By write: the cas that took its value away. */
  readonly nextCas = new Map<number, number>();
  readonly #seenBy = new Map<number, number>();

  /** The operations of a contradiction, or null. */
  build(steps: readonly Step[]): readonly number[] | null {
    const writes = steps.filter((step) => step.writes);
    this.places.set(initialWrite, { root: initialWrite, depth: 0 });
    for (const { at, sees } of writes) {
      if (sees === null) {
        this.places.set(at, { root: at, depth: 0 });
        continue;
      }
      const rival = this.nextCas.get(sees);
      if (rival !== undefined) return [rival, at, sees];
      this.nextCas.set(sees, at);
      this.#seenBy.set(at, sees);
    }
    const roots = [...this.places.keys()];
    for (const root of roots) {
      let depth = 2;
      for (let cas = this.nextCas.get(root); cas !== undefined; cas = this.nextCas.get(cas)) {
        this.places.set(cas, { root, depth });
        depth += 2;
      }
    }
    const lost = writes.find(({ at }) => !this.places.has(at));
    return lost === undefined ? null : this.#ringOf(lost.at);
  }

  /** Collects a cycle of cas. Every write that no root reaches is in one. */
  #ringOf(start: number): readonly number[] {
    const ring = [start];
    for (let at = this.#seenBy.get(start) ?? start; at !== start; at = this.#seenBy.get(at) ?? start) ring.push(at);
    return ring;
  }

  placeOf({ at, sees, writes }: Step): Place | null {
    if (writes) return this.places.get(at) ?? null;
    const seen = sees === null ? undefined : this.places.get(sees);
    return seen === undefined ? null : { root: seen.root, depth: seen.depth + 1 };
  }

  /** The writes of a block between two depths, and the write just before them. */
  between(root: number, low: number, high: number): readonly number[] {
    const found: number[] = [];
    for (let at: number | undefined = root, depth = 0; at !== undefined && depth <= high; depth += 2) {
      if (depth >= low - 2) found.push(at);
      at = this.nextCas.get(at);
    }
    return found;
  }
}

/** Orders the blocks or finds a contradiction. Ignores steps that neither read nor write. */
export function judgeBlocks(given: Sessions): BlocksAnswer {
  const { sessions } = given;
  const contradiction = (witness: readonly number[]): BlocksAnswer => ({
    kind: "contradiction",
    witness: withProofs(witness, given.provedBy),
  });
  const blocks = new Blocks();
  const witness = blocks.build(sessions.flat());
  if (witness !== null) return contradiction(witness);
  const edges: BlockEdge[] = [];
  for (const steps of sessions) {
    let last: { readonly earlier: Step; readonly leaving: Place } | null = null;
    for (const later of steps) {
      const arriving = blocks.placeOf(later);
      if (arriving === null) continue;
      if (last !== null) {
        const { earlier, leaving }: { readonly earlier: Step; readonly leaving: Place } = last;
        if (leaving.root !== arriving.root)
          edges.push({ from: leaving.root, to: arriving.root, leaving, arriving, earlier, later });
        else if (leaving.depth > arriving.depth) {
          const links = blocks.between(arriving.root, arriving.depth, leaving.depth);
          return contradiction([earlier.at, later.at, ...links]);
        }
      }
      last = { earlier: later, leaving: arriving };
    }
  }
  const cycle = cycleIn(edges, initialWrite);
  if (cycle !== null) return contradiction(operationsOf(cycle, blocks));
  return { kind: "order", order: inOrder(sessions, blocks, edges) };
}

/** The operations of a cycle, with the writes that link them inside each block. */
function operationsOf(cycle: readonly BlockEdge[], blocks: Blocks): readonly number[] {
  const [only] = cycle;
  if (only?.to === initialWrite) {
    // Nothing can come before the initial value's block.
    return [
      only.earlier.at,
      only.later.at,
      ...blocks.between(only.from, only.leaving.depth, only.leaving.depth),
      ...blocks.between(initialWrite, 0, only.arriving.depth),
    ];
  }
  return cycle.flatMap(({ from, earlier, later, leaving }, place) => {
    const arriving = cycle.at(place - 1)?.arriving.depth ?? 0;
    const low = Math.min(leaving.depth, arriving);
    return [earlier.at, later.at, ...blocks.between(from, low, Math.max(leaving.depth, arriving))];
  });
}

/** Blocks in an order that the edges allow, each from its root on. */
function inOrder(sessions: readonly (readonly Step[])[], blocks: Blocks, edges: readonly Edge[]): readonly number[] {
  const members = new Map<number, { readonly at: number; readonly depth: number }[]>();
  for (const { root } of blocks.places.values()) members.set(root, []);
  for (const step of sessions.flat()) {
    const place = blocks.placeOf(step);
    if (place !== null) members.get(place.root)?.push({ at: step.at, depth: place.depth });
  }
  const order: number[] = [];
  for (const root of rootsInOrder([...members.keys()], edges)) {
    const block = members.get(root) ?? [];
    // The sort is stable, so steps of equal depth keep their session order.
    block.sort((one, other) => one.depth - other.depth);
    for (const { at } of block) order.push(at);
  }
  return order;
}

function rootsInOrder(roots: readonly number[], edges: readonly Edge[]): readonly number[] {
  const incoming = new Map<number, number>();
  const next = new Map<number, number[]>();
  for (const { from, to } of edges) {
    incoming.set(to, (incoming.get(to) ?? 0) + 1);
    addTo(next, from, to);
  }
  // The initial value's block comes first: nothing leads to it.
  const free = roots.filter((root) => (incoming.get(root) ?? 0) === 0 && root !== initialWrite);
  free.push(initialWrite);
  const order: number[] = [];
  for (let root = free.pop(); root !== undefined; root = free.pop()) {
    order.push(root);
    for (const to of next.get(root) ?? []) {
      const count = (incoming.get(to) ?? 0) - 1;
      incoming.set(to, count);
      if (count === 0) free.push(to);
    }
  }
  return order;
}
