// The summary of a campaign or a hunt, printed and written: shared by their commands and `minos merge`.
import { join, resolve } from "node:path";
import {
  canaryLines,
  confidenceLines,
  describeMissingShards,
  describeSummary,
  summaryPage,
  timeIsUp,
  labelOf,
  type Summary,
  type SummaryRow,
} from "../campaign/index.js";
import { exitCodes, makeFolder, writeJson, writeText } from "../run/index.js";
import { formatDuration } from "../common/index.js";
import type { Terminal } from "./terminal.js";

/** A hunt can have thousands of violations. Its page lists more. */
const shownOfHunt = 10;

/** Whether a hunt names this run on the terminal. Its rough faults leave many runs unknown. */
const isNotable = (row: SummaryRow): boolean => labelOf(row) === "violation" || row.error !== undefined;

/** If most runs are unknown, the first one says why. */
function rowsOfHunt({ results, finds, counts: { valid = 0, unknown = 0 } }: Summary): readonly SummaryRow[] {
  // On real nodes, the groups of `finds` stand for the violations.
  if (finds !== null) return results.filter(({ valid: verdict }) => verdict !== false).slice(0, shownOfHunt);
  const notable = results.filter(isNotable).slice(0, shownOfHunt);
  return notable.length === 0 && unknown > valid ? results.slice(0, 1) : notable;
}

/** Prints the summary. With a `directory`, it also writes `summary.json` and `summary.html` there. */
export function printSummary(summary: Summary, directory: string | null, terminal: Terminal): void {
  const { results, canary, stopped, missing_shards: missing } = summary;
  terminal.out(`\n${describeSummary(summary)}, in ${formatDuration(summary.elapsed_ms)}`);
  if (stopped !== null && stopped !== timeIsUp && stopped !== "interrupted") terminal.out(`stopped  ${stopped}`);
  if (missing.length > 0) terminal.out(describeMissingShards(missing));
  for (const row of summary.hunt === null ? results : rowsOfHunt(summary)) {
    const { exit_code: code, starved_before: starved } = row;
    if (code === null || (code === exitCodes.valid && starved === undefined)) continue;
    terminal.out(`  ${labelOf(row).padEnd(9)} run ${row.run} ${row.title}  ${row.summary ?? ""}`);
    for (const more of [row.report, row.again, row.error?.hint]) if (more != null) terminal.out(`    ${more}`);
    if (starved !== undefined)
      terminal.out(`    starved on ${starved.machine?.name ?? "?"}, repeated on ${row.machine?.name ?? "?"}`);
  }
  for (const line of [...confidenceLines(summary), ...(canary === null ? [] : canaryLines(canary))]) terminal.out(line);
  if (directory === null) return;
  makeFolder(directory);
  writeJson(join(directory, "summary.json"), summary);
  writeText(join(directory, "summary.html"), summaryPage(summary, directory));
  terminal.out(`summary  ${resolve(directory, "summary.html")}`);
}
