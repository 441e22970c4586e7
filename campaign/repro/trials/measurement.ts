// Measures how often a failure comes, and derives how many clean trials show that it is gone.
//
// The trials in one cluster are not independent. A bug may need a fresh cluster, or a state that only some clusters
// reach. So the failure has two rates, each with a lower confidence bound: one for trials, and one for whole clusters,
// which are independent. A system counts as fixed only if it has passed enough of both. For example:
//
//   with the bug   10 failures in 60 trials, in 10 of 11 clusters
//   lower bounds   8.3 % of the trials, and 59 % of the clusters
//   fixed after    43 clean trials, in at least 5 clusters
//
// A trial counts only if it has done what the measured ones did. If the leader is no longer replaced, for example, a
// clean trial says nothing about a bug in the election. The same holds for the bites of its faults (run/judge/bites.ts),
// and for what its checks have looked at (run/judge/looks.ts). All three are the effects of a trial. Nor does a trial
// count if it has needed an excuse (history/excuse.ts), which may have covered the bug.
import { plural } from "../../../common/index.js";
import { biteNames, isLookOfCheck } from "../../../run/index.js";
import { chanceOfMissing, cleanRunsNeeded, rateLowerBound } from "../../batch/rates.js";
import { excusePrefix, type Outcome } from "./outcome.js";

export interface Measurement {
  /** Each failure ends its cluster, so this counts both the trials and the clusters that have failed. */
  readonly failures: number;
  readonly trials: number;
  readonly clusters: number;
  /** What a trial must do in order to count, such as "pause" or "election". */
  readonly effects: readonly string[];
}

/** A number of trials, and of the clusters over which they are spread. */
export type TrialCounts = Pick<Measurement, "trials" | "clusters">;

/** With fewer failures, the lower bound of the rate is so low that more measuring pays at once. */
export const minFailuresForRate = 3;

/** A system that still has the bug is taken for fixed with a chance of at most 1 minus this. */
export const fixedConfidence = 0.95;
/**
 * Such a system may pass for two reasons: the bug's true rate is below the lower bound that was measured, or the trials
 * were all clean by luck. Each reason may have this probability, which makes 5 % together.
 */
const errorChance = (1 - fixedConfidence) / 2;
/**
 * A measurement is exact enough once the lower bound has reached this share of the measured rate. That takes five
 * failures if each trial fails, and about ten otherwise. A more exact rate would save only a few clean trials.
 */
const wantedShareOfRate = 0.45;
/**
 * `minos ci add` keeps a measurement whose lower bound has reached this share of the measured rate, which takes four or five failures.
 * The proof of a fix is then about a third longer than with `wantedShareOfRate`.
 */
const tolerableShareOfRate = 0.33;

/**
 * An effect is required if at least this share of the measured trials had it. A bite is less likely to be chance, and
 * without the check that has found the failure, no trial can show it.
 */
function minShareOf(effect: string): number {
  if (isLookOfCheck(effect)) return 0;
  return biteNames.some((name) => name === effect) ? 0.45 : 0.8;
}

/** Whether a run has come to a verdict about the failure. */
const isConclusive = ({ end }: Outcome): boolean => end === "failed" || end === "clean";

const isExcuse = (effect: string): boolean => effect.startsWith(excusePrefix);

/** What a trial has done does not count if it has needed an excuse. */
const hasEffects = (trial: readonly string[], effects: readonly string[]): boolean =>
  effects.every((effect) => trial.includes(effect) && !trial.some(isExcuse));

/**
 * Counts runs of one candidate. Only the first `passes` trials of each count, because that is the length of the plan
 * whose rate is wanted. A run that failed later would have been clean with that length.
 */
export function measurementOf(outcomes: readonly Outcome[], passes = Infinity): Measurement {
  const runs = outcomes.filter(isConclusive).map((outcome): Outcome => {
    if (outcome.trials.length <= passes) return outcome;
    return { ...outcome, end: "clean", trials: outcome.trials.slice(0, passes) };
  });

  const trials = runs.flatMap((run) => run.trials).filter((trial) => !trial.some(isExcuse));
  const shareOf = (effect: string): number => trials.filter((trial) => trial.includes(effect)).length / trials.length;
  // An effect without which the failure has come cannot be one that it needs.
  const failing = runs.flatMap(({ end, trials: ofRun }) => (end === "failed" ? ofRun.slice(-1) : []));
  const effects = [...new Set(trials.flat())].filter(
    (effect) => failing.every((trial) => trial.includes(effect)) && shareOf(effect) >= minShareOf(effect),
  );
  return { failures: failing.length, ...countTrials(runs, effects), effects };
}

/** Counts the trials that have had all these effects, and the clusters with such a trial. An empty list counts all trials. */
export function countTrials(outcomes: readonly Outcome[], effects: readonly string[]): TrialCounts {
  const counts = outcomes
    .filter(isConclusive)
    .map(({ trials }) => trials.filter((trial) => hasEffects(trial, effects)).length);
  return {
    trials: counts.reduce((sum, count) => sum + count, 0),
    clusters: counts.filter((count) => count > 0).length,
  };
}

/**
 * By this factor, the runs need more clean trials than they would without any excuse.
 *
 * An excuse is often needed only when the system has misbehaved, so an excused trial may be just the one that had the bug. It is not
 * enough to leave such trials out: if half of all trials fail, the other half would soon prove a fix. With this factor, a bug that
 * is still there raises the need faster than the clean trials can meet it. A run whose violation was downgraded to an unknown
 * verdict has needed an excuse too.
 */
export const factorForExcuses = (outcomes: readonly Outcome[]): number => 1 + excusesIn(outcomes).length;

/** The repeats of one plan are given up once this many runs have needed an excuse. */
export const maxExcusedRuns = 3;

/** The first excuse of each run that has needed one, as in "excused, because it was given up". */
export const excusesIn = (outcomes: readonly Outcome[]): readonly string[] =>
  outcomes.flatMap(({ end, trials, downgraded }) => {
    if (end === "unknown" && downgraded !== undefined) return `${excusePrefix}${downgraded}`;
    return end === "clean" ? (trials.flat().find(isExcuse) ?? []) : [];
  });

/** Names the effects that the most trials have lacked, as in `only 1 of 12 trials had "election"`. */
export function describeLacking(outcomes: readonly Outcome[], effects: readonly string[]): string {
  const trials = outcomes.filter(isConclusive).flatMap((outcome) => outcome.trials);
  const excuses = trials.flatMap((trial) => trial.find(isExcuse) ?? []);
  if (2 * excuses.length > trials.length)
    return `${excuses.length} of ${plural(trials.length, "trial")} had to be ${excuses[0]}`;

  const counts = effects.map((effect) => ({ effect, count: countTrials(outcomes, [effect]).trials }));
  const lowest = Math.min(...counts.map(({ count }) => count));
  const lacking = counts.filter(({ count }) => count === lowest).map(({ effect }) => `"${effect}"`);
  return `only ${lowest} of ${plural(trials.length, "trial")} had ${lacking.join(" and ")}`;
}

/** The lower bounds of the failure's rates, each of which is wrong with the probability `chance`. */
export function lowerBoundsOf({ failures, trials, clusters }: Omit<Measurement, "effects">, chance = errorChance) {
  return {
    ofTrials: rateLowerBound({ reproduced: failures, runs: trials }, chance),
    ofClusters: rateLowerBound({ reproduced: failures, runs: clusters }, chance),
  };
}

/** The lower bound of the rate, as a share of the measured rate. It is 0 without a failure. */
function exactnessOf({ failures, trials }: Omit<Measurement, "effects">): number {
  const lowerBound = rateLowerBound({ reproduced: failures, runs: trials }, errorChance);
  return failures === 0 ? 0 : lowerBound / (failures / trials);
}

export const isExactEnough = (measurement: Omit<Measurement, "effects">): boolean =>
  exactnessOf(measurement) >= wantedShareOfRate;

/** Whether a measurement that its budget has cut short can stay as it is, because finishing it would save few clean trials. */
export const isGoodEnoughToKeep = (measurement: Omit<Measurement, "effects">): boolean =>
  exactnessOf(measurement) >= tolerableShareOfRate;

/** How many clean trials and clusters show that the failure is gone. Both are Infinity if it never came. */
export function cleanTrialsNeeded(measurement: Omit<Measurement, "effects">): TrialCounts {
  const { ofTrials, ofClusters } = lowerBoundsOf(measurement);
  return { trials: cleanRunsNeeded(ofTrials, errorChance), clusters: cleanRunsNeeded(ofClusters, errorChance) };
}

/** The passes that each cluster needs for that, but at most those with which the rate was measured. */
export const passesFor = (needed: TrialCounts, measuredPasses: number): number =>
  Math.min(measuredPasses, Math.ceil(needed.trials / needed.clusters));

/** The chances with which the lower bounds may be wrong. The more trials were clean, the better a small one suits. */
const errorChancesOfBounds = [0.4, 0.2, 0.1, 0.05, errorChance, 0.01, 0.005];

/** How sure it is, from 0 to 1, that a failure with this rate would have shown in so many trials. */
export function confidenceAfter(clean: TrialCounts, measurement: Omit<Measurement, "effects">): number {
  const confidences = errorChancesOfBounds.map((chance) => {
    const { ofTrials, ofClusters } = lowerBoundsOf(measurement, chance);
    return 1 - chance - Math.max(chanceOfMissing(ofTrials, clean.trials), chanceOfMissing(ofClusters, clean.clusters));
  });
  return Math.max(0, ...confidences);
}
