// The families that change the members of a group. The end of each such fault undoes its change, so every trial begins
// with the same members. `lasting-changes.ts` has the changes that stay.
import { UnsupportedFault, type GroupLayout } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { maxNestedFaultMs } from "../faults/during-member-change.js";
import type { Target } from "../faults/index.js";
import { cutInGroup } from "../faults/partitions.js";
import type { Sequence, Step } from "../trial.js";
import { hasMinority, inTurn, single, type TrialContext } from "./common/family.js";
import type { SequenceBuilder, WeightedOutages } from "./common/sequence-builder.js";
import { allOutages, withMinority } from "./outages.js";
import { drawLengthMs } from "./single-faults.js";

/**
 * The longest wait before an interrupted change. The wait is needed because a system may refuse changes until its
 * members have been connected for a while. The kill or partition would then be over before the change begins.
 */
const maxQuietMs = 5_000;

/** The outages that may last through a whole change. Each request for that change would wait for a paused node. */
const longOutages: WeightedOutages = [
  ["one-way", 3],
  ["reset", 1],
  ["kill", 1],
];
/** Such an outage ends after so many elections at the latest, because a system may refuse a change while a member is out. */
const maxAbsence = 6;

/** Mostly a member leaves while another one is out. Now and then the group shrinks to one member, or gets a spare. */
export function changeOfMembers(context: TrialContext): readonly Sequence[] {
  if (!context.limits.capabilities["change-members"].able) return [];

  const variant = inTurn(["during-outage", "member-shrink", "during-outage", "member-add"] as const, context);
  // The members leave and join one by one, so for a larger group that trial alone would take most of a run.
  const shrinks = variant === "member-shrink" && context.group.members.length <= 3;
  if (shrinks) return resizedGroup(context, "member-shrink");
  if (variant === "member-add") return resizedGroup(context, variant);
  return withMinority(memberChangeDuringOutage)(context);
}

/** Shrinks the group to one member, or adds a spare node to it. */
function resizedGroup(context: TrialContext, kind: "member-shrink" | "member-add"): readonly Sequence[] {
  const { group } = context.group;
  const by = kind === "member-add" ? "spare" : context.random.pick(["leader", "follower"] as const);
  return hasMinority(context) ? [single({ kind, for_ms: drawLengthMs(context), target: { by, group } })] : [];
}

/**
 * Removes or replaces one member while another one is out. The node that is out may miss the change, so the nodes
 * disagree on who the members are. A system that then counts a quorum among the wrong members can elect two leaders,
 * or lose writes.
 *
 *   one member        |-- removed or replaced --|
 *   another member  |------------ out ------------|    begins before or after the change
 */
function memberChangeDuringOutage(sequence: SequenceBuilder): readonly Sequence[] {
  const { random } = sequence;
  const [leavingRole = "", outageRole = ""] = random.shuffle(sequence.roles);
  const changeKind = random.pick(["member-remove", "member-replace"] as const);
  const outageKind = sequence.drawOutageKind(allOutages);

  const changeAt = sequence.between(0, 0.6);
  const changeLength = sequence.between(0.3, 1);
  sequence.add(changeAt, changeLength, { kind: changeKind, target: { by: "name", nodes: [leavingRole] } });

  if (sequence.limits.system.needsSurvivor === true) return sequence.finish();

  // A group of five has a majority without both nodes. So one can miss the removal and the return of the other, and
  // then takes the new member for the old one.
  if (sequence.roles.length >= 5 && random.chance(0.6)) {
    const absence = sequence.outageStep(sequence.drawOutageKind(longOutages), outageRole);
    sequence.add(0, maxAbsence, { ...absence, until: "last-step", linger_ms: sequence.toMs(1) });
  } else {
    const outageAt = changeAt * sequence.between(0, 2);
    const outageLength = sequence.between(0.5, 2);
    sequence.add(outageAt, outageLength, sequence.outageStep(outageKind, outageRole));
  }
  return sequence.finish();
}

/** Throws UnsupportedFault if the cluster cannot take the preset `members`. */
export function assertCanChangeMembers({ capabilities }: ScheduleLimits): void {
  const capability = capabilities["change-members"];
  if (!capability.able)
    throw new UnsupportedFault(
      `--nemesis members: Minos cannot change the members of this cluster: ${capability.reason}`,
    );
}

/** The number of sequences that `drawRound` returns. */
const turnsPerRound = 10;

/**
 * Goes through all changes, one in each trial. A round replaces the leader, shrinks the group to one member, and adds a
 * spare node if there is one. Then it makes four removals or replacements that a kill or a partition interrupts, with
 * plain kills and a partition between them.
 */
export function everyChangeOfMembers(context: TrialContext): readonly Sequence[] {
  const { limits, group, randomOfRun, turn } = context;
  const round = drawRound(limits, group, randomOfRun.fork(`round ${Math.floor(turn / turnsPerRound)}`));
  const sequence = inTurn(round, context);
  return sequence !== undefined && hasMinority(context) ? [sequence] : [];
}

function drawRound(limits: ScheduleLimits, layout: GroupLayout, random: Random): readonly Sequence[] {
  const { group } = layout;
  // A fault of this length gives the other members time to elect a leader.
  const electionMs = Math.min(maxNestedFaultMs, 2 * limits.electionTimeoutMs, limits.timeLimitMs);
  const drawMember = (): Target => ({ by: random.pick(["leader", "follower"] as const), group });

  // The field `amid` injects a fault during the change. With `amid_end`, it comes while the change is undone.
  const withKill = { amid: "kill" } as const;
  const withPartition = { amid: "partition", amid_ms: electionMs } as const;
  const interruptions = [
    withKill,
    withPartition,
    { ...withKill, amid_end: true },
    { ...withPartition, amid_end: true },
  ];
  const interruptedChanges = random.shuffle(interruptions).map((interruption): Step => ({
    kind: random.pick(["member-remove", "member-replace"] as const),
    for_ms: 500,
    target: drawMember(),
    ...interruption,
  }));

  const killOfMember: Step = { kind: "kill", for_ms: 200, target: drawMember() };
  // A kill of the whole group tests whether the new list of members is on the disks. A system that needs survivors
  // loses only one member instead.
  const widestTarget: Target =
    limits.system.needsSurvivor === true ? drawMember() : { by: "name", nodes: layout.members };
  const killOfGroup: Step = { kind: "kill", for_ms: 200, target: widestTarget };
  const shape = random.pick(["isolate-leader", "halves"] as const);
  const partition: Step = { kind: "partition", for_ms: electionMs, ...cutInGroup(shape, "drop", group) };
  const faultsBetweenChanges = random.shuffle([killOfMember, killOfGroup, partition]);

  const additionOfSpare: Step = {
    kind: "member-add",
    for_ms: 500,
    target: { by: "spare", group },
    ...random.pick([withKill, withPartition]),
  };

  const round = [
    single({ kind: "member-replace", for_ms: 500, target: { by: "leader", group } }),
    single({ kind: "member-shrink", for_ms: electionMs, target: drawMember() }),
    single(additionOfSpare),
  ];
  const quietMs = Math.min(maxQuietMs, 5 * limits.electionTimeoutMs);
  for (const change of interruptedChanges)
    round.push({ ...single(change), quiet_before_ms: quietMs }, ...faultsBetweenChanges.splice(0, 1).map(single));
  return round;
}
