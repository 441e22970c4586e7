// What a search believes about its failure: what it needs, and how often it comes in a run that has all of that.
//
// The belief is a probability for each of many hypotheses, which each run updates by Bayes' rule. A hypothesis joins a
// guess at the needed parts (`parts.ts`) with a rate, and says whether only the first trial in a cluster can fail:
//
//   needs                        rate   cluster   probability
//   fault 21, fault 23           1/11   any       0.4 %
//   fault 4, fault 21, fault 23  1/4    any       0.1 %
//   fault 23                     1/4    fresh     0.2 %      and some thousands more
//
// Needs and rates must be believed together. Twenty clean trials without a fault mean little if the failure is rare, and
// much once later runs have shown that it is frequent.
import { createRandom } from "../../../common/index.js";
import type { Candidate } from "./candidate.js";
import type { Find } from "./find.js";
import type { Outcome } from "./outcome.js";
import { guesserFor, keysOf, type Key } from "./parts.js";

/** How a failure comes in a run that has all that it needs. */
interface Frequency {
  /** The chance that the first trial in a cluster fails, and that each later one does. */
  readonly firstRate: number;
  readonly laterRate: number;
  /** The probability before any run. */
  readonly prior: number;
}

const rates = [1 / 40, 1 / 20, 1 / 11, 1 / 6, 1 / 3.5, 1 / 2, 0.8, 0.97];
/** The probability, before any run, that a failure needs a fresh cluster. */
const priorOfFreshCluster = 0.2;
/** Even such a failure is thought to come in a later trial with this part of its rate, so no run rules the other out. */
const laterTrialFactor = 0.01;

const frequencies: readonly Frequency[] = rates.flatMap((rate) => [
  { firstRate: rate, laterRate: rate, prior: 1 - priorOfFreshCluster },
  { firstRate: rate, laterRate: rate * laterTrialFactor, prior: priorOfFreshCluster },
]);

/** The number of guesses that are drawn. Equal ones are joined, so a small candidate has far fewer. */
const guessCount = 400;

/** The chance that this many trials in one cluster are all clean. */
const chanceOfClean = ({ firstRate, laterRate }: Frequency, trials: number): number =>
  trials <= 0 ? 1 : (1 - firstRate) * (1 - laterRate) ** (trials - 1);

/** The mean number of trials of a run that ends at its first failure, or after `passes` trials. */
const meanTrials = ({ firstRate, laterRate }: Frequency, passes: number): number =>
  1 + ((1 - firstRate) * (1 - (1 - laterRate) ** (passes - 1))) / laterRate;

/** The chance of a run's outcome, if it had all that the failure needs. */
function likelihoodOf({ end, trials }: Outcome, frequency: Frequency): number {
  const { firstRate, laterRate } = frequency;
  if (end === "failed")
    return chanceOfClean(frequency, trials.length - 1) * (trials.length > 1 ? laterRate : firstRate);
  // A plan that Minos refuses lacks something. The chance is not 0, so that some hypothesis always remains.
  if (end === "refused") return 1e-6;
  // A run without a clean verdict may have hidden the failure, so it counts as half as many trials.
  return chanceOfClean(frequency, end === "clean" ? trials.length : Math.ceil(trials.length / 2));
}

interface Guess {
  readonly needs: readonly Key[];
  /** The weight of this guess together with each of the `frequencies`. The weights of all guesses add up to 1. */
  weights: readonly number[];
  totalWeight: number;
}

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** What the runs of one candidate promise. */
export class Forecast {
  /** `weights` has, for each of the `frequencies`, the probability that it holds and that the candidate is enough. */
  constructor(private readonly weights: readonly number[]) {}

  chanceOfFailure(passes: number): number {
    return this.#sum((frequency) => 1 - chanceOfClean(frequency, passes));
  }

  /** How many trials a run makes on average. It ends at its failure, and otherwise makes all its passes. */
  meanTrials(passes: number): number {
    return passes - this.#sum((frequency) => passes - meanTrials(frequency, passes));
  }

  /** The belief that the candidate is enough, and that only the first trial in a cluster can fail. */
  get chanceOfFreshCluster(): number {
    return this.#sum(({ firstRate, laterRate }) => Number(laterRate < firstRate));
  }

  #sum(valueOf: (frequency: Frequency) => number): number {
    return frequencies.reduce((sum, frequency, index) => sum + (this.weights[index] ?? 0) * valueOf(frequency), 0);
  }
}

/** The belief about a failure for which the candidate `enough` is known to be enough. */
export class Belief {
  readonly #guesses: readonly Guess[];

  constructor(find: Find, enough: Candidate) {
    const random = createRandom(1, "guesses");
    const drawGuess = guesserFor(find, enough);
    const counts = new Map<string, { readonly needs: readonly Key[]; count: number }>();
    // The guess that everything is needed is never ruled out, however unlikely it is to be drawn.
    for (const needs of [[...keysOf(enough)], ...Array.from({ length: guessCount }, () => drawGuess(random))]) {
      const counted = counts.get(needs.join()) ?? { needs, count: 0 };
      counted.count += 1;
      counts.set(needs.join(), counted);
    }

    this.#guesses = [...counts.values()].map(({ needs, count }) => {
      return { needs, weights: frequencies.map(({ prior }) => prior * count), totalWeight: 0 };
    });
    this.#normalize();
  }

  /** Learns from a run of a candidate. If it has failed, the candidate must have all of `enough`. */
  note(candidate: Candidate, outcome: Outcome): void {
    const keys = keysOf(candidate);
    const likelihoods = frequencies.map((frequency) => likelihoodOf(outcome, frequency));

    // A run that lacks something needed is certain to miss, so it says nothing about such a guess.
    for (const guess of this.#guesses) {
      if (!guess.needs.every((key) => keys.has(key))) continue;
      guess.weights = guess.weights.map((weight, index) => weight * (likelihoods[index] ?? 0));
    }
    this.#normalize();
  }

  /** The belief that the failure needs any of these. */
  readonly needOf = (keys: readonly Key[]): number =>
    this.#guesses.reduce(
      (sum, { needs, totalWeight }) => (needs.some((key) => keys.includes(key)) ? sum + totalWeight : sum),
      0,
    );

  /** The forecasts for `enough`, for `enough` without the first removal, without the first two, and so on. */
  forecasts(removals: readonly (readonly Key[])[] = []): readonly Forecast[] {
    // Several removals may name one key, which is then gone with the first of them.
    const removedKeys = removals.flatMap((keys, position) => keys.map((key) => [key, position] as const));
    const positions = new Map(removedKeys.toReversed());
    const weightsByCount = Array.from({ length: removals.length + 1 }, () => frequencies.map(() => 0));

    for (const { needs, weights } of this.#guesses) {
      // Under this guess, the candidate stays enough for this many removals.
      const harmlessCount = Math.min(removals.length, ...needs.map((key) => positions.get(key) ?? Infinity));
      const sums = weightsByCount[harmlessCount] ?? [];
      for (const [index, weight] of weights.entries()) sums[index] = (sums[index] ?? 0) + weight;
    }

    let cumulated = frequencies.map(() => 0);
    const fromLast = weightsByCount.toReversed().map((sums) => {
      cumulated = cumulated.map((weight, index) => weight + (sums[index] ?? 0));
      return new Forecast(cumulated);
    });
    return fromLast.toReversed();
  }

  #normalize(): void {
    const total = sumOf(this.#guesses.map(({ weights }) => sumOf(weights)));
    for (const guess of this.#guesses) {
      guess.weights = guess.weights.map((weight) => weight / total);
      guess.totalWeight = sumOf(guess.weights);
    }
  }
}
