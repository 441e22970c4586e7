// Finishes the finds of a hunt while its search goes on: repeats each, shrinks it, and measures how often it fails.
//
// This is the work of `minos shrink`, and it leaves the same files, so `minos ci add` needs no further run. The finds
// take turns, because one that hardly ever comes again must not hold up the others:
//
//   search    |------- run 1 -------✗|---- run 4 ----|------- run 6 -------|--- run 8 ---|
//             |---------- run 2 ----------✗|   |------- run 5 -------|------ run 7 ------|
//   repeats                          |-- find 1, confirmed --|---- find 2 ----|- find 2 -|
//
// The search and the repeats share the machine (../batch/shared-room.ts), and `shareOfRepeats` says how. In a hunt that ends
// with its first confirmed find, the repeats get all of it as long as they show the failure (`searchShouldRest`).
// syzkaller likewise reproduces each crash beside its search.
import { existsSync } from "node:fs";
import { relative } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { messageOf } from "../../common/index.js";
import { familiesOf } from "../../nemesis/index.js";
import type { ClusterSettings } from "../../plan/index.js";
import { fixedParallel, type Parallel } from "../batch/parallel.js";
import { labelOf, type RunSummary } from "../batch/run-summary.js";
import { SharedRoom } from "../batch/shared-room.js";
import { longestTimerMs } from "../batch/threads.js";
import { groupIntoFinds } from "../summary/experiment-finds.js";
import type { FailedRunOrRepeat } from "../summary/failed-repeats.js";
import { furthestOf } from "../summary/group-failures.js";
import { endsAtFirstBug, type Header } from "../record/header.js";
import { decisiveFailureOf } from "../summary/origin.js";
import type { BatchRecord } from "../record/record.js";
import type { Experiments } from "../record/repeats.js";
import { type Session, type SessionObserver, type WorkBesideRuns } from "../course/session.js";
import { hasFound } from "../summary/resume.js";
import { timeIsUp } from "../record/state.js";
import type { Tally } from "../record/tally.js";
import { confirmByExperiment, confirmerOf } from "../repro/by-experiment.js";
import { readRepro } from "../repro/repro.js";
import { shrinkRun, type ShrunkRun } from "../repro/shrink-run.js";
import { describeSteps } from "../repro/steps.js";
import { readFind, type Find } from "../repro/trials/find.js";
import { describeRate } from "../repro/trials/rate-text.js";
import type { Attempt } from "../repro/trials/search.js";
import { confirmingRunsIn, otherFailuresIn, withTurn } from "./other-failures.js";

/**
 * The share of the machine's time that the repeats get. With half of it from the start, a hunt would miss bugs in releases that have
 * several, because a rare failure takes any number of repeats. One that comes in most repeats needs only about seven, so it
 * can have a larger share. Once each family has had a trial, the search mostly meets the same failures again.
 */
const sharesOfRepeats = { whileFamiliesWait: 0.25, whileMostFail: 0.5, afterwards: 0.5 };
/** A turn lasts this many times the boot and the end of a cluster, which makes 200 s for local processes. */
const turnPerOverhead = 20;
/** A turn that is shorter than this many of those times would end before its first run. */
const minTurnPerOverhead = 2;
/** The search rests for a find while at least `minFailedShare` of the repeats in its turn have failed, or until `minRepeats` have ended. */
const restOfSearch = { minRepeats: 3, minFailedShare: 0.25 };
/** A find that has not come again gets no second turn while this few runs have shown it. */
const minRunsForSecondTry = 2;
const maxTurns = { reproduced: 4, notReproduced: 2, afterError: 2 };
/** The repeats of each find may take this share of the limit of disk space, beside the runs of the search. */
const diskSharePerFind = 0.1;
/** A repeat that has not ended this long after the hunt's time is killed. */
const cleanEndMs = 15_000;
const pollEveryMs = 250;

export interface FinisherOptions extends Pick<Session, "workers" | "executable" | "untilMs" | "code"> {
  /** The user's options for the cluster, such as the path of Toxiproxy. */
  readonly cluster: ClusterSettings;
  /** How long the repeats may go on after the search has ended. */
  readonly extraMs: number;
  /** The value of `--known-bugs`. The repeats get it too, so that one which meets a known bug gives no new find. */
  readonly knownBugs: string | undefined;
}

/** A failed run that stands for a find, and that has further repeats coming. */
interface OpenFind {
  readonly run: number;
  readonly directory: string;
  /** The folders that lead from the search's run to the repeat with the failure. Empty if the failure is that of the run. */
  readonly repeatFolders: readonly string[];
  readonly repeats: Experiments | undefined;
}

export class Finisher implements WorkBesideRuns {
  readonly roomOfRuns: Parallel;
  readonly #roomOfRepeats: Parallel;
  /** The repeats that have ended in the turn that is under way. Null between two turns. */
  #repeatsOfTurn: Attempt[] | null = null;
  /** The folders of the runs that can have no turn any more, mostly because too little time is left. */
  readonly #passedOver = new Set<string>();
  /** False once the repeats have ended for good, so that the search never waits for a turn that will not come. */
  #givesTurns = true;

  constructor(
    private readonly record: BatchRecord,
    private readonly options: FinisherOptions,
  ) {
    const { workers } = options;
    const shared = new SharedRoom(typeof workers === "number" ? fixedParallel(workers) : workers);
    const share = (): number => shareOfRepeats(record.tally, this.#repeatsOfTurn);
    const hasWork = (): boolean => this.#givesTurns && this.#nextFind !== undefined;
    const needsAll = (): boolean => searchShouldRest(record.tally, this.#repeatsOfTurn) && hasWork();
    this.roomOfRuns = shared.join({ share: () => 1 - share() });
    this.#roomOfRepeats = shared.join({ share, hasWork, needsAll });
  }

  get #nextFind(): OpenFind | undefined {
    return openFindsIn(this.record.tally).find(({ directory }) => !this.#passedOver.has(directory));
  }

  /** Gives the open finds their turns until the search has ended, and then for as long as `endOfRepeats` allows while any is left. */
  async performBeside(search: Promise<string | null>, observer: SessionObserver): Promise<void> {
    const { untilMs, extraMs } = this.options;
    const timeIsOver = new AbortController();
    const signal = AbortSignal.any([observer.signal, timeIsOver.signal]);
    let isSearching = true;
    let endMs = Infinity;
    let timer: NodeJS.Timeout | undefined;
    const endAt = (atMs: number): void => {
      endMs = atMs;
      clearTimeout(timer);
      timer = setTimeout(() => timeIsOver.abort(), Math.min(longestTimerMs, Math.max(0, atMs - performance.now())));
    };

    // The search may have to wait for a place before it notices the end of its time, so the repeats must not wait for it.
    endAt(untilMs + extraMs);
    const searched = Promise.allSettled([search]).then(([result]) => {
      isSearching = false;
      const stopped = result.status === "fulfilled" ? result.value : "an error";
      endAt(endOfRepeats(this.record.header, this.options, stopped, performance.now()));
    });

    try {
      while (!signal.aborted && performance.now() < endMs && !hasFound(this.record)) {
        const next = this.#nextFind;
        if (next === undefined && !isSearching) break;

        if (next === undefined) await Promise.race([searched, elapse(pollEveryMs)]);
        else if (!(await this.#takeTurn(next, endMs, { ...observer, signal }))) this.#passedOver.add(next.directory);
      }
    } finally {
      this.#givesTurns = false;
      await searched;
      clearTimeout(timer);
    }
  }

  /** Shrinks a find for one turn, and records what that has shown. Resolves to false if it can have no turn. */
  async #takeTurn(open: OpenFind, endMs: number, observer: SessionObserver): Promise<boolean> {
    const { run, directory, repeatFolders, repeats } = open;
    const { executable, cluster, code, knownBugs } = this.options;
    // Repeats of changed code would say nothing about the find.
    if (code?.hasChanged() === true) return false;

    const turns = (repeats?.turns ?? 0) + 1;
    const earlier = this.record.tally.repeats.get(run);

    try {
      // The user has named the hunt's system, so its code may run.
      const find = await readFind(readRepro(directory), { cluster });
      const budgetMs = Math.min(endMs - performance.now(), turnPerOverhead * find.overheadMs);
      if (budgetMs < minTurnPerOverhead * find.overheadMs) return false;

      observer.onRepeats?.(run);
      this.#repeatsOfTurn = [];
      const limits = { budgetMs, signal: observer.signal, room: this.#roomOfRepeats, diskShare: diskSharePerFind };
      const cutOff = { interruptAtMs: endMs, killAtMs: endMs + cleanEndMs };
      const ofRuns = { ...limits, cutOff, executable, cluster, knownBugs };

      const byExperiment = await confirmByExperiment(find, ofRuns);
      const confirmed = confirmingRunsIn(find, byExperiment);
      if (confirmed.length > 0) {
        const experiments = { ...noExperiments, ...repeats, turns };
        this.record.repeated(run, withTurn(earlier, { repeatFolders, experiments, others: confirmed }));
      }
      if (byExperiment.ofFind !== null) {
        observer.onRepeated?.(run, byExperiment.ofFind.folder);
        return true;
      }

      // Tuning takes as many runs as it would take to confirm the next find, and only makes a regression quicker.
      const shrunk = await shrinkRun(find, {
        ...ofRuns,
        budgetMs: Math.min(budgetMs, endMs - performance.now()),
        tunesOnlyIfRare: true,
        onAttempt: (attempt) => this.#repeatsOfTurn?.push(attempt),
      });
      if (shrunk.attempts.length === 0) return false;

      const experiments = experimentsOf(find, shrunk, turns);
      const others = [...confirmed, ...otherFailuresIn(find, shrunk.attempts)];
      this.record.repeated(run, withTurn(earlier, { repeatFolders, experiments, others }));
    } catch (error) {
      // The violation stands whatever becomes of its repeats, so their error must not end the hunt.
      const experiments = { ...noExperiments, ...repeats, turns, error: messageOf(error) };
      this.record.repeated(run, withTurn(earlier, { repeatFolders, experiments, others: [] }));
    } finally {
      this.#repeatsOfTurn = null;
    }
    observer.onRepeated?.(run, directory);
    return true;
  }
}

/**
 * When the repeats must end, if the search has ended at `nowMs` for the reason `stopped`. A search stops up to a minute before the
 * end of its budget, because no further run would fit. Repeats are shorter, and that minute may be all that a find still needs.
 * A hunt that ends at its first bug confirms that bug even if the search has made all its runs.
 */
export function endOfRepeats(
  header: Header,
  { untilMs, extraMs }: Pick<FinisherOptions, "untilMs" | "extraMs">,
  stopped: string | null,
  nowMs: number,
): number {
  const usesWholeBudget = stopped === timeIsUp || (stopped === null && endsAtFirstBug(header));
  return (usesWholeBudget ? untilMs : Math.min(untilMs, nowMs)) + extraMs;
}

/**
 * Whether the search should start no run while a find waits for its confirmation. A failure that seldom comes again must not
 * hide an easier bug, so the search then goes on. `repeatsOfTurn` are those that have ended in the turn that is under way, if there is one.
 */
export function searchShouldRest({ header }: Tally, repeatsOfTurn: readonly Pick<Attempt, "end">[] | null): boolean {
  const ended = repeatsOfTurn ?? [];
  const failed = ended.filter(({ end }) => end === "failed");
  const isPromising =
    ended.length < restOfSearch.minRepeats || failed.length >= restOfSearch.minFailedShare * ended.length;

  return endsAtFirstBug(header) && isPromising;
}

/** `repeatsOfTurn` are those that have ended in the turn that is under way, if there is one. */
export function shareOfRepeats(
  { endedRuns, possiblePairs }: Tally,
  repeatsOfTurn: readonly Pick<Attempt, "end">[] | null = null,
): number {
  // A turn without any result also gets the larger share, because several of its repeats may begin before the first one ends.
  const failed = repeatsOfTurn?.filter(({ end }) => end === "failed") ?? [];
  if (repeatsOfTurn !== null && failed.length >= repeatsOfTurn.length / 2) return sharesOfRepeats.whileMostFail;

  const begun = new Set(endedRuns.flatMap(({ result }) => result.reached?.trials.flatMap(familiesOf) ?? []));
  const hasWaitingFamily = [...possiblePairs.values()].some(({ family }) => !begun.has(family));
  return hasWaitingFamily ? sharesOfRepeats.whileFamiliesWait : sharesOfRepeats.afterwards;
}

const noExperiments: Experiments = {
  turns: 0,
  is_confirmed: false,
  is_reproduced: false,
  clean_trials: 0,
  measured: { failures: 0, trials: 0, clusters: 0 },
  rate: "",
  steps: [],
  latest: null,
};

type NumberedRun = RunSummary & FailedRunOrRepeat & { readonly run: number; readonly directory: string | undefined };

/** The failed runs of a hunt, as its summary groups them. */
export function failureGroupsIn(tally: Tally) {
  const failed = tally.listed().flatMap((run): NumberedRun | [] => {
    const { last } = tally.state(run);
    if (last?.valid !== false) return [];

    const directory = typeof last["directory"] === "string" ? last["directory"] : undefined;
    return { ...last, run, directory, repeats: tally.repeats.get(run) };
  });
  return groupIntoFinds(failed);
}

/**
 * The finds that deserve a turn, in their order. A symptom that no confirmed find has comes first, because it is most
 * likely a further bug. Otherwise those with fewer turns do, and then those that are quickest to confirm. In a slow system, equal turns
 * would confirm nothing. So a find that has come again in its first turn gets its second one at once. The doubtful runs of the
 * confirmed finds come last.
 */
export function openFindsIn(tally: Tally): readonly OpenFind[] {
  const groups = failureGroupsIn(tally);
  const confirmedSymptoms = groups
    .filter(({ subject }) => subject.repeats?.is_confirmed === true)
    .map(({ subject }) => subject.find);

  // Each repeat has the size of its run, and a larger cluster takes more of the machine.
  const costOf = (run: NumberedRun): number => workLeftOf(run) * (tally.cellOf(run.run).nodes ?? 1);

  const openAmong = (
    candidates: readonly RunsOfFind[],
    { areNew }: { readonly areNew: boolean },
  ): readonly OpenFind[] => {
    const open = candidates.flatMap(({ subject, runs, sightings }) => {
      const turns = runs.reduce((sum, { repeats }) => sum + (repeats?.turns ?? 0), 0);
      // The faults of the opening are experiments already, and no shrinking can make them smaller.
      const ofSearch = runs.filter(({ run }) => tally.cellOf(run).is_opening !== true);
      const [chosen] = ofSearch.filter(canBeRepeated).toSorted((first, second) => costOf(first) - costOf(second));
      if (chosen?.directory === undefined || !deservesTurn(subject?.repeats, turns, sightings)) return [];

      const { run, directory, repeatFolders = [], repeats } = chosen;
      const countedTurns = turns === 1 && repeats?.is_reproduced === true ? -1 : turns;
      // Experiments may confirm a new failure within seconds (../repro/by-experiment.ts).
      const goesFirst = areNew && turns === 0 && confirmerOf(decisiveFailureOf(chosen)) !== undefined;
      const rank = goesFirst ? -2 : countedTurns + Number(confirmedSymptoms.includes((subject ?? chosen).find));
      // Each step of shrinking waits for a failure, and one that the search has often met needs fewer repeats for that.
      return { run, directory, repeatFolders, repeats, rank, cost: costOf(chosen) / sightings };
    });
    return open.toSorted((first, second) => first.rank - second.rank || first.cost - second.cost);
  };

  const ofFinds = groups.map(({ subject, runs }) => ({ subject, runs, sightings: runs.length }));
  // Doubtful runs have a likely explanation, so one turn without their failure is enough, however many they are.
  const ofDoubts = groups
    .flatMap(({ doubtfulRuns }) => [...Map.groupBy(doubtfulRuns, ({ find }) => find).values()])
    .map((runs) => ({ subject: furthestOf(runs), runs, sightings: 1 }));
  return [...openAmong(ofFinds, { areNew: true }), ...openAmong(ofDoubts, { areNew: false })];
}

/** The failed runs that get their turns of repeats together, because they seem to have one bug. */
interface RunsOfFind {
  /** The run whose repeats have come furthest. Doubtful runs have none before their first turn. */
  readonly subject: NumberedRun | undefined;
  readonly runs: readonly NumberedRun[];
  /** How often the search counts as having met the failure. A frequent one goes first, and gets a second try. */
  readonly sightings: number;
}

/**
 * Repeats look for the worst violation of their run. If a known bug explains that one, they would confirm the wrong bug. The
 * limit of disk space may also have taken the run's files.
 */
function canBeRepeated(run: NumberedRun): boolean {
  const hasFiles = run.directory !== undefined && existsSync(run.directory);
  if (run.isBesideExperiments === true) return false;
  return hasFiles && labelOf(run) !== "known bug" && decisiveFailureOf(run) === run.violations?.[0];
}

/**
 * Estimates how much shrinking a run still needs, in faults and their details. The first run of a find may have ten times as many as a later one.
 * A run that has come again is worth more than an untried one, and a run that has not is the last choice.
 */
function workLeftOf(run: NumberedRun): number {
  const { repeats, sizes } = run;
  const { within = [] } = decisiveFailureOf(run)?.window?.conditions ?? {};
  if (repeats === undefined) return (sizes?.faults ?? 0) + within.length;
  return repeats.is_reproduced ? repeats.steps.length / 2 : Number.MAX_VALUE;
}

/** `turns` and `runs` count those of the whole find, and `best` is what its furthest run has shown. */
function deservesTurn(best: Experiments | undefined, turns: number, runs: number): boolean {
  if (best === undefined) return true;
  if (best.is_confirmed) return false;
  if (best.error !== undefined) return turns < maxTurns.afterError;
  if (best.is_reproduced) return turns < maxTurns.reproduced;
  return runs >= minRunsForSecondTry && turns < maxTurns.notReproduced;
}

function experimentsOf(find: Find, shrunk: ShrunkRun, turns: number): Experiments {
  const { attempts, best, measurement, signature, cause, sideEffects, hasMinorityAnswer, confirmed } = shrunk;
  const { effects: _effects, ...measured } = measurement;
  const report = confirmed?.report == null ? null : relative(find.folder, confirmed.report);

  return {
    turns,
    is_confirmed: confirmed !== null,
    is_reproduced: shrunk.isReproduced,
    clean_trials: attempts.reduce((sum, { end, trials }) => sum + (end === "clean" ? trials.length : 0), 0),
    measured,
    rate: describeRate(measured),
    steps: confirmed?.steps ?? [...describeSteps(best, find.limits.kinds)],
    latest: confirmed && { promise: confirmed.promise, message: confirmed.summary, report },
    ...(cause !== undefined && { cause }),
    ...(hasMinorityAnswer && { has_minority_answer: true }),
    ...(confirmed !== null && { signature, side_effects: [...sideEffects], log_lines: confirmed.log_lines }),
  };
}
