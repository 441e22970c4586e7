// minos clean: removes the processes, temporary folders, containers and namespaces of runs whose Minos process was killed.
// cluster/real/ownership.ts decides which runs those are. With --older, it removes old results instead.
import type { Command } from "commander";
import { oldRuns, removeDeadLinks, removeRun } from "../../campaign/index.js";
import { UsageError, parseDuration } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import { privateFolders, removeDeadTraces, type CleanReport } from "../../cluster/index.js";
import { cleanLocal, removeDeadDrafts } from "../../cluster/local/index.js";
import type { Session } from "../cli.js";
import { partsOfCommands, type CleanRequest } from "../extension.js";
import { assertResultsFolder, resultsOption } from "../options.js";
import type { Terminal } from "../terminal.js";
import { refuseOptionsBut } from "../unused-options.js";

export function registerClean(command: Command, session: Session): void {
  command
    .description(
      "Remove what killed or crashed runs have left on this machine: processes, temporary folders, containers, networks, volumes and images, and their namespaces in Kubernetes. Runs that are still going are left alone. With --older, remove old results instead.",
    )
    .option(
      "--older <age>",
      "Remove the stored runs and campaigns that are older than this, such as 7d or 12h, and nothing else.",
    )
    .option(
      "--ended <runs...>",
      "Also clean up after these runs, which were started on another machine or in a container. Minos cannot see whether such a run has ended, so it needs your word.",
    )
    .option("--keep-images", "Keep the images that Minos has built, so that the next run need not build them again.")
    .addOption(resultsOption())
    .option("--dry-run", "With --older, list what would be removed, but remove nothing.")
    .action(async (options: CleanOptions) => {
      const { terminal } = session;
      if (options.older !== undefined) {
        refuseOptionsBut(command, ["older", "results", "dry-run"], "with --older, which removes only stored results");
        return removeOld(options.older, options, terminal);
      }
      if (options.dryRun === true)
        throw new UsageError(
          "--dry-run works only together with --older",
          "for example, add --older 7d to list the runs that are older than a week",
        );

      const reports = [
        ...(await cleanExtensions(options, terminal)),
        await cleanLocal(options.ended),
        // A draft is a file or folder that a killed process was still writing under a temporary name.
        ...[...privateFolders(), options.results].map(removeDeadDrafts),
        ...(await cleanContainers(terminal, options)),
        // This comes last, because a container that holds disks leaves their traces behind when it is removed.
        removeDeadTraces(),
      ];
      const report = {
        removed: reports.flatMap(({ removed }) => removed),
        kept: reports.flatMap(({ kept }) => kept),
        failed: reports.flatMap(({ failed }) => failed),
      };

      for (const description of report.removed) terminal.out(`removed  ${description}`);
      for (const description of report.kept) terminal.out(`kept     ${description}`);
      for (const description of report.failed) terminal.err(`failed   ${description}`);
      if (report.removed.length + report.failed.length === 0) terminal.out("nothing to remove");
      terminal.document(report);
      session.exitCode = report.failed.length > 0 ? exitCodes.unknown : exitCodes.valid;
    });
}

interface CleanOptions extends CleanRequest {
  readonly older?: string;
  readonly results: string;
  readonly dryRun?: boolean;
}

/** Removes the stored runs and campaigns that are older than `age`, unless they may still be running. */
function removeOld(age: string, { results, dryRun = false }: CleanOptions, terminal: Terminal): void {
  assertResultsFolder(results);
  const { old, unfinished } = oldRuns(results, Date.now() - parseAgeMs(age));

  for (const run of old) {
    if (!dryRun) removeRun(run);
    terminal.out(`${dryRun ? "would go" : "removed "} ${run.path}  ${megabytes(run.bytes)}`);
  }
  if (!dryRun) removeDeadLinks(results);
  for (const path of unfinished) terminal.err(`kept     ${path}: it may still be running`);

  const bytes = old.reduce((sum, run) => sum + run.bytes, 0);
  terminal.out(
    `${old.length} ${old.length === 1 ? "run or campaign" : "runs and campaigns"}, ${megabytes(bytes)}${dryRun ? ", nothing was removed" : ""}`,
  );
  terminal.document({ removed: dryRun ? [] : old, would_remove: dryRun ? old : [], kept: unfinished, bytes });
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

const msPerDay = 86_400_000;

/** Parses an age into milliseconds. Unlike other durations it may be given in days. */
function parseAgeMs(text: string): number {
  const days = /^(\d+(?:\.\d+)?)d$/.exec(text)?.[1];
  return days === undefined ? parseDuration(text, "--older") : Number(days) * msPerDay;
}

async function cleanExtensions(options: CleanRequest, terminal: Terminal): Promise<readonly CleanReport[]> {
  const reports: CleanReport[] = [];
  for (const parts of partsOfCommands()) reports.push(...((await parts.clean?.(options, terminal)) ?? []));
  return reports;
}

/** Cleans up Docker. A missing engine is reported, but is not a failure. */
async function cleanContainers(
  terminal: Terminal,
  { ended, keepImages }: CleanOptions,
): Promise<readonly CleanReport[]> {
  const { cleanDocker, probeEngine } = await import("../../docker/index.js");
  if (!(await probeEngine(terminal.err)).works) {
    terminal.err("Docker is not reachable, so Minos did not look for containers to remove");
    return [];
  }
  return [await cleanDocker({ ended, keepImages })];
}
