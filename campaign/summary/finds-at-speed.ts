// Follows the finds that a hunt has made at more than normal speed, and that count only at normal speed (docs/faults.md#speed).
//
// To a system at speed 4, the machine seems four times as slow, so an outage there may be the machine's fault. The run
// is then unknown, and the hunt follows it up with runs at speed 1 with only that family and that workload.
//
//   run 3   speed 4   all families   a lease ends early in a trial of absence     unknown
//   run 5   speed 1   absence only   it ends early again                          a violation, and a find of the hunt
//                                    or: nothing in 14 trials                     the speed was probably the cause
//
// The hunt does not pass while such a find is open. A find that does not depend on time, such as a lost write in a system
// that promises nothing about speed, stays open even after a quiet follow-up, because a rare race need not come again.
// So does the death of a node, of which only the wording of a log suggests that it depends on time.
//
// A quiet follow-up counts only if the system has grown as old in it as it was at the find. A job that first runs after
// 30 s does so after 7.5 s at speed 4, and a follow-up of 12 s says nothing about that job.
import { isDeath } from "../../checker/index.js";
import { exitCodes } from "../../run/index.js";
import { suspicionOf, type RunSummary, findAtSpeedOf } from "../batch/run-summary.js";
import { isSameCrashAtSpeed, originOfReason, type Origin } from "./origin.js";
import type { DrawnRun } from "../record/tally.js";

/** The runs that have shown the same thing, with the same family and workload. The other fields describe the first. */
export interface FindAtSpeed {
  /** The class of the violation, or the cause of the suspicion. */
  readonly class: string;
  /** The numbers of the runs, counted from 1. */
  readonly runs: readonly number[];
  readonly summary: string;
  readonly report: string | undefined;
  readonly origin: Origin | null;
  readonly depends_on_time: boolean;
  /** How long the load of a follow-up must last, for the system to grow as old as it was at the find. */
  readonly needed_ms: number;
  /** Whether a valid follow-up has lasted that long. */
  readonly has_lasted: boolean;
  /** The runs at normal speed that have followed it up. */
  readonly follow_ups: readonly number[];
  /** How many confirmed trials the valid ones among those have had. */
  readonly quiet_trials: number;
  /** The first of those runs that had a violation or was a suspect, or null. */
  readonly failed_in: number | null;
  /** Whether a follow-up has failed too, or has shown that the speed may well have been the cause. */
  readonly is_settled: boolean;
}

/** A find is followed up until its family has had this many quiet trials at normal speed, or until `maxFollowUps`. */
const wantedQuietTrials = 10;
const maxFollowUps = 3;
/** The times of a history count from its load, but the nodes already live faster while they boot. */
const bootAllowanceMs = 5_000;

/** The finds at speed in the order in which they came. `ended` has all runs of the hunt. */
export function findsAtSpeed(ended: readonly DrawnRun[]): readonly FindAtSpeed[] {
  const groups = new Map<string, Omit<FindAtSpeed, keyof FollowUps> & { readonly runs: number[] }>();
  const violated = ended.map(({ result }) => result).filter(({ valid }) => valid === false);
  for (const { run, cell, result } of ended) {
    const reason = findAtSpeedOf(result);
    if (reason?.withheld === undefined) continue;

    // A crash that is a find of the hunt is listed there. The same holds for the outage that it has brought about.
    const followsFromCrash = reason.withheld.dependsOnTime && hasNewCrash(result);
    if (followsFromCrash || violated.some((other) => isSameCrashAtSpeed(result, other))) continue;

    const { class: name, timeNs, dependsOnTime } = reason.withheld;
    const foundAfterMs = timeNs === null ? Math.min(result.duration_ms, cell.time_limit_ms ?? Infinity) : timeNs / 1e6;
    const origin = originOfReason(result, reason);
    const group = groups.getOrInsertComputed(JSON.stringify([name, origin?.family, origin?.workload]), () => ({
      class: name,
      runs: [],
      summary: reason.message,
      report: result.report,
      origin,
      depends_on_time: dependsOnTime && !isDeath(reason),
      needed_ms: Math.ceil((cell.speed ?? 1) * (bootAllowanceMs + foundAfterMs)),
    }));
    group.runs.push(run + 1);
  }

  return [...groups.values()].map((group) => {
    const followUps = ended.filter(({ cell }) => group.runs.some((run) => run === cell.follows_up));
    return { ...group, ...outcomeOf(followUps, group) };
  });
}

/** A crash that the user has accepted does not count, because the hunt could then pass beside an open find. */
const hasNewCrash = ({ violations = [] }: RunSummary): boolean =>
  violations.some(({ class: name, known }) => name === "crash" && known?.isAccepted !== true);

type FollowUps = Pick<FindAtSpeed, "follow_ups" | "has_lasted" | "quiet_trials" | "failed_in" | "is_settled">;

function outcomeOf(followUps: readonly DrawnRun[], find: Omit<FindAtSpeed, keyof FollowUps>): FollowUps {
  const failed = followUps.find(({ result }) => result.valid === false || suspicionOf(result) !== null);
  const valid = followUps.filter(({ result }) => result.exit_code === exitCodes.valid);
  const trials = valid.flatMap(({ result }) => result.reached?.trials ?? []);
  const quietTrials = trials.filter(({ confirmed }) => confirmed).length;
  // A run whose faults are no trials is valid only if they were confirmed, so it needs no count.
  const hasLooked = valid.length > 0 && (trials.length === 0 || quietTrials > 0);
  const hasLasted = valid.some(({ cell }) => (cell.time_limit_ms ?? 0) >= find.needed_ms);

  return {
    follow_ups: followUps.map(({ run }) => run + 1),
    has_lasted: hasLasted,
    quiet_trials: quietTrials,
    failed_in: failed === undefined ? null : failed.run + 1,
    is_settled: failed !== undefined || (find.depends_on_time && hasLooked && hasLasted),
  };
}

/** Whether the hunt should make another run at normal speed for this find. */
export function needsFollowUp(find: FindAtSpeed): boolean {
  if (find.failed_in !== null || find.follow_ups.length >= maxFollowUps) return false;
  const hasFamily = (find.origin?.family ?? null) !== null;
  return !find.is_settled || (hasFamily && find.quiet_trials < wantedQuietTrials);
}
