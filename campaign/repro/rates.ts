// Statistics of failure rates. Pure.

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
  const z = 1.959964;
  const rate = reproduced / runs;
  const middle = rate + z ** 2 / (2 * runs);
  const half = z * Math.sqrt((rate * (1 - rate)) / runs + z ** 2 / (4 * runs ** 2));
  const scale = 1 + z ** 2 / runs;
  return { low: Math.max(0, (middle - half) / scale), high: Math.min(1, (middle + half) / scale) };
}

/**
 * Lower bound of a rate, wrong with probability `errorChance` (Clopper and Pearson, 1934). Runs may stop
 * after a fixed number of failures.
 */
export function rateLowerBound({ reproduced, runs }: Rate, errorChance: number): number {
  if (reproduced === 0) return 0;
  let low = 0;
  let high = 1;
  for (let turn = 0; turn < 60; turn += 1) {
    const rate = (low + high) / 2;
    if (chanceOfAtLeast(reproduced, runs, rate) <= errorChance) low = rate;
    else high = rate;
  }
  return low;
}

/** Probability of at least `reproduced` failures in `runs` runs. */
function chanceOfAtLeast(reproduced: number, runs: number, rate: number): number {
  let sum = 0;
  // The logarithm of the number of ways to choose `count` of the runs.
  let ways = 0;
  for (let count = runs; count >= reproduced; count -= 1) {
    sum += Math.exp(ways + count * Math.log(rate) + (runs - count) * Math.log1p(-rate));
    ways += Math.log(count / (runs - count + 1));
  }
  return Math.min(1, sum);
}

/** Runs needed to miss a failure of this rate with a probability of at most `errorChance`. */
export function cleanRunsNeeded(rate: number, errorChance: number): number {
  if (rate <= 0) return Infinity;
  if (rate >= 1) return 1;
  return Math.max(1, Math.ceil(Math.log(errorChance) / Math.log1p(-rate)));
}

/** Probability that all runs miss a failure of this rate. */
export const chanceOfMissing = (rate: number, runs: number): number => (1 - rate) ** runs;
