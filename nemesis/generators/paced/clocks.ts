// The preset `clocks`. It makes clocks wrong in each way that the system claims to tolerate: first while the leader is
// cut off, which is when a lease matters, and then in a healthy group. `wrongClock` in `sequences.ts` has the timeline.
// The faults are *paced*: each begins as soon as the system serves again (`common.ts`).
import type { GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { toleratedKinds } from "../../faults/clocks.js";
import type { Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { maxFaults } from "../../parse.js";
import type { Nemesis } from "../nemesis.js";
import { assertDrawable, whyUnable } from "../timetable/nemesis.js";
import { droppableAfter, faultCountToFillRun, waivedForPacedFaults, type Disturbance } from "./common.js";
import { SequenceBuilder } from "./sequence-builder.js";
import { wrongClock } from "./sequences.js";
import { scopesOf } from "./tiers.js";

/** The least time that any system needs for a fault and its recovery. It decides how many faults fill a run. */
const minMsPerFault = 400;

/**
 * Draws one round, in which each of the `kinds` that the cluster can inject comes twice: once with a partition, and
 * once without.
 */
function drawClockRound(
  limits: ScheduleLimits,
  group: GroupLayout,
  roundIndex: number,
  random: Random,
  kinds: readonly string[],
): Disturbance[] {
  const supportedKinds = random.shuffle(kinds.filter((kind) => whyUnable(kind, limits) === null));

  const round: Disturbance[] = [];
  for (const withPartition of [true, false]) {
    for (const kind of supportedKinds) {
      const series = `${kind} ${roundIndex}.${Number(withPartition)} of ${group.members.join(" ")}`;
      const steps = wrongClock(new SequenceBuilder(limits, group, series, random), kind, withPartition);
      round.push(limits.system.electsLeaders === false ? withoutLeader(steps, group, random) : steps);
    }
  }
  return round;
}

/** Takes the first disturbance of each round, then the second of each, and so on. */
function interleave(rounds: readonly (readonly Disturbance[])[]): readonly Disturbance[] {
  return rounds
    .flatMap((round) => round.map((disturbance, index) => ({ disturbance, index })))
    .toSorted((one, other) => one.index - other.index)
    .map(({ disturbance }) => disturbance);
}

export const clocks = {
  name: "clocks",
  description:
    "Makes the clocks of nodes wrong, both on a healthy cluster and while the leader is cut off. It stays within what the system tolerates. See [faults of clocks](#faults-of-clocks).",
  requirementsBeyond: { ...waivedForPacedFaults, cut_links_proved: "a short run may cut no link" },
  draw(seed, limits: ScheduleLimits) {
    const kinds = toleratedKinds(limits.system.clockTolerance ?? { offsetMs: Infinity });
    if (kinds.length === 0)
      throw new Error(
        "--nemesis clocks: the system tolerates no wrong clock, so this preset has nothing to inject; to change a clock anyway, name a kind of fault, such as clock-jump",
      );
    assertDrawable(kinds, limits);

    const random = createRandom(seed, "nemesis");
    // The loop below may overshoot the count by a round. So the count is at most half of what a plan can hold.
    const count = Math.min(maxFaults / 2, faultCountToFillRun("clocks", limits, minMsPerFault));
    const faults: Fault[] = [];
    for (let roundIndex = 0; faults.length < count; roundIndex += 1) {
      for (const group of limits.groups) {
        // A tier is the members that run the same service. Each tier gets a round of its own.
        const rounds = scopesOf(limits, group, random).map((scope) =>
          drawClockRound(scope.limits, scope.group, roundIndex, random, kinds),
        );
        faults.push(...interleave(rounds).flat());
      }
    }
    return { timing: "paced", faults: droppableAfter(kinds.length, faults) };
  },
} as const satisfies Nemesis;
