// The summary of a hunt, printed and written: shared by `minos hunt` and `minos merge`.
import { join } from "node:path";
import {
  huntPageOf,
  missingShardsSentence,
  writeJson,
  writeText,
  type HuntProgress,
  type HuntReport,
  type HuntSummary,
} from "../campaign/index.js";
import type { Terminal } from "./terminal.js";

const count = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });

export function printHunt(report: HuntReport, { missing_shards: missing }: HuntSummary, terminal: Terminal): void {
  terminal.out(progressOf(report));
  for (const line of sizesOf(report)) terminal.out(line);
  if (missing.length > 0) terminal.out(missingShardsSentence(missing));
}

/** Writes `summary.json` and `summary.html`, and returns the page's path. */
export function writeHunt(summary: HuntSummary, directory: string): string {
  writeJson(join(directory, "summary.json"), summary);
  writeText(join(directory, "summary.html"), huntPageOf(summary));
  return join(directory, "summary.html");
}

export function progressOf(progress: HuntProgress): string {
  const { runs, unknown, violations, threw, simulatedMs, elapsedMs, processorMs, states, chanceOfNews } = progress;
  const parts = [
    `${count.format(runs)} runs`,
    `${(simulatedMs / 3_600_000).toFixed(2)} simulated hours`,
    `${count.format(simulatedMs / (elapsedMs || 1))} simulated s/s (${count.format(simulatedMs / (processorMs || 1))} a processor)`,
    `${count.format(states)} states`,
    `${(chanceOfNews * 100).toFixed(chanceOfNews < 0.1 ? 1 : 0)} % chance of a new one`,
    `${unknown} unknown`,
    `${violations} violations`,
  ];
  if (progress.void > 0) parts.push(`${progress.void} void`);
  if (threw > 0) parts.push(`${threw} crashed`);
  return parts.join("  ");
}

/** One line for the distribution of each size of a run. */
function sizesOf({ perRun }: HuntReport): readonly string[] {
  if (perRun === null) return [];
  const line = (name: string, { least, p10, median, p90, most }: typeof perRun.faults, unit: number): string =>
    `  ${name}: ${[least, p10, median, p90, most].map((number) => count.format(number / unit)).join(" / ")}`;
  return [
    "  in a run, least / p10 / median / p90 / most",
    line("operations", perRun.operations, 1),
    line("operations answered", perRun.completed, 1),
    line("confirmed faults", perRun.faults, 1),
    line("faults without a target", perRun.skippedFaults, 1),
    line("simulated seconds", perRun.simulatedMs, 1000),
  ];
}
