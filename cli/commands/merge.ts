// minos merge: joins the shards of a campaign or a hunt into one summary. It is a job's last step.
import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import {
  estimatedRunMs,
  formatDuration,
  headerFile,
  isHuntFolder,
  JobFolder,
  makeFolder,
  mergeSummaries,
  readHeader,
  readHunts,
  readSummary,
  starvedOnce,
  summariseHunt,
  summaryOfFolder,
  UsageError,
  waitForJob,
  type CampaignSummary,
  type ExitCode,
} from "../../campaign/index.js";
import { messageOf } from "../../history/index.js";
import { printSummary } from "../campaign-text.js";
import type { Session } from "../cli.js";
import { printHunt, writeHunt } from "../hunt-text.js";
import { interruptible } from "../interrupt.js";
import { durationOption } from "../options.js";
import { repeatRuns } from "../perform-campaign.js";
import type { Terminal } from "../terminal.js";
import { resume } from "./campaign.js";

interface MergeWords {
  readonly out?: string;
  readonly wait?: number;
  readonly repeatStarved?: boolean;
}

export function registerMerge(program: Command, session: Session): void {
  program
    .command("merge")
    .description("join the shards of a campaign or a hunt into one summary; a missing shard makes it unknown")
    .argument(
      "<parts...>",
      "the folder of a job; or each shard's summary-i-of-n.json; or each shard's folder of a hunt",
    )
    .option("--out <folder>", "where to write the summary (default: the job's folder, else here)")
    .addOption(durationOption("--wait <duration>", "wait at most so long for the job's workers"))
    .option("--repeat-starved", "make the job's starved runs once more, unless a worker has done so")
    .action(async (parts: readonly string[], words: MergeWords) => {
      session.exitCode = await performMerge(parts, words, session.terminal);
    });
}

async function performMerge(parts: readonly string[], words: MergeWords, terminal: Terminal): Promise<ExitCode> {
  const [first = ""] = parts;
  const isLastStep = words.wait !== undefined || words.repeatStarved === true;
  if (isLastStep && parts.length > 1)
    throw new UsageError("--wait and --repeat-starved go with the one folder of a job");
  const stopped = !isLastStep
    ? null
    : await interruptible(terminal, "merging what there is", (signal) => finishJob(first, words, signal, terminal));
  if (stopped !== null) terminal.err(stopped);
  const isFolder = statSync(first, { throwIfNoEntry: false })?.isDirectory() ?? isLastStep;
  if (!isFolder) {
    const summary = mergeSummaries(parts.map((file) => [file, readSummary(file)] as const));
    return showCampaign(summary, words.out ?? ".", terminal);
  }
  const folder = JobFolder.at(first);
  if (folder === null)
    throw new UsageError(
      `${first} is not the folder of a job: no worker has written job.json there`,
      "see the workers' output, and check that they share this folder",
    );
  // A name that was used before gives the results of that time.
  terminal.err(`the job began ${formatDuration(folder.ageMs(new Date()))} ago, at ${folder.job.began}`);
  if (isHuntFolder(first)) return showHunt(parts, words.out, terminal);
  if (parts.length > 1) throw new UsageError("a job has one folder", "copy the folders of its workers over each other");
  return showCampaign(summaryOfFolder(first, stopped), words.out ?? first, terminal);
}

/** Waits for the workers, then repeats starved runs. Returns why the job is incomplete, or null. */
async function finishJob(directory: string, words: MergeWords, signal: AbortSignal, terminal: Terminal) {
  const onProgress = (closed: number, shards: number): void => terminal.err(`${closed} of ${shards} shards are done`);
  if (words.wait !== undefined && JobFolder.at(directory) === null)
    terminal.err(`waiting for the first worker in ${resolve(directory)}`);
  const stopped =
    words.wait === undefined
      ? null
      : await waitForJob({ directory, limitMs: words.wait, patienceMs, signal, onProgress });
  if (words.repeatStarved !== true || signal.aborted || !existsSync(headerFile(directory))) return stopped;
  // The summary is worth more than these runs, and shows them as unknown.
  const whyNot = await repeatStarved(directory, signal, terminal).catch(messageOf);
  if (whyNot !== null) terminal.err(`not all starved runs were repeated: ${whyNot}`);
  return stopped;
}

/** Returns why it stopped early, or null. */
async function repeatStarved(directory: string, signal: AbortSignal, terminal: Terminal): Promise<string | null> {
  const { starved, results } = summaryOfFolder(directory);
  if (starved === 0 && results.every((row) => row.starved_before === undefined)) return null;
  const session = await resume({ store: directory }, resolve(directory));
  return repeatRuns(session, starvedOnce(session.record), signal, terminal).finally(() => session.record.close());
}

/** An engine may need this long to notice a dead machine and to start its workers elsewhere. */
const restartMs = 20 * 60_000;
/** A worker records nothing during the runs of the canary. */
const silentRuns = 8;

function patienceMs(folder: JobFolder | null): number {
  if (folder === null || isHuntFolder(folder.directory)) return restartMs;
  const { plans, cells, words } = readHeader(headerFile(folder.directory));
  return restartMs + silentRuns * cells.reduce((most, cell) => Math.max(most, estimatedRunMs(plans, cell, words)), 0);
}

function showCampaign(summary: CampaignSummary, out: string, terminal: Terminal): ExitCode {
  const tookMs = summary.results.reduce((sum, { duration_ms: durationMs }) => sum + durationMs, 0);
  makeFolder(out);
  printSummary(summary, out, tookMs, terminal);
  return summary.exit_code;
}

/** The page lists more. */
const violationsShown = 10;

function showHunt(folders: readonly string[], asked: string | undefined, terminal: Terminal): ExitCode {
  const { header, tally, shards } = readHunts(folders);
  // A whole hunt does not promise its seeds, so even a killed one would be called valid.
  if (!header.sharded)
    throw new UsageError(`${folders[0] ?? ""} is a whole hunt, not a shard`, "minos hunt --resume finishes it");
  const summary = summariseHunt({ ...header, shard: null }, tally, shards);
  printHunt(tally.report(), summary, terminal);
  for (const { seed, summary: sentence, again } of summary.found.slice(0, violationsShown))
    terminal.out(`seed ${seed}: ${sentence}\n  ${again}`);
  const out = asked ?? (folders.length === 1 && header.shard === null ? (folders[0] ?? "") : ".");
  makeFolder(out);
  terminal.out(`summary  ${resolve(writeHunt(summary, out))}`);
  terminal.document(summary);
  return summary.exit_code;
}
