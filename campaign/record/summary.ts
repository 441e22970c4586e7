// Turns a tally into the summary of a campaign or a hunt, which is stored as `summary.json` and decides the exit code.
// The tally may be that of one session, of one folder, or of the folders of several shards.
import { UsageError } from "../../common/index.js";
import { combineExitCodes, exitCodes, quoted, violationBound, type ExitCode } from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import type { Validity } from "../../checker/index.js";
import { exitLabels, labelOf, type RunSummary, type Untested } from "../batch/run-summary.js";
import { canaryExitCode, canaryResult, summariseCanary, type CanarySummary } from "./canary-summary.js";
import { sumCoverage, type CampaignCoverage } from "./coverage.js";
import { findsOf, type Find } from "./finds.js";
import type { BatchFolder } from "./folder.js";
import { cellFlags, cellTitle, isJob, isCanaryRun, isSimulatedHunt, runsOf, shardsOf, type Cell } from "./header.js";
import { combinationsOf, isLarge, rowsToList, type Combination } from "./large-campaign.js";
import { tallyOf } from "./record.js";
import { timeIsUp } from "./session.js";
import { allShards, shardSize, type Shard } from "./shards.js";
import type { HuntFigures, SizeDistributions, Tally } from "./tally.js";

/** The named fields of `RunSummary`, all optional, without its index signature. */
type KnownFields = { readonly [K in keyof RunSummary as string extends K ? never : K]?: RunSummary[K] };

/** One run of a summary. It also has all fields that the record keeps of the run's own summary. */
export interface SummaryRow
  extends Omit<KnownFields, "exit_code" | "seed">, Pick<Cell, "workload" | "nemesis" | "settings" | "seed"> {
  /** The run's number, counted from 1. */
  readonly run: number;
  readonly title: string;
  readonly on: string | null;
  /** Null if the run was not made. */
  readonly exit_code: ExitCode | null;
  /** How often the run was started. Above 1 if earlier attempts had no verdict. */
  readonly attempts: number;
  /** The result of an earlier attempt on a machine that was too busy. */
  readonly starved_before?: RunSummary;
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
  /** The checkers' warnings that at least half of the runs had. */
  readonly warnings: readonly string[];
}

/** The content of `summary.json`. */
export interface Summary {
  readonly version: number;
  readonly kind: "campaign" | "hunt";
  readonly name: string;
  /** The shard that is summarised, or null for all runs. */
  readonly shard: Shard | null;
  readonly valid: Validity;
  readonly exit_code: ExitCode;
  /** Why the runs ended early, or null if they did not. */
  readonly stopped: string | null;
  /** How many runs have a result, without those of the canaries. */
  readonly runs: number;
  readonly not_run: number;
  /** The shards that lack the result of some run. */
  readonly missing_shards: readonly number[];
  /** A sentence for each record that could not be read in full. */
  readonly damaged: readonly string[];
  readonly counts: Counts;
  /** How many of the runs with a violation have only known bugs that the user has accepted. */
  readonly accepted: number;
  /** Each known bug that came up, and the number of its runs. */
  readonly known_bugs: readonly { readonly bug: string; readonly runs: number }[];
  /** How many runs are unknown because the machine was overloaded. */
  readonly starved: number;
  /** All runs. A hunt and a large campaign list only those that are not valid: up to 1,000 of each result. */
  readonly results: readonly SummaryRow[];
  /** Only for a large campaign: the counts of the runs that differ only in their seeds. */
  readonly combinations: readonly Combination[] | null;
  /** Which faults have met which operations (see `coverage.ts`). */
  readonly pairs: CampaignCoverage;
  /** What none of the valid runs has tested. */
  readonly not_tested: readonly Untested[];
  /** At 95 % confidence, a smaller share of such runs has a violation. Null if the runs give no bound. */
  readonly violation_rate_below: number | null;
  readonly canary: CanarySummary | null;
  /** The working time of all sessions and workers together. */
  readonly elapsed_ms: number;
  /** Only for a hunt on real nodes: its distinct failures. */
  readonly finds: readonly Find[] | null;
  readonly hunt: HuntSummary | null;
}

function rowOf(tally: Tally, run: number): SummaryRow {
  const { work } = tally.header;
  const cell = tally.cellOf(run);
  const { workload, nemesis, settings, seed, on = null } = cell;
  const { last, attempts, starvedBefore } = tally.state(run);
  const loadArgs = work.kind === "hunt" ? work.load_words : [];
  const command = isSimulatedHunt(tally.header)
    ? [`hunt --seed ${seed} --runs 1`]
    : ["run", ...cellFlags(cell, loadArgs)];

  return {
    ...last,
    run: run + 1,
    title: cellTitle(cell),
    workload,
    nemesis,
    settings,
    on,
    attempts,
    seed: last?.seed ?? seed,
    exit_code: last?.exit_code ?? null,
    ...(starvedBefore === undefined ? {} : { starved_before: starvedBefore }),
    ...(work.kind === "hunt" && { again: ["minos", ...command, ...loadArgs.map((arg) => quoted(arg))].join(" ") }),
  };
}

/** The shards that lack a result. A shard of a hunt that ends at its first violation is complete. */
function missingShardsOf(tally: Tally): readonly number[] {
  const { header, shard } = tally;
  if (header.shards === null) return [];
  const { work, shards: of } = header;

  const violations = tally.listed().filter((run) => labelOf(rowOf(tally, run)) === "violation");
  const endedByViolation = new Set(work.kind === "hunt" && !work.keep_going ? violations.map(shardsOf(header)) : []);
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
  const canaries = work.cells.flatMap(({ canary }, run) =>
    canary ? [canaryResult(canary, tally.state(run).last)] : [],
  );
  return summariseCanary(canaries, work.canaries_not_applicable);
}

/** How many runs the shard has to make, without the canaries. Null for a hunt that only the time ends. */
export const runsAsked = ({ header: { work }, shard }: Tally): number | null =>
  work.runs === null || shard === null ? work.runs : shardSize(work.runs, shard);

/** Whether most runs could not have shown a bug. `clean` counts those that are valid and not inconclusive. */
export const isMostlyInconclusive = (clean: number, runs: number): boolean => 2 * clean < runs;

function validityOf(exitCode: ExitCode): Validity {
  if (exitCode === exitCodes.valid) return true;
  return exitCode === exitCodes.violation ? false : "unknown";
}

/** Summarises a tally. `stopped` says why the runs ended early, or is null. */
export function summarise(tally: Tally, stopped: string | null): Summary {
  const { header, shard, counts, runs, runsWithout: without, accepted } = tally;
  const { work } = header;
  const isHunt = work.kind === "hunt";
  const listed = isHunt ? tally.listed() : [...runsOf(header, shard)].filter((run) => !isCanaryRun(header, run));
  const rows = listed.map((run) => rowOf(tally, run)).toSorted((one, other) => one.run - other.run);

  const notRun = (runsAsked(tally) ?? runs) - runs;
  const missing = missingShardsOf(tally);
  const canary = canarySummaryOf(tally);
  const clean = counts[exitCodes.valid] - without.substance;
  const seen = Object.values(exitCodes).filter((code) => counts[code] > 0);

  // A hunt ends at whichever limit comes first, and its rough faults leave some runs unknown.
  // A campaign promises a verdict for each of its runs, and a shard promises all its seeds.
  const hasGivenUp = ![null, timeIsUp, "interrupted"].includes(stopped);
  const isIncomplete = isHunt ? without.verdict > 0 || hasGivenUp : notRun > 0 || seen.includes(exitCodes.unknown);
  const provesTooLittle = isIncomplete || clean <= 0 || isMostlyInconclusive(clean, runs) || missing.length > 0;
  // Unknown runs count only through `provesTooLittle`, and violations only if some are not accepted known bugs.
  const decidesAlone = (code: ExitCode): boolean =>
    code !== exitCodes.unknown && (code !== exitCodes.violation || counts[code] > accepted);
  const exitCode = combineExitCodes([
    ...seen.filter(decidesAlone),
    provesTooLittle ? exitCodes.unknown : exitCodes.valid,
    // A damaged line may have held a violation, even if its run has another result by now.
    tally.damaged.length > 0 ? exitCodes.unknown : exitCodes.valid,
    canary === null ? exitCodes.valid : canaryExitCode(canary),
  ]);

  return {
    version: 3,
    kind: work.kind,
    name: work.name,
    shard,
    valid: validityOf(exitCode),
    exit_code: exitCode,
    stopped,
    runs,
    not_run: notRun,
    missing_shards: missing,
    damaged: [...tally.damaged],
    counts: Object.fromEntries(seen.map((code) => [exitLabels[code], counts[code]])) as Counts,
    accepted,
    known_bugs: [...tally.knownBugs].map(([bug, count]) => ({ bug, runs: count })),
    starved: rows.filter((row) => isStarved(row)).length,
    results: isLarge(header) ? rowsToList(rows) : rows,
    combinations: isLarge(header) ? combinationsOf(rows) : null,
    pairs: sumCoverage(rows.flatMap(({ coverage }) => coverage ?? [])),
    not_tested: tally.notTested ?? [],
    violation_rate_below: counts[exitCodes.violation] > 0 || tally.damaged.length > 0 ? null : violationBound(clean),
    canary,
    elapsed_ms: tally.spent.elapsedMs,
    finds: isHunt && work.words !== undefined ? findsOf(rows, work.words) : null,
    hunt: isHunt
      ? { first_seed: work.first_seed, ...tally.figures(), per_run: tally.perRun(), warnings: tally.warnings() }
      : null,
  };
}

/** Summarises everything that these folders have recorded so far. Throws UsageError unless they hold the same work. */
export function summaryOfFolders([first, ...others]: readonly BatchFolder[], stopped: string | null = null): Summary {
  if (first === undefined) throw new UsageError("nothing to merge");
  const { kind } = first.header.work;
  const foreign = others.find(({ hash }) => hash !== first.hash);
  if (foreign !== undefined)
    throw new UsageError(
      `${foreign.directory} belongs to a different ${kind} than ${first.directory}: their runs, options, shards or builds differ`,
    );

  // A folder that is named twice counts once.
  const folders = new Map([first, ...others].map((folder) => [folder.directory, folder]));
  const summary = summarise(tallyOf(first.header, [...folders.values()], null), stopped);
  const isLate =
    summary.missing_shards.length > 0 && isJob(first.header) && first.ageMs >= (first.header.time_ms ?? Infinity);
  return stopped === null && isLate ? { ...summary, stopped: timeIsUp } : summary;
}
