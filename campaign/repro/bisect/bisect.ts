// Finds the commit that introduced an intermittent failure, as `git bisect` does for a failure that comes every time.
//
// One run that reproduces the failure proves a commit bad, but a clean (valid) run proves little. So the search has
// four steps:
//
//   1. Measure how often the failure comes on the bad commit, and take a lower bound of that rate.
//   2. Derive how many clean runs make a commit good. At a rate of 10 %, for example, about 70 are needed.
//   3. Bisect: run seeds on each commit until one fails, or until enough were clean.
//   4. Measure the rate again on the first bad commit. If it is lower there, give the last good commit more runs.
//
// The numbers are chosen so that the answer is wrong with a probability of at most 1 %.
import { chanceOfMissing, cleanRunsNeeded, rateLowerBound, wilson, type Interval, type Rate } from "../rates.js";
import { plural } from "../../../common/index.js";
import {
  allRuns,
  noRuns,
  rateOf,
  repeat,
  reproductionIn,
  seedsFrom,
  withRun,
  type Result,
  type Runner,
  type Tally,
} from "../repeat.js";
import type { Plan } from "../../../run/index.js";
import type { Repro } from "../repro.js";
import type { Signature } from "../signature.js";
import { nextSuspect, rangeOf, type CommitState } from "./commit-search.js";
import { doubtOfGood, isHopeless, tallyOf, withFingerprints, type SeedResult } from "./evidence.js";
import { shortHash, type Commit } from "./repository.js";
import { itemAt } from "../../../history/index.js";

export interface BisectInput {
  /** The commits from the good one to the bad one, oldest first. */
  readonly commits: readonly Commit[];
  /** The plan of the failed run, and the signature by which its failure is recognised. */
  readonly repro: Repro;
  /** Builds a commit, and gives access to runs on it. */
  readonly atCommit: AtCommit;
  /** Simulated runs are cheap and repeat exactly, unlike real ones. */
  readonly isSimulated: boolean;
  /** The runs use this seed and later ones. */
  readonly firstSeed: number;
  /** The time for the whole search. No run starts after it. */
  readonly budgetMs: number;
  readonly signal: AbortSignal;
  onProgress(progress: BisectProgress): void;
  /** Called when the runs on a commit have ended. A commit that is visited twice is reported twice. */
  onDecided(entry: CommitEntry): void;
}

/**
 * Runs the plan with each seed on the system of one commit. The seed `null` asks for the recorded run: the very plan
 * that failed and started the search.
 * Throws Untestable if the commit cannot run the plan.
 */
export type CommitRunner<R = Result & { readonly summary: string }> = Runner<Plan, R, number | null>;

/** Builds the system of a commit, and calls `use` with its runner. Rejects with Untestable if it does not build. */
export type AtCommit<R = Result & { readonly summary: string }> = (
  commit: Commit,
  use: (runner: CommitRunner<R>) => Promise<unknown>,
) => Promise<unknown>;

/** A commit does not build, or cannot run the plan. The search skips it, like `git bisect skip`. */
export class Untestable extends Error {}

export interface BisectProgress {
  readonly commit: Commit;
  /** `measuring` estimates the failure's rate on a bad commit; `deciding` finds out whether a commit is good or bad. */
  readonly stage: "building" | "measuring" | "deciding";
  /** The results of the runs on this commit so far. */
  readonly tally: Tally;
  /** How many clean runs make the commit good. Null unless the stage is `deciding`. */
  readonly needed: number | null;
  /** How many commits may still be the first bad one. */
  readonly left: number;
}

/** What is known about one commit. */
export interface CommitEntry {
  readonly commit: Commit;
  readonly state: CommitState;
  readonly tally: Tally;
  /**
   * Whether the recorded run itself reproduces the failure here, or null if that was not tried. False proves little,
   * because any change of the code shifts the timing.
   */
  readonly recorded: boolean | null;
  /** Why the commit cannot be tested, or null if it can. */
  readonly reason: string | null;
  readonly tookMs: number;
}

export type BisectOutcome =
  /**
   * `commit` is the first bad commit, and `before` its good parent. `confidence` is a probability. With a `doubt`, which
   * is the summary of a run, the parent has failed in another way, so the commit may only have changed the symptom.
   */
  | {
      readonly kind: "found";
      readonly commit: Commit;
      readonly before: Commit;
      readonly confidence: number;
      readonly doubt?: string;
    }
  /** The remaining suspects cannot be tested. */
  | { readonly kind: "cannot narrow"; readonly commits: readonly Commit[]; readonly confidence: number }
  /** The user's good commit is not good, the bad one is not bad, or one of them cannot be tested. */
  | { readonly kind: "not as said"; readonly why: string }
  /** The search ended early. `commits` may still be the first bad one. */
  | { readonly kind: "stopped"; readonly by: "budget" | "interrupt"; readonly commits: readonly Commit[] };

export interface BisectReport {
  readonly outcome: BisectOutcome;
  /** Which violations counted as the failure. */
  readonly signature: Signature;
  /** The failure's rate on the user's bad commit, with its 95 % interval. Null if it could not be measured. */
  readonly rate: (Rate & Interval) | null;
  /** How many clean runs make a commit good. Null if the failure was never reproduced with a new seed. */
  readonly needed: number | null;
  /** The commits that were visited, in the order of their first visits. */
  readonly tried: readonly CommitEntry[];
  /** How many commits were suspects at the start. */
  readonly commits: number;
  readonly runs: number;
  readonly elapsedMs: number;
}

// The error probability of 1 % is divided: 0.2 % for each of the two measured rates (steps 1 and 4 above), and 0.6 %
// for all commits that are called good.

/** The allowed probability that a true rate is below the lower bound that was measured for it. */
const errorChanceOfRate = 0.002;
/** The allowed probability that any commit is wrongly called good. */
const errorChanceOfGood = 0.006;
/**
 * When a commit is decided, only this share of its allowed error probability is used, so it gets a few more clean runs
 * than it needs. If the rate that step 4 measures is slightly lower, these runs still suffice, and the commit need not
 * be built and run a second time.
 */
const firstDecisionShare = 0.5;
/**
 * The measurement of a rate ends after this many failures. Real runs are slow, so for them fewer failures, and a less
 * exact rate, must do.
 */
const enoughFailures = { simulation: 20, real: 12 };
/** The measurement of a rate also ends when it has used this share of the time budget. */
const measuringShare = 0.2;
/**
 * The seeds for deciding whether a commit is good begin this far after the seeds for measuring rates, so that the two
 * ranges do not overlap.
 */
const seedsApart = 2 ** 24;
/**
 * A run is inconclusive if it has no verdict, or shows another failure. From this many on, a commit counts as
 * untestable, unless it has enough conclusive runs too (see `isHopeless`).
 */
const maxInconclusiveRuns = { simulation: 40, real: 5 };

/** Runs the search. It resolves with a report even if the budget or the signal ends it early. */
export function bisect(input: BisectInput): Promise<BisectReport> {
  return new Bisection(input).perform();
}

/** A commit of the search, with the results of its runs. */
class Suspect implements CommitEntry {
  /** The latest result of each seed. The tally counts a seed only once, because its repeats are not independent. */
  readonly #results = new Map<number | null, SeedResult>();
  tally = noRuns;
  recorded: boolean | null = null;
  state: CommitState = "open";
  reason: string | null = null;
  tookMs = 0;
  /** The failure's rate in the runs that `#measure` has made on this commit, or null if it has made none. */
  measured: Rate | null = null;

  constructor(readonly commit: Commit) {}

  get results(): readonly SeedResult[] {
    return [...this.#results.values()];
  }

  /** Whether this seed has been run on the commit. */
  has(seed: number): boolean {
    return this.#results.has(seed);
  }

  get isBad(): boolean {
    return this.tally.reproduced > 0 || this.recorded === true;
  }

  add(result: SeedResult, signature: Signature): void {
    if (result.seed === null) this.recorded = reproductionIn(result, signature) !== undefined;
    if (!this.#results.has(result.seed)) this.tally = withRun(this.tally, result.seed, result, signature);
    this.#results.set(result.seed, result);
  }

  /** Counts all results anew, after the signature was narrowed. */
  countAgain(signature: Signature): void {
    const { results } = this;
    this.#results.clear();
    this.tally = noRuns;
    for (const result of results) this.add(result, signature);
  }
}

/** Leaves the search when the budget has ended. */
class OutOfTime extends Error {}

/** The runs of one visit to a commit. The fields mean the same as in `RepeatOptions`. */
interface Attempt {
  readonly seeds: Iterable<number>;
  readonly from?: Tally;
  until(tally: Tally): boolean;
  isDecided?(): boolean;
  onRun?(result: SeedResult): void;
}

class Bisection {
  readonly #beganMs = performance.now();
  readonly #maxInconclusiveRuns: number;
  readonly #enoughFailures: number;
  readonly #suspects: readonly Suspect[];
  #signature: Signature;
  readonly #tried = new Set<Suspect>();
  /** The lower bound of each rate that was measured. The smallest decides how many clean runs a good commit needs. */
  readonly #rateBounds: number[] = [];
  /** Seeds that reproduced the failure on some commit. Other commits try them first. */
  readonly #failingSeeds: number[] = [];

  constructor(private readonly input: BisectInput) {
    this.#suspects = input.commits.map((commit) => new Suspect(commit));
    this.#signature = input.repro.signature;
    const backend = input.isSimulated ? "simulation" : "real";
    this.#maxInconclusiveRuns = maxInconclusiveRuns[backend];
    this.#enoughFailures = enoughFailures[backend];
  }

  async perform(): Promise<BisectReport> {
    let outcome: BisectOutcome;
    try {
      outcome = (await this.#verifyEnds()) ?? (await this.#search());
    } catch (error) {
      const { aborted } = this.input.signal;
      if (!aborted && !(error instanceof OutOfTime)) throw error;
      outcome = { kind: "stopped", by: aborted ? "interrupt" : "budget", commits: this.#remainingCommits() };
    }
    const rate = this.#suspects.at(-1)?.measured ?? null;
    return {
      outcome,
      signature: this.#signature,
      rate: rate === null ? null : { ...rate, ...wilson(rate.reproduced, rate.runs) },
      needed: this.#rateBounds.length === 0 ? null : this.#cleanRunsNeeded(),
      tried: [...this.#tried],
      commits: this.#suspects.length - 1,
      runs: [...this.#tried].reduce((sum, { results }) => sum + results.length, 0),
      elapsedMs: performance.now() - this.#beganMs,
    };
  }

  /** Checks the user's two commits. Returns null if the good one is good and the bad one is bad. */
  async #verifyEnds(): Promise<BisectOutcome | null> {
    const good = this.#suspectAt(0);
    const bad = this.#suspectAt(this.#suspects.length - 1);
    await this.#measure(bad);
    const describe = (suspect: Suspect): string => `${shortHash(suspect.commit)} (${suspect.commit.subject})`;
    const wrongPremise = (why: string): BisectOutcome => ({ kind: "not as said", why });

    if (bad.state === "untestable")
      return wrongPremise(`the bad commit ${describe(bad)} cannot be tested: ${bad.reason ?? ""}`);
    const { reproduced, clean } = bad.tally;
    if (reproduced === 0) {
      const why =
        bad.recorded === true
          ? "reproduces the failure only in the recorded schedule, which cannot prove a commit good"
          : "is not bad: the recorded schedule does not reproduce the failure there";
      return wrongPremise(`the bad commit ${describe(bad)} ${why}, and ${clean} other seeds are clean`);
    }

    await this.#decide(good);
    if (good.state === "untestable")
      return wrongPremise(`the good commit ${describe(good)} cannot be tested: ${good.reason ?? ""}`);
    return good.state === "bad"
      ? wrongPremise(`the good commit ${describe(good)} is not good: it reproduces the failure too`)
      : null;
  }

  /** Bisects until no testable commit is left between a good and a bad one, and then checks these two again. */
  async #search(): Promise<BisectOutcome> {
    for (;;) {
      const next = nextSuspect(this.#states());
      if (next !== null) {
        await this.#decide(this.#suspectAt(next));
        continue;
      }

      const range = rangeOf(this.#states());
      const lastGood = this.#suspectAt(range.good);
      const firstBad = this.#suspectAt(range.bad);
      // The failure may be rarer on the first bad commit than on the user's bad one. The clean runs of the last good
      // commit would then prove too little. So measure the rate on the first bad commit. If that rate calls for more
      // clean runs, make them on the last good commit.
      if (!firstBad.measured) await this.#measure(firstBad);
      if (lastGood.tally.clean < this.#cleanRunsNeeded()) {
        await this.#decide(lastGood);
        if (range.good === 0 && lastGood.state !== "good") {
          return {
            kind: "not as said",
            why: "the good commit is not good: in more runs it reproduces the failure too",
          };
        }
        continue;
      }

      const confidence = this.#confidenceIn(lastGood);
      const doubt = doubtOfGood(lastGood.results, this.#suspectAt(0).results);
      if (range.bad === range.good + 1)
        return {
          kind: "found",
          commit: firstBad.commit,
          before: lastGood.commit,
          confidence,
          ...(doubt !== null && { doubt }),
        };
      return { kind: "cannot narrow", commits: this.#remainingCommits(), confidence };
    }
  }

  /** Measures the failure's rate on a bad commit. */
  async #measure(suspect: Suspect): Promise<void> {
    const { budgetMs, firstSeed } = this.input;
    const untilMs = performance.now() + budgetMs * measuringShare;
    const results: SeedResult[] = [];
    const isTestable = await this.#repeatAt(suspect, "measuring", {
      seeds: seedsFrom(firstSeed),
      // Even if the time is short, make at least one run.
      until: (tally) =>
        tally.reproduced >= this.#enoughFailures ||
        isHopeless(tally, this.#maxInconclusiveRuns) ||
        (allRuns(tally) > 0 && performance.now() > untilMs),
      onRun: (result) => results.push(result),
    });
    if (!isTestable) return;

    const rate = rateOf(tallyOf(results, this.#signature));
    if (suspect.isBad) suspect.state = "bad";
    else if (isHopeless(suspect.tally, this.#maxInconclusiveRuns)) this.#markUntestable(suspect);
    suspect.measured = rate;
    if (rate.reproduced > 0) this.#rateBounds.push(rateLowerBound(rate, errorChanceOfRate));
    const failures = results.filter((result) => reproductionIn(result, this.#signature));
    const failingSeeds = failures.map(({ seed }) => seed).filter((seed) => seed !== null);
    this.#failingSeeds.unshift(...failingSeeds);
    this.input.onDecided(suspect);
  }

  /** Decides whether a commit is good or bad: runs seeds until one reproduces the failure, or enough were clean. */
  async #decide(suspect: Suspect): Promise<void> {
    const fresh = seedsFrom(this.input.firstSeed + seedsApart);
    const untried = function* (...lists: Iterable<number>[]) {
      for (const list of lists) for (const seed of list) if (!suspect.has(seed)) yield seed;
    };
    const needed = this.#cleanRunsNeeded(firstDecisionShare);

    const isTestable = await this.#repeatAt(suspect, "deciding", {
      seeds: untried(new Set(this.#failingSeeds), fresh),
      from: suspect.tally,
      until: (tally) => tally.clean >= needed || isHopeless(tally, this.#maxInconclusiveRuns),
      isDecided: () => suspect.isBad,
    });

    if (!isTestable) return;
    const { tally } = suspect;
    if (suspect.isBad) suspect.state = "bad";
    else if (tally.clean >= needed) suspect.state = "good";
    else if (isHopeless(tally, this.#maxInconclusiveRuns)) this.#markUntestable(suspect);
    else throw new OutOfTime();
    this.input.onDecided(suspect);
  }

  #markUntestable(suspect: Suspect): void {
    const { other, unknown } = suspect.tally;
    const example = suspect.results.find(({ valid }) => valid !== true)?.summary.split("\n")[0] ?? "";
    suspect.state = "untestable";
    suspect.reason = `${plural(other, "run")} showed another failure and ${unknown} gave no verdict, for example: ${example}`;
  }

  /** Builds a commit, and runs seeds on it. If it cannot be built or run, marks it as untestable and returns false. */
  async #repeatAt(suspect: Suspect, stage: "measuring" | "deciding", attempt: Attempt): Promise<boolean> {
    const { atCommit, repro, isSimulated, budgetMs } = this.input;
    const beganMs = performance.now();
    this.#tried.add(suspect);
    this.#reportProgress(suspect, "building");

    const seeds = function* () {
      // A simulation repeats exactly, so the recorded run is the most likely to fail. Try it first, once per commit.
      if (isSimulated && suspect.recorded === null) yield null;
      yield* attempt.seeds;
    };
    const runSeeds = (runner: CommitRunner) =>
      repeat(
        { plan: repro.plan, signature: this.#signature },
        {
          ...attempt,
          runner,
          seeds: seeds(),
          until: (tally) => attempt.until(tally) || performance.now() > this.#beganMs + budgetMs,
          onRun: (run, seed) => {
            suspect.add({ ...run, seed }, this.#signature);
            attempt.onRun?.({ ...run, seed });
            this.#reportProgress(suspect, stage);
          },
        },
      );

    try {
      await atCommit(suspect.commit, runSeeds);
    } catch (error) {
      if (!(error instanceof Untestable)) throw error;
      suspect.reason = error.message;
    }
    suspect.tookMs += performance.now() - beganMs;

    // A signature may name only classes of violations, which another bug could show too. So narrow it to the
    // fingerprints of the first reproductions, as soon as there are any.
    if (this.#signature.fingerprints === undefined) {
      this.#signature = withFingerprints(this.#signature, suspect.results);
      suspect.countAgain(this.#signature);
    }
    if (suspect.reason === null) return true;
    suspect.state = "untestable";
    this.input.onDecided(suspect);
    return false;
  }

  /**
   * How many clean runs make a commit good. `errorChanceOfGood` is divided equally among all commits that may be called
   * good. With a `share` below 1, only that share of one commit's part is used, which calls for more runs.
   */
  #cleanRunsNeeded(share = 1): number {
    return cleanRunsNeeded(Math.min(...this.#rateBounds), (share * errorChanceOfGood) / this.#maxGoodDecisions());
  }

  /**
   * How many commits can be called good at most: one for each halving of the range, one for each untestable commit,
   * and the user's good one.
   */
  #maxGoodDecisions(): number {
    const skipped = this.#suspects.filter(({ state }) => state === "untestable").length;
    return Math.ceil(Math.log2(Math.max(2, this.#suspects.length))) + 1 + skipped;
  }

  /**
   * The probability that the answer is right. The answer may be wrong if all runs on a bad commit were clean by chance,
   * or if a true rate is below the lower bound that was measured for it.
   */
  #confidenceIn(lastGood: Suspect): number {
    const missed = chanceOfMissing(Math.min(...this.#rateBounds), lastGood.tally.clean);
    return 1 - this.#rateBounds.length * errorChanceOfRate - this.#maxGoodDecisions() * missed;
  }

  #states(): readonly CommitState[] {
    return this.#suspects.map(({ state }) => state);
  }

  #suspectAt(index: number): Suspect {
    return itemAt(this.#suspects, index);
  }

  /** The commits that may still be the first bad one. */
  #remainingCommits(): readonly Commit[] {
    const states = this.#states();
    const all = this.#suspects.map(({ commit }) => commit);
    const firstBad = states.indexOf("bad");
    const hasRange = firstBad !== -1 && states.lastIndexOf("good", firstBad) !== -1;
    if (!hasRange) return all.slice(1);

    const { good, bad } = rangeOf(states);
    return all.slice(good + 1, bad + 1);
  }

  #reportProgress({ commit, tally }: Suspect, stage: BisectProgress["stage"]): void {
    const needed = stage === "deciding" ? this.#cleanRunsNeeded(firstDecisionShare) : null;
    this.input.onProgress({ commit, stage, tally, needed, left: this.#remainingCommits().length });
  }
}
