// Finds few faults that still show a failure on a real cluster, and then counts what each of them does.
// The search favours lucky candidates, so none of its runs enters the counts.
import { grouped } from "../../../checker/index.js";
import type { RunSummary } from "../../batch/run-summary.js";
import { silenceNeeded, surelyAtLeast } from "../bisect/rates.js";
import { nothingSeen, ratedRuns, withResult, type Tally } from "../bisect/tally.js";
import type { Candidate, Struck, Timing } from "./candidate.js";
import { ddmin } from "./ddmin.js";
import type { SameFailure } from "../same-failure.js";

export interface SearchLimits {
  /** No run starts after this time, or after `maxRuns` runs. */
  readonly budgetMs: number;
  readonly maxRuns: number;
  /** Fresh runs with a verdict that the result gets. */
  readonly repeats: number;
  readonly signal: AbortSignal;
}

export interface SearchOptions extends SearchLimits {
  readonly struck: readonly Struck[];
  readonly failure: SameFailure;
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
  /** The class under which the failure showed; null if it did not. */
  readonly shownAs: string | null;
}

export interface Need extends Struck {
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
const showsNeeded = 2;
/** Valid runs that reject a candidate. The search gets more patient only until it has a plan of `fewSeries`. */
const patiences = [2, 4, 8];
const fewSeries = 3;
/** The rest of the budget is for the counts. */
const shareOfSearch = 0.6;
/** For the lower bound of the rate, and again for the silence without a fault: 5 % together. */
const doubt = 0.025;

export const searchFaults = (options: SearchOptions): Promise<SearchResult> => new Search(options).perform();

const inconclusive = ({ other, unknown }: Tally): number => other + unknown;
const rateOf = ({ shown, silent }: Tally): number => shown / Math.max(1, shown + silent);
/** Whether to go on for `wanted` runs that count. As many that do not count end the attempt. */
const lacks = (tally: Tally, wanted: number): boolean => Math.max(ratedRuns(tally).runs, inconclusive(tally)) < wanted;

/** The faults of a series make sense together, so they come and go together at first. */
const seriesOf = (struck: readonly Struck[]): readonly (readonly Struck[])[] => [
  ...grouped(struck, ({ fault, index }) => fault.series ?? index).values(),
];

class Search {
  readonly #beganMs = performance.now();
  readonly #runs: EndedRun[] = [];
  readonly #tallies = new Map<string, Tally>();
  #best: Candidate;
  #isReproduced = false;
  #isCutShort = false;

  constructor(private readonly options: SearchOptions) {
    this.#best = options.asRecorded(options.struck);
  }

  async perform(): Promise<SearchResult> {
    this.options.onBest(this.#best);
    await this.#search();
    const counts = await this.#count();
    const end = this.options.signal.aborted ? "interrupted" : this.#isCutShort ? "budget" : "finished";
    return { end, isReproduced: this.#isReproduced, best: this.#best, ...counts, runs: this.#runs };
  }

  /** Tries the last 1, 2, 3, 6, 12, … faults, and shrinks the first list that shows the failure. */
  async #search(): Promise<void> {
    const { struck, early, asRecorded } = this.options;
    const series = seriesOf(struck);
    const starts: (readonly [readonly Struck[], Timing])[] = [];
    for (let count = 1; count < series.length; count += count < 3 ? 1 : count)
      starts.push([series.slice(-count).flat(), early]);
    starts.push([struck, early], [struck, asRecorded]);
    for (const patience of patiences)
      for (const [start, timing] of starts)
        if (await this.#shows(timing(start), patience)) return this.#fewer(start, timing, patience);
  }

  async #fewer(start: readonly Struck[], timing: Timing, leastPatience: number): Promise<void> {
    const goesOn = (): boolean => !this.#isCutShort;
    let struck = start;
    for (const patience of patiences.filter((one) => one >= leastPatience)) {
      const fails = (left: readonly Struck[]): Promise<boolean> => this.#shows(timing(left), patience);
      const series = await ddmin(seriesOf(struck), (left) => fails(left.flat()), goesOn);
      struck = await ddmin(series.flat(), fails, goesOn);
      if (seriesOf(struck).length <= fewSeries) return;
    }
  }

  /** Runs a candidate until it is rejected, or becomes the best one. Its earlier runs count. */
  async #shows(candidate: Candidate, patience: number): Promise<boolean> {
    const key = JSON.stringify(candidate);
    let tally = this.#tallies.get(key) ?? nothingSeen;
    while (tally.shown < showsNeeded) {
      const allowed = patience * (tally.shown + 1);
      if (tally.silent >= allowed || inconclusive(tally) > allowed) return false;
      if (!this.#hasRoom(this.#isReproduced ? shareOfSearch : 1)) return false;
      tally = await this.#run("search", candidate, tally);
      this.#tallies.set(key, tally);
    }
    this.#keep(candidate);
    return true;
  }

  /** Counts the best candidate, and then each one with a fault less. These keep all times, so only the fault differs. */
  async #count(): Promise<Pick<SearchResult, "withAll" | "needs">> {
    const { repeats } = this.options;
    const best = this.#best;
    let withAll = nothingSeen;
    while (this.#isReproduced && lacks(withAll, repeats) && this.#hasRoom())
      withAll = await this.#run("count", best, withAll);
    const silence = silenceNeeded(surelyAtLeast(ratedRuns(withAll), doubt), doubt);
    const rows = best.struck.map((one) => ({ ...one, without: nothingSeen }));
    const isOpen = ({ without }: Pick<Need, "without">): boolean =>
      withAll.shown > 0 && lacks(without, without.shown > 0 ? repeats : Math.min(silence, 2 * repeats));
    while (rows.some(isOpen) && this.#hasRoom())
      for (const [at, row] of rows.entries()) {
        if (!isOpen(row) || !this.#hasRoom()) continue;
        const fewer = { ...best, struck: best.struck.toSpliced(at, 1) };
        row.without = await this.#run("count", fewer, row.without);
        const isAsGood = row.without.shown >= showsNeeded && rateOf(row.without) >= Math.min(0.5, rateOf(withAll));
        if (isOpen(row) || !isAsGood) continue;
        // The search has missed this one by chance.
        this.#keep(fewer);
        return this.#count();
      }
    const needOf = ({ shown, silent }: Tally): Need["needed"] => (shown > 0 ? false : silent >= silence || "unknown");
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

  async #run(phase: EndedRun["phase"], candidate: Candidate, tally: Tally): Promise<Tally> {
    const { failure, signal, onRun } = this.options;
    const run = await this.options.run(candidate);
    if (run === null || signal.aborted) return tally;
    const violations = run.valid === false ? (run.violations ?? []).filter(failure.matches) : [];
    const ended = { number: this.#runs.length + 1, phase, candidate, run, shownAs: violations[0]?.class ?? null };
    this.#runs.push(ended);
    onRun(ended);
    return withResult(tally, { seed: 0, ...run, violations }, { classes: failure.classes, fingerprints: null });
  }
}
