// Walks a folder of results, and finds the folders of its runs, campaigns and hunts.
import { readdirSync, type Dirent } from "node:fs";
import { basename, join } from "node:path";
import { codeOfDamage, timeOfStamp } from "../../run/index.js";

/**
 * How many levels of folders are searched. The deepest run is at `campaigns/NAME/TIME/run-0001/TIME`, five levels down.
 * One more level lets the user name a folder that contains several results folders.
 */
const maxDepth = 6;

export interface FoundFolders {
  readonly runs: readonly string[];
  /** The campaigns and the hunts. */
  readonly batches: readonly string[];
}

/** Returns paths that begin with `root`, oldest first. Links are skipped: they could count a run twice, or lead outside. */
export function findFolders(root: string): FoundFolders {
  const runs: string[] = [];
  const batches: string[] = [];

  const visit = (path: string, depth: number): void => {
    const entries = entriesOf(path);
    // An unreadable folder may hold violations, so it appears as a damaged run.
    if (entries === null) {
      runs.push(path);
      return;
    }

    const has = (...names: readonly string[]): boolean => entries.some(({ name }) => names.includes(name));
    const isNamedByTime = timeOfStamp(basename(path)) !== null;
    if (has("batch.json")) batches.push(path);
    else if (has("plan.json") || (isNamedByTime && has("verdict.json", "history.jsonl"))) {
      runs.push(path);
      // The search ends at a folder that is named by a time, as a run's is. Any other folder may just have a stray
      // plan.json, and is searched further.
      if (isNamedByTime) return;
    }

    if (depth >= maxDepth) return;
    for (const entry of entries) if (entry.isDirectory()) visit(join(path, entry.name), depth + 1);
  };
  visit(root, 0);

  return { runs: runs.toSorted(oldestFirst), batches: batches.toSorted(oldestFirst) };
}

/** The entries of a folder, or null if it is unreadable. A folder that was removed meanwhile has none. */
function entriesOf(path: string): readonly Dirent[] | null {
  try {
    return readdirSync(path, { withFileTypes: true });
  } catch (error) {
    return codeOfDamage(error) === "ENOENT" ? [] : null;
  }
}

function oldestFirst(one: string, other: string): number {
  const beganMs = (path: string): number => timeOfStamp(basename(path)) ?? 0;
  return beganMs(one) - beganMs(other) || (one < other ? -1 : 1);
}
