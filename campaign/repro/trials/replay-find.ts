// `minos replay` for a find on real nodes: repeats it until it fails, or until enough clean trials show that it is
// gone.
//
// Clean trials mean something only beside a rate that was measured while the bug was there. That rate comes from
// `minos shrink`, or else from the earlier replays of the same find, up to the last one that failed:
//
//   earlier replays   ✓ ✓ ✗ | ✗ | ✓ ✗ | ✓ ✓ ✓ (over) | ✓ ✓ (interrupted)      this replay
//                     |-- with the bug --|              |--- clean trials, which it continues ---|
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Validity } from "../../../checker/index.js";
import { readStoredText } from "../../../run/index.js";
import { addUp, countKinds } from "../../batch/account.js";
import { planFileFor, type CandidatePlan, type Choice } from "./candidate.js";
import type { Find } from "./find.js";
import { journalIn, shrinkJournalOf, type Entry } from "./journal.js";
import {
  cleanTrialsNeeded,
  confidenceAfter,
  countTrials,
  factorForExcuses,
  fixedConfidence,
  measurementOf,
  passesFor,
  type Measurement,
  type TrialCounts,
} from "./measurement.js";
import { kindOfEnd, outcomeOf } from "./outcome.js";
import { measuringAttemptsIn, Repeater, type RepeaterOptions } from "./repeater.js";
import { isSameCandidate, Search, type Attempt, type NextRun } from "./search.js";
import { effectsToRequire, longerFaultMsOf, tryVariedFaults, type VariedPlan } from "./varied-faults.js";

export interface Replayed {
  readonly end: Repeater["end"];
  /** True if the failure is gone, and false if it or another one has shown. */
  readonly valid: Validity;
  /** The runs of this replay, with those of the interrupted one that it has continued. */
  readonly attempts: readonly Attempt[];
  /** The run that has shown a violation, which may be another one than the find's. Null if none has. */
  readonly violated: Attempt | null;
  /** The trials of `attempts` that have done what the measured ones did. */
  readonly counted: TrialCounts;
  /** How often the failure came in all runs with the bug, those of this replay included. Null if it never did. */
  readonly withBug: Measurement | null;
  /** How sure it is that the bug is gone, from 0 to 1. Null if the failure has come, or its rate is not known. */
  readonly confidence: number | null;
  /** Why the clean trials do not show that the bug is gone, although they are enough. Null if nothing speaks against it. */
  readonly doubt: string | null;
}

export interface ReplayOptions extends RepeaterOptions {
  readonly resultsFolder: string;
}

const isFailure = ({ end }: Attempt): boolean => end === "failed";

export async function replayFind(find: Find, options: ReplayOptions): Promise<Replayed> {
  const journal = journalIn(options.resultsFolder, find, "replay");
  const earlier = journal.read();
  const progress = new UnfinishedReplay(`${journal.file}.unfinished`);
  const continued = progress.continuedIn(earlier).filter(({ build }) => build === find.build);

  // Runs after the last failure may have had the fix already, so the search must not learn from them that the bug is
  // rare.
  const lastFailure = earlier.findLast(isFailure);
  const untilLastFailure = earlier.slice(0, earlier.findLastIndex(isFailure) + 1);
  const earlierWithBug = untilLastFailure.filter(({ build }) => build === lastFailure?.build);
  const search = new Search(find);
  for (const attempt of [...shrinkJournalOf(find).withBug(), ...earlierWithBug]) search.add(attempt);

  const { candidate, passes } = search.result;
  const measureWith = (further: readonly Attempt[]): Measurement => {
    const replays = [...earlierWithBug, ...further].filter((run) => isSameCandidate(run.candidate, search.best));
    return measurementOf([...measuringAttemptsIn(search), ...replays], search.result.passes);
  };
  const known = search.isReproduced ? measureWith([]) : null;
  if (known === null) for (const attempt of continued) search.add(attempt);

  const attempts: Attempt[] = [...continued];
  const countedSoFar = (): TrialCounts => countTrials(attempts, effectsToRequire(known?.effects ?? [], attempts));
  const confidenceOf = ({ trials, clusters }: TrialCounts, withBug: Measurement): number => {
    const factor = factorForExcuses(attempts);
    return confidenceAfter({ trials: trials / factor, clusters: clusters / factor }, withBug);
  };
  const confidenceSoFar = (): number | null =>
    known === null || known.failures === 0 ? null : confidenceOf(countedSoFar(), known);

  // Where the rate is known, each cluster gets only as many passes as a regression would give it.
  const knownPasses = known === null || known.failures === 0 ? passes : passesFor(cleanTrialsNeeded(known), passes);
  const nextStep = (leftMs: number, underWay: readonly NextRun[]): NextRun | null => {
    if (attempts.some(isFailure) || (confidenceSoFar() ?? 0) >= fixedConfidence) return null;
    if (known === null) return search.mostFrequent(leftMs);

    // No run starts if those under way would be enough, should they all be clean.
    const { trials, clusters } = countedSoFar();
    const hoped = {
      trials: underWay.reduce((sum, run) => sum + run.passes, trials),
      clusters: clusters + underWay.length,
    };
    if (known.failures > 0 && confidenceOf(hoped, known) >= fixedConfidence) return null;
    return { candidate, passes: Math.min(knownPasses, search.resultWithin(leftMs).passes), stage: "repeating" };
  };

  const repeater = new Repeater(search, {
    ...options,
    onAttempt(attempt) {
      attempts.push(attempt);
      journal.append(attempt);
      options.onAttempt?.(attempt, attempts.length);
    },
  });
  progress.begin(earlier.length - continued.length);
  await repeater.makeRuns(nextStep);

  const isFailed = attempts.some(isFailure);
  const withBug = isFailed ? measureWith(attempts) : known;
  const hasEnoughClean = !isFailed && (confidenceSoFar() ?? 0) >= fixedConfidence;
  const validityOf = (runs: readonly Attempt[], isEnough: boolean): Validity =>
    addUp(countKinds(runs.map(({ end }) => kindOfEnd[end])), {
      hasEnoughClean: isEnough,
      isCutShort: repeater.isInterrupted,
    });

  const { runs: varied, doubt } =
    known !== null && validityOf(attempts, hasEnoughClean) === true
      ? await replayVariedFaults(
          find,
          { choice: { candidate, passes: knownPasses }, known, attempts, repeater },
          options,
        )
      : { runs: [], doubt: null };
  const all = [...attempts, ...varied];
  const failed = all.find(isFailure);
  if (!repeater.isInterrupted || failed !== undefined) progress.finish();

  return {
    end: repeater.end,
    valid: validityOf(all, hasEnoughClean && doubt === null),
    attempts: all,
    violated: failed ?? all.find(({ end }) => end === "other") ?? null,
    counted: countedSoFar(),
    withBug: withBug?.failures === 0 ? null : withBug,
    confidence: failed === undefined ? confidenceSoFar() : null,
    doubt,
  };
}

interface CleanReplay {
  readonly choice: Choice;
  readonly known: Measurement;
  readonly attempts: readonly Attempt[];
  /** Knows what is left of the budget. */
  readonly repeater: Pick<Repeater, "leftMs">;
}

/** Varies the faults after enough clean trials. These runs have other plans, so they go into no journal and no rate. */
async function replayVariedFaults(find: Find, replay: CleanReplay, options: ReplayOptions) {
  const { choice, known, attempts, repeater } = replay;
  const plan = planFileFor(find, choice);
  const runs: Attempt[] = [];

  const run = async (varied: VariedPlan): Promise<Attempt | null> => {
    if (repeater.leftMs <= 0) return null;

    const step: NextRun = { ...choice, stage: "repeating", variation: varied.name };
    options.onStart?.(step, repeater.leftMs);
    for await (const [, ended] of options.run([{ step, plan: varied.plan as CandidatePlan }])) {
      if (options.signal.aborted && ended.valid !== false) return null;

      const attempt = { ...step, ...outcomeOf(ended, varied.trials, find.signature) };
      runs.push(attempt);
      options.onAttempt?.(attempt, attempts.length + runs.length);
      return attempt;
    }
    return null;
  };

  const longerFaultMs = find.hasFixedTimes ? 0 : longerFaultMsOf(plan);
  const result = await tryVariedFaults({ plan, withBug: known, cleanRuns: attempts, longerFaultMs, run });
  if (result.end === "clean") return { runs, doubt: null };
  if (result.end === "ineffective") return { runs, doubt: result.why };

  const problem = result.last === null ? "no time was left for a run" : "no run was clean";
  return { runs, doubt: `${problem} with ${result.name}` };
}

/**
 * A file that exists while a replay is under way, and so also after its interruption. It says where that replay began.
 */
class UnfinishedReplay {
  constructor(private readonly file: string) {}

  /** The entries of the journal that belong to an interrupted replay. */
  continuedIn(entries: readonly Entry[]): readonly Entry[] {
    if (!existsSync(this.file)) return [];
    const firstIndex = Number(readStoredText(this.file));
    const ofReplay = Number.isInteger(firstIndex) ? entries.slice(firstIndex) : [];
    return ofReplay.some(isFailure) ? [] : ofReplay;
  }

  begin(firstIndex: number): void {
    mkdirSync(dirname(this.file), { recursive: true });
    writeFileSync(this.file, `${firstIndex}\n`);
  }

  finish(): void {
    rmSync(this.file, { force: true });
  }
}
