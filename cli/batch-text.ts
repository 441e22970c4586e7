// Prints the summary of a campaign or a hunt, and writes it to files. `minos merge` uses this too.
import { join, resolve } from "node:path";
import {
  conclusionOfSelfTest,
  conclusionLines,
  confidenceLines,
  describeMissingShards,
  describeSummary,
  summaryPage,
  timeIsUp,
  labelOf,
  suspicionOf,
  type Summary,
  type SummaryRow,
} from "../campaign/index.js";
import { exitCodes, makeFolder, writeJson, writeText } from "../run/index.js";
import { formatDuration } from "../common/index.js";
import type { Terminal } from "./terminal.js";

/** A hunt can have thousands of violations, so the terminal names only this many runs. The summary's page has more. */
const maxRowsOfHunt = 10;

/**
 * Whether the terminal names this run of a simulated hunt. Violations and errors are named. Suspects get lines of their
 * own, and other unknown runs are left out, because the harsh faults of a hunt cause many of them.
 */
const isNotable = (row: SummaryRow): boolean => labelOf(row) === "violation" || row.error !== undefined;

/** The runs of a hunt that the terminal names. */
function rowsOfHunt({ results, finds, finds_at_speed: atSpeed, reached, counts }: Summary): readonly SummaryRow[] {
  // Suspects are printed elsewhere, in groups. So are the finds and the failed boots of a hunt on real nodes.
  const ungrouped = results.filter((row) => suspicionOf(row) === null);
  if (finds !== null) {
    const grouped = new Set([...finds, ...atSpeed, ...(reached?.failed_boots ?? [])].flatMap(({ runs }) => runs));
    return ungrouped.filter((row) => row.valid !== false && !grouped.has(row.run)).slice(0, maxRowsOfHunt);
  }

  const notable = results.filter(isNotable).slice(0, maxRowsOfHunt);
  const { valid = 0, unknown = 0 } = counts;
  // If most runs are unknown and nothing else is shown, the first run serves as an example of why.
  return notable.length === 0 && unknown > valid ? ungrouped.slice(0, 1) : notable;
}

/**
 * Prints a run, unless it has no result or was valid at its first try. A run gets a second try if it was starved, which
 * means that its machine was too busy for a verdict.
 */
function printRow(row: SummaryRow, terminal: Terminal): void {
  const { exit_code: code, starved_before: starved } = row;
  if (code === null || (code === exitCodes.valid && starved === undefined)) return;

  terminal.out(`  ${labelOf(row).padEnd(9)} run ${row.run} ${row.title}  ${row.summary ?? ""}`);
  for (const detail of [row.report, row.again, row.error?.hint]) if (detail != null) terminal.out(`    ${detail}`);
  if (starved !== undefined)
    terminal.out(`    starved on ${starved.machine?.name ?? "?"}, repeated on ${row.machine?.name ?? "?"}`);
}

/** Prints the summary. With a `directory`, it also writes `summary.json` and `summary.html` there. */
export function printSummary(summary: Summary, directory: string | null, terminal: Terminal): void {
  const { results, canary, stopped, missing_shards: missing } = summary;
  const selfTest = conclusionOfSelfTest(canary);
  terminal.out(`\n${describeSummary(summary)}, in ${formatDuration(summary.elapsed_ms)}`);
  for (const line of selfTest?.findLines ?? []) terminal.out(line);
  if (stopped !== null && stopped !== timeIsUp && stopped !== "interrupted") terminal.out(`stopped  ${stopped}`);
  if (missing.length > 0) terminal.out(describeMissingShards(missing));

  const rows = summary.hunt === null ? results : rowsOfHunt(summary);
  for (const row of rows) printRow(row, terminal);
  for (const line of confidenceLines(summary)) terminal.out(line);
  for (const line of selfTest?.lines ?? []) terminal.out(line);
  if (directory === null) return;

  makeFolder(directory);
  writeJson(join(directory, "summary.json"), summary);
  writeText(join(directory, "summary.html"), summaryPage(summary, directory));
  terminal.out(`summary  ${resolve(directory, "summary.html")}`);
}

/** Prints how much a hunt has tried. Call this last, because many people read only the last line. */
export function printConclusion(summary: Summary, terminal: Terminal): void {
  for (const line of conclusionLines(summary)) terminal.out(line);
}
