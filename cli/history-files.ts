// Finds the files for `minos check` in a run's directory, or in a folder of runs and histories.
import { readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../run/index.js";
import { holdsCobraLogs } from "../history/index.js";

/** These files of a run hold the same history. The first one that exists is used, packed or not. */
const records = ["history.jsonl", "history.edn", "history.txt", "jepsen.log"] as const;
const endings = [".jsonl", ".edn", ".log", ".txt", ".bincode"] as const;
const maxDepth = 8;
const maxFiles = 10_000;

/** Lists each history once, sorted by name within a folder. Throws UsageError if one has none. */
export function historyFiles(paths: readonly string[]): readonly string[] {
  const found = new Map<string, string>();
  for (const path of paths) {
    const own = isDirectory(path) ? filesIn(path, 0) : [path];
    if (own.length === 0)
      throw new UsageError(`${path} holds no history`, `looked for ${records.join(", ")} and *${endings.join(", *")}`);
    for (const file of own) {
      const key = identity(file);
      if (!found.has(key)) found.set(key, file);
    }
    if (found.size > maxFiles) throw new UsageError(`more than ${maxFiles} histories`, "name fewer folders");
  }
  return [...found.values()];
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Resolves links such as store/latest. A missing file is reported later. */
function identity(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

function filesIn(folder: string, depth: number): readonly string[] {
  const names = readdirSync(folder).sort();
  const record = records.flatMap((name) => [name, `${name}.gz`]).find((name) => names.includes(name));
  if (record !== undefined) return [join(folder, record)];
  if (holdsCobraLogs(folder)) return [folder];
  return names.flatMap((name) => {
    const path = join(folder, name);
    if (isDirectory(path)) return depth < maxDepth ? filesIn(path, depth + 1) : [];
    return endings.some((ending) => name.replace(/\.gz$/, "").endsWith(ending)) ? [path] : [];
  });
}
