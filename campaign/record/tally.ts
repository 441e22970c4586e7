// The tally of a campaign or a hunt: the latest result of each run, and the sums over all of them. It is filled from
// the records on the disk (the logs of `record.ts`), and from the runs of the current process as they end.
//
// A hunt may have millions of runs. So of a valid run it keeps only the sizes, such as the number of operations. Of the
// runs that are not valid, it keeps the details of only the first ones.
//
// A hunt also counts the states that its runs reach, to tell when more runs would find nothing new. A state is a short
// text: the roles and phases of a simulated group, or a crash point of real nodes at which a fault came. (`RunState`
// is something else: it says how far one run has come.)
//
// A hunt on real nodes has few runs, and chooses each by the earlier ones. So its tally keeps what each has reached.
//
// The working time is the wall time that all processes together have spent on making the runs.
import { exitCodes, knownBugsIn, sizeNames, type ExitCode, type Sizes } from "../../run/index.js";
import { kindOfRun, type RunKind } from "../batch/account.js";
import { isStarved } from "../batch/parallel.js";
import { labelOf, type RunSummary, type Untested, findAtSpeedOf } from "../batch/run-summary.js";
import { SetupWarnings } from "../batch/setup-warnings.js";
import { cellOf, isRealHunt, shardsOf, type Cell, type Header, type Pair } from "./header.js";
import { SeenImages } from "./images.js";
import type { KeptRun } from "./kept-run.js";
import type { BatchState, Setup } from "./state.js";
import { maxListed } from "./large-campaign.js";
import type { Repeats } from "./repeats.js";
import type { Shard } from "./shards.js";
import { allTraits } from "./system-traits.js";

/** What is known about one run, which may have been attempted several times. */
export interface RunState {
  /** How often the run was started. */
  readonly attempts: number;
  /** The process id of an attempt that has started and has no recorded end. Null if there is no such attempt. */
  readonly openPid: number | null;
  /** The process id of the session that has started that attempt. */
  readonly sessionPid?: number | undefined;
  /** The result that counts, or null if no attempt has ended. */
  readonly last: RunSummary | null;
  /** Whether the result in `last` is kept for good. If not, a resume repeats the run. */
  readonly final: boolean;
  /** The first result that was unknown because the machine was overloaded, if another result counts in its place. */
  readonly starvedBefore?: RunSummary;
}

/** A run of a hunt on real nodes that has ended. */
export interface DrawnRun {
  readonly run: number;
  /** What was drawn for it. */
  readonly cell: Cell;
  readonly result: RunSummary;
  /** The working time at which its result was recorded, or null until then. */
  endedMs: number | null;
}

/** The sums over the runs of a hunt. The fields of `Sizes` are the totals of all runs. */
export interface HuntFigures extends Sizes {
  /** How many valid runs had too few operations or faults to show a bug. The output calls them inconclusive. */
  readonly void: number;
  readonly elapsed_ms: number;
  /** The processor time of all threads together. */
  readonly processor_ms: number;
  /** How many distinct states the runs have reached. */
  readonly states: number;
  /** The number of distinct states after each 24th of the working time. */
  readonly states_over_time: readonly number[];
  /** The chance that the next run reaches a new state, estimated from the states that were seen once (Good-Turing). */
  readonly chance_of_news: number;
}

/** The minimum, the 10th, 50th and 90th percentile, and the maximum of some numbers. */
export interface Distribution {
  readonly least: number;
  readonly p10: number;
  readonly median: number;
  readonly p90: number;
  readonly most: number;
}

export type SizeDistributions = Readonly<Record<keyof Sizes, Distribution>>;

const notBegun: RunState = { attempts: 0, openPid: null, last: null, final: false };
/** A result that has nothing but its exit code. */
export const resultWithoutDetails = (code: ExitCode): RunSummary => ({
  exit_code: code,
  duration_ms: 0,
  summary: "",
  ...(code === exitCodes.violation && { valid: false }),
});
const stateWithoutDetails = (code: ExitCode): RunState => ({
  attempts: 1,
  openPid: null,
  last: resultWithoutDetails(code),
  final: true,
});
/** All valid runs of a hunt share this one object, which saves memory. */
const validWithoutDetails = stateWithoutDetails(exitCodes.valid);

export class Tally {
  /**
   * How many runs have each exit code. Only the runs of `shard` count, and no canaries (runs with falsified answers).
   */
  readonly counts: Record<ExitCode, number> = { 0: 0, 1: 0, 2: 0, 254: 0, 255: 0 };
  /** The same runs by what they mean for the whole. */
  readonly kinds: Partial<Record<RunKind, number>> = {};
  /** The runs that have started and have no result, because they are under way or their process was killed. */
  readonly unended = new Set<number>();
  /** How many valid runs of a hunt had too few operations or faults to show a bug. */
  tooSmallRuns = 0;
  /** How many of the runs with a violation have only known bugs that the user has accepted. */
  accepted = 0;
  /** How many runs are unknown for a reason in the system, apart from those that `acceptedSuspects` counts. */
  suspects = 0;
  /** How many runs are unknown because of a known bug that the user has accepted. */
  acceptedSuspects = 0;
  /** How many runs show each known bug, by its title and link. */
  readonly knownBugs = new Map<string, number>();
  /** The wall time and the processor time of all processes that have worked on the runs. */
  readonly spent = { elapsedMs: 0, processorMs: 0 };
  /** A sentence for each record that could not be read in full. */
  readonly damaged: string[] = [];
  readonly images = new SeenImages();
  /** What no valid run has tested. Null before the first valid run. */
  notTested: readonly Untested[] | null = null;
  /** The options that a hunt on real nodes has drawn for each run. They depend on earlier results, so must be kept. */
  readonly drawn = new Map<number, Cell>();
  /** The runs of such a hunt in the order of their ends. A run that was made again is listed again. */
  readonly endedRuns: DrawnRun[] = [];
  /** The pairs of a workload and a family of faults that such a hunt can try, by `keyOfPair`. */
  readonly possiblePairs = new Map<string, Pair>();
  /** What the system of such a hunt has. */
  traits = allTraits;
  /** What the repeats of such a hunt's failed runs have shown, by the numbers of those runs. */
  readonly repeats = new Map<number, Repeats>();
  /** What a simulated hunt has kept of its failed runs, by their numbers. */
  readonly kept = new Map<number, KeptRun>();
  /** The state of the latest session. Null if it has recorded none, as the workers of a job do not. */
  batchState: BatchState | null = null;
  /** When a session was last known to be at work, as an ISO time. Null if the records do not say. */
  updated: string | null = null;
  setup: Setup | null = null;
  readonly #runStates = new Map<number, RunState>();
  /** The runs of a hunt that are not valid and keep their details, by their label, such as "violation". */
  readonly #listedByLabel = new Map<string, number[]>();
  /** For each measure of size, such as the number of operations: its sum, and its value in each run. */
  readonly #sizes = sizeNames.map((name) => ({ name, sum: 0, all: [] as number[] }));
  /** How many runs have reached each state. */
  readonly #timesSeen = new Map<string, number>();
  /** For each state, in the order in which they were first reached: the working time at that moment. */
  readonly #firstSeenMs: number[] = [];
  readonly setupWarnings = new SetupWarnings();
  /** How many runs have had each of the other warnings. */
  readonly #warnings = new Map<string, number>();
  readonly #shardOf: (run: number) => number;

  /** `shard` is the part whose runs count, or null for all runs. `directory` is null unless one folder has all records. */
  constructor(
    readonly header: Header,
    readonly shard: Shard | null,
    readonly directory: string | null = null,
  ) {
    this.#shardOf = shardsOf(header);
  }

  state(run: number): RunState {
    return this.#runStates.get(run) ?? notBegun;
  }

  /** The options in which a run differs from its plan. */
  cellOf(run: number): Cell {
    return this.drawn.get(run) ?? cellOf(this.header, run);
  }

  /** How many runs have a result. */
  get runs(): number {
    return Object.values(this.counts).reduce((sum, count) => sum + count, 0);
  }

  /** How many runs have reached this state of the system (see the head of this file). */
  timesSeen(state: string): number {
    return this.#timesSeen.get(state) ?? 0;
  }

  /** Adds to the working time. The states and the ended runs that are new since the last call get the new time. */
  spend(elapsedMs: number, processorMs: number): void {
    this.spent.elapsedMs += elapsedMs;
    this.spent.processorMs += processorMs;
    while (this.#firstSeenMs.length < this.#timesSeen.size) this.#firstSeenMs.push(this.spent.elapsedMs);
    for (const run of this.endedRuns) run.endedMs ??= this.spent.elapsedMs;
  }

  started(run: number, pid: number, sessionPid?: number): void {
    const before = this.state(run);
    this.#runStates.set(run, { ...before, attempts: before.attempts + 1, openPid: pid, sessionPid });
    if (before.last === null && this.#isCounted(run)) this.unended.add(run);
  }

  /** Adds the result of a run. It replaces an earlier result, unless that one is final and at least as bad. */
  ended(run: number, { states = [], ...result }: RunSummary, final: boolean): void {
    this.unended.delete(run);
    this.setupWarnings.add(result);
    const cell = this.drawn.get(run);
    if (cell !== undefined) this.endedRuns.push({ run, cell, result, endedMs: null });

    const before = this.state(run);
    // Two workers can make the same run, and a later result must not hide a violation. So results are ranked: a
    // violation is worst, and any kind that is not listed here, for which `indexOf` gives -1, is least bad.
    const badnessOf = (summary: RunSummary) =>
      summary.exit_code === exitCodes.valid
        ? -1
        : ["known bug", "unjudged", "suspect", "violation"].indexOf(kindOfRun(summary));
    const earlier = before.last ?? result;
    const keepsEarlier = before.final && badnessOf(earlier) >= badnessOf(result);
    // Of the earlier and the new result, `last` is the one that counts from now on, and `discarded` is the other.
    const last = keepsEarlier ? earlier : result;
    const discarded = keepsEarlier ? result : before.last;

    const starvedBefore = before.starvedBefore ?? (isStarved(discarded) ? discarded : null);
    const state = { attempts: Math.max(1, before.attempts), openPid: null, last, final: keepsEarlier || final };
    const isHunt = this.header.work.kind === "hunt";
    if (isHunt && last.exit_code === exitCodes.valid) this.#runStates.set(run, validWithoutDetails);
    else this.#runStates.set(run, starvedBefore === null ? state : { ...state, starvedBefore });
    if (keepsEarlier || !this.#isCounted(run)) return;

    this.#count(last, 1);
    if (before.last !== null) this.#count(before.last, -1);
    // A hunt on real nodes draws a run anew when it repeats it, so each attempt adds to the sizes.
    if (before.last === null || cell !== undefined) this.#measure(last, states);
    if (isHunt && last.exit_code !== exitCodes.valid) this.#list(run, last);
  }

  /** The runs that a hunt's summary lists: the first `maxListed` of each label other than "valid". */
  listed(): readonly number[] {
    const lowest = [...this.#listedByLabel.values()].flatMap((runs) => runs.toSorted(ascending).slice(0, maxListed));
    return [...new Set(lowest)].toSorted(ascending);
  }

  /** The sums over the runs of a hunt. The time that this takes does not grow with the number of runs. */
  figures(): HuntFigures {
    const seenOnce = [...this.#timesSeen.values()].filter((times) => times === 1).length;
    const statesUntil = (share: number) =>
      this.#firstSeenMs.findLastIndex((ms) => ms <= share * this.spent.elapsedMs) + 1;
    return {
      ...(Object.fromEntries(this.#sizes.map(({ name, sum }) => [name, Math.round(sum)])) as Sizes),
      void: this.tooSmallRuns,
      elapsed_ms: Math.round(this.spent.elapsedMs),
      processor_ms: Math.round(this.spent.processorMs),
      states: this.#timesSeen.size,
      states_over_time: Array.from({ length: 24 }, (_, part) => statesUntil((part + 1) / 24)),
      chance_of_news: this.runs === 0 ? 1 : Math.min(1, seenOnce / this.runs),
    };
  }

  /** The warnings that at least half of the runs had. Such a warning concerns the whole hunt, and not one seed. */
  warnings(): readonly string[] {
    return [...this.#warnings].filter(([, times]) => 2 * times >= this.runs).map(([warning]) => warning);
  }

  /** How the sizes of the runs are distributed, or null if no run has reported its sizes. */
  perRun(): SizeDistributions | null {
    if (this.#sizes.some(({ all }) => all.length === 0)) return null;
    const entries = this.#sizes.map(({ name, all }) => [name, distributionOf(all)]);
    return Object.fromEntries(entries) as Record<keyof Sizes, Distribution>;
  }

  /**
   * Whether a run belongs to this tally's shard and is no canary. The number of missing runs is the number of planned
   * ones minus the count, so counting any other run would hide a missing one.
   */
  #isCounted(run: number): boolean {
    const { header, shard } = this;
    if (run >= (header.work.runs ?? Infinity)) return false;
    return shard === null || this.#shardOf(run) === shard.index;
  }

  /** Adds a result to the counts with a `step` of 1, or takes a replaced one out with -1. */
  #count(result: RunSummary, step: number): void {
    this.counts[result.exit_code] += step;
    const ownKind = result.exit_code === exitCodes.valid ? "clean" : kindOfRun(result);
    // A hunt follows up its finds at speed, and `summarise` counts those that stay open.
    const isFollowedUp = ownKind === "suspect" && isRealHunt(this.header) && findAtSpeedOf(result) !== undefined;
    const kind = isFollowedUp ? "inconclusive" : ownKind;
    this.kinds[kind] = (this.kinds[kind] ?? 0) + step;

    const isKnownBug = labelOf(result) === "known bug";
    if (isKnownBug && result.exit_code === exitCodes.violation) this.accepted += step;
    else if (isKnownBug) this.acceptedSuspects += step;
    else if (labelOf(result) === "suspect") this.suspects += step;

    const bugs = knownBugsIn([...(result.violations ?? []), ...(result.unknown ?? [])]);
    for (const bug of bugs) this.knownBugs.set(bug, (this.knownBugs.get(bug) ?? 0) + step);
  }

  /** Adds the warnings, sizes and states of a result. */
  #measure({ exit_code: code, sizes, warnings, setup_warnings: ofSetup }: RunSummary, states: readonly string[]): void {
    if (sizes === undefined) return;

    for (const warning of new Set(warnings).difference(new Set(ofSetup))) {
      const hasRoom = this.#warnings.has(warning) || this.#warnings.size < maxListed;
      if (hasRoom) this.#warnings.set(warning, (this.#warnings.get(warning) ?? 0) + 1);
    }
    for (const size of this.#sizes) {
      size.sum += sizes[size.name];
      size.all.push(sizes[size.name]);
    }

    for (const state of states) this.#timesSeen.set(state, this.timesSeen(state) + 1);

    const { work } = this.header;
    const isSmall =
      work.kind === "hunt" && (sizes.completed < work.least.completed || sizes.faults < work.least.faults);
    if (isSmall && code === exitCodes.valid) this.tooSmallRuns += 1;
  }

  /**
   * Notes a hunt's run that is not valid, for `listed`. To bound the memory, a label with more than twice `maxListed`
   * runs is cut back to its first `maxListed`. The runs that are cut off keep only their exit codes.
   */
  #list(run: number, result: RunSummary): void {
    const code = result.exit_code;
    const runs = this.#listedByLabel.getOrInsert(labelOf(result), []);
    runs.push(run);
    if (runs.length <= 2 * maxListed) return;

    runs.sort(ascending);
    const droppedRuns = runs.splice(maxListed);
    for (const dropped of droppedRuns) {
      if (this.state(dropped).last?.exit_code === code) this.#runStates.set(dropped, stateWithoutDetails(code));
    }
  }
}

const ascending = (one: number, other: number): number => one - other;

/** Percentiles by nearest rank. Throws for an empty list. */
export function distributionOf(numbers: readonly number[]): Distribution {
  const sorted = numbers.toSorted(ascending);
  const percentile = (share: number): number => {
    const number = sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)];
    if (number === undefined) throw new Error("no numbers");
    return number;
  };
  return {
    least: percentile(0),
    p10: percentile(0.1),
    median: percentile(0.5),
    p90: percentile(0.9),
    most: percentile(1),
  };
}
