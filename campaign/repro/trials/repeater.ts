// Makes the runs that a search asks for, within a budget of time. `minos replay`, `shrink` and `ci add` all
// repeat a find through a `Repeater`, and differ only in the stages that they go through:
//
//   replay    reproduce
//   ci add    reproduce, measure
//   shrink    shrink, tune, measure      and so does a hunt with each of its finds, but it tunes only a rare one
//
// Several runs may be under way at once. When one of them changes the best candidate, the others are dropped, unless
// they all have the new one. Otherwise all of them end and count. A failure ends its run early, so counting only the
// first runs to end would make the failure seem more frequent than it is.
//
// If the window of the violation points to a single fault, the result of shrinking is probably known in advance. Its
// measurement then begins beside the run that has yet to confirm it:
//
//   only that fault   |-----------✗
//   measuring            |-----------✗
//   measuring               |-----------✗      and so on
//   without the fault                 |-----|
import { mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { scratchFolder } from "../../../cluster/index.js";
import { UsageError } from "../../../common/index.js";
import { commonConditions, withCause, writeJson, type Signature } from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import type { Parallel } from "../../batch/parallel.js";
import type { CutOff } from "../../batch/process-deadline.js";
import { suspicionOf, type RunSummary } from "../../batch/run-summary.js";
import { planFileFor, type CandidatePlan, type Choice } from "./candidate.js";
import { isExactEnough, measurementOf, type Measurement } from "./measurement.js";
import { outcomeOf } from "./outcome.js";
import { isSameCandidate, type Attempt, type Search, type NextRun } from "./search.js";
import { roomForRepeats } from "../../batch/machine-room.js";
import type { Find } from "./find.js";
import { trialsIn } from "../../../nemesis/index.js";
import type { Conditions } from "../../../checker/index.js";

/** A run that the search has asked for, with its plan. */
interface PlannedRun {
  readonly step: NextRun;
  readonly plan: CandidatePlan;
}

/**
 * Makes runs, and yields each with its summary when it ends. It takes the next one only when it can start that, and
 * stops those under way when its caller leaves the loop.
 */
export type RunPlans = (runs: Iterable<PlannedRun>) => AsyncIterable<readonly [PlannedRun, RunSummary]>;

/** Chooses a run beside those that are under way. With null, it is asked again when those have ended. */
type ChooseRun = (leftMs: number, underWay: readonly NextRun[]) => NextRun | null;

/** What a command shows of its runs. */
export interface RepeatObserver {
  /** Called before each run, with the time that is left of the budget. */
  onStart?(step: NextRun, leftMs: number): void;
  /** Called after each run. `number` counts all runs of the search from 1, with those before an interruption. */
  onAttempt?(attempt: Attempt, number: number): void;
}

export interface RepeaterOptions extends RepeatObserver {
  /** No run starts after the runs have taken this long. */
  readonly budgetMs: number;
  readonly signal: AbortSignal;
  readonly run: RunPlans;
  /** Whether to leave a failure as frequent as it is, unless it is too rare to be measured. Default: false. */
  readonly tunesOnlyIfRare?: boolean;
}

/** After this many runs in a row that end with an error, such as a boot that fails, further ones would not help. */
const maxErrorsInRow = 3;
/** Shrinking and tuning leave the time for this many failures to the measurement, within these shares of the budget. */
const reserve = { failures: 6, minShare: 0.15, maxShare: 0.25 };
/** If a failure is rare, shrinking leaves this share of the budget to tuning, once the plan has at most `fewFaults`. */
const tuningShare = 0.1;
export const fewFaults = 4;
/** After this many failures, a search knows well enough whether its failure is frequent. */
const failuresForFirstRate = 5;
/** A failure seems frequent as long as each measuring run shows it within this many trials. */
const maxTrialsOfQuickFailure = 2;

export class Repeater {
  #firstStartMs = Infinity;
  /** The longest chain of runs of which each began after the end of the one before it. */
  #spentMs = 0;
  #errorsInRow = 0;
  #isCutShort = false;

  constructor(
    readonly search: Search,
    private readonly options: RepeaterOptions,
  ) {}

  get leftMs(): number {
    // Runs side by side also begin between two ends, and only the clock knows of that time.
    return this.options.budgetMs - Math.max(this.#spentMs, performance.now() - this.#firstStartMs);
  }

  get isInterrupted(): boolean {
    return this.options.signal.aborted;
  }

  /** Why the work has ended. With `budget`, some stage had more to try. */
  get end(): "finished" | "budget" | "interrupted" {
    if (this.isInterrupted) return "interrupted";
    return this.#isCutShort ? "budget" : "finished";
  }

  /** Repeats the find in the way that promises the most failures per minute, until it has failed once. */
  reproduce(): Promise<void> {
    return this.makeRuns((leftMs) => (this.search.isReproduced ? null : this.search.mostFrequent(leftMs)));
  }

  /**
   * Removes what the failure does not need, makes it frequent, and measures the result. Each run goes to the first of
   * these stages that has something to try and time for it. So shrinking goes on if the measurement shows that the
   * failure is rarer than it seemed, and that a part was kept on too little evidence.
   */
  shrink(): Promise<void> {
    const { search } = this;
    return this.makeRuns((leftMs, underWay) => {
      const likely = search.likelyResultAmong(underWay);
      if (likely !== null && !willBeMeasured(search, likely, underWay)) return { ...likely, stage: "measuring" };
      if (likely !== null && !search.isReproduced) return null;

      if (!search.isReproduced) return search.mostShrinking(leftMs, underWay) ?? search.mostFrequent(leftMs);

      const forTuningMs = leftMs - this.#msForMeasuring();
      const skipsTuning = this.options.tunesOnlyIfRare === true && search.isEasyToMeasure;
      const variation = skipsTuning ? null : search.nextVariation(forTuningMs);
      const isWorthTuning = variation !== null && search.best.injected.length <= fewFaults;
      const forShrinkingMs = forTuningMs - (isWorthTuning ? tuningShare * this.options.budgetMs : 0);
      const removal = search.mostShrinking(forShrinkingMs, underWay);

      if (removal !== null && forShrinkingMs > 0) return this.#earlyMeasuring(leftMs, underWay) ?? removal;
      if (variation !== null && forTuningMs > 0) return variation;
      this.#isCutShort = removal !== null || variation !== null;
      return this.#nextMeasuring(leftMs, underWay);
    });
  }

  /**
   * A miss proves little while the rate is unknown. So if the removals from a small plan miss before the failure has come a
   * few times, the measurement of that plan comes first. If it fails every time, a few clean trials then prove each part.
   */
  #earlyMeasuring(leftMs: number, underWay: readonly NextRun[]): NextRun | null {
    const { attempts, best } = this.search;
    const failureCount = attempts.filter(({ end }) => end === "failed").length;
    const measuringCount = underWay.filter(({ stage }) => stage === "measuring").length;
    if (best.injected.length > fewFaults || failureCount + measuringCount >= failuresForFirstRate) return null;

    const lastRemovalIndex = attempts.findLastIndex(({ stage, end }) => stage !== "measuring" && end === "failed");
    const sinceRemoval = attempts.slice(lastRemovalIndex + 1);
    const hasMissed = sinceRemoval.some(({ stage }) => stage === "shrinking");
    // A rare failure would take long to measure, and its plan may still change.
    const seemsFrequent = sinceRemoval.every(
      ({ stage, end, trials }) =>
        stage !== "measuring" || (end === "failed" && trials.length <= maxTrialsOfQuickFailure),
    );
    return hasMissed && seemsFrequent ? this.#nextMeasuring(leftMs, underWay) : null;
  }

  #msForMeasuring(): number {
    const { budgetMs } = this.options;
    const wantedMs = reserve.failures * this.search.msPerFailure;
    return Math.min(reserve.maxShare * budgetMs, Math.max(reserve.minShare * budgetMs, wantedMs));
  }

  /** Makes fresh runs of the best candidate, until they have failed often enough for a good estimate of its rate. */
  measure(): Promise<void> {
    return this.makeRuns((leftMs, underWay) => this.#nextMeasuring(leftMs, underWay));
  }

  #nextMeasuring(leftMs: number, underWay: readonly NextRun[]): NextRun | null {
    const { search } = this;
    if (!search.isReproduced || willBeMeasured(search, search.result, underWay)) return null;
    return { ...search.resultWithin(leftMs), stage: "measuring" };
  }

  /**
   * Makes the runs that `next` asks for, until it returns null or the time is over. Throws UsageError as `#learnFrom`
   * does.
   */
  async makeRuns(next: ChooseRun): Promise<void> {
    const { search, options } = this;

    for (let hasRun = true; hasRun && !this.isInterrupted;) {
      hasRun = false;
      /** The runs under way, each with the time that had been spent at its start. */
      const underWay = new Map<NextRun, number>();

      for await (const [planned, run] of options.run(this.#plannedRuns(next, underWay))) {
        hasRun = true;
        this.#spentMs = Math.max(this.#spentMs, (underWay.get(planned.step) ?? 0) + run.duration_ms);
        underWay.delete(planned.step);

        const { best } = search;
        // An interrupted run is no evidence, unless it had already shown a violation or a suspicion.
        if (!this.isInterrupted || run.valid === false || suspicionOf(run) !== null) this.#learnFrom(planned, run);

        const isRepeated = planned.step.stage === "repeating" && search.attempts.at(-1)?.end === "failed";
        const hasOtherCandidate = [...underWay.keys()].some(
          ({ candidate, variation }) => variation !== undefined || !isSameCandidate(candidate, search.best),
        );
        if ((search.best !== best && hasOtherCandidate) || isRepeated) break;
      }
    }
  }

  *#plannedRuns(next: ChooseRun, underWay: Map<NextRun, number>): Generator<PlannedRun> {
    while (!this.isInterrupted) {
      const step = next(this.leftMs, [...underWay.keys()]);
      if (step === null) return;
      if (this.leftMs <= 0) {
        this.#isCutShort = true;
        return;
      }

      this.#firstStartMs = Math.min(this.#firstStartMs, performance.now());
      underWay.set(step, this.#spentMs);
      this.options.onStart?.(step, this.leftMs);
      yield { step, plan: planFileFor(this.search.find, step) };
    }
  }

  /** Throws UsageError if the code has changed, the best candidate is refused, or several runs in a row had an error. */
  #learnFrom({ step, plan }: PlannedRun, run: RunSummary): void {
    const { search, options } = this;
    if (search.find.code?.hasChanged() === true)
      throw new UsageError(
        "the code under test has changed, so further runs cannot be counted with the earlier ones",
        "run the same command again",
      );

    const outcome = outcomeOf(run, plan.nemesis.trials ?? [], search.find.signature);
    const isOfBest = isSameCandidate(step.candidate, search.best);
    // The failure by which a candidate becomes the best one never counts for its rate, whatever its run was meant for.
    const choosesCandidate = step.stage === "measuring" && outcome.end === "failed" && !isOfBest;
    const attempt: Attempt = { ...step, ...outcome, stage: choosesCandidate ? "shrinking" : step.stage };

    const isBestRefused = attempt.end === "refused" && isOfBest;
    this.#errorsInRow = run.valid === undefined && attempt.end !== "refused" ? this.#errorsInRow + 1 : 0;
    if (isBestRefused || this.#errorsInRow >= maxErrorsInRow)
      throw new UsageError(
        `Minos repeated ${search.find.folder}, but the new runs ended without a verdict: ${run.summary}`,
      );

    search.add(attempt);
    options.onAttempt?.(attempt, search.attempts.length);
  }
}

/** The runs that have measured a candidate, which by default is the result of the search. */
export const measuringAttemptsIn = (search: Search, candidate = search.best): readonly Attempt[] =>
  search.attemptsOf(candidate).filter(({ stage }) => stage === "measuring");

/** Whether a rate is exact enough once the runs under way have failed, each after as many trials as is usual so far. */
function willBeMeasured(search: Search, { candidate, passes }: Choice, underWay: readonly NextRun[]): boolean {
  const measured = measurementOf(measuringAttemptsIn(search, candidate), passes);
  const { failures, trials, clusters } = measured;
  const count = underWay.filter(({ stage }) => stage === "measuring").length;
  const trialsPerFailure = Math.max(1, trials) / Math.max(1, failures);

  return isExactEnough({
    ...measured,
    failures: failures + count,
    trials: trials + Math.round(count * trialsPerFailure),
    clusters: clusters + count,
  });
}

/** How often the result of a search has failed in fresh runs. */
export const measurementIn = (search: Search): Measurement =>
  measurementOf(measuringAttemptsIn(search), search.result.passes);

/** The runs in which the result of a search has shown the failure. */
const failuresIn = (search: Search): readonly Attempt[] =>
  search.attemptsOf(search.best).filter(({ end }) => end === "failed");

/** The fingerprints of the further violations that have come with the failures of a search's result. */
export const sideEffectsIn = (search: Search): readonly string[] => [
  ...new Set(failuresIn(search).flatMap(({ otherViolations = [] }) => otherViolations)),
];

/** Whether a node has answered without a majority in each failure of a search's result (run/judge/minority-answers.ts). */
export function hasMinorityAnswerIn(search: Search): boolean {
  const failures = failuresIn(search);
  return failures.length > 0 && failures.every(({ failure }) => failure?.hasMinorityAnswer === true);
}

/** The conditions that a search's failure had each time that its result showed it. */
export const provenCauseOf = (search: Search): Conditions | undefined =>
  commonConditions(failuresIn(search).map(({ failure }) => failure?.conditions));

/**
 * Which violations are the bug of a search. A short split brain goes unnoticed, so the repeats of a plain loss may show one. If none
 * has, a split brain after the same faults is another bug, which this one must neither explain nor excuse.
 */
export function provenSignatureOf(search: Search): Signature {
  const signature = withCause(search.find.signature, provenCauseOf(search));
  const hasSplitBrain = failuresIn(search).some(({ failure }) => failure?.isSplitBrain === true);
  const isPlain = signature.conditions !== undefined && signature.isSplitBrain === undefined && !hasSplitBrain;
  return isPlain ? { ...signature, isSplitBrain: false } : signature;
}

export interface ProcessRunOptions {
  /** The file of the `minos` program. Default: the built one. */
  readonly executable: string | undefined;
  readonly signal: AbortSignal;
  /** Further options of `minos run`, such as the results folder. */
  readonly args: readonly string[];
  /** The limit on runs at a time. Default: what the machine and the plan allow. */
  readonly room?: Parallel | undefined;
  /** When each run must end, even if it is stuck. Default: never. */
  readonly cutOff?: CutOff | undefined;
}

/** Runs each plan as a `minos run` in another process. The caller has checked that the plan's code may run. */
export function inProcesses(find: Find, { executable, signal, args, room, cutOff }: ProcessRunOptions): RunPlans {
  let workers: Parallel | number | undefined = room;

  return async function* (runs) {
    workers ??= await roomForRepeats(trialsIn(find.plan.nemesis), find.folder, find.plan);
    const temporary = scratchFolder("plans");
    function* requests() {
      let count = 0;
      for (const planned of runs) {
        count += 1;
        const planFile = join(temporary, String(count), "plan.json");
        mkdirSync(dirname(planFile));
        writeJson(planFile, planned.plan);
        const allArgs = ["--plan", planFile, "--allow-code", ...args];
        yield { planned, args: allArgs, mayShareProcess: true, ...(cutOff && { cutOff }) };
      }
    }

    try {
      for await (const [{ planned }, run] of batch(requests(), { workers, executable, signal })) yield [planned, run];
    } finally {
      rmSync(temporary, { recursive: true, force: true });
    }
  };
}

/** Writes a plan to a temporary file for `use`, so that its runs read exactly what will be stored. */
export async function withPlanFile<T>(plan: unknown, use: (planFile: string) => Promise<T>): Promise<T> {
  const temporary = scratchFolder("plan");
  try {
    const planFile = join(temporary, "plan.json");
    writeJson(planFile, plan);
    return await use(planFile);
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}
