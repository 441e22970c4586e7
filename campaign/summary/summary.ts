// Turns the results of a campaign or a hunt (its `Tally`) into its summary, which is stored as `summary.json` and
// decides the exit code. The results may be those of all runs, or of one shard: the part that one machine makes.
import { UsageError } from "../../common/index.js";
import {
  combineExitCodes,
  exitCodeOf,
  exitCodes,
  quoted,
  runDirectoryAt,
  violationBound,
  type ExitCode,
} from "../../run/index.js";
import { addUp } from "../batch/account.js";
import { isStarved } from "../batch/parallel.js";
import { confirmedAmong, type Validity } from "../../checker/index.js";
import { exitLabels, labelOf, type RunSummary, type Untested } from "../batch/run-summary.js";
import { campaignSelfTest, conclusionOfSelfTest } from "../self-test.js";
import { sumCoverage, type CampaignCoverage } from "./coverage.js";
import { findsAtSpeed, type FindAtSpeed } from "./finds-at-speed.js";
import { findsOf, suspectGroupsOf, type Find, type SuspectGroup } from "./finds.js";
import type { BatchFolder } from "../record/folder.js";
import {
  cellFlags,
  cellTitle,
  endsAtFirstBug,
  isJob,
  isCanaryRun,
  isRealHunt,
  isSimulatedHunt,
  runsOf,
  shardsOf,
  type Cell,
} from "../record/header.js";
import { describeChangedImage } from "../record/images.js";
import { combinationsOf, isLarge, rowsToList, type Combination } from "../record/large-campaign.js";
import { reachOf, whyReachIsTooSmall, type HuntReach } from "./reach.js";
import { tallyOf } from "../record/record.js";
import type { Repeats } from "../record/repeats.js";
import { timeIsUp, type BatchState, type Setup } from "../record/state.js";
import type { KeptRun } from "../record/kept-run.js";
import { hasFound, resumeCommandOf } from "./resume.js";
import { findsOfRuns } from "./run-finds.js";
import { allShards, shardSize, type Shard } from "../record/shards.js";
import { canBeTested } from "../record/system-traits.js";
import { systemsOf } from "./tested-systems.js";
import type { DrawnRun, HuntFigures, SizeDistributions, Tally } from "../record/tally.js";

/** The named fields of `RunSummary`, all optional, without its index signature. */
type KnownFields = { readonly [K in keyof RunSummary as string extends K ? never : K]?: RunSummary[K] };

/** One run of a summary. It also has all stored fields of the run's own result. */
export interface SummaryRow
  extends Omit<KnownFields, "exit_code" | "seed">, Pick<Cell, "workload" | "nemesis" | "settings" | "seed"> {
  /** The run's number, counted from 1. */
  readonly run: number;
  /** The options that set the run apart, as in `register standard seed 3`. */
  readonly title: string;
  /** The backend, or null if the run has that of the plan. */
  readonly on: string | null;
  /** Null if the run was not made. */
  readonly exit_code: ExitCode | null;
  /** How often the run was started. Above 1 if earlier attempts had no verdict. */
  readonly attempts: number;
  /** The result of an earlier attempt on a machine that was too busy. */
  readonly starved_before?: RunSummary;
  /** What a hunt on real nodes has learned by repeating the run's failure. */
  readonly repeats?: Repeats | undefined;
  /** What a simulated hunt has kept of the run. */
  readonly kept?: KeptRun | undefined;
  /** The command that makes a run of a hunt again. In simulation, it also shrinks the violation. */
  readonly again?: string;
  readonly [more: string]: unknown;
}

/** How many runs have each result, such as `{ valid: 23, violation: 1 }`. */
type Counts = Readonly<Partial<Record<(typeof exitLabels)[ExitCode], number>>>;

interface HuntSummary extends HuntFigures {
  readonly first_seed: number;
  /** How large the runs were, or null if no run has reported its sizes. */
  readonly per_run: SizeDistributions | null;
  /** The checkers' warnings that at least half of the runs had, except for those about the set-up. */
  readonly warnings: readonly string[];
}

/** The one value that the terminal, the page, JUnit and `summary.json` show. */
export interface Summary {
  readonly version: number;
  readonly kind: "campaign" | "hunt";
  readonly name: string;
  /** What was tested. A campaign may have several systems. */
  readonly systems: readonly string[];
  /** Where the nodes ran, such as `local`. Empty if the records do not say. */
  readonly backends: readonly string[];
  /** When the first session began, and when a session was last known to be at work, as ISO times. */
  readonly began: string;
  readonly updated: string;
  /** How far the latest session has come. One that was killed stays in its phase, and only `updated` tells. */
  readonly phase: BatchState["phase"];
  /** The shard that is summarised, or null for all runs. */
  readonly shard: Shard | null;
  readonly valid: Validity;
  readonly exit_code: ExitCode;
  /** Why the runs ended early, or null if they did not. */
  readonly stopped: string | null;
  /** The command that goes on where the session has stopped, if there is a reason to. */
  readonly resume: string | undefined;
  /** Whether this is a hunt that has ended at its first bug, and has not looked for others. */
  readonly has_ended_at_find: boolean;
  /** How many runs have a result. Canaries, the runs with falsified answers, are not counted. */
  readonly runs: number;
  /** How many of the planned runs have no result. */
  readonly not_run: number;
  /** The shards that lack the result of some run. */
  readonly missing_shards: readonly number[];
  /** A sentence for each record (a file in which results are logged) that could not be read in full. */
  readonly damaged: readonly string[];
  readonly counts: Counts;
  /** How many of the runs with a violation have only known bugs that the user has accepted. */
  readonly accepted: number;
  /** The unknown runs whose reason lies in the system. */
  readonly suspects: {
    /** How many of them the user has not accepted as known bugs. A single one makes the whole unknown. */
    readonly runs: number;
    readonly accepted: number;
    /** The listed runs that are not accepted, by their cause. */
    readonly groups: readonly SuspectGroup[];
  };
  /** How many runs an error, a failed checker or a signal has kept from a verdict. One makes the whole unknown. */
  readonly unjudged: number;
  /** Each known bug that came up, and the number of its runs. */
  readonly known_bugs: readonly { readonly bug: string; readonly runs: number }[];
  /** The parked bugs that a hunt has accepted, and the families of faults that it has left out for their sake. */
  readonly parked_bugs: NonNullable<Setup["parked"]>;
  readonly avoided_families: readonly string[];
  /** How many runs are unknown because they were interrupted. */
  readonly interrupted: number;
  /** How many runs are unknown because the machine was overloaded. */
  readonly starved: number;
  /** All runs. A hunt and a large campaign list only some of those that are not valid (see `large-campaign.ts`). */
  readonly results: readonly SummaryRow[];
  /** Only for a large campaign: the counts of the runs that differ only in their seeds. */
  readonly combinations: readonly Combination[] | null;
  /** Only for a campaign: which faults have met which operations (see `coverage.ts`). */
  readonly pairs: CampaignCoverage;
  /** The warnings about the set-up that any run has had. */
  readonly setup_warnings: readonly string[];
  /** What none of the valid runs has tested. */
  readonly not_tested: readonly Untested[];
  /**
   * An upper bound, at 95 % confidence, of the share of such runs that have a violation. Null if the runs give no such
   * bound, as when one of them had a violation, or a record is damaged.
   */
  readonly violation_rate_below: number | null;
  /** The summary of the self-test (`../self-test.ts`). Null unless this summary covers its runs. */
  readonly canary: object | null;
  /** The time that all processes together have spent on making runs. */
  readonly elapsed_ms: number;
  /** The distinct failures of the listed runs. */
  readonly finds: readonly Find[];
  /** What a hunt on real nodes has seen at more than normal speed, and what came of it at normal speed. */
  readonly finds_at_speed: readonly FindAtSpeed[];
  /** Only for a hunt on real nodes: its trials, elections, catch-ups and untried pairs. */
  readonly reached: HuntReach | null;
  readonly hunt: HuntSummary | null;
}

function rowOf(tally: Tally, run: number): SummaryRow {
  const { work } = tally.header;
  const { last, attempts, starvedBefore } = tally.state(run);
  // A hunt draws a run anew for each attempt, so the options must be those of the attempt that has the result.
  const cell = tally.endedRuns.find(({ result }) => result === last)?.cell ?? tally.cellOf(run);
  const { settings, seed, on = null } = cell;
  const kept = tally.kept.get(run);
  const repeats = tally.repeats.get(run);
  const loadArgs = work.kind === "hunt" ? work.load_words : [];
  const command = isSimulatedHunt(tally.header)
    ? [`hunt --seed ${seed} --runs 1`]
    : ["run", ...cellFlags(cell, loadArgs)];

  return {
    ...last,
    run: run + 1,
    title: cellTitle(cell),
    workload: cell.workload ?? tally.setup?.workload ?? null,
    nemesis: cell.nemesis ?? tally.setup?.nemesis ?? null,
    settings,
    on,
    attempts,
    seed: last?.seed ?? seed,
    exit_code: last?.exit_code ?? null,
    ...(starvedBefore === undefined ? {} : { starved_before: starvedBefore }),
    ...(repeats !== undefined && { repeats }),
    ...(kept !== undefined && { kept }),
    ...(kept?.directory !== undefined && { report: runDirectoryAt(kept.directory).reportFile }),
    ...(work.kind === "hunt" && { again: ["minos", ...command, ...loadArgs.map((arg) => quoted(arg))].join(" ") }),
  };
}

/** The shards that lack the result of some run. A shard that has stopped its hunt at a violation does not count. */
function missingShardsOf(tally: Tally): readonly number[] {
  const { header, shard } = tally;
  if (header.shards === null) return [];
  const { shards: of } = header;

  const violations = tally.listed().filter((run) => labelOf(rowOf(tally, run)) === "violation");
  const endedByViolation = new Set(endsAtFirstBug(header) ? violations.map(shardsOf(header)) : []);
  const lacksRun = (index: number): boolean => {
    for (const run of runsOf(header, { index, of })) {
      const { last, final } = tally.state(run);
      if (last === null || (isCanaryRun(header, run) && !final)) return true;
    }
    return false;
  };

  return (shard === null ? allShards(of) : [shard.index]).filter(
    (index) => !endedByViolation.has(index) && lacksRun(index),
  );
}

/** Null if there are no canaries here: a hunt has none, and in a campaign they belong to the first shard. */
function canarySummaryOf(tally: Tally) {
  const { work } = tally.header;
  if (work.kind === "hunt" || work.canaries_not_applicable === null || (tally.shard?.index ?? 1) !== 1) return null;

  const runs = work.cells.flatMap(({ canary: name }, run) =>
    name === undefined ? [] : { name, result: tally.state(run).last },
  );
  return campaignSelfTest().summarise(runs, work.canaries_not_applicable);
}

/** How many runs the tally should have in the end, without canaries. Null for a hunt that runs until its time is up. */
export const runsAsked = ({ header: { work }, shard }: Tally): number | null =>
  work.runs === null || shard === null ? work.runs : shardSize(work.runs, shard);

/** Whether most runs could not have shown a bug. `clean` counts the runs that are valid and not too small for that. */
export const isMostlyInconclusive = (clean: number, runs: number): boolean => 2 * clean < runs;

function validityOf(exitCode: ExitCode): Validity {
  if (exitCode === exitCodes.valid) return true;
  return exitCode === exitCodes.violation ? false : "unknown";
}

/** How many runs are valid, and had enough operations and faults to have shown a bug. */
const cleanRunsOf = ({ counts, tooSmallRuns }: Tally): number => counts[exitCodes.valid] - tooSmallRuns;

/** A known bug ends any other run, but the opening of a hunt makes its further experiments all the same. */
const hasLookedPastKnownBugs = ({ cell, result }: DrawnRun): boolean =>
  cell.is_opening === true && labelOf(result) === "known bug" && (result.unknown ?? []).length === 0;

/**
 * A campaign promises a verdict for each of its runs, unless a known bug has prevented it. A hunt may run out of time
 * before it runs out of seeds, and its harsh faults or a busy machine leave some runs inconclusive.
 */
const lacksPromisedRuns = (tally: Tally, notRun: number): boolean =>
  tally.header.work.kind === "campaign" && (notRun > 0 || tally.counts[exitCodes.unknown] > tally.acceptedSuspects);

/** What no valid run has tested, as far as it concerns the system. A hunt lists its untried families in `reached`. */
function untestedIn({ notTested, traits, possiblePairs }: Tally): readonly Untested[] {
  const applicable = (notTested ?? []).filter((entry) => canBeTested(traits, entry));
  return possiblePairs.size === 0 ? applicable : applicable.filter(({ id }) => id !== "untried-families");
}

function findsIn({ header, endedRuns }: Tally, rows: readonly SummaryRow[]): readonly Find[] {
  const { work } = header;
  if (work.kind === "campaign") {
    // A run that has confirmed its violations by experiments knows more than their symptoms.
    const hasExperiments = ({ violations }: SummaryRow): boolean => confirmedAmong(violations).length > 0;
    const others = rows.filter((row) => !hasExperiments(row));
    return [...findsOf(rows.filter(hasExperiments), work.words, []), ...findsOfRuns(others)];
  }
  if (work.words === undefined) return findsOfRuns(rows, work.load);

  const results = endedRuns.map(({ result }) => result);
  return findsOf(rows, work.words, results);
}

/** Summarises a tally. `whyStopped` says why the runs ended early, for a caller that knows better than the record. */
export function summarise(tally: Tally, whyStopped = tally.batchState?.stopped ?? null): Summary {
  const phase = tally.batchState?.phase ?? "ended";
  const { mixed } = tally.images;
  const stopped = mixed === undefined ? whyStopped : describeChangedImage(mixed);
  const { header, shard, counts, runs, accepted } = tally;
  const { work } = header;
  const isHunt = work.kind === "hunt";
  const listed = isHunt ? tally.listed() : [...runsOf(header, shard)].filter((run) => !isCanaryRun(header, run));
  const rows = listed.map((run) => rowOf(tally, run)).toSorted((one, other) => one.run - other.run);

  const notRun = (runsAsked(tally) ?? runs + tally.unended.size) - runs;
  const missing = missingShardsOf(tally);
  const canary = canarySummaryOf(tally);
  const clean = cleanRunsOf(tally);
  const seenCodes = Object.values(exitCodes).filter((code) => counts[code] > 0);

  const reached = isRealHunt(header) ? reachOf(tally) : null;
  const atSpeed = findsAtSpeed(tally.endedRuns);
  const hasOpenFind = atSpeed.some((find) => !find.is_settled);

  const conclusive = clean + tally.endedRuns.filter(hasLookedPastKnownBugs).length;
  const hasTooFewCleanRuns = conclusive <= 0 || isMostlyInconclusive(conclusive, runs);
  const hasLookedTooLittle = hasTooFewCleanRuns || whyReachIsTooSmall(reached) !== null;
  const { suspect = 0, unjudged = 0 } = tally.kinds;
  const kinds = {
    ...tally.kinds,
    suspect: suspect + Number(hasOpenFind),
    // A damaged line of a record may have held a violation, even if its run was repeated and is valid by now.
    unjudged: unjudged + tally.unended.size + tally.damaged.length,
  };
  const valid = addUp(kinds, {
    hasEnoughClean: !hasLookedTooLittle && !lacksPromisedRuns(tally, notRun) && missing.length === 0,
    isCutShort: phase !== "ended" || (stopped !== null && stopped !== timeIsUp),
  });

  // A run that may have met a bug leaves the other runs without a bound on the rate of bugs.
  const mayHaveBug = counts[exitCodes.violation] + tally.acceptedSuspects + kinds.suspect + kinds.unjudged > 0;
  const exitCode = combineExitCodes([
    exitCodeOf({ valid }),
    ...seenCodes.filter((code) => code >= exitCodes.usage),
    conclusionOfSelfTest(canary)?.exitCode ?? exitCodes.valid,
  ]);

  return {
    version: 3,
    kind: work.kind,
    name: work.name,
    systems: systemsOf(header),
    backends: tally.setup?.backends ?? [],
    began: header.began,
    updated: tally.updated ?? header.began,
    phase,
    shard,
    valid: validityOf(exitCode),
    exit_code: exitCode,
    stopped,
    resume: resumeCommandOf(tally, exitCode),
    has_ended_at_find: hasFound({ tally }),
    runs,
    not_run: notRun,
    missing_shards: missing,
    damaged: [...tally.damaged],
    counts: Object.fromEntries(seenCodes.map((code) => [exitLabels[code], counts[code]])) as Counts,
    accepted,
    suspects: { runs: tally.suspects, accepted: tally.acceptedSuspects, groups: suspectGroupsOf(rows, work.words) },
    unjudged,
    known_bugs: [...tally.knownBugs].map(([bug, count]) => ({ bug, runs: count })),
    parked_bugs: tally.setup?.parked ?? [],
    avoided_families: tally.setup?.avoided_families ?? [],
    interrupted: rows.filter((row) => row.interrupted === true).length,
    starved: rows.filter((row) => row.interrupted !== true && isStarved(row)).length,
    results: isLarge(header) ? rowsToList(rows) : rows,
    combinations: isLarge(header) ? combinationsOf(rows) : null,
    // A hunt lists only the runs that are not valid, and their coverage would understate it.
    pairs: sumCoverage(isHunt ? [] : rows.flatMap(({ coverage }) => coverage ?? [])),
    setup_warnings: tally.setupWarnings.list(),
    not_tested: untestedIn(tally),
    violation_rate_below: mayHaveBug ? null : violationBound(clean),
    canary,
    elapsed_ms: tally.spent.elapsedMs,
    finds: findsIn(tally, rows),
    finds_at_speed: atSpeed,
    reached,
    hunt: isHunt
      ? { first_seed: work.first_seed, ...tally.figures(), per_run: tally.perRun(), warnings: tally.warnings() }
      : null,
  };
}

/** Summarises everything that these folders have recorded so far. Throws UsageError unless they hold the same work. */
export function summaryOfFolders([first, ...others]: readonly BatchFolder[], stopped: string | null = null): Summary {
  if (first === undefined)
    throw new UsageError("there is nothing to merge", "name the folder of a job, or the folders of its shards");
  const { kind } = first.header.work;
  const foreign = others.find(({ hash }) => hash !== first.hash);
  if (foreign !== undefined)
    throw new UsageError(
      `${foreign.directory} belongs to a different ${kind} than ${first.directory}: their runs, options, shards or builds differ`,
    );

  // A folder that is named twice counts once.
  const folders = new Map([first, ...others].map((folder) => [folder.directory, folder]));
  const summary = summarise(tallyOf(first.header, [...folders.values()], null), stopped);
  // If shards are missing and the job's time limit has passed, give that as the reason.
  const isLate =
    summary.missing_shards.length > 0 && isJob(first.header) && first.ageMs >= (first.header.time_ms ?? Infinity);
  return summary.stopped === null && isLate ? { ...summary, stopped: timeIsUp } : summary;
}
