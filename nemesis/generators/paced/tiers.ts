// Spreads a *round* of faults, which is one pass through the faults of a preset, over the tiers of a system.
//
// A compose file may hold services of different sorts, such as three metadata servers and six storage servers. Each
// sort is a *tier*, and only the nodes of one tier are replicas of each other. Faults with random targets would mostly
// hit the largest tier, and a minority of all nodes might be a whole tier. So each tier gets a round of its own, and
// one more round has the faults that concern the whole group, such as those against its leader. The rounds take turns.
import { needsLeader, type GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { definitionOf, type Fault } from "../../faults/index.js";
import { tiersOf } from "../../faults/view.js";
import type { Disturbance } from "./common.js";

/** Draws one round against a group, or against one tier as if that were a group. */
type DrawRound = (limits: ScheduleLimits, group: GroupLayout, random: Random) => readonly Disturbance[];

/** Draws the round of a group. If the group has only one tier, that is just what `drawRound` returns. */
export function drawAcrossTiers(
  limits: ScheduleLimits,
  group: GroupLayout,
  random: Random,
  drawRound: DrawRound,
): readonly Disturbance[] {
  const tiers = tiersOf(group, limits.system.services);
  if (tiers.length === 1) return drawRound(limits, group, random);

  const rounds = random.shuffle(tiers).map((tier) => drawForTier(limits, tier, random, drawRound));

  // The round of the whole group may take out any minority of all nodes, and that may be a whole tier. A system that
  // needs survivors must not lose a tier, so it gets no such round.
  if (limits.system.needsSurvivor !== true) {
    const { adminActions = [] } = limits;
    const actionsOfGroup = adminActions.filter(({ on, nodes }) => needsLeader[on] || !nodes);
    const round = drawRound({ ...limits, adminActions: actionsOfGroup }, group, random);
    rounds.push(round.filter((faults) => faults.every((fault) => concernsWholeGroup(fault, tiers))));
  }
  return interleave(rounds);
}

function drawForTier(limits: ScheduleLimits, tier: GroupLayout, random: Random, drawRound: DrawRound): Disturbance[] {
  const { system, adminActions = [] } = limits;
  const [firstNode] = tier.members;

  const actionsOfTier = adminActions.filter(
    ({ on, nodes }) => !needsLeader[on] && tier.members.every((member) => nodes?.includes(member)),
  );
  // When the faults are drawn, nobody knows which tier will have the leader. So the tier is treated as leaderless, and
  // its faults name their nodes.
  const tierLimits = { ...limits, system: { ...system, electsLeaders: false }, adminActions: actionsOfTier };
  const round = drawRound(tierLimits, tier, random.fork(`tier of ${firstNode}`));

  // The clients belong to no tier, so their faults are left to the round of the whole group.
  const targetsClients = (fault: Fault): boolean => definitionOf(fault, limits.kinds).layer === "clients";
  // The sequences of all tiers get the same names in `series`. The tier's first node is appended to tell them apart.
  const withUniqueSeries = (fault: Fault): Fault =>
    fault.series ? { ...fault, series: `${fault.series}, ${firstNode}` } : fault;
  return round
    .filter((faults) => !faults.some(targetsClients))
    .map((faults) => faults.map(withUniqueSeries))
    .toSorted((one, other) => rankOf(one) - rankOf(other));
}

/**
 * The sort key of a disturbance within its tier's round. A slow system gets only the first few faults of each tier, so
 * the most valuable come first: power cuts at crash points, then kills at crash points, and then all others.
 */
function rankOf([firstFault]: Disturbance): number {
  if (firstFault?.kind !== "crash-point") return 2;
  return "power_cut" in firstFault ? 0 : 1;
}

/** Whether a fault belongs in the round of the whole group. The tiers' own rounds cover the crashes of single nodes. */
function concernsWholeGroup(fault: Fault, tiers: readonly GroupLayout[]): boolean {
  // The fault `late-answers` needs a leader that the other nodes of its tier can replace.
  if (fault.kind === "late-answers") return tiers.some(({ members }) => members.length >= 3);
  if (fault.kind !== "crash-point" && fault.kind !== "left-behind") return true;

  const isDuringAdminAction = "operation" in fault;
  const targetsLeader = "target" in fault && fault.target.by === "leader";
  return isDuringAdminAction || targetsLeader;
}

/** Takes the first disturbance of each round, then the second of each, and so on. */
function interleave(rounds: readonly (readonly Disturbance[])[]): readonly Disturbance[] {
  return rounds
    .flatMap((round) => round.map((disturbance, index) => ({ disturbance, index })))
    .toSorted((one, other) => one.index - other.index)
    .map(({ disturbance }) => disturbance);
}
