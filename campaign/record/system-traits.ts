// What the system of a hunt has, so that the summary speaks only of what can happen in it. A payment service, for example,
// has no elections and no snapshots, and its users should not be told that the hunt has seen none.
import type { TransitionKind } from "../../history/index.js";
import { allFamilies, isApplication, type ScheduleLimits } from "../../nemesis/index.js";
import type { Untested } from "../batch/run-summary.js";

export interface SystemTraits {
  /** False only if the system is known to have no leader. */
  readonly has_leader: boolean;
  /** False for an application, whose services do not copy their state to each other. */
  readonly has_replicas: boolean;
}

/** A summary assumes these traits until its hunt has recorded others. */
export const allTraits: SystemTraits = { has_leader: true, has_replicas: true };

export const traitsOf = (limits: ScheduleLimits): SystemTraits => ({
  has_leader: limits.system.electsLeaders !== false,
  has_replicas: !isApplication(limits),
});

export function canHaveTransition(traits: SystemTraits, kind: TransitionKind): boolean {
  if (kind === "election") return traits.has_leader;
  return kind === "catch-up" || kind === "snapshot-transfer" ? traits.has_replicas : true;
}

/** What the system must have for an entry in a list of what is not tested to concern it, by the entry's id. */
const neededTraits: ReadonlyMap<string, keyof SystemTraits> = new Map([
  ["paused-leaders", "has_leader"],
  ["snapshots", "has_replicas"],
  ["snapshot-transfer", "has_replicas"],
  ["lagging-replicas", "has_replicas"],
  ["differing-replicas", "has_replicas"],
  ["membership-changes", "has_replicas"],
]);

export function canBeTested(traits: SystemTraits, { id }: Untested): boolean {
  const needed = neededTraits.get(id);
  return needed === undefined || traits[needed];
}

/**
 * What a summary calls a family of faults. In a system without a leader, `stale-leaders` and its like pause, kill or cut off
 * any node, and find bugs that way. So they stay in the search, and share one title that says what they do there.
 */
export function titleOfFamily(traits: SystemTraits, name: string): string {
  const family = allFamilies().find((known) => known.name === name);
  const subject = family?.awaitsElections === true ? "leader" : family?.isAbout;
  const isLacking = (subject === "leader" && !traits.has_leader) || (subject === "replicas" && !traits.has_replicas);
  return isLacking ? "other outages of nodes" : name;
}

/** The titles of these families, each once. */
export const titlesOfFamilies = (traits: SystemTraits, names: readonly string[]): readonly string[] => [
  ...new Set(names.map((name) => titleOfFamily(traits, name))),
];
