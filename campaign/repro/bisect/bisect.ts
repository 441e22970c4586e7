// Finds the commit that introduced an intermittent failure. One run that reproduces the failure makes a
// commit bad. The failure's rate decides how many clean runs make a commit good, so that the
// answer is wrong with a probability of at most 1 %. Finally, the two neighbours are checked again.
import { chanceOfMissing, cleanRunsNeeded, rateLowerBound, wilson, type Interval, type Rate } from "../rates.js";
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
import { isHopeless, tallyOf, withFingerprints, type SeedResult } from "./evidence.js";
import { short, type Commit } from "./repository.js";
import { itemAt } from "../../../history/index.js";

export interface BisectInput {
  /** The commits from the good one to the bad one. */
  readonly line: readonly Commit[];
  readonly repro: Repro;
  readonly atCommit: AtCommit;
  /** Simulated runs are cheap and repeat exactly, unlike real ones. */
  readonly isSimulated: boolean;
  readonly firstSeed: number;
  readonly budgetMs: number;
  readonly signal: AbortSignal;
  onProgress(progress: BisectProgress): void;
  onDecided(entry: CommitEntry): void;
}

/** The seed null stands for the recorded run. Throws Untestable if the commit cannot run the plan. */
export type CommitRunner = Runner<Plan, Result & { readonly summary: string }, number | null>;

/** Lends `use` a runner for the system of a commit. Rejects with Untestable if the commit does not build. */
export type AtCommit = (commit: Commit, use: (runner: CommitRunner) => Promise<unknown>) => Promise<unknown>;

export class Untestable extends Error {}

export interface BisectProgress {
  readonly commit: Commit;
  readonly what: "building" | "measuring" | "deciding";
  readonly tally: Tally;
  /** Clean runs that make it good; null while the rate is measured. */
  readonly needed: number | null;
  /** Number of remaining suspects. */
  readonly left: number;
}

export interface CommitEntry {
  readonly commit: Commit;
  readonly state: CommitState;
  readonly tally: Tally;
  /**
   * Whether the recorded schedule reproduces the failure; null: not tried. False proves little, because any change
   * shifts the timing.
   */
  readonly recorded: boolean | null;
  /** Why it cannot be tested; null where it can. */
  readonly reason: string | null;
  readonly tookMs: number;
}

export type BisectOutcome =
  | { readonly kind: "found"; readonly commit: Commit; readonly before: Commit; readonly confidence: number }
  /** The remaining suspects cannot be tested. */
  | { readonly kind: "cannot narrow"; readonly commits: readonly Commit[]; readonly confidence: number }
  | { readonly kind: "not as said"; readonly why: string }
  /** `commits`: the remaining suspects. */
  | { readonly kind: "stopped"; readonly by: "budget" | "interrupt"; readonly commits: readonly Commit[] };

export interface BisectReport {
  readonly outcome: BisectOutcome;
  readonly signature: Signature;
  /** The failure's rate on the bad commit, measured with fresh seeds. */
  readonly rate: (Rate & Interval) | null;
  /** Clean runs that make a commit good; null when it was never known. */
  readonly needed: number | null;
  /** In the order of their first run. */
  readonly tried: readonly CommitEntry[];
  readonly commits: number;
  readonly runs: number;
  readonly elapsedMs: number;
}

/** Allowed probability that a measured rate is really below its lower bound. */
const errorChanceOfRate = 0.002;
/** Allowed probability that any commit is wrongly called good. */
const errorChanceOfGood = 0.006;
/** The first decision on a commit uses only this share of the allowed error probability. */
const reserve = 0.5;
/** Failures needed to estimate a rate. Real runs are slow, so fewer must do. */
const enoughFailures = { simulation: 20, real: 12 };
/** Share of the budget for measuring one rate. */
const measuringShare = 0.2;
/** Distance between the seeds that measure rates and the seeds that judge commits. */
const seedsApart = 2 ** 24;
/** Inconclusive runs after which a commit counts as untestable. */
const patience = { simulation: 40, real: 5 };

export function bisect(input: BisectInput): Promise<BisectReport> {
  return new Bisection(input).perform();
}

/** The results of one commit. */
class Suspect implements CommitEntry {
  /** Keyed by seed, because a repeated seed gives the same result. */
  readonly #results = new Map<number | null, SeedResult>();
  tally = noRuns;
  recorded: boolean | null = null;
  state: CommitState = "open";
  reason: string | null = null;
  tookMs = 0;
  /** The failure's rate, measured with separate seeds; null: not measured. */
  measured: Rate | null = null;

  constructor(readonly commit: Commit) {}

  get results(): readonly SeedResult[] {
    return [...this.#results.values()];
  }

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

  countAgain(signature: Signature): void {
    const { results } = this;
    this.#results.clear();
    this.tally = noRuns;
    for (const result of results) this.add(result, signature);
  }
}

class OutOfTime extends Error {}

/** The runs of one visit to a commit; see `repeat`. */
interface Attempt {
  readonly seeds: Iterable<number>;
  readonly from?: Tally;
  until(tally: Tally): boolean;
  isDecided?(): boolean;
  onRun?(result: SeedResult): void;
}

class Bisection {
  readonly #beganMs = performance.now();
  readonly #patience: number;
  readonly #enoughFailures: number;
  readonly #line: readonly Suspect[];
  #signature: Signature;
  readonly #tried = new Set<Suspect>();
  /** Lower bounds of the rates that were measured. */
  readonly #bounds: number[] = [];
  /** Seeds that reproduced the failure on some commit. Other commits try them first. */
  readonly #failingSeeds: number[] = [];

  constructor(private readonly input: BisectInput) {
    this.#line = input.line.map((commit) => new Suspect(commit));
    this.#signature = input.repro.signature;
    const where = input.isSimulated ? "simulation" : "real";
    this.#patience = patience[where];
    this.#enoughFailures = enoughFailures[where];
  }

  async perform(): Promise<BisectReport> {
    let outcome: BisectOutcome;
    try {
      outcome = (await this.#verifyEnds()) ?? (await this.#search());
    } catch (error) {
      const { aborted } = this.input.signal;
      if (!aborted && !(error instanceof OutOfTime)) throw error;
      outcome = { kind: "stopped", by: aborted ? "interrupt" : "budget", commits: this.#left() };
    }
    const rate = this.#line.at(-1)?.measured ?? null;
    return {
      outcome,
      signature: this.#signature,
      rate: rate === null ? null : { ...rate, ...wilson(rate.reproduced, rate.runs) },
      needed: this.#bounds.length === 0 ? null : this.#needed(),
      tried: [...this.#tried],
      commits: this.#line.length - 1,
      runs: [...this.#tried].reduce((sum, { results }) => sum + results.length, 0),
      elapsedMs: performance.now() - this.#beganMs,
    };
  }

  /** Null when the good commit is good and the bad one bad. */
  async #verifyEnds(): Promise<BisectOutcome | null> {
    const good = this.#at(0);
    const bad = this.#at(this.#line.length - 1);
    await this.#measure(bad);
    const name = (suspect: Suspect): string => `${short(suspect.commit)} (${suspect.commit.subject})`;
    const not = (why: string): BisectOutcome => ({ kind: "not as said", why });
    if (bad.state === "untestable") return not(`the bad commit ${name(bad)} cannot be tested: ${bad.reason ?? ""}`);
    const { reproduced, clean } = bad.tally;
    if (reproduced === 0) {
      const why =
        bad.recorded === true
          ? "reproduces the failure only in the recorded schedule, which cannot prove a commit good"
          : "is not bad: the recorded schedule does not reproduce the failure there";
      return not(`the bad commit ${name(bad)} ${why}, and ${clean} other seeds are clean`);
    }
    await this.#decide(good);
    if (good.state === "untestable") return not(`the good commit ${name(good)} cannot be tested: ${good.reason ?? ""}`);
    return good.state === "bad"
      ? not(`the good commit ${name(good)} is not good: it reproduces the failure too`)
      : null;
  }

  async #search(): Promise<BisectOutcome> {
    for (;;) {
      const next = nextSuspect(this.#states());
      if (next !== null) {
        await this.#decide(this.#at(next));
        continue;
      }
      const range = rangeOf(this.#states());
      const before = this.#at(range.good);
      const first = this.#at(range.bad);
      // The failure may be rarer here than on the user's bad commit. Clean runs then prove less.
      if (!first.measured) await this.#measure(first);
      if (before.tally.clean < this.#needed()) {
        await this.#decide(before);
        if (range.good === 0 && before.state !== "good")
          return {
            kind: "not as said",
            why: "the good commit is not good: in more runs it reproduces the failure too",
          };
        continue;
      }
      const confidence = this.#confidenceIn(before);
      if (range.bad === range.good + 1)
        return { kind: "found", commit: first.commit, before: before.commit, confidence };
      return { kind: "cannot narrow", commits: this.#left(), confidence };
    }
  }

  /** Measures the failure's rate on a bad commit. */
  async #measure(suspect: Suspect): Promise<void> {
    const { budgetMs, firstSeed } = this.input;
    const untilMs = performance.now() + budgetMs * measuringShare;
    const drawn: SeedResult[] = [];
    const isTestable = await this.#repeatAt(suspect, "measuring", {
      seeds: seedsFrom(firstSeed),
      until: (tally) =>
        tally.reproduced >= this.#enoughFailures ||
        isHopeless(tally, this.#patience) ||
        (allRuns(tally) > 0 && performance.now() > untilMs),
      onRun: (result) => drawn.push(result),
    });
    if (!isTestable) return;
    const rate = rateOf(tallyOf(drawn, this.#signature));
    if (suspect.isBad) suspect.state = "bad";
    else if (isHopeless(suspect.tally, this.#patience)) this.#giveUp(suspect);
    suspect.measured = rate;
    if (rate.reproduced > 0) this.#bounds.push(rateLowerBound(rate, errorChanceOfRate));
    this.#failingSeeds.unshift(
      ...drawn.filter((one) => reproductionIn(one, this.#signature)).flatMap(({ seed }) => seed ?? []),
    );
    this.input.onDecided(suspect);
  }

  /** Runs seeds until one reproduces the failure, or enough were clean. */
  async #decide(suspect: Suspect): Promise<void> {
    const fresh = seedsFrom(this.input.firstSeed + seedsApart);
    const untried = function* (...lists: Iterable<number>[]) {
      for (const list of lists) for (const seed of list) if (!suspect.has(seed)) yield seed;
    };
    // The reserve avoids a second visit if a later rate is slightly lower.
    const needed = this.#needed(reserve);
    const isTestable = await this.#repeatAt(suspect, "deciding", {
      seeds: untried(new Set(this.#failingSeeds), fresh),
      from: suspect.tally,
      until: (tally) => tally.clean >= needed || isHopeless(tally, this.#patience),
      isDecided: () => suspect.isBad,
    });
    if (!isTestable) return;
    const { tally } = suspect;
    if (suspect.isBad) suspect.state = "bad";
    else if (tally.clean >= needed) suspect.state = "good";
    else if (isHopeless(tally, this.#patience)) this.#giveUp(suspect);
    else throw new OutOfTime();
    this.input.onDecided(suspect);
  }

  #giveUp(suspect: Suspect): void {
    const { other, unknown } = suspect.tally;
    const said = suspect.results.find(({ valid }) => valid !== true)?.summary.split("\n")[0] ?? "";
    suspect.state = "untestable";
    suspect.reason = `${other} runs showed another failure and ${unknown} gave no verdict, as: ${said}`;
  }

  /** Runs seeds on a commit. Reports it and returns false if it cannot be built or run. */
  async #repeatAt(suspect: Suspect, what: "measuring" | "deciding", attempt: Attempt): Promise<boolean> {
    const { atCommit, repro, isSimulated, budgetMs } = this.input;
    const beganMs = performance.now();
    this.#tried.add(suspect);
    this.#progress(suspect, "building");
    const seeds = function* () {
      if (isSimulated && suspect.recorded === null) yield null;
      yield* attempt.seeds;
    };
    const use = (runner: CommitRunner) =>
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
            this.#progress(suspect, what);
          },
        },
      );
    try {
      await atCommit(suspect.commit, use);
    } catch (error) {
      if (!(error instanceof Untestable)) throw error;
      suspect.reason = error.message;
    }
    suspect.tookMs += performance.now() - beganMs;
    if (this.#signature.fingerprints === undefined) {
      this.#signature = withFingerprints(this.#signature, suspect.results);
      suspect.countAgain(this.#signature);
    }
    if (suspect.reason === null) return true;
    suspect.state = "untestable";
    this.input.onDecided(suspect);
    return false;
  }

  /** Clean runs that make a commit good. All decisions share the error probability. */
  #needed(share = 1): number {
    return cleanRunsNeeded(Math.min(...this.#bounds), (share * errorChanceOfGood) / this.#decisions());
  }

  /** Upper bound of commits called good: one per halving, one per skip, and the good end. */
  #decisions(): number {
    const skipped = this.#line.filter(({ state }) => state === "untestable").length;
    return Math.ceil(Math.log2(Math.max(2, this.#line.length))) + 1 + skipped;
  }

  /** The answer is wrong only if a commit was clean by chance, or a rate is below its bound. */
  #confidenceIn(before: Suspect): number {
    const missed = chanceOfMissing(Math.min(...this.#bounds), before.tally.clean);
    return 1 - this.#bounds.length * errorChanceOfRate - this.#decisions() * missed;
  }

  #states(): readonly CommitState[] {
    return this.#line.map(({ state }) => state);
  }

  #at(index: number): Suspect {
    return itemAt(this.#line, index);
  }

  #left(): readonly Commit[] {
    const states = this.#states();
    const all = this.#line.map(({ commit }) => commit);
    if (!states.includes("bad") || states.lastIndexOf("good", states.indexOf("bad")) === -1) return all.slice(1);
    const { good, bad } = rangeOf(states);
    return all.slice(good + 1, bad + 1);
  }

  #progress({ commit, tally }: Suspect, what: BisectProgress["what"]): void {
    const needed = what === "deciding" ? this.#needed(reserve) : null;
    this.input.onProgress({ commit, what, tally, needed, left: this.#left().length });
  }
}
