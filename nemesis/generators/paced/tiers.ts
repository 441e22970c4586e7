// Services of different tiers are no replicas of each other. So each tier gets rounds of faults of its own.
import { needsLeader, type GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { definitionOf, type Fault } from "../../faults/index.js";
import { tiersOf } from "../../faults/view.js";

/** Draws one round against a group. Each inner list is one fault, or the steps of one sequence. */
type DrawRound = (limits: ScheduleLimits, group: GroupLayout, random: Random) => readonly (readonly Fault[])[];

/** A slow system gets only a few faults in each tier, so power cuts and crash points come first. */
const rankOf = ([first]: readonly Fault[]): number =>
  first?.kind === "crash-point" ? ("power_cut" in first ? 0 : 1) : 2;

/** The round of a group. If it has tiers, they take turns with each other, and with faults that span all of them. */
export function byTiers(limits: ScheduleLimits, group: GroupLayout, random: Random, draw: DrawRound) {
  const { system, adminActions = [] } = limits;
  const tiers = tiersOf(group, system.services);
  if (tiers.length === 1) return draw(limits, group, random);
  const ofTiers = random.shuffle(tiers).map((tier) => {
    const offered = adminActions.filter(
      ({ on, nodes }) => !needsLeader[on] && tier.members.every((one) => nodes?.includes(one)),
    );
    // No plan knows which tier has the leader, so these faults name their nodes.
    const own = { ...limits, system: { ...system, electsLeaders: false }, adminActions: offered };
    const round = draw(own, tier, random.fork(`tier of ${tier.members[0]}`));
    return round
      .filter((unit) => !unit.some((one) => definitionOf(one, limits.kinds).layer === "clients"))
      .map((unit) => unit.map((one) => (one.series ? { ...one, series: `${one.series}, ${tier.members[0]}` } : one)))
      .toSorted((one, other) => rankOf(one) - rankOf(other));
  });
  const spansTiers = (fault: Fault): boolean =>
    fault.kind === "late-answers"
      ? tiers.some(({ members }) => members.length >= 3)
      : !["crash-point", "left-behind"].includes(fault.kind) ||
        "operation" in fault ||
        ("target" in fault && fault.target.by === "leader");
  const whole = { ...limits, adminActions: adminActions.filter(({ on, nodes }) => needsLeader[on] || !nodes) };
  // A minority of all nodes may be a whole tier.
  const ofAll = system.needsSurvivor === true ? [] : draw(whole, group, random).filter((one) => one.every(spansTiers));
  const placed = [...ofTiers, ofAll].flatMap((round) => round.map((unit, place) => ({ unit, place })));
  return placed.toSorted((one, other) => one.place - other.place).map(({ unit }) => unit);
}
