// Spreads faults over the tiers of a system.
//
// A compose file may hold services of different sorts, such as three metadata servers and six storage servers. Each
// sort is a tier, and only the nodes of one tier are replicas of each other. Faults with random targets would mostly
// hit the largest tier, and a minority of all nodes might be a whole tier. So faults are drawn for each tier as if that
// were a group, and once more for what concerns the whole group, such as its leader. These *scopes* take turns.
import { needsLeader, type GroupLayout } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { definitionOf, type Fault } from "../faults/index.js";
import { tiersOf } from "../faults/view.js";

/** A group, or one of its tiers, as a generator of faults shall see it. */
export interface Scope {
  readonly limits: ScheduleLimits;
  readonly group: GroupLayout;
  /** Whether faults that were drawn for this scope belong to it. If not, another scope has faults of their sort. */
  readonly takes: (faults: readonly Fault[]) => boolean;
}

/** The scope that ignores tiers. */
export const wholeGroup = (limits: ScheduleLimits, group: GroupLayout): Scope => ({ limits, group, takes: () => true });

/** The scopes of a group, with its tiers in a random order. A group of one tier is its own only scope. */
export function scopesOf(limits: ScheduleLimits, group: GroupLayout, random: Random): readonly Scope[] {
  const tiers = tiersOf(group, limits.system.services);
  if (tiers.length === 1) return [wholeGroup(limits, group)];

  // Faults of the whole group may take out any minority of all nodes, and that may be a whole tier. A system that needs
  // survivors must not lose a tier, so it gets no such faults.
  const scopes = random.shuffle(tiers).map((tier) => scopeOfTier(limits, tier));
  if (limits.system.needsSurvivor === true) return scopes;

  const { adminActions = [] } = limits;
  const actionsOfGroup = adminActions.filter(({ on, nodes }) => needsLeader[on] || !nodes);
  const takes = (faults: readonly Fault[]): boolean =>
    faults.every((fault) => definitionOf(fault, limits.kinds).concernsWholeGroup?.(fault, tiers) ?? true);
  return [...scopes, { limits: { ...limits, adminActions: actionsOfGroup }, group, takes }];
}

function scopeOfTier(limits: ScheduleLimits, tier: GroupLayout): Scope {
  const { system, adminActions = [] } = limits;
  const actionsOfTier = adminActions.filter(
    ({ on, nodes }) => !needsLeader[on] && tier.members.every((member) => nodes?.includes(member)),
  );
  // When the faults are drawn, nobody knows which tier will have the leader. So the tier is treated as leaderless, and
  // its faults name their nodes.
  const tierLimits = { ...limits, system: { ...system, electsLeaders: false }, adminActions: actionsOfTier };

  // The clients belong to no tier, so their faults are left to the whole group.
  const targetsClients = (fault: Fault): boolean => definitionOf(fault, limits.kinds).layer === "clients";
  return { limits: tierLimits, group: tier, takes: (faults) => !faults.some(targetsClients) };
}
