// minos merge: joins the shards of a campaign or a hunt into one summary and one verdict.
//
// A job is a campaign or a hunt whose runs are divided into shards for many machines (see jobs.ts). Its shards share
// one folder, and this command is the job's last step. It can wait for the workers, and repeat the runs that were
// starved, that is, whose machine was too busy for a verdict.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import {
  BatchFolder,
  BatchRecord,
  assertNoWorkerRejected,
  estimatedRunMs,
  headerFile,
  isJob,
  resultsOfSummary,
  starvedRuns,
  summaryOfFolders,
  waitForJob,
} from "../../campaign/index.js";
import { UsageError, formatDuration, messageOf } from "../../common/index.js";
import { type ExitCode } from "../../run/index.js";
import { printSummary } from "../batch-text.js";
import type { Session } from "../cli.js";
import { interruptible } from "../interrupt.js";
import { contextOption, durationOption } from "../options.js";
import { repeatRuns } from "../perform-batch.js";
import { addResultOptions } from "../result-files.js";
import type { Terminal } from "../terminal.js";
import { resumeCampaign } from "./campaign.js";

interface MergeOptions {
  readonly out?: string;
  /** In milliseconds. */
  readonly wait?: number;
  readonly repeatStarved?: boolean;
  readonly keepOpen?: boolean;
}

export function registerMerge(command: Command, session: Session): void {
  command
    .description(
      "Join the results of a campaign or a hunt that ran in several parts (shards), and give one verdict. If a shard is missing, the result cannot be valid and counts as unknown.",
    )
    .argument("<parts...>", "The folder that the workers of a job share, or the folder of each shard.")
    .option(
      "--out <folder>",
      "The folder to write the summary to. (default: the job's folder, or else the current folder)",
    )
    .addOption(durationOption("--wait <duration>", "Wait up to this long for the job's workers to finish."))
    .option("--repeat-starved", "Repeat those runs of the job that got no verdict because their machine was too busy.")
    .addOption(contextOption())
    .option(
      "--keep-open",
      "Do not mark the job as ended, so that more workers can still join it. Use this only if no later job gets the same name.",
    )
    .action(async (parts: readonly string[], options: MergeOptions) => {
      session.exitCode = await performMerge(parts, options, session.terminal);
    });
  addResultOptions(command, session.terminal);
}

async function performMerge(parts: readonly string[], options: MergeOptions, terminal: Terminal): Promise<ExitCode> {
  const [first = ""] = parts;
  // With either option, this command first helps to finish the job, and only then merges it.
  const isLastStep = options.wait !== undefined || options.repeatStarved === true;
  if (isLastStep && parts.length > 1)
    throw new UsageError(
      "--wait and --repeat-starved work only with a single folder",
      "give only the folder that the workers of the job share",
    );
  parts.forEach(assertNoWorkerRejected);

  const finish = (signal: AbortSignal) => finishJob(first, options, signal, terminal);
  const stopped = isLastStep ? await interruptible(terminal, "merging the runs that exist so far", finish) : null;
  if (stopped !== null) terminal.err(stopped);

  const folders = parts.map(shardedFolderAt);
  const [folder] = folders;
  if (folder !== undefined)
    terminal.err(`the job began ${formatDuration(folder.ageMs)} ago, at ${folder.header.began}`);

  const isOneJob = parts.length === 1 && folders.every(({ header }) => isJob(header));
  const isComplete = isOneJob && folder?.openShards().length === 0;
  const summary = summaryOfFolders(folders, stopped);
  printSummary(summary, options.out ?? (isOneJob ? first : "."), terminal);
  terminal.document(summary);
  terminal.results(resultsOfSummary(summary, null));

  if (isComplete && options.keepOpen !== true) endJob(folder, terminal);
  return summary.exit_code;
}

/** Marks the job as ended, so that no worker joins it later. If the folder is read-only, the verdict still stands. */
function endJob(folder: BatchFolder, terminal: Terminal): void {
  try {
    folder.end();
  } catch (error) {
    terminal.err(`the job could not be marked as ended, so do not use its name again: ${messageOf(error)}`);
  }
}

/** Opens the folder of a job or of one shard. Throws UsageError for any other path. */
function shardedFolderAt(path: string): BatchFolder {
  if (!existsSync(headerFile(path)))
    throw new UsageError(
      `${path} is not the folder of a job or a shard: no worker has written batch.json there`,
      "see the workers' output, and check that they share this folder",
    );

  const folder = BatchFolder.at(path);
  const { shards, work } = folder.header;
  // A hunt without shards need not have a fixed set of seeds, so a summary could not show that it was killed halfway.
  // Such a folder is refused.
  if (shards === null)
    throw new UsageError(
      `${path} is a whole ${work.kind}, not a shard, so there is nothing to merge`,
      `if it was interrupted, finish it with minos ${work.kind} --resume`,
    );
  return folder;
}

/** Waits for the workers, then repeats starved runs. Returns why the job is incomplete, or null. */
async function finishJob(directory: string, options: MergeOptions, signal: AbortSignal, terminal: Terminal) {
  const onProgress = (closed: number, shards: number): void => terminal.err(`${closed} of ${shards} shards are done`);
  if (options.wait !== undefined && !existsSync(headerFile(directory)))
    terminal.err(`waiting for the first worker in ${resolve(directory)}`);
  const stopped =
    options.wait === undefined
      ? null
      : await waitForJob({ directory, limitMs: options.wait, patienceMs, signal, onProgress });

  if (options.repeatStarved !== true || signal.aborted || !existsSync(headerFile(directory))) return stopped;

  // An error while repeating is only printed, so that the job still gets its summary. The starved runs stay unknown.
  const whyStopped = await repeatStarved(directory, signal, terminal).catch(messageOf);
  if (whyStopped !== null) terminal.err(`not all starved runs were repeated: ${whyStopped}`);
  return stopped;
}

/** Makes the starved runs of a job once more. Returns why that stopped early, or null. */
async function repeatStarved(directory: string, signal: AbortSignal, terminal: Terminal): Promise<string | null> {
  const folder = BatchFolder.at(directory);
  const runs = starvedRuns(new BatchRecord(folder), { skipRepeated: true });
  if (runs.length === 0) return null;

  const session = await resumeCampaign({ results: directory }, folder.directory, terminal);
  const untilMs = performance.now() + (folder.header.time_ms ?? Infinity) - folder.ageMs;
  return repeatRuns({ ...session, untilMs }, runs, signal, terminal).finally(() => session.record.close());
}

/** Kubernetes or another engine may need this long to notice a dead machine, and to start its workers elsewhere. */
const restartMs = 20 * 60_000;
/** A run may take this many times as long as expected, and its worker records nothing meanwhile. */
const maxSlowdown = 8;

/** How long a job may show no progress before --wait gives up on its workers. */
function patienceMs(folder: BatchFolder | null): number {
  const work = folder?.header.work;
  if (work?.kind !== "campaign") return restartMs;
  const longestMs = work.cells.reduce((max, cell) => Math.max(max, estimatedRunMs(work.plans, cell, work.words)), 0);
  return restartMs + maxSlowdown * longestMs;
}
