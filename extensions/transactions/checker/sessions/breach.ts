// A breach is the proof that a history breaks a session guarantee or causal consistency (see decide.ts). It is a chain
// of steps that leads from a write to a step that contradicts it:
//
//   put data ──▶ put flag ──▶ get flag ──▶ get data, which misses the put
import { edgeOfSteps, type Cycle, type Edge } from "../common/engine.js";
import type { Facts } from "../common/facts.js";
import { shows } from "./session-steps.js";

export interface Breach {
  /**
   * What is wrong with the last step of the chain:
   * - `missed write`: it is a read that returns something older than the first step wrote.
   * - `returned value`: it is a read that returns a write which its session has seen replaced by the first step.
   * - `reordered write`: it is a write that took effect before the first step.
   * - `circular`: it is the first step again, so a write has been read before it could be made.
   */
  readonly kind: "missed write" | "returned value" | "reordered write" | "circular";
  /** The number of the key of the chain's ends. */
  readonly key: number;
  /** Finds the steps, which may take a search. */
  prove(): Proof;
}

export interface Proof {
  /** Each step either is a read that shows the step before it, or follows that step in the same session. */
  readonly chain: readonly number[];
  /** Further steps that the proof needs, such as those that show which of two writes is older. */
  readonly support: readonly number[];
}

/** The breach as a cycle of dependencies between transactions, which is how their anomalies are explained. */
export function cycleOfBreach(facts: Facts, breach: Breach): Cycle {
  const { chain, support } = breach.prove();
  const first = chain[0] ?? 0;
  const last = chain.at(-1) ?? 0;

  const edges = chain.slice(1).map((step, index): Edge => {
    const before = chain[index] ?? 0;
    if (facts.history.isWrite[before] === 1 && shows(facts, step, before))
      return edgeOfSteps(facts, "wr", before, step);
    return { ...edgeOfSteps(facts, "process", before, step), fromStep: -1, toStep: -1 };
  });
  if (breach.kind !== "circular")
    edges.push(edgeOfSteps(facts, facts.history.isWrite[last] === 1 ? "ww" : "rw", last, first));

  // Only a read of a list shows the order of two appends.
  const isAboutAppends = breach.kind === "reordered write" && facts.history.model === "list-append";
  const listRead = isAboutAppends ? [facts.longestRead[breach.key] ?? -1] : [];
  return {
    edges: edges.filter(({ from, to }) => from !== to),
    support: [...chain, ...support, ...listRead],
    assumesOrder: breach.kind === "returned value",
    ...(support.length > 0 && { precedence: "process" }),
  };
}
