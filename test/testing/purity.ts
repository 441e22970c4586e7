// Code that a seed must repeat exactly may not ask the machine for time or chance, or depend on an order that is not
// the program's. This file searches sources for the words that would do so.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { entriesBelow } from "../../common/index.js";

const root = fileURLToPath(new URL("../..", import.meta.url));

export const forbidden: readonly (readonly [what: string, pattern: RegExp])[] = [
  ["the date", /\bDate\b/],
  ["the machine's clock", /\bperformance\b|\bhrtime\b/],
  ["chance", /Math\.random|\brandomUUID\b|\brandomBytes\b|\brandomInt\b/],
  ["timers", /\bset(?:Timeout|Interval|Immediate)\b|\bqueueMicrotask\b|\bAbortSignal\.timeout\b/],
  ["the order of an object's keys", /\bfor \((?:const|let) \w+ in\b/],
  ["the file system or the network", /from "node:(?:fs|net|http|child_process|worker_threads|os)/],
];

/** The sources below a folder of the repository, without its tests. */
export function sourcesIn(folder: string): readonly string[] {
  return entriesBelow(join(root, folder))
    .filter((entry) => entry.isFile() && entry.name.endsWith(".ts") && !entry.name.endsWith(".test.ts"))
    .map((entry) => join(entry.parentPath, entry.name).slice(root.length))
    .filter((path) => !path.includes("/testing/"))
    .sort();
}

/** Without comments and strings, so that only what runs is searched. */
function codeOf(path: string): string {
  const text = readFileSync(join(root, path), "utf8");
  return text.replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, "").replaceAll(/`(?:[^`\\]|\\.)*`/g, "``");
}

/** One line for each forbidden thing in each of these files, as in `a.ts: timers`. */
export const impuritiesOf = (files: readonly string[]): readonly string[] =>
  files.flatMap((path) =>
    forbidden.flatMap(([what, pattern]) => (pattern.test(codeOf(path)) ? [`${path}: ${what}`] : [])),
  );
