// Says where to aim a kill that provokes its bug only now and then.
//
// Suppose that a store removes its old log before it has written its snapshot. A kill at any moment then loses data in one
// trial of four, so shrinking confirms a plain kill, and the find does not mention the snapshot. But the search has also
// stopped the node at many crash points, and those trials show which moment matters:
//
//   a kill at any moment        failed in 6 of 25 trials
//   at a call on log.#                    0 of 9
//   at a call on snapshot                 4 of 5           too many for chance, so the find names these calls
//
// The bug does not need such a point, so the point is no part of the find's cause, and does not decide which runs join it.
import { plural } from "../../common/index.js";
import { errorAtPoint, fileOfBite, pointOfBite } from "../../run/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { chanceOfAtLeast } from "../batch/rates.js";
import { isAtCrashPoint } from "./failed-repeats.js";
import { decisiveFailureOf } from "./origin.js";
import type { Experiments } from "../record/repeats.js";

type SearchedRun = Pick<RunSummary, "violations" | "unknown" | "reached">;

/** A single failure at a point may be that of an innocent fault in the same trial. */
const minFailures = 2;
/** The failures at a file are told only if chance would give as many with at most this probability. */
const maxChance = 0.05;

/** The bites at crash points in each trial of a run. A trial may have several. */
const bitesOfTrials = ({ reached }: SearchedRun): readonly (readonly string[])[] =>
  (reached?.trials ?? []).map(({ effects = [] }) => effects.filter((effect) => fileOfBite(effect) !== null));

/** The bites at crash points in the trial of a run's failure. Luck cannot make a call fail, so those with an error are left out. */
function bitesBeforeFailure(run: SearchedRun): readonly string[] {
  const { within = [] } = decisiveFailureOf(run)?.window?.conditions ?? {};
  return within.filter((name) => fileOfBite(name) !== null && !within.includes(errorAtPoint(pointOfBite(name))));
}

const countAt = (file: string | null, trials: readonly (readonly string[])[]): number =>
  trials.filter((bites) => bites.some((bite) => fileOfBite(bite) === file)).length;

/**
 * A sentence on the crash points at which a confirmed find fails more often than it does otherwise. Undefined if its cause is
 * no plain kill or power cut, or if no file stands out. `failedRuns` are the runs of the find, and `allRuns` those of the whole search.
 */
export function describeLikelyPoints(
  { cause, measured }: Pick<Experiments, "cause" | "measured">,
  failedRuns: readonly SearchedRun[],
  allRuns: readonly SearchedRun[],
): string | undefined {
  if (cause?.within.includes("kill") !== true || isAtCrashPoint(cause)) return undefined;

  const failedTrials = failedRuns.map(bitesBeforeFailure).filter((bites) => bites.length > 0);
  const allTrials = allRuns.flatMap(bitesOfTrials).filter((bites) => bites.length > 0);

  const files = [...Map.groupBy(failedTrials.flat(), fileOfBite)].map(([file, bites]) => {
    const failures = countAt(file, failedTrials);
    const trials = Math.max(failures, countAt(file, allTrials));

    // A trial of the search may have several kills, and so fail more often than one of the small plan, wherever they come.
    const rateElsewhere = (failedTrials.length - failures) / Math.max(1, allTrials.length - trials);
    const usualRate = Math.max(measured.failures / measured.trials, rateElsewhere);
    return { bites, failures, trials, chance: usualRate < 1 ? chanceOfAtLeast(failures, trials, usualRate) : 1 };
  });

  const [likeliest] = files
    .filter(({ failures, chance }) => failures >= minFailures && chance <= maxChance)
    .toSorted((first, second) => first.chance - second.chance);
  if (likeliest === undefined) return undefined;

  const points = [...new Set(likeliest.bites)].map((bite) => `"${pointOfBite(bite)}"`).join(" or ");
  const count = `${likeliest.failures} of ${plural(likeliest.trials, "trial")}`;
  return `The best moment for this is just before ${points}: the search failed in ${count} with a fault at that file.`;
}
