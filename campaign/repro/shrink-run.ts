// `minos shrink` for a find on real nodes. `trials/` has the search. This file keeps its results in the folder
// `shrink` inside the run's own, and says what they show about each fault that is left.
import { existsSync, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { orUsageError } from "../../common/index.js";
import type { ClusterSettings } from "../../plan/index.js";
import { foldersIn, writeJson, type Signature } from "../../run/index.js";
import type { Conditions } from "../../checker/index.js";
import { DiskLimit, limitInBytes } from "../disk-limit.js";
import { confirm, type ConfirmedStory } from "./confirm.js";
import type { InjectedFault } from "./injected-faults.js";
import { planFileFor, type Candidate } from "./trials/candidate.js";
import type { Find, Symptom } from "./trials/find.js";
import { shrinkFolderOf, shrinkJournalOf } from "./trials/journal.js";
import { cleanTrialsNeeded, type Measurement } from "./trials/measurement.js";
import { keysOf, keysOfFaults } from "./trials/parts.js";
import {
  fewFaults,
  hasMinorityAnswerIn,
  inProcesses,
  measurementIn,
  measuringAttemptsIn,
  provenCauseOf,
  provenSignatureOf,
  Repeater,
  sideEffectsIn,
  type ProcessRunOptions,
  type RepeaterOptions,
  type RepeatObserver,
  type RunPlans,
} from "./trials/repeater.js";
import { Search, type Attempt } from "./trials/search.js";

export interface ShrinkRunOptions
  extends
    Pick<RepeaterOptions, "budgetMs" | "signal" | "tunesOnlyIfRare">,
    Pick<ProcessRunOptions, "room" | "cutOff">,
    RepeatObserver {
  /** The file of the `minos` program. */
  readonly executable: string | undefined;
  /** The user's options for the cluster, such as the path of Toxiproxy. */
  readonly cluster: ClusterSettings;
  /** The known bugs that the user has accepted, as `--known-bugs` takes them. */
  readonly knownBugs?: string | undefined;
  /** The share of the usual limit of disk space that the runs may take. Default: 1. */
  readonly diskShare?: number;
  /** Called before the first run, if an earlier `minos shrink` of the same find has left this many runs. */
  onResume?(runs: number): void;
}

/** A fault of the result, and whether the failure needs it. */
export interface Need extends InjectedFault {
  /** The clean trials that had all other faults of the result, but not this one. */
  readonly cleanTrialsWithout: number;
  /** Whether these are so many that chance cannot explain them. */
  readonly isNeeded: boolean;
}

export interface ShrunkRun {
  readonly end: Repeater["end"];
  /** Whether any run has shown the failure again. If not, `best` is the whole find. */
  readonly isReproduced: boolean;
  /**
   * Whether the failure has come again, and `best` is small enough to stand for its bug. Either the search tries no further
   * removal, or `best` has only a few faults, and for each of them a run was valid that lacked it or one of its details. The
   * proof that each fault is needed takes many more such runs.
   */
  readonly isSmall: boolean;
  readonly best: Candidate;
  /** How often the plan loops its suspected trial. */
  readonly passes: number;
  readonly needs: readonly Need[];
  /** The variations that have made the failure more frequent. */
  readonly variations: readonly string[];
  /** The fresh runs of the result, and what they have measured. */
  readonly measuring: readonly Attempt[];
  readonly measurement: Measurement;
  /** How the result has failed, in the fresh runs or else in the run that has proved it. */
  readonly symptoms: readonly Symptom[];
  /** Which violations are the same bug, with the cause that the result's failures have shown. */
  readonly signature: Signature;
  /** The conditions of all failures of the result. The signature of a crash does without them. */
  readonly cause: Conditions | undefined;
  /** Whether a node has answered without a majority in each failure of the result. */
  readonly hasMinorityAnswer: boolean;
  /** The fingerprints of the further violations that have come with the failures of the result. */
  readonly sideEffects: readonly string[];
  readonly attempts: readonly Attempt[];
  /** Null unless the plan is small, and its rate is known. */
  readonly confirmed: ConfirmedStory | null;
  readonly folder: string;
  readonly planFile: string;
}

/**
 * Shrinks a find, or goes on where an earlier call has stopped. At any time, `planFile` has the best plan so far.
 * Throws UsageError if the run's folder cannot be written, or if the runs come to no verdict.
 */
export async function shrinkRun(find: Find, options: ShrinkRunOptions): Promise<ShrunkRun> {
  const { executable, signal, room, cutOff, diskShare } = options;
  const folder = shrinkFolderOf(find);
  orUsageError(
    "the run's folder cannot be written",
    () => mkdirSync(folder, { recursive: true }),
    "copy the folder to a place that you can write to, and shrink the copy",
  );

  const journal = shrinkJournalOf(find);
  const search = new Search(find);
  for (const attempt of journal.ofThisBuild()) search.add(attempt);
  if (search.attempts.length > 0) options.onResume?.(search.attempts.length);

  // The name matters: `minos run` treats a `plan.json` as a stored plan, whose code runs only with --allow-code.
  const planFile = join(folder, "plan.json");
  const keepBest = (): void => {
    // A plan that another build has left is worth more than one that is not known to fail.
    if (search.isReproduced || !existsSync(planFile)) writeJson(planFile, planFileFor(find, search.result));
  };
  keepBest();

  const results = join(folder, "runs");
  const args = argsOfRepeats(results, options);
  const repeater = new Repeater(search, {
    ...options,
    run: withinDiskLimit(inProcesses(find, { executable, signal, args, room, cutOff }), results, diskShare),
    onAttempt(attempt, number) {
      journal.append(attempt);
      keepBest();
      options.onAttempt?.(attempt, number);
    },
  });

  await repeater.shrink();
  const result = resultOf(search);
  return { ...result, confirmed: confirm(find, result), end: repeater.end, folder, planFile };
}

/** The options of `minos run` that a repeat gets beside its plan. */
export function argsOfRepeats(
  results: string,
  { cluster, knownBugs }: Pick<ShrinkRunOptions, "cluster" | "knownBugs">,
): readonly string[] {
  const flags = { results, toxiproxy: cluster.toxiproxy, "base-image": cluster.baseImage, "known-bugs": knownBugs };
  return Object.entries(flags).flatMap(([name, value]) => (value == null ? [] : [`--${name}`, value]));
}

/** Keeps the runs in `resultsFolder` within the limit, also those of an earlier call and those that were dropped. */
function withinDiskLimit(run: RunPlans, resultsFolder: string, diskShare = 1): RunPlans {
  const diskLimit = new DiskLimit(diskShare * limitInBytes());
  const countAll = (): void => {
    for (const name of foldersIn(resultsFolder)) diskLimit.addAllIn(resolve(resultsFolder, name));
  };
  countAll();

  return async function* (runs) {
    try {
      for await (const [planned, summary] of run(runs)) {
        yield [planned, summary];
        if (typeof summary.directory === "string") diskLimit.add(resolve(summary.directory), summary);
      }
    } finally {
      countAll();
    }
  };
}

/** What a search has shown. */
export function resultOf(search: Search): Omit<ShrunkRun, "confirmed" | "end" | "folder" | "planFile"> {
  const { best, attempts, isReproduced } = search;
  const { passes } = search.result;
  const measuring = measuringAttemptsIn(search);
  const measurement = measurementIn(search);

  const neededTrials = cleanTrialsNeeded(measurement).trials;
  const needs = best.injected.map((fault) => {
    const without = attempts.filter(({ end, candidate }) => end === "clean" && lacksOnly(fault, candidate, best));
    const cleanTrialsWithout = without.reduce((sum, { trials }) => sum + Math.min(passes, trials.length), 0);
    return { ...fault, cleanTrialsWithout, isNeeded: cleanTrialsWithout >= neededTrials };
  });

  const symptomsIn = (runs: readonly Attempt[]): readonly Symptom[] => runs.flatMap(({ symptom }) => symptom ?? []);
  const symptoms = measurement.failures > 0 ? symptomsIn(measuring) : symptomsIn(attempts).slice(-1);
  const variations = search.adoptedVariations;
  const signature = provenSignatureOf(search);
  const isEachMissed = best.injected.length <= fewFaults && best.injected.every((fault) => wasMissed(fault, search));
  const isSmall = isReproduced && (isEachMissed || search.mostShrinking(Infinity) === null);
  return {
    isReproduced,
    isSmall,
    best,
    passes,
    needs,
    variations,
    measuring,
    measurement,
    symptoms,
    signature,
    cause: provenCauseOf(search),
    hasMinorityAnswer: hasMinorityAnswerIn(search),
    sideEffects: sideEffectsIn(search),
    attempts,
  };
}

/** Whether a run was valid that had all other faults of the result, but lacked this one or one of its details. */
function wasMissed(fault: InjectedFault, { attempts, best }: Search): boolean {
  const ofOthers = keysOfFaults(best.injected.filter((other) => other !== fault));

  return attempts.some(({ end, candidate }) => {
    const keys = keysOf(candidate);
    const lacksFault = keysOfFaults([fault]).some((key) => !keys.has(key));
    return end === "clean" && lacksFault && ofOthers.every((key) => keys.has(key));
  });
}

/** Whether a candidate has everything of `best` but this one fault. It may have more. */
function lacksOnly(lacking: InjectedFault, candidate: Candidate, best: Candidate): boolean {
  const keys = keysOf(candidate);
  const lackingKeys = keysOfFaults([lacking]);
  return [...keysOf(best)].every((key) => keys.has(key) !== lackingKeys.includes(key));
}
