// Statistics for failures that come only in some runs: how large their rate is, and how many clean runs show that they
// are gone. Runs count as independent trials, so the number of failures has a binomial distribution.

/** How many of the runs reproduced the failure. */
export interface Rate {
  readonly reproduced: number;
  readonly runs: number;
}

export interface Interval {
  readonly low: number;
  readonly high: number;
}

/** The 95 % interval of a rate, after E. B. Wilson, 1927. */
export function wilson(reproduced: number, runs: number): Interval {
  if (runs === 0) return { low: 0, high: 1 };

  // 95 % of a normal distribution lie within this many standard deviations of its mean.
  const z = 1.959964;
  const rate = reproduced / runs;
  const middle = rate + z ** 2 / (2 * runs);
  const halfWidth = z * Math.sqrt((rate * (1 - rate)) / runs + z ** 2 / (4 * runs ** 2));
  const scale = 1 + z ** 2 / runs;
  return { low: Math.max(0, (middle - halfWidth) / scale), high: Math.min(1, (middle + halfWidth) / scale) };
}

/**
 * A lower bound of the true rate that is wrong with the probability `errorChance` (Clopper and Pearson, 1934).
 * The bound also holds if the runs were stopped at a fixed number of failures.
 */
export function rateLowerBound({ reproduced, runs }: Rate, errorChance: number): number {
  if (reproduced === 0) return 0;

  // The bound is the rate at which at least `reproduced` failures have the probability `errorChance`. Find it by binary
  // search; 60 halvings exceed the precision of a double.
  let low = 0;
  let high = 1;
  for (let step = 0; step < 60; step += 1) {
    const rate = (low + high) / 2;
    if (chanceOfAtLeast(reproduced, runs, rate) <= errorChance) low = rate;
    else high = rate;
  }
  return low;
}

/** Probability of at least `reproduced` failures in `runs` runs. */
export function chanceOfAtLeast(reproduced: number, runs: number, rate: number): number {
  const logOfRate = Math.log(rate);
  const logOfRest = Math.log1p(-rate);

  let sum = 0;
  // The logarithm of the number of ways to choose `count` of the runs.
  let logBinomial = 0;
  for (let count = runs; count >= reproduced; count -= 1) {
    sum += Math.exp(logBinomial + count * logOfRate + (runs - count) * logOfRest);
    logBinomial += Math.log(count / (runs - count + 1));
  }
  return Math.min(1, sum);
}

/** After this many clean runs, the probability that they have all missed a failure of this rate is `errorChance`. */
export function cleanRunsNeeded(rate: number, errorChance: number): number {
  if (rate <= 0) return Infinity;
  if (rate >= 1) return 1;
  return Math.max(1, Math.ceil(Math.log(errorChance) / Math.log1p(-rate)));
}

/** Probability that all runs miss a failure of this rate. */
export const chanceOfMissing = (rate: number, runs: number): number => (1 - rate) ** runs;
