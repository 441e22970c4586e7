// The summary of a campaign or a hunt: of one session, of a folder, or of the folders of its shards.
import { UsageError } from "../../common/index.js";
import { combineExitCodes, exitCodes, quoted, violationBound, type ExitCode } from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import { exitLabels, labelOf, type RunSummary } from "../batch/run-summary.js";
import { canaryExitCode, canaryResult, summariseCanary } from "./canary-summary.js";
import { sumCoverage } from "./coverage.js";
import { findsOf } from "./finds.js";
import type { BatchFolder } from "./folder.js";
import { cellFlags, cellTitle, isJob, isCanaryRun, isSimulatedHunt, runsOf, shardsOf, type Cell } from "./header.js";
import { combinationsOf, isLarge, listedOfLarge } from "./large-campaign.js";
import { tallyOf } from "./record.js";
import { timeIsUp } from "./session.js";
import { allShards, shardSize } from "./shards.js";
import type { Tally } from "./tally.js";

type KnownFields = { readonly [K in keyof RunSummary as string extends K ? never : K]?: RunSummary[K] };

/** One run of a summary. It also has all fields that the record keeps of the run's own summary. */
export interface SummaryRow
  extends Omit<KnownFields, "exit_code" | "seed">, Pick<Cell, "workload" | "nemesis" | "settings" | "seed"> {
  /** Counted from 1. */
  readonly run: number;
  readonly title: string;
  readonly on: string | null;
  /** Null: not run. */
  readonly exit_code: ExitCode | null;
  /** Above 1 if earlier attempts had no verdict. */
  readonly attempts: number;
  /** The result of an earlier attempt on a machine that was too busy. */
  readonly starved_before?: RunSummary;
  /** The command that makes a run of a hunt again. In simulation, it also shrinks the violation. */
  readonly again?: string;
  readonly [more: string]: unknown;
}

export type Summary = Readonly<ReturnType<typeof summarise>>;

function rowOf(tally: Tally, run: number): SummaryRow {
  const { work } = tally.header;
  const cell = tally.cellOf(run);
  const { workload, nemesis, settings, seed, on = null } = cell;
  const { last, attempts, starvedBefore } = tally.state(run);
  const given = work.kind === "hunt" ? work.load_words : [];
  const words = isSimulatedHunt(tally.header) ? [`hunt --seed ${seed} --runs 1`] : ["run", ...cellFlags(cell, given)];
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
    ...(work.kind === "hunt" && { again: ["minos", ...words, ...given.map((arg) => quoted(arg))].join(" ") }),
  };
}

/** The shards that lack a result. A shard of a hunt that ends at its first violation is complete. */
function missingShardsOf(tally: Tally): readonly number[] {
  const { header, shard } = tally;
  if (header.shards === null) return [];
  const { work, shards: of } = header;
  const violations = tally.listed().filter((run) => labelOf(rowOf(tally, run)) === "violation");
  const ended = new Set(work.kind === "hunt" && !work.keep_going ? violations.map(shardsOf(header)) : []);
  const lacksRun = (index: number): boolean => {
    for (const run of runsOf(header, { index, of })) {
      const { last, final } = tally.state(run);
      if (last === null || (isCanaryRun(header, run) && !final)) return true;
    }
    return false;
  };
  return (shard === null ? allShards(of) : [shard.index]).filter((index) => !ended.has(index) && lacksRun(index));
}

function canaryOf(tally: Tally) {
  const { work } = tally.header;
  if (work.kind === "hunt" || work.canaries_not_applicable === null || (tally.shard?.index ?? 1) !== 1) return null;
  const canaries = work.cells.flatMap(({ canary }, run) =>
    canary ? [canaryResult(canary, tally.state(run).last)] : [],
  );
  return summariseCanary(canaries, work.canaries_not_applicable);
}

/** How many runs the shard has to make, without the canary; null: they have no end. */
export const runsAsked = ({ header: { work }, shard }: Tally): number | null =>
  work.runs === null || shard === null ? work.runs : shardSize(work.runs, shard);

/** Whether most runs could not have shown a bug. `clean` counts those that are valid and not inconclusive. */
export const isMostlyBlind = (clean: number, runs: number): boolean => 2 * clean < runs;

/** `stopped` says why the runs ended early. */
export function summarise(tally: Tally, stopped: string | null) {
  const { header, shard, counts, runs, without, accepted } = tally;
  const { work } = header;
  const isHunt = work.kind === "hunt";
  const listed = isHunt ? tally.listed() : [...runsOf(header, shard)].filter((run) => !isCanaryRun(header, run));
  const rows = listed.map((run) => rowOf(tally, run)).toSorted((one, other) => one.run - other.run);
  const notRun = (runsAsked(tally) ?? runs) - runs;
  const missing = missingShardsOf(tally);
  const canary = canaryOf(tally);
  const clean = counts[exitCodes.valid] - without.substance;
  const seen = Object.values(exitCodes).filter((code) => counts[code] > 0);
  // A hunt ends at whichever limit comes first, and its rough faults leave some runs unknown.
  // A campaign promises a verdict for each of its runs, and a shard promises all its seeds.
  const hasGivenUp = ![null, timeIsUp, "interrupted"].includes(stopped);
  const isOpen = isHunt ? without.verdict > 0 || hasGivenUp : notRun > 0 || seen.includes(exitCodes.unknown);
  const exitCode = combineExitCodes([
    ...seen.filter((code) => code !== exitCodes.unknown && (code !== exitCodes.violation || counts[code] > accepted)),
    isOpen || clean <= 0 || isMostlyBlind(clean, runs) || missing.length > 0 ? exitCodes.unknown : exitCodes.valid,
    // A damaged line may have held a violation, even if its run has another result by now.
    tally.damaged.length > 0 ? exitCodes.unknown : exitCodes.valid,
    canary === null ? exitCodes.valid : canaryExitCode(canary),
  ]);
  return {
    version: 3,
    kind: work.kind,
    name: work.name,
    shard,
    valid: exitCode === exitCodes.valid ? true : exitCode === exitCodes.violation ? false : ("unknown" as const),
    exit_code: exitCode,
    stopped,
    runs,
    not_run: notRun,
    missing_shards: missing,
    /** A sentence for each record that could not be read in full. */
    damaged: [...tally.damaged],
    counts: Object.fromEntries(seen.map((code) => [exitLabels[code], counts[code]])) as Counts,
    /** The runs among the violations that have only accepted known bugs, and the runs of each known bug. */
    accepted,
    known_bugs: [...tally.knownBugs].map(([bug, count]) => ({ bug, runs: count })),
    /** Runs that are unknown because the machine was overloaded. */
    starved: rows.filter((row) => isStarved(row)).length,
    /** All runs. A hunt and a large campaign list only those that are not valid: up to 1,000 of each kind. */
    results: isLarge(header) ? listedOfLarge(rows) : rows,
    /** Null unless it is a large campaign. */
    combinations: isLarge(header) ? combinationsOf(rows) : null,
    pairs: sumCoverage(rows.flatMap(({ coverage }) => coverage ?? [])),
    /** What none of the valid runs has tested. */
    not_tested: tally.notTested ?? [],
    violation_rate_below: counts[exitCodes.violation] > 0 || tally.damaged.length > 0 ? null : violationBound(clean),
    canary,
    /** The working time of all sessions and workers together. */
    elapsed_ms: tally.spent.elapsedMs,
    /** The violations of a hunt on real nodes, grouped by their signatures. Null for other work. */
    finds: isHunt && work.words !== undefined ? findsOf(rows, work.words) : null,
    hunt: isHunt
      ? { first_seed: work.first_seed, ...tally.figures(), per_run: tally.perRun(), warnings: tally.warnings() }
      : null,
  };
}

type Counts = Readonly<Partial<Record<(typeof exitLabels)[ExitCode], number>>>;

/** Joins all that some folders of one work have recorded so far. Throws UsageError. */
export function summaryOfFolders([first, ...others]: readonly BatchFolder[], stopped: string | null = null): Summary {
  if (first === undefined) throw new UsageError("nothing to merge");
  const { kind } = first.header.work;
  const foreign = others.find(({ hash }) => hash !== first.hash);
  if (foreign !== undefined)
    throw new UsageError(
      `${foreign.directory} belongs to a different ${kind} than ${first.directory}: their runs, options, shards or builds differ`,
    );
  const folders = new Map([first, ...others].map((folder) => [folder.directory, folder]));
  const summary = summarise(tallyOf(first.header, [...folders.values()], null), stopped);
  const isLate =
    summary.missing_shards.length > 0 && isJob(first.header) && first.ageMs >= (first.header.time_ms ?? Infinity);
  return stopped === null && isLate ? { ...summary, stopped: timeIsUp } : summary;
}
