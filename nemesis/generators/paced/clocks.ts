// The preset `clocks`: wrong clocks alone, and together with the absence of a leader, when leases matter.
import type { GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { toleratedKinds } from "../../faults/clocks.js";
import type { Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { maxFaults } from "../../parse.js";
import type { Nemesis } from "../nemesis.js";
import { assertDrawable, whyUnable } from "../timetable/nemesis.js";
import { countToOutlast, droppableAfter, requirementsBeyondPace } from "./common.js";
import { Sequence } from "./sequences.js";
import { byTiers } from "./tiers.js";

/** One round, in which each of the kinds that the cluster can do comes twice. Each inner list is one sequence. */
export function ofClocks(
  limits: ScheduleLimits,
  group: GroupLayout,
  number: number,
  random: Random,
  kinds = toleratedKinds(limits.system.clockTolerance),
): (readonly Fault[])[] {
  const able = random.shuffle(kinds.filter((kind) => whyUnable(kind, limits) === null));
  return [true, false].flatMap((isWithAbsence) =>
    able.map((kind) => {
      const series = `${kind} ${number}.${Number(isWithAbsence)} of ${group.members[0]}`;
      const steps = new Sequence(limits, group, series, random).wrongClock(kind, isWithAbsence);
      return limits.system.electsLeaders === false ? withoutLeader(steps, group, random) : steps;
    }),
  );
}

export const clocks = {
  name: "clocks",
  description:
    "Makes the [clocks](#faults-of-clocks) of nodes wrong, alone and while the leader is cut off. It stays within `clockTolerance`. Without that, it changes only the time of day.",
  requirementsBeyond: { ...requirementsBeyondPace, cut_links_proved: "a short run may cut no link" },
  draw(seed, limits: ScheduleLimits) {
    const kinds = toleratedKinds(limits.system.clockTolerance ?? { offsetMs: Infinity });
    if (kinds.length === 0) throw new Error("--nemesis clocks: the system tolerates no fault of clocks: name a kind");
    assertDrawable(kinds, limits);
    const random = createRandom(seed, "nemesis");
    const faults: Fault[] = [];
    const wanted = Math.min(maxFaults / 2, countToOutlast("clocks", limits, 400));
    for (let round = 0; faults.length < wanted; round += 1)
      for (const group of limits.groups)
        faults.push(
          ...byTiers(limits, group, random, (own, tier, one) => ofClocks(own, tier, round, one, kinds)).flat(),
        );
    return { timing: "paced", faults: droppableAfter(kinds.length, faults) };
  },
} as const satisfies Nemesis;
