// The preset `members`: rounds of paced changes, with kills and partitions between and during them.
import { UnsupportedFault, type GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { maxNestedFaultMs } from "../../faults/during-member-change.js";
import type { Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { canDo, countToOutlast, droppableAfter, requirementsBeyondPace, pacedFor } from "./common.js";
import { keepsLeaders } from "../timetable/presets.js";
import type { Nemesis } from "../nemesis.js";
import { cutInGroup } from "../../faults/partitions.js";

/** No system gets through a round faster than this for each fault, so the list outlasts the time limit. */
const minMeanMs = 300;
/** The time limit does not drop the first faults of a run. They replace the leader, leave one member, and come during a change. */
const requiredFaults = 3;
/** A system may refuse changes until its members have been connected for a while. An earlier fault would miss the change. */
const maxQuietMs = 5_000;

export const members = {
  name: "members",
  description:
    "Members are removed, replaced and added: also the leader, and down to one. Kills and partitions come between and during the changes. See [membership changes](#membership-changes).",
  timeLimitMs: 120_000,
  draw: (seed, limits) => ({ timing: "paced", faults: drawRounds(limits, createRandom(seed, "nemesis")) }),
  requirementsBeyond: {
    ...requirementsBeyondPace,
    ...keepsLeaders("a removed leader may hand over, and stops"),
    cut_links_proved: "the time limit may drop each partition between the changes",
  },
} as const satisfies Nemesis;

/** Throws an Error if the members cannot change. */
function drawRounds(limits: ScheduleLimits, random: Random): readonly Fault[] {
  const { capabilities, timeLimitMs } = limits;
  const changes = capabilities["change-members"];
  if (!changes.able) throw new UnsupportedFault(`--nemesis members: the cluster cannot do it: ${changes.reason}`);
  const groups = limits.groups.filter((group) => group.members.length >= 3);
  const count = Math.max(requiredFaults, countToOutlast("members", limits, minMeanMs));
  const faults: Fault[] = [];
  for (let number = 0; faults.length < count; number += 1) {
    const group = groups[number % groups.length];
    if (group === undefined) break;
    const round = drawRound(limits, group, random.fork(`round ${number}`))
      .filter((one) => canDo(one, limits))
      .map((one) => ({ ...one, for_ms: Math.min(one.for_ms, timeLimitMs) }));
    faults.push(
      ...(limits.system.electsLeaders === false ? round.flatMap((one) => withoutLeader([one], group, random)) : round),
    );
  }
  return droppableAfter(requiredFaults, faults.slice(0, count));
}

function drawRound(limits: ScheduleLimits, layout: GroupLayout, random: Random): readonly Fault[] {
  const { group } = layout;
  const electedMs = Math.min(maxNestedFaultMs, 2 * limits.electionTimeoutMs);
  const anyone = () => ({ by: random.pick(["leader", "follower"] as const), group });
  const kill = { amid: "kill" } as const;
  const cut = { amid: "partition", amid_ms: electedMs } as const;
  const disturbed = random
    .shuffle([kill, cut, { ...kill, amid_end: true }, { ...cut, amid_end: true }])
    .map((amid): Fault => ({
      kind: random.pick(["member-remove", "member-replace"] as const),
      ...pacedFor(500),
      target: anyone(),
      quiet_before_ms: Math.min(maxQuietMs, 5 * limits.electionTimeoutMs),
      ...amid,
    }));
  const between = random.shuffle<Fault>([
    { kind: "kill", ...pacedFor(200), target: anyone() },
    // After that, the members are known only from the disks.
    {
      kind: "kill",
      ...pacedFor(200),
      target: limits.system.needsSurvivor === true ? anyone() : { by: "name", nodes: layout.members },
    },
    {
      kind: "partition",
      ...pacedFor(electedMs),
      ...cutInGroup(random.pick(["isolate-leader", "halves"]), "drop", group),
    },
  ]);
  const grow: Fault = {
    kind: "member-add",
    ...pacedFor(500),
    target: { by: "spare", group },
    ...random.pick([kill, cut]),
  };
  return [
    { kind: "member-replace", ...pacedFor(500), target: { by: "leader", group } },
    { kind: "member-shrink", ...pacedFor(electedMs), target: anyone() },
    ...(layout.spares === undefined ? [] : [grow]),
    ...disturbed.flatMap((fault, at) => [fault, ...between.slice(at, at + 1)]),
  ];
}
