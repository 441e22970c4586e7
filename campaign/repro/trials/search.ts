// Decides which run comes next when Minos repeats or shrinks a find, from the runs that it has made so far.
//
// The test is noisy: a candidate that has all that the failure needs may still fail in only one trial of twelve. So one
// failure proves that a candidate is enough, and a miss only raises the belief that a removed part is needed
// (`belief.ts`). The next run removes the parts that are least likely needed, and loops as often as promises the most
// progress per minute. This is probabilistic delta debugging (Wang and others, ESEC/FSE 2021), extended by a rate.
//
// The state follows from the list of attempts alone, so a search can go on from its journal.
import { itemAt } from "../../../history/index.js";
import { distributionOf } from "../../record/tally.js";
import { Belief, type Forecast } from "./belief.js";
import {
  canLoop,
  lengthsOf,
  recordedCandidateOf,
  suspectedCandidateOf,
  trialOf,
  trialsOf,
  type Candidate,
  type Choice,
  type Lengths,
} from "./candidate.js";
import type { Find } from "./find.js";
import type { Outcome } from "./outcome.js";
import { keysOf, keysOfFaults, removablePartsOf, withoutKeys, type Key } from "./parts.js";
import { judgeVariation, variationsOf } from "./tuning.js";

/**
 * Why a run is made: to see the failure again, to remove parts, to try a variation, or to measure the rate. Only the
 * runs of the last stage are used for that rate, because the others have chosen their candidate by its failures.
 */
export const stages = ["repeating", "shrinking", "tuning", "measuring"] as const;
export type Stage = (typeof stages)[number];

/** A run that is to be made. */
export interface NextRun extends Choice {
  readonly stage: Stage;
  /** The name of the variation that the run tries, if it does. */
  readonly variation?: string;
}

/** A run that has been made. */
export type Attempt = NextRun & Outcome;

/**
 * The worth of a removal grows more slowly than its size. Any failure also teaches the rate, and makes the next runs
 * shorter, so a small removal that is likely to work beats a bold one.
 */
const sizeExponent = 0.6;
/**
 * A loop ends after about this many times the overhead of a run, which usually makes 90 s. A longer one saves little
 * more, and its history takes long to judge.
 */
const maxLoopPerOverhead = 9;
/** Even slow trials are looped this often, and a plan has at most this many faults in its loop. */
const loopLimits = { minPasses: 3, maxPasses: 256, maxFaults: 2_000 };
/** The loop of the final plan is long enough to fail with this chance, if `maxLoopPerOverhead` allows that. */
const wantedChanceOfFailure = 0.98;
/** From this belief on, the final plan gives each trial a fresh cluster. */
const freshClusterFrom = 0.85;
/** A failure that comes in this share of the first trials is frequent enough. Its runs are mostly boot and end. */
const frequentFrom = 0.5;
/** A failure can be measured as it is if the loop of one run shows it with this chance. */
const measurableFrom = 0.8;
/** The best candidate must have failed this often before a variation can be compared with it. */
const minFailuresOfBest = 2;

/** Runs side by side try to remove up to this many parts, each by itself. */
const maxSingleRemovals = 8;

/** A search compares each candidate hundreds of times, and one may have hundreds of faults. */
const textsOfCandidates = new WeakMap<Candidate, string>();

function textOf(candidate: Candidate): string {
  const text = textsOfCandidates.get(candidate) ?? JSON.stringify(candidate);
  textsOfCandidates.set(candidate, text);
  return text;
}

export const isSameCandidate = (first: Candidate, second: Candidate): boolean => textOf(first) === textOf(second);

/** Whether a single fault is all that a search could still remove. */
const hasOneFault = ({ injected, workloads, modelWrites, keepsTimes }: Candidate): boolean =>
  keysOfFaults(injected).length === 1 && workloads.length === 1 && modelWrites === undefined && !keepsTimes;

/** One way to spend a run, with what it promises. */
interface Prospect {
  readonly choice: Choice;
  /** The number of keys (`parts.ts`) that a failure would remove. */
  readonly removedSize: number;
  readonly failuresPerMs: number;
}

export class Search {
  readonly attempts: Attempt[] = [];
  /** The smallest candidate that is known to be enough. At first that is the whole find. */
  best: Candidate;
  /** The names of the variations that have made the failure more frequent. */
  readonly adoptedVariations: string[] = [];

  /** The best candidate before the last removal. */
  #larger: Candidate | null = null;
  #belief: Belief;
  /** The attempts from which the belief has learned. */
  #evidence: Attempt[] = [];
  /** What a variation has put back, and shrinking must not remove again. */
  readonly #restoredKeys = new Set<Key>();
  readonly #rejectedVariations = new Set<string>();
  readonly #overheadsMs: number[];

  constructor(readonly find: Find) {
    this.#overheadsMs = [find.overheadMs];
    this.best = recordedCandidateOf(find);
    this.#belief = new Belief(find, this.best);
  }

  /** Whether any run has shown the failure again. */
  get isReproduced(): boolean {
    return this.attempts.some(({ end }) => end === "failed");
  }

  /** Learns from a run that has ended. */
  add(attempt: Attempt): void {
    this.attempts.push(attempt);
    this.#noteOverhead(attempt);

    if (attempt.variation !== undefined) return this.#noteVariation(attempt, attempt.variation);
    this.#evidence.push(attempt);

    // Once the failure is known to come, only shrinking changes the best candidate. Its rate may be measured already.
    const isFirstFailure = this.attempts.find(({ end }) => end === "failed") === attempt;
    if (isFirstFailure || (attempt.end === "failed" && attempt.stage === "shrinking")) this.#keepSmaller(attempt);
    else this.#belief.note(attempt.candidate, attempt);
  }

  #noteOverhead({ candidate, trials, tookMs }: Attempt): void {
    if (trials.length === 0) return;
    const { beforeLoopMs, passMs } = lengthsOf(this.find, candidate);
    // In a long loop, the error of the estimate for a pass would outweigh the overhead.
    if (trials.length <= 2) this.#overheadsMs.push(Math.max(1_000, tookMs - beforeLoopMs - trials.length * passMs));
  }

  #keepSmaller({ candidate, seenAfterTrials }: Attempt): void {
    // A failure that shows before some trials of the plan have begun does not need them.
    const neededTrials = trialsOf(candidate).slice(0, seenAfterTrials ?? Infinity);
    const injected = candidate.injected.filter((fault) => neededTrials.includes(trialOf(fault)));

    if (injected.length < this.best.injected.length) this.#larger = this.best;
    this.#setBest({ ...candidate, injected });
  }

  /** The guesses are drawn anew, from only what is left. All earlier runs then count for them too. */
  #setBest(candidate: Candidate): void {
    this.best = candidate;
    this.#belief = new Belief(this.find, candidate);
    for (const attempt of this.#evidence) this.#belief.note(attempt.candidate, attempt);
  }

  #noteVariation({ candidate, end }: Attempt, name: string): void {
    const isLarger = candidate.injected.length > this.best.injected.length;
    // A plan that comes to no verdict, for example because its rate is too low, could never show that the bug is fixed.
    const isUseless = end === "refused" || end === "unknown" || end === "suspect";
    const judgement = isUseless
      ? "no better"
      : judgeVariation(this.#yieldOf(candidate), this.#yieldOf(this.best), isLarger);
    if (judgement === "no better") this.#rejectedVariations.add(name);
    if (judgement !== "better") return;

    const keysBefore = keysOf(this.best);
    for (const key of keysOf(candidate)) if (!keysBefore.has(key)) this.#restoredKeys.add(key);
    this.adoptedVariations.push(name);

    // The variation has a rate of its own, so of the earlier runs only those that lacked something still count.
    const lacksSomething = (attempt: Attempt): boolean => keysOf(attempt.candidate).size < keysBefore.size;
    this.#evidence = [...this.#evidence.filter(lacksSomething), ...this.attemptsOf(candidate)];
    this.#setBest(candidate);
  }

  attemptsOf(candidate: Candidate): readonly Attempt[] {
    return this.attempts.filter((attempt) => isSameCandidate(attempt.candidate, candidate));
  }

  #yieldOf(candidate: Candidate) {
    const attempts = this.attemptsOf(candidate);
    return {
      failures: attempts.filter(({ end }) => end === "failed").length,
      tookMs: attempts.reduce((sum, { tookMs }) => sum + tookMs, 0),
    };
  }

  /** The run that promises the most failures per minute, among those that probably end within `leftMs`. */
  mostFrequent(leftMs: number): NextRun {
    const suspected = this.#firstChoice(leftMs);
    if (suspected !== null) return { ...suspected, stage: "repeating" };

    const prospects = this.#prospects(leftMs);
    const { choice } = prospects.reduce((best, next) => (next.failuresPerMs > best.failuresPerMs ? next : best));
    return { ...choice, stage: "repeating" };
  }

  /**
   * The run that promises to remove the most per minute. Null if all parts that are left are probably needed. A
   * candidate is worth less for each of its runs that is `underWay`, so runs side by side try different ones.
   */
  mostShrinking(leftMs: number, underWay: readonly Choice[] = []): NextRun | null {
    const suspected = underWay.length === 0 ? this.#firstChoice(leftMs) : null;
    if (suspected !== null) return { ...suspected, stage: "shrinking" };

    // One run usually tells whether a frequent failure needs its last fault.
    const isLastRemovalUnderWay =
      hasOneFault(this.best) && underWay.some(({ candidate }) => candidate.injected.length === 0);
    if (isLastRemovalUnderWay && this.#isFrequent) return null;

    const rated = this.#prospects(leftMs, underWay.length > 0).map(({ choice, removedSize, failuresPerMs }) => {
      const twins = underWay.filter(({ candidate }) => isSameCandidate(candidate, choice.candidate));
      return { choice, removedSize, gain: (removedSize ** sizeExponent * failuresPerMs) / (1 + twins.length) };
    });
    const { choice, removedSize } = rated.reduce((best, next) => (next.gain > best.gain ? next : best));
    return removedSize === 0 ? null : { ...choice, stage: "shrinking" };
  }

  /** The search begins with the faults to which the window of the violation points. Null after its first run. */
  #firstChoice(leftMs: number): Choice | null {
    const candidate = this.attempts.length === 0 ? suspectedCandidateOf(this.find) : null;
    return candidate && this.#mostFrequentFor(candidate, leftMs);
  }

  /**
   * The choice of the runs under way, if they all have only the one fault to which the window points, and no run has
   * missed the failure yet. The search will then probably end with it.
   */
  likelyResultAmong(underWay: readonly Choice[]): Choice | null {
    const candidate = suspectedCandidateOf(this.find);
    const [first] = underWay;
    if (first === undefined || candidate === null || !hasOneFault(candidate)) return null;

    const areAllAlike = underWay.every((run) => isSameCandidate(run.candidate, candidate));
    const hasMissed = this.attempts.some(({ end }) => end !== "failed");
    return areAllAlike && !hasMissed ? { candidate, passes: first.passes } : null;
  }

  get #isFrequent(): boolean {
    return this.#forecast.chanceOfFailure(1) >= frequentFrom;
  }

  /** Whether most runs of the result fail, so that a few of them give its rate. */
  get isEasyToMeasure(): boolean {
    return this.#forecast.chanceOfFailure(this.result.passes) >= measurableFrom;
  }

  /** The next run that may make the failure more frequent. Null if it is frequent, or no variation is left. */
  nextVariation(leftMs: number): NextRun | null {
    if (this.#isFrequent) return null;
    const variations = variationsOf(this.find, this.best, this.#larger);
    const variation = variations.find(({ name }) => !this.#rejectedVariations.has(name));
    if (variation === undefined) return null;

    // A comparison is only as good as its weaker side, so the best candidate gets at least as much time as a variation.
    const ofBest = this.#yieldOf(this.best);
    if (ofBest.failures < minFailuresOfBest || ofBest.tookMs < this.#yieldOf(variation.candidate).tookMs)
      return { ...this.#mostFrequentFor(this.best, leftMs), stage: "tuning" };
    return { ...this.#mostFrequentFor(variation.candidate, leftMs), stage: "tuning", variation: variation.name };
  }

  /** The best candidate, with a loop that is long enough for nearly every run to fail. */
  get result(): Choice {
    const forecast = this.#forecast;
    const options = forecast.chanceOfFreshCluster >= freshClusterFrom ? [1] : this.#passOptions(this.best, Infinity);
    const passes = options.find((count) => forecast.chanceOfFailure(count) >= wantedChanceOfFailure);
    return { candidate: this.best, passes: passes ?? Math.max(...options) };
  }

  /** The result, with down to half of its passes if its run would not end within `leftMs`. */
  resultWithin(leftMs: number): Choice {
    const { candidate, passes } = this.result;
    const fitting = Math.max(...this.#passOptions(candidate, leftMs));
    return { candidate, passes: Math.min(passes, Math.max(fitting, Math.ceil(passes / 2))) };
  }

  /** How long the best candidate needs for one failure on average, boots included. */
  get msPerFailure(): number {
    const { candidate, passes } = this.result;
    return 1 / this.#failuresPerMs(lengthsOf(this.find, candidate), passes, this.#forecast);
  }

  /** How long a run takes if it does not fail. */
  durationMsOf({ candidate, passes }: Choice): number {
    const { beforeLoopMs, passMs } = lengthsOf(this.find, candidate);
    return this.#overheadMs + beforeLoopMs + passes * passMs;
  }

  get #overheadMs(): number {
    return distributionOf(this.#overheadsMs).median;
  }

  get #forecast(): Forecast {
    return itemAt(this.#belief.forecasts(), 0);
  }

  /**
   * The best candidate as it is, and without its one, two, three and more least needed parts. With `isWide`, there is
   * also the candidate without only the second of these parts, that without only the third, and so on.
   */
  #prospects(leftMs: number, isWide = false): readonly Prospect[] {
    const removable = removablePartsOf(this.find, this.best, this.#belief.needOf)
      .filter(({ keys }) => !keys.some((key) => this.#restoredKeys.has(key)))
      .toSorted((first, second) => first.need / first.size - second.need / second.size);

    const candidates = [this.best];
    const removals: (readonly Key[])[] = [];
    for (const { keys } of removable) {
      const smaller = withoutKeys(itemAt(candidates, removals.length), keys);
      if (smaller.workloads.length === 0 || smaller.modelWrites?.length === 0) continue;
      candidates.push(smaller);
      removals.push(keys);
    }

    const forecasts = [...this.#belief.forecasts(removals)];
    for (const keys of isWide ? removals.slice(1, maxSingleRemovals) : []) {
      candidates.push(withoutKeys(this.best, keys));
      forecasts.push(itemAt(this.#belief.forecasts([keys]), 1));
    }
    return candidates.flatMap((candidate, count) => this.#prospectsOf(candidate, itemAt(forecasts, count), leftMs));
  }

  #prospectsOf(candidate: Candidate, forecast: Forecast, leftMs: number): readonly Prospect[] {
    const lengths = lengthsOf(this.find, candidate);
    const removedSize = keysOf(this.best).size - keysOf(candidate).size;

    return this.#passOptions(candidate, leftMs, lengths).map((passes) => ({
      choice: { candidate, passes },
      removedSize,
      failuresPerMs: this.#failuresPerMs(lengths, passes, forecast),
    }));
  }

  #mostFrequentFor(candidate: Candidate, leftMs: number): Choice {
    const prospects = this.#prospectsOf(candidate, this.#forecast, leftMs);
    return prospects.reduce((best, next) => (next.failuresPerMs > best.failuresPerMs ? next : best)).choice;
  }

  #failuresPerMs({ beforeLoopMs, passMs }: Lengths, passes: number, forecast: Forecast): number {
    return forecast.chanceOfFailure(passes) / (this.#overheadMs + beforeLoopMs + forecast.meanTrials(passes) * passMs);
  }

  /** The numbers of passes to choose from: 1, 2, 4, 8 and so on, and the most that fit. */
  #passOptions(candidate: Candidate, leftMs: number, lengths = lengthsOf(this.find, candidate)): readonly number[] {
    if (!canLoop(this.find, candidate)) return [1];

    const { beforeLoopMs, passMs } = lengths;
    const { minPasses, maxPasses, maxFaults } = loopLimits;
    const most = Math.min(
      maxPasses,
      Math.max(minPasses, Math.floor((maxLoopPerOverhead * this.find.overheadMs) / passMs)),
      Math.floor(maxFaults / candidate.injected.length),
      Math.floor((leftMs - this.#overheadMs - beforeLoopMs) / passMs),
    );

    const options = [1];
    for (let passes = 2; passes < most; passes *= 2) options.push(passes);
    return most > 1 ? [...options, most] : options;
  }
}
