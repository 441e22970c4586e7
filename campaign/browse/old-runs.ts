// Finds the old runs, campaigns and hunts that `minos clean --older` removes.
// One that has no verdict or summary yet may still be under way, and is kept. So is one that was resumed since.
import { existsSync, lstatSync, readdirSync, statSync, unlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { removeFolderOfRuns } from "../../cluster/index.js";
import { BatchFolder, beganMsOf } from "../record/folder.js";
import { DamagedFile, foldersIn, orDamage } from "../../run/index.js";
import { repeatsFolderIn } from "../repro/trials/journal.js";

export interface OldRun {
  readonly path: string;
  readonly startedMs: number;
  readonly bytes: number;
}

/**
 * Lists the runs, campaigns and hunts that began before the Unix time `beforeMs`. `old` has those that have ended,
 * oldest first, and `unfinished` has the paths of the others.
 */
export function oldRuns(resultsFolder: string, beforeMs: number) {
  const old: OldRun[] = [];
  const unfinished: string[] = [];

  /** Sorts the old subfolders of `folder` into the two lists. */
  const visit = (folder: string, hasEnded: (path: string) => boolean): void => {
    for (const name of foldersIn(folder)) {
      const path = join(folder, name);
      const startedMs = beganMsOf(path);
      if (startedMs === null || startedMs >= beforeMs) continue;
      if (hasEnded(path)) old.push({ path, startedMs, bytes: bytesOf(path) });
      else unfinished.push(path);
    }
  };

  const root = resolve(resultsFolder);
  for (const name of foldersIn(root))
    if (name !== "campaigns") visit(join(root, name), name === "hunts" ? hasBatchEnded : hasRunEnded);
  const campaigns = join(root, "campaigns");
  for (const name of foldersIn(campaigns)) visit(join(campaigns, name), hasBatchEnded);
  const repeats = repeatsFolderIn(root);
  for (const name of foldersIn(repeats)) visit(join(repeats, name), hasRunEnded);
  return { old: old.toSorted((one, other) => one.startedMs - other.startedMs), unfinished };
}

const hasRunEnded = (path: string): boolean => existsSync(join(path, "verdict.json"));

/** A resumed campaign or hunt still has the summary of its earlier session, which is then older than its records. */
function hasBatchEnded(path: string): boolean {
  const summary = statSync(join(path, "summary.json"), { throwIfNoEntry: false });
  if (summary === undefined) return false;

  // A batch with damaged files cannot be resumed.
  const growth = orDamage(() => BatchFolder.at(path).growth());
  return growth instanceof DamagedFile || growth.changedMs <= summary.mtimeMs;
}

export function removeRun({ path }: OldRun): void {
  removeFolderOfRuns(path);
}

/** Removes `latest` links whose targets are gone. */
export function removeDeadLinks(resultsFolder: string): void {
  const ofBatches = [join(resultsFolder, "campaigns"), join(resultsFolder, "hunts")];
  for (const folder of [resultsFolder, repeatsFolderIn(resultsFolder), ...ofBatches]) {
    const link = join(resolve(folder), "latest");
    if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true && !existsSync(link)) unlinkSync(link);
  }
}

function bytesOf(path: string): number {
  const status = lstatSync(path);
  if (!status.isDirectory()) return status.size;
  return readdirSync(path).reduce((sum, name) => sum + bytesOf(join(path, name)), 0);
}
