// What the scheduler of a hunt (`scheduler.ts`) chooses from, and what it knows of earlier runs.
import { keyOfPair, type Pair } from "../record/header.js";
import type { Shard } from "../record/shards.js";

/** All that the scheduler knows of a family of faults. */
export interface FamilyTraits {
  /** The family's share of the processor time in a given cluster, relative to the others. */
  readonly weight: number;
  /**
   * What the family costs a whole run, even if its trial never comes: 0 for nothing, 1 for the interceptor of file calls,
   * and 2 for something that is slower still, such as a loop disk for each node.
   */
  readonly cost: 0 | 1 | 2;
  /** Set if the family gets only one trial in a run, which must be the first or the last. */
  readonly place?: "first" | "last";
}

/** One way to set a run up: a number of nodes, and a set of workloads that can share them. */
export interface Choice {
  readonly nodes: number;
  /** The share of the processor time that this number of nodes gets, relative to the others. */
  readonly weight: number;
  /** The workloads of the set, each with every family that works with it on this many nodes. */
  readonly pairs: readonly Pair[];
  /** The share of each workload, relative to the others. Default: 1. */
  readonly workloadWeights?: ReadonlyMap<string, number>;
  /** The traits of each family in such a cluster. Default: the weight 1, and no cost. */
  readonly familyTraits?: ReadonlyMap<string, FamilyTraits>;
}

/** What the scheduler gives a run. The families are in the order of their first trials. */
export interface Turn {
  readonly nodes: number;
  readonly workloads: readonly string[];
  readonly families: readonly string[];
  /** The planned length of the run's load. */
  readonly lengthMs: number;
}

export interface TrialEffort {
  /** The time from the beginning of the trial to that of the next one, or to the end of the run. */
  readonly lengthMs: number;
  readonly operations: number;
}

export interface EndedTurn extends Turn {
  /** The trials that have begun. */
  readonly trials: readonly (TrialEffort & { readonly families: readonly string[] })[];
  /** What led to the failure that has ended the run, or null. A part is null if the failure does not point to one. */
  readonly blamed: { readonly workload: string | null; readonly family: string | null } | null;
}

/** The state of a hunt's search. */
export interface Search<C extends Choice = Choice> {
  /** The first choice has the system's default size. */
  readonly choices: readonly C[];
  /** The hunt's first seed, which is the same in all shards of a job. */
  readonly firstSeed: number;
  readonly shard: Shard | null;
  /** The runs that have ended, in the order of their ends. */
  readonly ended: readonly EndedTurn[];
  readonly underWay: readonly Turn[];
  /** Whether some run has shown that the test works. A run that begins with a fault has no warm-up that could show it. */
  readonly isProven: boolean;
  /** The time that a run takes besides its load. */
  readonly overheadMs: number;
}

export const workloadsIn = (pairs: readonly Pair[]): string[] => [...new Set(pairs.map(({ workload }) => workload))];
export const familiesIn = (pairs: readonly Pair[]): string[] => [...new Set(pairs.map(({ family }) => family))];

/** All pairs of some choices, each once. */
export function pairsOf(choices: readonly Choice[]): readonly Pair[] {
  return [...new Map(choices.flatMap(({ pairs }) => pairs.map((pair) => [keyOfPair(pair), pair]))).values()];
}

export function traitsIn(choices: readonly Choice[], nodes: number, family: string): FamilyTraits {
  const choice = choices.find((other) => other.nodes === nodes && other.familyTraits?.has(family));
  return choice?.familyTraits?.get(family) ?? { weight: 1, cost: 0 };
}

/**
 * The families up to the first one that may have any place in its run. The run is made for these, whereas the others may
 * not get their turn in it.
 */
export function leadingAmong(families: readonly string[], traitsOf: (family: string) => FamilyTraits): string[] {
  const index = families.findIndex((family) => traitsOf(family).place === undefined);
  return families.slice(0, index < 0 ? undefined : index + 1);
}
