// Keeps the account of the runs that a regression makes on one build: which of their trials count, and whether more are needed.
import { lookAtOperation } from "../../../run/index.js";
import type { RunSummary } from "../../batch/run-summary.js";
import { countTrials, excusesIn, factorForExcuses, maxExcusedRuns, type TrialCounts } from "../trials/measurement.js";
import { effectsToRequire, type VariedOutcome } from "../trials/varied-faults.js";
import type { Outcome } from "./check.js";

/** A series gives up once the runs without a verdict are this many, and outnumber those with one. */
const maxUnknownRuns = 3;
/** A series gives up if fewer than `minShare` of its trials count, once it has made `minTrials` in two clusters. */
const idleTrials = { minShare: 1 / 3, minTrials: 6, minClusters: 2 };

export type EndedRun = VariedOutcome & { readonly outcome: Outcome; readonly result: RunSummary };

export interface SeriesGoal {
  /** What the regression has recorded of its failing trials. */
  readonly effects: readonly string[];
  /** The writes of a model to which the plan is narrowed, each as `MODEL.FUNCTION`. */
  readonly modelWrites: readonly string[];
  /** The clean trials that are enough if no run needs an excuse. */
  readonly wanted: TrialCounts;
}

export class Series {
  readonly runs: EndedRun[] = [];

  readonly beganMs = performance.now();

  constructor(private readonly goal: SeriesGoal) {}

  /** What a trial must do in order to count. */
  get effects(): readonly string[] {
    return [...effectsToRequire(this.goal.effects, this.runs), ...this.#unseenWrites()];
  }

  get hasUnseenWrites(): boolean {
    return this.#unseenWrites().length > 0;
  }

  /** If the effects do not say which writes of a model the bug needs, each write of the plan must be judged in some run. */
  #unseenWrites(): readonly string[] {
    const looks = this.goal.modelWrites.map(lookAtOperation);
    if (looks.some((look) => this.goal.effects.includes(look))) return [];

    return looks.filter((look) => !this.runs.some(({ trials }) => trials.some((trial) => trial.includes(look))));
  }

  get excuses(): readonly string[] {
    return excusesIn(this.runs);
  }

  get wanted(): TrialCounts {
    const { trials, clusters } = this.goal.wanted;
    const factor = factorForExcuses(this.runs);
    return { trials: factor * trials, clusters: factor * clusters };
  }

  /** The trials that have done all that the regression requires of them. */
  get counted(): TrialCounts {
    return countTrials(this.runs, this.effects);
  }

  get made(): TrialCounts {
    return countTrials(this.runs, []);
  }

  get unknownRuns(): number {
    return this.runs.length - this.made.clusters;
  }

  get isComplete(): boolean {
    return !this.needsTooManyExcuses && this.isCompleteWith({ trials: 0, clusters: 0 });
  }

  /** Whether the series would have its trials with these further ones. */
  isCompleteWith(further: TrialCounts): boolean {
    const { counted, wanted } = this;
    return counted.trials + further.trials >= wanted.trials && counted.clusters + further.clusters >= wanted.clusters;
  }

  get needsTooManyExcuses(): boolean {
    return this.excuses.length >= maxExcusedRuns;
  }

  /** Whether most trials no longer do what they did when the regression was added. */
  get isIdle(): boolean {
    const { made, counted } = this;
    const hasEvidence = made.trials >= idleTrials.minTrials && made.clusters >= idleTrials.minClusters;
    return hasEvidence && counted.trials < idleTrials.minShare * made.trials;
  }

  get isHopeless(): boolean {
    const hasError = this.runs.at(-1)?.outcome.kind === "crashed";
    const lacksVerdicts = this.unknownRuns >= Math.max(maxUnknownRuns, this.made.clusters + 1);
    return hasError || this.isIdle || this.needsTooManyExcuses || lacksVerdicts;
  }
}
