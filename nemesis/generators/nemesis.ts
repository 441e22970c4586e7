// A nemesis decides which faults a run gets, and when. An executor carries its schedule out.
import { nodeNames } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { type JsonValue } from "../../history/index.js";
import { checkSchedule, type ScheduleLimits } from "../check-schedule.js";
import type { Fault, FaultDefinition } from "../faults/index.js";
import { parseFaults } from "../parse.js";
import type { RequirementsBeyond } from "../../checker/index.js";
import { timings, type Schedule } from "../schedule.js";

/** Draws the faults of a run. `faults` and `schedule` make the common ones. */
export interface Nemesis<Limits = ScheduleLimits> {
  /** Its label in the plan and in the report. */
  readonly name: string;
  /** What it does, for the documentation of a preset. */
  readonly description?: string;
  /** The kinds that it adds to those of Minos and of the system. */
  readonly kinds?: readonly FaultDefinition[];
  /** The default length of the load, in place of the system's. */
  readonly timeLimitMs?: number;
  /** The default number of keys is at most this, because its faults show only where clients contend. */
  readonly maxKeys?: number;
  /** The same seed and limits must give the same schedule. Throws an Error if there can be none. */
  draw(seed: number, limits: Limits): Schedule;
  /** The further test-strength requirements that its faults cannot meet. Absent: it promises none. */
  readonly requirementsBeyond?: RequirementsBeyond;
  /** The seed also draws a value for each of the system's `thresholds`. Default: false. */
  readonly drawsThresholds?: boolean;
  /** Its times count from the start of the load. Default: on real nodes, from the first acknowledged write. */
  readonly keepsTimes?: boolean;
}

/** The nemesis of a hunt needs only these limits, so no cluster is made to draw the plan of a seed. */
export type HuntNemesis = Nemesis<Pick<ScheduleLimits, "system" | "nodes" | "timeLimitMs">>;

/** Draws the schedule of a run. Throws an Error that names each rule that it breaks. */
export function drawSchedule(nemesis: Nemesis, seed: number, limits: ScheduleLimits): Schedule {
  const drawn = nemesis.draw(seed, limits);
  // Anybody may write a nemesis, and the stored plan must be readable again.
  if (!timings.includes(Object(drawn).timing))
    throw new Error(`the nemesis ${nemesis.name} must draw { timing, faults }, with a timing of ${timings.join(", ")}`);
  parseListed(drawn.faults, limits);
  const problems = checkSchedule(drawn, limits);
  if (problems.length > 0) throw new Error(`the schedule of faults cannot run: ${problems.join("; ")}`);
  return drawn;
}

export function parseListed(list: readonly JsonValue[], { kinds }: ScheduleLimits): readonly Fault[] {
  try {
    return parseFaults(list, kinds);
  } catch (error) {
    throw new Error(`the schedule of faults: ${messageOf(error)}`, { cause: error });
  }
}

/** Why a nemesis drew no fault, and what gives it room for one. */
export function whyNoFaults(nemesis: Nemesis, seed: number, limits: ScheduleLimits): string {
  const { timeLimitMs, groups } = limits;
  const draws = (other: Partial<ScheduleLimits>): boolean =>
    nemesis.draw(seed, { ...limits, ...other }).faults.length > 0;
  for (let longerMs = 1000 * (Math.floor(timeLimitMs / 1000) + 1); longerMs <= amplyMs(limits); longerMs += 1000)
    if (draws({ timeLimitMs: longerMs }))
      return `a load of ${timeLimitMs} ms has no room for one: raise --time-limit to at least ${longerMs / 1000}s`;
  const size = Math.max(0, ...groups.map(({ members }) => members.length));
  const nodes = nodeNames(3);
  return size < 3 && draws({ nodes, groups: [{ group: 0, members: nodes }], timeLimitMs: amplyMs(limits) })
    ? `a group of ${size} is too small for them: use --nodes 3 --replication 3, or --nemesis kill,pause`
    : "its schedule is empty on this cluster: name faults that the cluster can do (docs/faults.md)";
}

/** A time limit with room for any fault. */
export const amplyMs = (limits: ScheduleLimits): number =>
  20_000 + 4 * (limits.operationTimeoutMs + 2 * limits.electionTimeoutMs);
