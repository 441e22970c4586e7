// Finds few faults that still reproduce a failure on a real cluster, and then counts what each of them does.
// The search favours lucky candidates, so none of its runs enters the counts.
import { grouped } from "../../../checker/index.js";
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
  /** Fresh runs with a verdict that the result gets. */
  readonly repeats: number;
  readonly signal: AbortSignal;
}

export interface SearchOptions extends SearchLimits {
  readonly injected: readonly InjectedFault[];
  readonly signature: Signature;
  readonly early: Timing;
  readonly asRecorded: Timing;
  /** Null: it was interrupted. */
  readonly run: (candidate: Candidate) => Promise<RunSummary | null>;
  /** Gets the first candidate, and each better one. */
  readonly onBest: (candidate: Candidate) => void;
  readonly onRun: (ended: EndedRun) => void;
}

export interface EndedRun {
  /** From 1. */
  readonly number: number;
  readonly phase: "search" | "count";
  readonly candidate: Candidate;
  readonly run: RunSummary;
  /** The class under which the failure was reproduced; null if it was not. */
  readonly reproducedAs: string | null;
}

export interface Need extends InjectedFault {
  /** Fresh runs of the result without this fault. */
  readonly without: Tally;
  readonly needed: boolean | "unknown";
}

export interface SearchResult {
  readonly end: "finished" | "budget" | "interrupted";
  /** Whether the search saw the failure twice with `best`. If not, `best` has all faults before the violation. */
  readonly isReproduced: boolean;
  readonly best: Candidate;
  /** Fresh runs of `best`. */
  readonly withAll: Tally;
  readonly needs: readonly Need[];
  readonly runs: readonly EndedRun[];
}

/** One failure may be luck, and would lead to a plan that hardly ever fails. */
const reproductionsNeeded = 2;
/** The effort is the number of clean runs that reject a candidate. It grows only until a plan has `fewSeries`. */
const maxEffort = 8;
const fewSeries = 3;
/** The rest of the budget is for the counts. */
const shareOfSearch = 0.6;
/** For the lower bound of the rate, and again for the clean runs without a fault: 5 % together. */
const errorChance = 0.025;

export const searchFaults = (options: SearchOptions): Promise<SearchResult> => new FaultSearch(options).perform();

const shareOf = ({ reproduced, clean }: Tally): number => reproduced / Math.max(1, reproduced + clean);
/** Whether to go on for `wanted` runs that count. As many that do not count end the attempt. */
const lacks = (tally: Tally, wanted: number): boolean => Math.max(rateOf(tally).runs, inconclusiveRuns(tally)) < wanted;

/** The faults of a series make sense together, so they come and go together at first. */
const seriesOf = (injected: readonly InjectedFault[]): readonly (readonly InjectedFault[])[] => [
  ...grouped(injected, ({ fault, index }) => fault.series ?? index).values(),
];

/** Some of the faults, at their recorded times, and the way to move them. */
type Choice = Repro<{ readonly injected: readonly InjectedFault[]; readonly timing: Timing }>;

/** Removes whole series, and then single faults. */
const fewerFaults: Pass<Choice> = async (search, effort) => {
  const { timing } = search.best.plan;
  const accepts = (injected: readonly InjectedFault[]) => search.accepts({ injected, timing }, effort);
  await ddmin(seriesOf(search.best.plan.injected), (left) => accepts(left.flat()), search.hasTime);
  await ddmin(seriesOf(search.best.plan.injected).flat(), accepts, search.hasTime);
};

class FaultSearch {
  readonly #beganMs = performance.now();
  readonly #runs: EndedRun[] = [];
  readonly #tallies = new Map<string, Tally>();
  #best: Candidate;
  #isReproduced = false;
  #isCutShort = false;

  constructor(private readonly options: SearchOptions) {
    this.#best = options.asRecorded(options.injected);
  }

  async perform(): Promise<SearchResult> {
    this.options.onBest(this.#best);
    await this.#search();
    const counts = await this.#count();
    const end = this.options.signal.aborted ? "interrupted" : this.#isCutShort ? "budget" : "finished";
    return { end, isReproduced: this.#isReproduced, best: this.#best, ...counts, runs: this.#runs };
  }

  async #search(): Promise<void> {
    const { injected, signature, asRecorded } = this.options;
    const passes: readonly Pass<Choice>[] = [
      async (search, effort) => {
        for (const start of this.#starts()) if (!this.#isReproduced) await search.accepts(start, effort);
      },
      async (search, effort) => this.#isReproduced && fewerFaults(search, effort),
    ];
    const all: Choice = { plan: { injected, timing: asRecorded }, signature };
    await shrink(all, passes, (choice, effort) => this.#reproduces(choice, effort), {
      hasTime: () => !this.#isCutShort,
      goesOn: (effort, _, { plan }) =>
        effort < maxEffort && (!this.#isReproduced || seriesOf(plan.injected).length > fewSeries),
    });
  }

  /** The last 1, 2, 3, 6, 12, … faults. The first list that reproduces the failure is shrunk. */
  *#starts(): Generator<Choice["plan"]> {
    const { injected, early, asRecorded } = this.options;
    const series = seriesOf(injected);
    for (let count = 1; count < series.length; count += count < 3 ? 1 : count)
      yield { injected: series.slice(-count).flat(), timing: early };
    for (const timing of [early, asRecorded]) yield { injected, timing };
  }

  /** Runs a candidate until it is rejected, or becomes the best one. Its earlier runs count. */
  async #reproduces(choice: Choice, effort: number): Promise<Choice | null> {
    const candidate = choice.plan.timing(choice.plan.injected);
    const key = JSON.stringify(candidate);
    const tally = await this.#repeat("search", candidate, this.#tallies.get(key) ?? noRuns, (soFar) => {
      const allowed = effort * (soFar.reproduced + 1);
      return soFar.reproduced >= reproductionsNeeded || soFar.clean >= allowed || inconclusiveRuns(soFar) > allowed;
    });
    this.#tallies.set(key, tally);
    if (tally.reproduced < reproductionsNeeded) return null;
    this.#keep(candidate);
    return choice;
  }

  /** Counts the best candidate, and then each one with a fault less. These keep all times, so only the fault differs. */
  async #count(): Promise<Pick<SearchResult, "withAll" | "needs">> {
    const { repeats } = this.options;
    const best = this.#best;
    const withAll = await this.#repeat("count", best, noRuns, (soFar) => !this.#isReproduced || !lacks(soFar, repeats));
    const cleanNeeded = cleanRunsNeeded(rateLowerBound(rateOf(withAll), errorChance), errorChance);
    const rows = best.injected.map((one) => ({ ...one, without: noRuns }));
    const isOpen = ({ without }: Pick<Need, "without">): boolean =>
      withAll.reproduced > 0 && lacks(without, without.reproduced > 0 ? repeats : Math.min(cleanNeeded, 2 * repeats));
    while (rows.some(isOpen) && this.#hasRoom())
      for (const [at, row] of rows.entries()) {
        if (!isOpen(row) || !this.#hasRoom()) continue;
        const fewer = { ...best, injected: best.injected.toSpliced(at, 1) };
        const runs = allRuns(row.without);
        row.without = await this.#repeat("count", fewer, row.without, (soFar) => allRuns(soFar) > runs);
        const isAsGood =
          row.without.reproduced >= reproductionsNeeded && shareOf(row.without) >= Math.min(0.5, shareOf(withAll));
        if (isOpen(row) || !isAsGood) continue;
        // The search has missed this one by chance.
        this.#keep(fewer);
        return this.#count();
      }
    const needOf = ({ reproduced, clean }: Tally): Need["needed"] =>
      reproduced > 0 ? false : clean >= cleanNeeded || "unknown";
    return { withAll, needs: rows.map((row) => ({ ...row, needed: needOf(row.without) })) };
  }

  #keep(candidate: Candidate): void {
    this.#best = candidate;
    this.#isReproduced = true;
    this.options.onBest(candidate);
  }

  /** Whether a run that is due may start within this share of the budget. */
  #hasRoom(share = 1): boolean {
    const { signal, budgetMs, maxRuns } = this.options;
    const hasTime = performance.now() - this.#beganMs < share * budgetMs;
    const hasRoom = !signal.aborted && hasTime && this.#runs.length < share * maxRuns;
    this.#isCutShort ||= !hasRoom;
    return hasRoom;
  }

  /** Runs a candidate until its tally is enough, or the budget ends. */
  #repeat(phase: EndedRun["phase"], candidate: Candidate, from: Tally, isEnough: (tally: Tally) => boolean) {
    const { signature, signal, run: start, onRun } = this.options;
    const runner = oneByOne((one: Candidate) => start(one).then((run) => (signal.aborted ? null : run)));
    return repeat(
      { plan: candidate, signature },
      {
        from,
        runner,
        // Each run keeps the seed of the recorded one.
        seeds: seedsFrom(0, { step: 0 }),
        until: (tally) =>
          isEnough(tally) || !this.#hasRoom(phase === "search" && this.#isReproduced ? shareOfSearch : 1),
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
