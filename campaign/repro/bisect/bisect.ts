// Finds the commit that introduced an intermittent failure. One run that shows the failure makes a
// commit bad. The failure's rate decides how many silent runs make a commit good, so that the
// answer is wrong with a probability of at most 1 %. Finally, the two neighbours are checked again.
import { nextSuspect, rangeOf, type CommitState } from "./commit-search.js";
import type { Failure } from "./failure.js";
import { chanceOfSilence, silenceNeeded, surelyAtLeast, wilson, type Interval, type Shown } from "./rates.js";
import { short, type Commit } from "./repository.js";
import {
  isBad,
  isHopeless,
  nothingSeen,
  ratedRuns,
  shows,
  tallyOf,
  withFingerprints,
  withResult,
  type SeedResult,
  type Tally,
} from "./tally.js";

export interface BisectInput {
  /** The commits from the good one to the bad one. */
  readonly line: readonly Commit[];
  readonly failure: Failure;
  readonly lookAt: LookAtCommit;
  /** Simulated runs are cheap and repeat exactly, unlike real ones. */
  readonly isSimulated: boolean;
  readonly firstSeed: number;
  readonly budgetMs: number;
  readonly signal: AbortSignal;
  onProgress(progress: BisectProgress): void;
  onDecided(entry: CommitEntry): void;
}

/** Runs seeds on the system of a commit. Resolves with the reason if it cannot be built or run, else with null. */
export type LookAtCommit = (commit: Commit, look: Look) => Promise<string | null>;

export interface Look {
  /** Null stands for the recorded run. The list ends when the results so far are enough. */
  readonly seeds: Iterable<number | null>;
  /** Receives each result. True: do not wait for the runs under way. */
  isDecidedBy(result: SeedResult): boolean;
}

export interface BisectProgress {
  readonly commit: Commit;
  readonly what: "building" | "measuring" | "deciding";
  readonly tally: Tally;
  /** Silent runs that make it good; null while the rate is measured. */
  readonly needed: number | null;
  /** Number of remaining suspects. */
  readonly left: number;
}

export interface CommitEntry {
  readonly commit: Commit;
  readonly state: CommitState;
  readonly tally: Tally;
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
  readonly failure: Failure;
  /** The failure's rate on the bad commit, measured with fresh seeds. */
  readonly rate: (Shown & Interval) | null;
  /** Silent runs that make a commit good; null when it was never known. */
  readonly needed: number | null;
  /** In the order of their first run. */
  readonly tried: readonly CommitEntry[];
  readonly commits: number;
  readonly runs: number;
  readonly elapsedMs: number;
}

/** Allowed probability that a measured rate is really below its lower bound. */
const doubtOfRate = 0.002;
/** Allowed probability that any commit is wrongly called good. */
const doubtOfSilence = 0.006;
/** The first decision on a commit uses only this share of the allowed error probability. */
const reserve = 0.5;
/** Failures needed to estimate a rate. Real runs are slow, so fewer must do. */
const shownEnough = { simulation: 20, real: 12 };
/** Share of the budget for measuring one rate. */
const measuringShare = 0.2;
/** Distance between the seeds that measure rates and the seeds that judge commits. */
const seedsApart = 2 ** 24;
const seedsEnd = 2 ** 32;
/** Inconclusive runs after which a commit counts as untestable. */
const patience = { simulation: 40, real: 5 };

export function bisect(input: BisectInput): Promise<BisectReport> {
  return new Bisection(input).perform();
}

/** The results of one commit. */
class Suspect implements CommitEntry {
  /** Keyed by seed, because a repeated seed gives the same result. */
  readonly #results = new Map<number | null, SeedResult>();
  tally = nothingSeen;
  state: CommitState = "open";
  reason: string | null = null;
  tookMs = 0;
  /** The failure's rate, measured with separate seeds; null: not measured. */
  measured: Shown | null = null;
  nextFresh = 0;

  constructor(readonly commit: Commit) {}

  get results(): readonly SeedResult[] {
    return [...this.#results.values()];
  }

  has(seed: number): boolean {
    return this.#results.has(seed);
  }

  add(result: SeedResult, failure: Failure): void {
    if (!this.#results.has(result.seed)) this.tally = withResult(this.tally, result, failure);
    this.#results.set(result.seed, result);
  }

  countAgain(failure: Failure): void {
    this.tally = tallyOf(this.#results.values(), failure);
  }
}

class OutOfTime extends Error {}

class Bisection {
  readonly #beganMs = performance.now();
  readonly #patience: number;
  readonly #shownEnough: number;
  readonly #line: readonly Suspect[];
  #failure: Failure;
  readonly #tried = new Set<Suspect>();
  /** Lower bounds of the rates that were measured. */
  readonly #bounds: number[] = [];
  /** Seeds that showed the failure on some commit. Other commits try them first. */
  readonly #failingSeeds: number[] = [];

  constructor(private readonly input: BisectInput) {
    this.#line = input.line.map((commit) => new Suspect(commit));
    this.#failure = input.failure;
    const where = input.isSimulated ? "simulation" : "real";
    this.#patience = patience[where];
    this.#shownEnough = shownEnough[where];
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
      failure: this.#failure,
      rate: rate === null ? null : { ...rate, ...wilson(rate.shown, rate.runs) },
      needed: this.#bounds.length === 0 ? null : this.#needed(),
      tried: [...this.#tried],
      commits: this.#line.length - 1,
      runs: [...this.#tried].reduce((sum, { results }) => sum + results.length, 0),
      elapsedMs: performance.now() - this.#beganMs,
    };
  }

  /** Null when the good commit is good and the bad one bad. */
  async #verifyEnds(): Promise<BisectOutcome | null> {
    const [good, bad] = [this.#at(0), this.#at(this.#line.length - 1)];
    await this.#measure(bad);
    const name = (suspect: Suspect): string => `${short(suspect.commit)} (${suspect.commit.subject})`;
    const not = (why: string): BisectOutcome => ({ kind: "not as said", why });
    if (bad.state === "untestable") return not(`the bad commit ${name(bad)} cannot be tested: ${bad.reason ?? ""}`);
    const { shown, silent, recorded } = bad.tally;
    if (shown === 0) {
      const why =
        recorded === true
          ? "shows the failure only in the recorded schedule, which cannot prove a commit good"
          : "is not bad: the recorded schedule does not show the failure there";
      return not(`the bad commit ${name(bad)} ${why}, and ${silent} other seeds are silent`);
    }
    await this.#decide(good);
    if (good.state === "untestable") return not(`the good commit ${name(good)} cannot be tested: ${good.reason ?? ""}`);
    return good.state === "bad" ? not(`the good commit ${name(good)} is not good: it shows the failure too`) : null;
  }

  async #search(): Promise<BisectOutcome> {
    for (;;) {
      const next = nextSuspect(this.#states());
      if (next !== null) {
        await this.#decide(this.#at(next));
        continue;
      }
      const range = rangeOf(this.#states());
      const [before, first] = [this.#at(range.good), this.#at(range.bad)];
      // The failure may be rarer here than on the user's bad commit. Silence then proves less.
      if (!first.measured) await this.#measure(first);
      if (before.tally.silent < this.#needed()) {
        await this.#decide(before);
        if (range.good === 0 && before.state !== "good")
          return { kind: "not as said", why: "the good commit is not good: in more runs it shows the failure too" };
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
    let tally = nothingSeen;
    let next = 0;
    const looked = await this.#look(suspect, "measuring", {
      nextSeed: () => (firstSeed + next++) % seedsEnd,
      enough: (result) => {
        if (result.seed !== null) drawn.push(result);
        tally = withResult(tally, result, this.#failure);
        const known = tally.shown >= this.#shownEnough || isHopeless(tally, this.#patience);
        return known || performance.now() > untilMs;
      },
    });
    if (!looked) return;
    const rate = ratedRuns(tallyOf(drawn, this.#failure));
    if (isBad(suspect.tally)) suspect.state = "bad";
    else if (isHopeless(suspect.tally, this.#patience)) this.#giveUp(suspect);
    suspect.measured = rate;
    if (rate.shown > 0) this.#bounds.push(surelyAtLeast(rate, doubtOfRate));
    this.#failingSeeds.unshift(...drawn.filter((one) => shows(one, this.#failure)).flatMap(({ seed }) => seed ?? []));
    this.input.onDecided(suspect);
  }

  /** Runs seeds until one shows the failure, or enough were silent. */
  async #decide(suspect: Suspect): Promise<void> {
    const failingSeeds = [...new Set(this.#failingSeeds)].filter((seed) => !suspect.has(seed));
    const fresh = (): number => (this.input.firstSeed + seedsApart + suspect.nextFresh++) % seedsEnd;
    // The reserve avoids a second visit if a later rate is slightly lower.
    const needed = this.#needed(reserve);
    const looked = await this.#look(suspect, "deciding", {
      nextSeed: () => failingSeeds.shift() ?? fresh(),
      enough: () => {
        const { tally } = suspect;
        return isBad(tally) ? "at once" : tally.silent >= needed || isHopeless(tally, this.#patience);
      },
    });
    if (!looked) return;
    const { tally } = suspect;
    if (isBad(tally)) suspect.state = "bad";
    else if (tally.silent >= needed) suspect.state = "good";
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
  async #look(
    suspect: Suspect,
    what: "measuring" | "deciding",
    { nextSeed, enough }: { nextSeed: () => number; enough: (result: SeedResult) => boolean | "at once" },
  ): Promise<boolean> {
    const { lookAt, isSimulated, budgetMs } = this.input;
    const beganMs = performance.now();
    this.#tried.add(suspect);
    this.#progress(suspect, "building");
    const untilMs = this.#beganMs + budgetMs;
    let isEnough: boolean | "at once" = false;
    const goesOn = (): boolean => isEnough === false && performance.now() <= untilMs;
    const seeds = function* () {
      if (isSimulated && suspect.tally.recorded === null && goesOn()) yield null;
      while (goesOn()) yield nextSeed();
    };
    const reason = await lookAt(suspect.commit, {
      seeds: seeds(),
      isDecidedBy: (result) => {
        suspect.add(result, this.#failure);
        this.#progress(suspect, what);
        isEnough = enough(result) || isEnough;
        return isEnough === "at once";
      },
    });
    suspect.tookMs += performance.now() - beganMs;
    if (this.#failure.fingerprints === null) {
      this.#failure = withFingerprints(this.#failure, suspect.results);
      suspect.countAgain(this.#failure);
    }
    if (reason === null) return true;
    suspect.state = "untestable";
    suspect.reason = reason;
    this.input.onDecided(suspect);
    return false;
  }

  /** Silent runs that make a commit good. All decisions share the error probability. */
  #needed(share = 1): number {
    return silenceNeeded(Math.min(...this.#bounds), (share * doubtOfSilence) / this.#decisions());
  }

  /** Upper bound of commits called good: one per halving, one per skip, and the good end. */
  #decisions(): number {
    const skipped = this.#line.filter(({ state }) => state === "untestable").length;
    return Math.ceil(Math.log2(Math.max(2, this.#line.length))) + 1 + skipped;
  }

  /** The answer is wrong only if a commit was silent by chance, or a rate is below its bound. */
  #confidenceIn(before: Suspect): number {
    const silence = chanceOfSilence(Math.min(...this.#bounds), before.tally.silent);
    return 1 - this.#bounds.length * doubtOfRate - this.#decisions() * silence;
  }

  #states(): readonly CommitState[] {
    return this.#line.map(({ state }) => state);
  }

  #at(index: number): Suspect {
    const suspect = this.#line[index];
    if (suspect === undefined) throw new Error(`there is no commit ${index}`);
    return suspect;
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
