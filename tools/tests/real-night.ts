// Runs the real test files of the night side by side. Each gets a vitest of its own, so a crash loses only that file,
// and a failure is printed as soon as its file has ended.
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { relative } from "node:path";
import { filesTakingTurns, type Kind } from "./kinds.js";
import { tallyFolder, testFile } from "./parts.js";
import { runSideBySide } from "./side-by-side.js";
import { slowestFirst, sumOf, type Tally } from "./tally.js";

const progressEveryMs = 120_000;

/** Asks vitest for the files of `kinds` below `paths`, and returns their relative paths. */
function listFiles(kinds: readonly Kind[], paths: readonly string[]): readonly string[] {
  const projects = kinds.flatMap((kind) => ["--project", kind]);
  const output = execFileSync("vitest", ["list", ...paths, ...projects, "--filesOnly", "--json"], { encoding: "utf8" });
  const entries = JSON.parse(output) as readonly { readonly file: string }[];
  return entries.map(({ file }) => relative(".", file)).toSorted();
}

/** The sorts of files that tend to take longest start first, so that the night does not end with one file alone. */
function rankOf(file: string): number {
  if (filesTakingTurns.has(file)) return 0;
  if (/\.(docker|systems)\./.test(file)) return 1;
  return file.includes(".e2e.") ? 2 : 3;
}

/** Runs the files of the real `kinds` below `paths`, or all of them if `paths` is empty. */
export async function testRealKinds(kinds: readonly Kind[], paths: readonly string[]): Promise<Tally> {
  const files = listFiles(kinds, paths).toSorted((file, other) => rankOf(file) - rankOf(other));
  const running = new Set<string>();
  const tallies: Tally[] = [];
  const times: [string, number][] = [];

  const showProgress = (): void =>
    console.log(`  ${tallies.length} of ${files.length} real files; now ${[...running].join(", ")}`);
  const timer = setInterval(showProgress, progressEveryMs);

  await runSideBySide(files, filesTakingTurns, async (file) => {
    const beganMs = performance.now();
    running.add(file);
    tallies.push(await testFile(file));
    running.delete(file);
    times.push([file, Math.round(performance.now() - beganMs)]);
  });
  clearInterval(timer);

  const tally = { ...sumOf(tallies), tookMsByFile: slowestFirst(times) };
  mkdirSync(tallyFolder, { recursive: true });
  writeFileSync(`${tallyFolder}/real.json`, JSON.stringify(tally, null, 2));
  return tally;
}
