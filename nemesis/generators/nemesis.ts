// A nemesis decides which faults a run gets, and when. Unlike Jepsen's nemesis, it injects nothing itself. It draws
// the whole schedule from the seed before the run starts, so the plan can store the schedule and a rerun can repeat
// it. An executor (nemesis/executors/) then carries the schedule out.
import { nodeNames } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { type JsonValue } from "../../history/index.js";
import { checkSchedule, problemsOfList, type ScheduleLimits } from "../check-schedule.js";
import type { FaultDefinition } from "../faults/index.js";
import { isFlatList, parseFaults, parseTrials } from "../parse.js";
import type { RequirementsBeyond } from "../../checker/index.js";
import { faultsOf, type Schedule, type TrialSchedule } from "../schedule.js";

/** Draws the faults of a run. `faults` and `schedule` make the common ones. */
export interface Nemesis<Limits = ScheduleLimits> {
  /** The label of the nemesis in the plan and in the report. */
  readonly name: string;
  /** What the nemesis does, for the documentation of a preset. */
  readonly description?: string;
  /** The kinds of faults that the nemesis adds to those of Minos and of the system. */
  readonly kinds?: readonly FaultDefinition[];
  /** The default length of the load, in place of the system's. */
  readonly timeLimitMs?: number;
  /** An upper limit for the default number of keys, for faults that show only where clients contend for a key. */
  readonly maxKeys?: number;
  /** The same seed and limits must give the same schedule. Throws an Error if there can be none. */
  draw(seed: number, limits: Limits): Schedule;
  /**
   * A run is valid only if it meets test-strength requirements, such as a least number of leader changes. Long runs
   * of a preset have stricter ones (`isOfPresets` in checker/strength/requirements.ts). This field lists the stricter
   * requirements that these faults cannot meet, each with the reason, and the remaining ones apply. If the field is
   * absent, none of the stricter requirements applies.
   */
  readonly requirementsBeyond?: RequirementsBeyond;
  /** Whether the seed also draws the system's `thresholds`, such as how often it takes a snapshot. Default: false. */
  readonly drawsThresholds?: boolean;
  /**
   * Whether the seed draws the threshold `groups`, and so puts several replication groups on the same nodes. Default:
   * false. Nearly each fault then causes an election in some group, which pays only where elections are made cheap.
   */
  readonly drawsGroups?: boolean;
  /**
   * Whether the faults' times count from the start of the load. By default, on real nodes, they count from the first
   * acknowledged write.
   */
  readonly keepsTimes?: boolean;
}

/** Draws the schedule of a run. Throws an Error that names each rule that it breaks. */
export function drawSchedule(nemesis: Nemesis, seed: number, limits: ScheduleLimits): Schedule {
  const schedule = nemesis.draw(seed, limits);

  // A user may have written the nemesis, so its result is validated like a file. Otherwise a run could store a plan
  // that Minos later refuses to read.
  if (!["trials", "overlapping"].includes(Object(schedule).type))
    throw new Error(`the nemesis ${nemesis.name} must return { type: "trials", trials } from draw`);
  if (schedule.type === "trials" && parsed(() => isFlatList(schedule.trials)) && schedule.trials.length > 0)
    throw new Error(`the nemesis ${nemesis.name} must return trials with sequences; schedule() makes them from faults`);
  parsed(() =>
    schedule.type === "trials"
      ? parseTrials(schedule.trials, limits.kinds)
      : parseFaults(schedule.faults, limits.kinds),
  );

  assertNoProblems(checkSchedule(schedule, limits));
  return schedule;
}

/**
 * Validates a written list of faults or trials, and turns it into a schedule. Throws an Error that says what is wrong.
 */
export function scheduleOfList(list: readonly JsonValue[], limits: ScheduleLimits): TrialSchedule {
  const trials = parsed(() => parseTrials(list, limits.kinds));
  if (isFlatList(list)) assertNoProblems(problemsOfList(parseFaults(list, limits.kinds), limits));
  return { type: "trials", trials };
}

function parsed<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new Error(`the schedule of faults: ${messageOf(error)}`, { cause: error });
  }
}

function assertNoProblems(problems: readonly string[]): void {
  if (problems.length > 0) throw new Error(`the schedule of faults cannot run: ${problems.join("; ")}`);
}

/**
 * Explains why a nemesis drew no fault, and what the user can change. It finds out by drawing again: first with longer
 * loads, second by second, and then with a group of three nodes.
 */
export function whyNoFaults(nemesis: Nemesis, seed: number, limits: ScheduleLimits): string {
  const { timeLimitMs, groups } = limits;
  const ampleMs = ampleTimeLimitMs(limits);
  const drawsFaultsWith = (changes: Partial<ScheduleLimits>): boolean =>
    faultsOf(nemesis.draw(seed, { ...limits, ...changes })).length > 0;

  for (let seconds = Math.floor(timeLimitMs / 1000) + 1; 1000 * seconds <= ampleMs; seconds += 1) {
    if (drawsFaultsWith({ timeLimitMs: 1000 * seconds }))
      return `a load of ${timeLimitMs} ms is too short for a fault: raise --time-limit to at least ${seconds}s`;
  }

  const groupSize = Math.max(0, ...groups.map(({ members }) => members.length));
  const nodes = nodeNames(3);
  if (groupSize < 3 && drawsFaultsWith({ nodes, groups: [{ group: 0, members: nodes }], timeLimitMs: ampleMs }))
    return `a group of ${groupSize} is too small for them: test a group of three nodes or more, or name single kinds of faults, as in --nemesis kill,pause`;
  return "its schedule is empty on this cluster: name faults that the cluster can do (docs/faults.md)";
}

/** A length of the load that has room for any single fault, with its gaps. */
export const ampleTimeLimitMs = (limits: Pick<ScheduleLimits, "operationTimeoutMs" | "electionTimeoutMs">): number =>
  20_000 + 4 * (limits.operationTimeoutMs + 2 * limits.electionTimeoutMs);
