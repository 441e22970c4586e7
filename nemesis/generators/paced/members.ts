// The preset `members`, which changes the members of each group of replicas. Its faults come in rounds, and each begins
// as soon as the system serves again (see `common.ts`).
//
// A round replaces the leader, shrinks the group to one member, and adds a spare node if there is one. Then it makes
// four removals or replacements that a kill or a partition interrupts, with plain kills and a partition between them.
// The end of each such fault undoes its change, so every fault begins with the same members.
import { UnsupportedFault, type GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { maxNestedFaultMs } from "../../faults/during-member-change.js";
import type { Fault, Target } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { cutInGroup } from "../../faults/partitions.js";
import type { Nemesis } from "../nemesis.js";
import { waiveLeaderChanges } from "../timetable/presets.js";
import { canInject, droppableAfter, faultCountToFillRun, pacedFor, waivedForPacedFaults } from "./common.js";

/** The least time that any system needs on average for a fault and its recovery. It sets how many faults are drawn. */
const minMsPerFault = 300;
/**
 * This many first faults are injected even if the time limit has passed: a replaced leader, a group of one, and an
 * interrupted change.
 */
const requiredFaults = 3;
/**
 * The longest wait before an interrupted change. The wait is needed because a system may refuse changes until its
 * members have been connected for a while. The kill or partition would then be over before the change begins.
 */
const maxQuietMs = 5_000;

export const members = {
  name: "members",
  description:
    "Removes, replaces and adds members, including the leader, and shrinks the group to a single member. Kills and partitions come between and during the changes. See [membership changes](#membership-changes).",
  timeLimitMs: 120_000,
  draw: (seed, limits) => ({ timing: "paced", faults: drawRounds(limits, createRandom(seed, "nemesis")) }),
  requirementsBeyond: {
    ...waivedForPacedFaults,
    ...waiveLeaderChanges("a removed leader may hand over, and stops"),
    cut_links_proved: "the time limit may drop each partition between the changes",
  },
} as const satisfies Nemesis;

/** Draws more faults than the time limit has room for. Throws UnsupportedFault if the members cannot change. */
function drawRounds(limits: ScheduleLimits, random: Random): readonly Fault[] {
  const capability = limits.capabilities["change-members"];
  if (!capability.able)
    throw new UnsupportedFault(
      `--nemesis members: Minos cannot change the members of this cluster: ${capability.reason}`,
    );

  const groups = limits.groups.filter((group) => group.members.length >= 3);
  const count = Math.max(requiredFaults, faultCountToFillRun("members", limits, minMsPerFault));
  const faults: Fault[] = [];
  for (let turn = 0; faults.length < count; turn += 1) {
    const group = groups[turn % groups.length];
    if (group === undefined) break;

    const round = drawRound(limits, group, random.fork(`round ${turn}`))
      .filter((fault) => canInject(fault, limits))
      .map((fault) => ({ ...fault, for_ms: Math.min(fault.for_ms, limits.timeLimitMs) }));
    for (const fault of round) {
      if (limits.system.electsLeaders === false) faults.push(...withoutLeader([fault], group, random));
      else faults.push(fault);
    }
  }
  return droppableAfter(requiredFaults, faults.slice(0, count));
}

function drawRound(limits: ScheduleLimits, layout: GroupLayout, random: Random): readonly Fault[] {
  const { group } = layout;
  // A fault of this length gives the other members time to elect a leader.
  const electionMs = Math.min(maxNestedFaultMs, 2 * limits.electionTimeoutMs);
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
  const interruptedChanges = random.shuffle(interruptions).map((interruption): Fault => ({
    kind: random.pick(["member-remove", "member-replace"] as const),
    ...pacedFor(500),
    target: drawMember(),
    quiet_before_ms: Math.min(maxQuietMs, 5 * limits.electionTimeoutMs),
    ...interruption,
  }));

  const killOfMember: Fault = { kind: "kill", ...pacedFor(200), target: drawMember() };
  // A kill of the whole group tests whether the new list of members is on the disks. A system that needs survivors
  // loses only one member instead.
  const widestTarget: Target =
    limits.system.needsSurvivor === true ? drawMember() : { by: "name", nodes: layout.members };
  const killOfGroup: Fault = { kind: "kill", ...pacedFor(200), target: widestTarget };
  const shape = random.pick(["isolate-leader", "halves"] as const);
  const partition: Fault = { kind: "partition", ...pacedFor(electionMs), ...cutInGroup(shape, "drop", group) };
  const faultsBetweenChanges = random.shuffle([killOfMember, killOfGroup, partition]);

  const additionOfSpare: Fault = {
    kind: "member-add",
    ...pacedFor(500),
    target: { by: "spare", group },
    ...random.pick([withKill, withPartition]),
  };

  const round: Fault[] = [
    { kind: "member-replace", ...pacedFor(500), target: { by: "leader", group } },
    { kind: "member-shrink", ...pacedFor(electionMs), target: drawMember() },
  ];
  if (layout.spares !== undefined) round.push(additionOfSpare);
  for (const change of interruptedChanges) round.push(change, ...faultsBetweenChanges.splice(0, 1));
  return round;
}
