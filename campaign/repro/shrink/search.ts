// Shrinks the faults of a failure on a real cluster, where the same plan fails only in some runs. It has two phases.
//
// The search looks for few faults that still reproduce the failure. It starts with the last faults before the
// violation, takes more until the failure comes, and then removes faults by delta debugging.
//
// The count then measures the resulting plan with fresh runs: how often it fails with all its faults, and how often
// without each one. These rates tell the user which faults are needed. The runs of the search are not used for them.
// The search keeps whichever candidate happened to fail, so its runs would overstate the rates.
//
// A run is conclusive if it reproduces the failure or is clean (valid). A series is a group of faults that the nemesis
// drew together. A candidate is a subset of the faults with new times (`candidate.ts`).
import { groupBy } from "../../../checker/index.js";
import type { RunSummary } from "../../batch/run-summary.js";
import type { InjectedFault } from "../injected-faults.js";
import { cleanRunsNeeded, rateLowerBound } from "../rates.js";
import {
  allRuns,
  inconclusiveRuns,
  noRuns,
  oneByOne,
  rateOf,
  repeat,
  reproductionIn,
  seedsFrom,
  type Tally,
} from "../repeat.js";
import type { Repro } from "../repro.js";
import type { Signature } from "../signature.js";
import type { Candidate, Timing } from "./candidate.js";
import { ddmin, shrink, type Pass } from "./shrink.js";

export interface SearchLimits {
  /** No run starts after this time, or after `maxRuns` runs. */
  readonly budgetMs: number;
  readonly maxRuns: number;
  /** How many conclusive runs the second phase, the count, makes of the plan that the search has found. */
  readonly repeats: number;
  readonly signal: AbortSignal;
}

export interface SearchOptions extends SearchLimits {
  /** The faults of the recorded run, up to its violation. */
  readonly injected: readonly InjectedFault[];
  /** Which violations count as the failure. */
  readonly signature: Signature;
  /** Moves faults to the start of the run (see `candidate.ts`). */
  readonly compacted: Timing;
  /** Leaves faults at their recorded times. */
  readonly asRecorded: Timing;
  /** Makes one run of a candidate. Resolves to null if the run was interrupted. */
  readonly run: (candidate: Candidate) => Promise<RunSummary | null>;
  /** Gets the first candidate, and each better one. */
  readonly onBest: (candidate: Candidate) => void;
  readonly onRun: (ended: EndedRun) => void;
}

export interface EndedRun {
  /** The position of the run among all runs of the shrinking, from 1. */
  readonly number: number;
  readonly phase: "search" | "count";
  readonly candidate: Candidate;
  readonly run: RunSummary;
  /** The class under which the failure was reproduced; null if it was not. */
  readonly reproducedAs: string | null;
}

/** A fault of the result, and whether the failure needs it. */
export interface Need extends InjectedFault {
  /** Fresh runs of the result without this fault. */
  readonly without: Tally;
  /**
   * False if the failure also came without this fault. True if so many runs without it were clean that chance cannot
   * explain that. Otherwise "unknown".
   */
  readonly needed: boolean | "unknown";
}

export interface SearchResult {
  readonly end: "finished" | "budget" | "interrupted";
  /** Whether the search saw the failure twice with `best`. If not, `best` has all faults before the violation. */
  readonly isReproduced: boolean;
  readonly best: Candidate;
  /** Fresh runs of `best`. */
  readonly withAll: Tally;
  /** For each fault of `best`, whether the failure needs it. */
  readonly needs: readonly Need[];
  readonly runs: readonly EndedRun[];
}

/** A candidate must fail this often to be kept. A single failure may be luck, with a plan that hardly ever fails. */
const reproductionsNeeded = 2;
/**
 * The effort is the number of clean runs after which a candidate that has never failed is rejected. It doubles in each
 * round of the search, up to this value.
 */
const maxEffort = 8;
/** Once the plan has at most this many series of faults, a further round with more effort is not worth its time. */
const fewSeries = 3;
/** The search may use this share of the budget once it has reproduced the failure. The rest is for the count. */
const shareOfSearch = 0.6;
/**
 * A fault can be wrongly called needed in two ways: the true rate with all faults is below its lower bound, or the runs
 * without the fault were clean by luck. Each may have this probability, which makes 5 % together.
 */
const errorChance = 0.025;

export const searchFaults = (options: SearchOptions): Promise<SearchResult> => new FaultSearch(options).perform();

const reproductionRateOf = ({ reproduced, clean }: Tally): number => reproduced / Math.max(1, reproduced + clean);
/** Whether a tally has fewer than `wanted` conclusive runs, and also fewer than `wanted` inconclusive ones. */
const needsMoreRuns = (tally: Tally, wanted: number): boolean =>
  Math.max(rateOf(tally).runs, inconclusiveRuns(tally)) < wanted;

/** Groups the faults by the series in which the nemesis drew them. A fault outside any series is a group of its own. */
const seriesOf = (injected: readonly InjectedFault[]): readonly (readonly InjectedFault[])[] => [
  ...groupBy(injected, ({ fault, index }) => fault.series ?? index).values(),
];

/** Some of the faults, still at their recorded times, and the function that gives them their new times. */
type Choice = Repro<{ readonly injected: readonly InjectedFault[]; readonly timing: Timing }>;

/** Removes whole series, and then single faults. */
const fewerFaults: Pass<Choice> = async (search, effort) => {
  const { timing } = search.best.plan;
  const accepts = (injected: readonly InjectedFault[]) => search.accepts({ injected, timing }, effort);
  await ddmin(seriesOf(search.best.plan.injected), (remaining) => accepts(remaining.flat()), search.hasTime);
  await ddmin(seriesOf(search.best.plan.injected).flat(), accepts, search.hasTime);
};

class FaultSearch {
  readonly #beganMs = performance.now();
  readonly #runs: EndedRun[] = [];
  /** The runs of the search so far, by the candidate as JSON. */
  readonly #tallies = new Map<string, Tally>();
  /** The smallest candidate that has failed often enough. Until there is one, it has all faults. */
  #best: Candidate;
  /** Whether any candidate has failed often enough to become `#best`. */
  #isReproduced = false;
  /** Whether the budget or an interrupt has kept a run from starting. */
  #isCutShort = false;

  constructor(private readonly options: SearchOptions) {
    this.#best = options.asRecorded(options.injected);
  }

  async perform(): Promise<SearchResult> {
    this.options.onBest(this.#best);
    await this.#search();
    const counts = await this.#count();
    return { end: this.#end(), isReproduced: this.#isReproduced, best: this.#best, ...counts, runs: this.#runs };
  }

  #end(): SearchResult["end"] {
    if (this.options.signal.aborted) return "interrupted";
    return this.#isCutShort ? "budget" : "finished";
  }

  async #search(): Promise<void> {
    const { injected, signature, asRecorded } = this.options;
    const passes: readonly Pass<Choice>[] = [
      // The first pass looks for any candidate that fails, and the second removes faults from it.
      async (search, effort) => {
        for (const start of this.#startingPoints()) if (!this.#isReproduced) await search.accepts(start, effort);
      },
      async (search, effort) => this.#isReproduced && fewerFaults(search, effort),
    ];

    const all: Choice = { plan: { injected, timing: asRecorded }, signature };
    await shrink(all, passes, (choice, effort) => this.#reproduces(choice, effort), {
      hasTime: () => !this.#isCutShort,
      continues: (effort, _, { plan }) =>
        effort < maxEffort && (!this.#isReproduced || seriesOf(plan.injected).length > fewSeries),
    });
  }

  /** The last 1, 2, 3, 6, 12, … series, and finally all faults. The first of these that fails is shrunk further. */
  *#startingPoints(): Generator<Choice["plan"]> {
    const { injected, compacted, asRecorded } = this.options;
    const series = seriesOf(injected);
    for (let count = 1; count < series.length; count += count < 3 ? 1 : count)
      yield { injected: series.slice(-count).flat(), timing: compacted };
    for (const timing of [compacted, asRecorded]) yield { injected, timing };
  }

  /**
   * Runs a candidate until it is rejected, or has failed often enough to become the best one. Returns the choice in
   * that case, and otherwise null. Runs of the same candidate from earlier rounds count too.
   */
  async #reproduces(choice: Choice, effort: number): Promise<Choice | null> {
    const candidate = choice.plan.timing(choice.plan.injected);
    const key = JSON.stringify(candidate);
    const tally = await this.#repeat("search", candidate, this.#tallies.get(key) ?? noRuns, (soFar) => {
      // A candidate that has failed once is promising, and gets twice as many runs.
      const allowed = effort * (soFar.reproduced + 1);
      return soFar.reproduced >= reproductionsNeeded || soFar.clean >= allowed || inconclusiveRuns(soFar) > allowed;
    });

    this.#tallies.set(key, tally);
    if (tally.reproduced < reproductionsNeeded) return null;
    this.#keepAsBest(candidate);
    return choice;
  }

  /**
   * Measures the best candidate, and then each candidate that lacks one of its faults.
   * The other faults keep their times, so a difference in the rate comes from that fault alone.
   */
  async #count(): Promise<Pick<SearchResult, "withAll" | "needs">> {
    const { repeats } = this.options;
    const best = this.#best;
    const withAll = await this.#repeat(
      "count",
      best,
      noRuns,
      (soFar) => !this.#isReproduced || !needsMoreRuns(soFar, repeats),
    );
    // This many clean runs without a fault show that the failure needs that fault.
    const cleanNeeded = cleanRunsNeeded(rateLowerBound(rateOf(withAll), errorChance), errorChance);

    const rows = best.injected.map((fault) => ({ ...fault, without: noRuns }));
    // Whether the candidate without a fault needs more runs. As long as these runs are all clean, they go on until the
    // fault is shown to be needed, but for at most twice `repeats` runs. Once one has failed, the fault is not needed,
    // and the runs go on up to `repeats` only to measure the rate.
    const isUndecided = ({ without }: Pick<Need, "without">): boolean => {
      const wanted = without.reproduced > 0 ? repeats : Math.min(cleanNeeded, 2 * repeats);
      return withAll.reproduced > 0 && needsMoreRuns(without, wanted);
    };

    // The faults take turns, one run each, so that all have about equally many runs when the budget ends.
    while (rows.some(isUndecided) && this.#mayStartRun()) {
      for (const [index, row] of rows.entries()) {
        if (!isUndecided(row) || !this.#mayStartRun()) continue;
        const fewer = { ...best, injected: best.injected.toSpliced(index, 1) };
        const runsBefore = allRuns(row.without);
        // Make exactly one more run.
        row.without = await this.#repeat("count", fewer, row.without, (soFar) => allRuns(soFar) > runsBefore);

        const failsAsOften =
          row.without.reproduced >= reproductionsNeeded &&
          reproductionRateOf(row.without) >= Math.min(0.5, reproductionRateOf(withAll));
        if (isUndecided(row) || !failsAsOften) continue;

        // The plan fails without this fault about as often as with it, or at least half of the time. The search has
        // missed that by chance. So drop the fault, and count anew.
        this.#keepAsBest(fewer);
        return this.#count();
      }
    }

    const needOf = ({ reproduced, clean }: Tally): Need["needed"] => {
      if (reproduced > 0) return false;
      return clean >= cleanNeeded ? true : "unknown";
    };
    return { withAll, needs: rows.map((row) => ({ ...row, needed: needOf(row.without) })) };
  }

  #keepAsBest(candidate: Candidate): void {
    this.#best = candidate;
    this.#isReproduced = true;
    this.options.onBest(candidate);
  }

  /** Whether another run may start within this share of the budget. If not, the result is marked as cut short. */
  #mayStartRun(share = 1): boolean {
    const { signal, budgetMs, maxRuns } = this.options;
    const hasTime = performance.now() - this.#beganMs < share * budgetMs;
    const mayStart = !signal.aborted && hasTime && this.#runs.length < share * maxRuns;
    this.#isCutShort ||= !mayStart;
    return mayStart;
  }

  /** Runs a candidate until `isEnough` holds, or the budget ends. The runs are added to the tally `from`. */
  #repeat(phase: EndedRun["phase"], candidate: Candidate, from: Tally, isEnough: (tally: Tally) => boolean) {
    const { signature, signal, run: start, onRun } = this.options;
    const runner = oneByOne((plan: Candidate) => start(plan).then((run) => (signal.aborted ? null : run)));
    return repeat(
      { plan: candidate, signature },
      {
        from,
        runner,
        // The runner ignores the seeds, because each run keeps the seed of the recorded plan.
        seeds: seedsFrom(0, { step: 0 }),
        until: (tally) =>
          isEnough(tally) || !this.#mayStartRun(phase === "search" && this.#isReproduced ? shareOfSearch : 1),
        onRun: (run) => {
          const reproducedAs = reproductionIn(run, signature)?.class ?? null;
          const ended = { number: this.#runs.length + 1, phase, candidate, run, reproducedAs };
          this.#runs.push(ended);
          onRun(ended);
        },
      },
    );
  }
}
