// The state of each run of a campaign or a hunt, and their sums. A hunt may have millions of runs,
// so it keeps only the sizes of a valid one, and the details of only some others.
import { getOrCreate } from "../../checker/index.js";
import { isFaultAtPoint } from "../../nemesis/index.js";
import { exitCodes, knownBugsIn, sizeNames, type ExitCode, type Sizes } from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import { labelOf, type RunSummary, type Untested } from "../batch/run-summary.js";
import { cellOf, isSimulatedHunt, shardsOf, type Cell, type Header } from "./header.js";
import { maxListed } from "./large-campaign.js";
import type { Shard } from "./shards.js";

export interface RunState {
  readonly attempts: number;
  /** The process of an attempt whose end was not recorded. */
  readonly openPid: number | null;
  readonly last: RunSummary | null;
  /** The result in `last` stays, and the run is not repeated. */
  readonly final: boolean;
  /** The first starved result, if the run has another one too. */
  readonly starvedBefore?: RunSummary;
}

const notBegun: RunState = { attempts: 0, openPid: null, last: null, final: false };
export const bareRun = (code: ExitCode): RunSummary => ({ exit_code: code, duration_ms: 0, summary: "" });
const bare = (code: ExitCode): RunState => ({ attempts: 1, openPid: null, last: bareRun(code), final: true });
/** All valid runs of a hunt share this state. */
const bareValid = bare(exitCodes.valid);

export class Tally {
  /** The runs of the shard by their exit codes, without the canary. */
  readonly counts: Record<ExitCode, number> = { 0: 0, 1: 0, 2: 0, 254: 0, 255: 0 };
  /** Runs that failed themselves, and valid runs that were too small to show anything. */
  readonly without = { verdict: 0, substance: 0 };
  /** How many of the runs with a violation have only known bugs that the user has accepted. */
  accepted = 0;
  /** How many runs show each known bug, by its title and link. */
  readonly knownBugs = new Map<string, number>();
  readonly spent = { elapsedMs: 0, processorMs: 0 };
  /** A sentence for each record that could not be read in full. */
  readonly damaged: string[] = [];
  /** What no valid run has tested. Null before the first. */
  notTested: readonly Untested[] | null = null;
  /** What a hunt on real nodes has drawn for each run. It depends on earlier results, so no seed repeats it. */
  readonly drawn = new Map<number, Cell>();
  /** For each run, the number of crash points at which it has injected the first fault. */
  readonly newPoints = new Map<number, number>();
  readonly #states = new Map<number, RunState>();
  readonly #listed = new Map<string, number[]>();
  readonly #sizes = sizeNames.map((name) => ({ name, sum: 0, all: [] as number[] }));
  readonly #timesSeen = new Map<string, number>();
  /** For each state, the working time at which a run first reached it. */
  readonly #firstSeenMs: number[] = [];
  /** The states that only one run has reached, each with that run. */
  readonly #rare = new Map<string, number>();
  readonly #warnings = new Map<string, number>();
  readonly #shardOf: (run: number) => number;

  /** `shard` is the part whose runs count; null: all. */
  constructor(
    readonly header: Header,
    readonly shard: Shard | null,
  ) {
    this.#shardOf = shardsOf(header);
  }

  state(run: number): RunState {
    return this.#states.get(run) ?? notBegun;
  }

  cellOf(run: number): Cell {
    return this.drawn.get(run) ?? cellOf(this.header, run);
  }

  /** How many runs have a result. */
  get runs(): number {
    return Object.values(this.counts).reduce((sum, count) => sum + count, 0);
  }

  /** How many runs have reached this protocol state. */
  timesSeen(state: string): number {
    return this.#timesSeen.get(state) ?? 0;
  }

  /** Adds the time that the runs since the last call have taken. */
  spend(elapsedMs: number, processorMs: number): void {
    this.spent.elapsedMs += elapsedMs;
    this.spent.processorMs += processorMs;
    while (this.#firstSeenMs.length < this.#timesSeen.size) this.#firstSeenMs.push(this.spent.elapsedMs);
  }

  /** A run for each state that no other run has reached. */
  runsOfRareStates(): readonly number[] {
    return [...this.#rare.values()];
  }

  started(run: number, pid: number): void {
    const before = this.state(run);
    this.#states.set(run, { ...before, attempts: before.attempts + 1, openPid: pid });
  }

  ended(run: number, { states = [], ...result }: RunSummary, final: boolean): void {
    const before = this.state(run);
    // Two workers can make the same run. No other result undoes or hides a violation.
    const badnessOf = (one: RunSummary) => ["known bug", "violation"].indexOf(labelOf(one));
    const stays = before.final && badnessOf(before.last ?? result) >= badnessOf(result);
    const [last, other] = stays ? [before.last ?? result, result] : [result, before.last];
    const starvedBefore = before.starvedBefore ?? (isStarved(other) ? other : null);
    const state = { attempts: Math.max(1, before.attempts), openPid: null, last, final: stays || final };
    const isHunt = this.header.work.kind === "hunt";
    if (isHunt && last.exit_code === exitCodes.valid) this.#states.set(run, bareValid);
    else this.#states.set(run, starvedBefore === null ? state : { ...state, starvedBefore });
    if (stays || !this.#isCounted(run)) return;
    this.#count(last, 1);
    if (before.last === null) this.#measure(run, last, states);
    else this.#count(before.last, -1);
    if (isHunt && last.exit_code !== exitCodes.valid) this.#list(run, last);
  }

  /** The runs of a hunt that are not valid and still have their details. */
  listed(): readonly number[] {
    const lowest = [...this.#listed.values()].flatMap((runs) => runs.toSorted(ascending).slice(0, maxListed));
    return [...new Set(lowest)].toSorted(ascending);
  }

  /** The sums over simulated runs. It takes no longer for more runs. */
  figures() {
    const once = [...this.#timesSeen.values()].filter((times) => times === 1).length;
    const until = (share: number) => this.#firstSeenMs.findLastIndex((ms) => ms <= share * this.spent.elapsedMs) + 1;
    return {
      ...(Object.fromEntries(this.#sizes.map(({ name, sum }) => [name, Math.round(sum)])) as Sizes),
      void: this.without.substance,
      elapsed_ms: Math.round(this.spent.elapsedMs),
      /** Of all threads together. */
      processor_ms: Math.round(this.spent.processorMs),
      states: this.#timesSeen.size,
      /** The distinct states after each 24th of the working time. */
      states_over_time: Array.from({ length: 24 }, (_, part) => until((part + 1) / 24)),
      /** Good-Turing estimate of the chance that the next run reaches a new state. */
      chance_of_news: this.runs === 0 ? 1 : Math.min(1, once / this.runs),
    };
  }

  /** The warnings of at least half of the simulated runs. They concern the hunt, and not one seed. */
  warnings(): readonly string[] {
    return [...this.#warnings].flatMap(([warning, times]) => (2 * times >= this.runs ? warning : []));
  }

  /** The sizes of the simulated runs; null without such runs. */
  perRun(): Readonly<Record<keyof Sizes, Distribution>> | null {
    if (this.#sizes.some(({ all }) => all.length === 0)) return null;
    const entries = this.#sizes.map(({ name, all }) => [name, distributionOf(all)]);
    return Object.fromEntries(entries) as Record<keyof Sizes, Distribution>;
  }

  /** Any other run would seem to close a gap. */
  #isCounted(run: number): boolean {
    const { header, shard } = this;
    if (run >= (header.work.runs ?? Infinity)) return false;
    return shard === null || this.#shardOf(run) === shard.index;
  }

  #count(result: RunSummary, step: number): void {
    this.counts[result.exit_code] += step;
    // A real node may fail to boot just once. Any other error may have cost a violation.
    const isTolerated = result.error?.code === "system" && !isSimulatedHunt(this.header);
    if (result.error !== undefined && !isTolerated) this.without.verdict += step;
    if (labelOf(result) === "known bug") this.accepted += step;
    for (const bug of knownBugsIn(result.violations)) this.knownBugs.set(bug, (this.knownBugs.get(bug) ?? 0) + step);
  }

  #measure(run: number, { exit_code: code, sizes, warnings = [] }: RunSummary, states: readonly string[]): void {
    if (sizes === undefined) return;
    for (const warning of new Set(warnings))
      if (this.#warnings.has(warning) || this.#warnings.size < maxListed)
        this.#warnings.set(warning, (this.#warnings.get(warning) ?? 0) + 1);
    for (const size of this.#sizes) {
      size.sum += sizes[size.name];
      size.all.push(sizes[size.name]);
    }
    for (const state of states) {
      const times = this.timesSeen(state);
      if (times === 0) this.#rare.set(state, run);
      else this.#rare.delete(state);
      if (times === 0 && isFaultAtPoint(state)) this.newPoints.set(run, (this.newPoints.get(run) ?? 0) + 1);
      this.#timesSeen.set(state, times + 1);
    }
    const { work } = this.header;
    const isSmall =
      work.kind === "hunt" && (sizes.completed < work.least.completed || sizes.faults < work.least.faults);
    if (isSmall && code === exitCodes.valid) this.without.substance += 1;
  }

  #list(run: number, result: RunSummary): void {
    const code = result.exit_code;
    const runs = getOrCreate(this.#listed, labelOf(result), () => []);
    if (runs.push(run) <= 2 * maxListed) return;
    for (const one of runs.sort(ascending).splice(maxListed))
      if (this.state(one).last?.exit_code === code) this.#states.set(one, bare(code));
  }
}

const ascending = (one: number, other: number): number => one - other;

type Distribution = Readonly<Record<"least" | "p10" | "median" | "p90" | "most", number>>;

/** Percentiles by nearest rank. Throws for an empty list. */
export function distributionOf(numbers: readonly number[]): Distribution {
  const sorted = numbers.toSorted(ascending);
  const at = (share: number): number => {
    const number = sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)];
    if (number === undefined) throw new Error("no numbers");
    return number;
  };
  return { least: at(0), p10: at(0.1), median: at(0.5), p90: at(0.9), most: at(1) };
}
