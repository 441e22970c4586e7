// Generates a git history of the store in which one commit adds a bug. Some commits change the
// store's timing, so that no schedule behaves the same across the whole history.
import { execFileSync } from "node:child_process";
import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Patch } from "../../system/index.js";

export interface MadeHistory {
  /** The hash of each commit. The first commit changes nothing. */
  readonly hashes: readonly string[];
}

export interface HistoryOptions {
  readonly folder: string;
  readonly commits: number;
  /** Keyed by the position of the commit that adds the bug. */
  readonly patches: Readonly<Record<number, Patch>>;
  /** Positions of commits that do not build. The next commit fixes each. */
  readonly broken: readonly number[];
}

const pace = /export const tickMs = \d+;/;

export function makeHistory({ folder, commits, patches, broken }: HistoryOptions): MadeHistory {
  const git = (...args: readonly string[]): string => {
    const who = ["-c", "user.name=A. Tester", "-c", "user.email=tester@example.org", "-c", "commit.gpgsign=false"];
    return execFileSync("git", [...who, ...args], { cwd: folder, encoding: "utf8" }).trim();
  };
  const path = (file: string): string => join(folder, "system", "store", file);
  const change = (file: string, from: string | RegExp, to: string): void => {
    const text = readFileSync(path(file), "utf8");
    if (text.split(from).length !== 2) throw new Error(`${file} does not hold ${String(from)} once`);
    writeFileSync(
      path(file),
      text.replace(from, () => to),
    );
  };
  git("init", "--quiet", "--initial-branch=main");
  cpSync(resolve("system/store"), join(folder, "system/store"), {
    recursive: true,
    filter: (file) => !file.endsWith(".test.ts"),
  });
  const hashes: string[] = [];
  const brokenLine = "\nimport { nothing } from './no-such-file.js'; nothing();\n";
  for (let place = 0; place < commits; place += 1) {
    const patch = patches[place];
    if (patch !== undefined) change(patch.file, patch.find, patch.replace);
    if (place % 4 === 3) change("runtime/timing.ts", pace, `export const tickMs = ${30 + (place % 3)};`);
    if (broken.includes(place)) appendFileSync(path("core/node.ts"), brokenLine);
    if (broken.includes(place - 1) && !broken.includes(place)) change("core/node.ts", brokenLine, "\n");
    appendFileSync(path("core/index.ts"), `// Change ${place}.\n`);
    git("add", "--all");
    git("commit", "--quiet", "--message", `Change ${place}`);
    hashes.push(git("rev-parse", "HEAD"));
  }
  return { hashes };
}
