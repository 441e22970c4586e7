// The summary of a campaign, printed and written: shared by `minos campaign` and `minos merge`.
import { join, resolve } from "node:path";
import {
  canaryLines,
  coverageOf,
  exitCodes,
  formatDuration,
  missingShardsSentence,
  reasonOf,
  sentenceOf,
  summaryPage,
  wordOf,
  writeJson,
  writeText,
  type CampaignSummary,
} from "../campaign/index.js";
import type { Terminal } from "./terminal.js";

/** Prints the summary. With a `directory`, it also writes `summary.json` and `summary.html` there. */
export function printSummary(
  summary: CampaignSummary,
  directory: string | null,
  tookMs: number,
  terminal: Terminal,
): void {
  const { results, shard, canary, missing_shards: missing } = summary;
  terminal.out(`\n${sentenceOf(summary)}, in ${formatDuration(tookMs)}`);
  if (missing.length > 0) terminal.out(missingShardsSentence(missing));
  for (const row of results) {
    const { exit_code: code, starved_before: starved } = row;
    if (code === null || (code === exitCodes.valid && starved === undefined)) continue;
    terminal.out(`  ${wordOf[code].padEnd(9)} run ${row.run} ${row.title}  ${reasonOf(row)}`);
    if (row.report !== undefined) terminal.out(`    ${row.report}`);
    if (starved !== undefined)
      terminal.out(`    starved on ${starved.machine?.name ?? "?"}, repeated on ${row.machine?.name ?? "?"}`);
  }
  for (const line of [...coverageOf(summary), ...(canary === null ? [] : canaryLines(canary))]) terminal.out(line);
  if (directory !== null) {
    const name = shard === null ? "summary" : `summary-${shard.index}-of-${shard.of}`;
    writeJson(join(directory, `${name}.json`), summary);
    writeText(join(directory, `${name}.html`), summaryPage(summary, directory));
    terminal.out(`summary  ${resolve(directory, `${name}.html`)}`);
  }
  terminal.document(summary);
}
