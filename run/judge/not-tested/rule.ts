// The types of the rules that decide whether a fault is a witness, which means that it would have exposed a certain
// kind of bug (witness.ts). Each such kind is an entry in entries.ts, which also names its rules.
import type { FaultSpan } from "../../../checker/index.js";
import type { TimeNs } from "../../../history/index.js";
import type { RunFacts } from "./run-facts.js";

/** One confirmed fault at one of the nodes that it has hit. The rules decide whether the pair is a witness. */
export interface Candidate {
  readonly fault: FaultSpan;
  readonly node: string;
  /** Answers questions about the whole run. */
  readonly facts: RunFacts;
}

/** Why a candidate is no witness. */
export interface Rejection {
  /** Completes the sentence "Fault 3 does not count: …". */
  readonly why: string;
  /**
   * Set if the record shows that the fault has tested nothing at all. A run in which that holds for every fault is
   * unknown. Without this flag, the fault may have tested something, but there is no proof.
   */
  readonly testedNothing?: true;
  /** What the user must change, if more faults of this kind would not count either. */
  readonly advice?: string;
}

/** Returns why the candidate is no witness, or null if this rule has no objection. */
export type WitnessRule = (candidate: Candidate) => Rejection | null;

/** Says which lost writes would show the bugs of an entry. */
export interface LossRule {
  /** The fault can have lost only writes that were called from this time on. Default: it can have lost any write. */
  readonly sinceNs?: (candidate: Candidate) => TimeNs;
  /**
   * Set if the node is down during the fault. A key that clients could read in that time is also kept elsewhere, such
   * as in a cache, so a later read of it would not show the node's loss.
   */
  readonly ignoresKeysKeptElsewhere?: true;
  /** Whether the node has visibly done the right thing, so that no write was at risk and no read must show a loss. */
  readonly isAverted?: (candidate: Candidate) => boolean;
}

/** Rejects a candidate that has certainly tested nothing. */
export const testedNothing = (why: string): Rejection => ({ why, testedNothing: true });
