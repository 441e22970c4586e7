// The summary of a campaign, from its record or from the summaries of its shards.
import type { CampaignHeader } from "./campaign-record.js";
import { allShards, shardSize, type Shard } from "../shards/shards.js";
import type { CellState } from "./run-states.js";
import { canaryExitCode, type CanarySummary } from "./canary-summary.js";
import { violationBound } from "../../run/coverage.js";
import { sumCoverage } from "./coverage.js";
import { combineExitCodes, exitCodes, UsageError, type ExitCode } from "../../run/exit-code.js";
import { cellTitle, type Cell } from "./matrix.js";
import { isStarved } from "../batch/parallel.js";
import type { RunDocument } from "./runs.js";

/** One run of a summary. It also has all fields of the run's own document. */
export interface SummaryRow
  extends
    Pick<RunDocument, "valid" | "summary" | "report" | "violations" | "unknown" | "coverage" | "machine">,
    Pick<Cell, "workload" | "nemesis" | "mutant" | "seed"> {
  /** Place in the campaign, from 1. */
  readonly run: number;
  readonly title: string;
  readonly on: string | null;
  /** Null: not run. */
  readonly exit_code: ExitCode | null;
  /** Above 1 if earlier attempts had no verdict. */
  readonly attempts: number;
  readonly duration_ms: number;
  /** The result of an earlier attempt on a machine that was too busy. */
  readonly starved_before?: RunDocument & { readonly duration_ms: number };
  readonly [more: string]: unknown;
}

export type CampaignSummary = Readonly<ReturnType<typeof summarise>>;

export const wordOf = { 0: "valid", 1: "violation", 2: "unknown", 254: "bad usage", 255: "crash" } as const;

export function rowOf(place: number, cell: Cell, { last, attempts, starvedBefore }: CellState): SummaryRow {
  return {
    ...last?.document,
    run: place + 1,
    title: cellTitle(cell),
    workload: cell.workload,
    nemesis: cell.nemesis,
    mutant: cell.mutant,
    seed: last?.document?.seed ?? cell.seed,
    on: cell.on ?? null,
    exit_code: last?.exitCode ?? null,
    attempts,
    duration_ms: Math.round(last?.durationMs ?? 0),
    ...(starvedBefore === undefined
      ? {}
      : { starved_before: { ...starvedBefore.document, duration_ms: Math.round(starvedBefore.durationMs) } }),
  };
}

/** The rows of the runs with these indexes. */
export function rowsOf(cells: readonly Cell[], places: readonly number[], state: (place: number) => CellState) {
  return places.flatMap((place) => (cells[place] === undefined ? [] : [rowOf(place, cells[place], state(place))]));
}

interface About {
  readonly shard: Shard | null;
  /** Why the campaign ended early. */
  readonly stopped: string | null;
  readonly canary: CanarySummary | null;
  /** The shards whose runs a merge lacks, all or some. */
  readonly missingShards?: readonly number[];
}

export function summarise(
  campaign: ReturnType<typeof campaignOfHeader>,
  rows: readonly SummaryRow[],
  { shard, stopped, canary, missingShards = [] }: About,
) {
  const results = rows.toSorted((one, other) => one.run - other.run);
  const ran = results.filter(({ exit_code: code }) => code !== null);
  const counts: Record<string, number> = {};
  for (const { exit_code: code } of ran) if (code !== null) counts[wordOf[code]] = (counts[wordOf[code]] ?? 0) + 1;
  const notRun = results.length - ran.length;
  const codes: ExitCode[] = ran.flatMap(({ exit_code: code }) => (code === null ? [] : [code]));
  // A missing run cannot count as valid.
  if (notRun > 0 || ran.length === 0 || missingShards.length > 0) codes.push(exitCodes.unknown);
  if (canary !== null) codes.push(canaryExitCode(canary));
  else if (campaign.canary && (shard === null || shard.index === 1)) codes.push(exitCodes.unknown);
  const exitCode = combineExitCodes(codes);
  const violations = counts[wordOf[exitCodes.violation]] ?? 0;
  return {
    version: 1,
    campaign,
    shard,
    valid: exitCode === exitCodes.valid ? true : exitCode === exitCodes.violation ? false : ("unknown" as const),
    exit_code: exitCode,
    stopped,
    runs: ran.length,
    not_run: notRun,
    missing_shards: missingShards,
    counts,
    /** Runs that are unknown because the machine was overloaded. */
    starved: ran.filter((row) => isStarved(row)).length,
    results,
    pairs: sumCoverage(ran.flatMap(({ coverage }) => coverage ?? [])),
    violation_rate_below: violations > 0 ? null : violationBound(counts[wordOf[exitCodes.valid]] ?? 0),
    canary,
  };
}

export function campaignOfHeader({ name, hash, cells, canary }: CampaignHeader) {
  return { name, hash, runs: cells.length, canary };
}

/** Merges shards of one campaign. Throws UsageError for a foreign, repeated or incomplete summary. */
export function mergeSummaries(
  shards: readonly (readonly [file: string, summary: CampaignSummary])[],
): CampaignSummary {
  const [first] = shards;
  if (first === undefined) throw new UsageError("nothing to merge");
  const seen = new Map<number, string>();
  for (const [file, { version, campaign, shard }] of shards) {
    if (version !== 1) throw new UsageError(`${file} is not a summary of a campaign`);
    if (shard === null) throw new UsageError(`${file} is not a shard: it is the summary of a whole campaign`);
    if (campaign.hash !== first[1].campaign.hash)
      throw new UsageError(
        `${file} belongs to a different campaign than ${first[0]}: their runs, flags or builds differ`,
      );
    if (shard.of !== first[1].shard?.of)
      throw new UsageError(`${file} is one of ${shard.of} shards, ${first[0]} one of ${first[1].shard?.of ?? 0}`);
    const other = seen.get(shard.index);
    if (other !== undefined) throw new UsageError(`${file} and ${other} are both shard ${shard.index}`);
    seen.set(shard.index, file);
  }
  const of = first[1].shard?.of ?? 0;
  const listed = new Set<number>();
  const all = first[1].campaign.runs;
  for (const [file, { shard, results }] of shards) {
    // A lost row might be the violation.
    const expected = shardSize(all, { index: shard?.index ?? 0, of });
    const before = listed.size;
    for (const { run } of results) if (run >= 1 && run <= all) listed.add(run);
    if (results.length !== expected || listed.size !== before + expected)
      throw new UsageError(
        `${file} does not list the ${expected} runs of its shard`,
        "minos campaign --resume writes it again",
      );
  }
  const unheardOf = Array.from({ length: all }, (_, place) => place).filter((place) => !listed.has(place + 1));
  const summaries = shards.map(([, summary]) => summary);
  const stops = summaries.flatMap(({ stopped, shard }) =>
    stopped === null ? [] : [`shard ${shard?.index ?? 0}: ${stopped}`],
  );
  return summarise(first[1].campaign, [...summaries.flatMap(({ results }) => results), ...unheardOf.map(missingRow)], {
    shard: null,
    stopped: stops.length === 0 ? null : stops.join("; "),
    canary: summaries.find(({ canary }) => canary !== null)?.canary ?? null,
    missingShards: allShards(of).filter((index) => !seen.has(index)),
  });
}

/** Only the summary of its shard says what a run is. */
function missingRow(place: number): SummaryRow {
  const cell = { workload: null, nemesis: null, mutant: null, seed: null };
  const row = rowOf(place, cell, { attempts: 0, openPid: null, last: null, final: false });
  return { ...row, title: "in a missing shard", workload: "missing" };
}
