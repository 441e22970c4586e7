// What a part of the tests gave, and the summary of all parts.
import { ownerOf, selects } from "./owners.js";

export interface Tally {
  readonly passed: number;
  /** One entry for each failure. The entry of a test begins with its file. */
  readonly failed: readonly string[];
  /** One entry for each skipped test. */
  readonly skipped: readonly string[];
  /** The milliseconds that the tests of each file took, the slowest first. */
  readonly tookMsByFile?: Readonly<Record<string, number>>;
}

export interface PartResult extends Tally {
  readonly part: string;
  readonly tookMs: number;
}

/** A command that only succeeds or fails counts as one test. */
export const tallyOfCheck = (name: string, isGood: boolean): Tally => ({
  passed: isGood ? 1 : 0,
  failed: isGood ? [] : [name],
  skipped: [],
});

export const sumOf = (tallies: readonly Tally[]): Tally => ({
  passed: tallies.reduce((sum, { passed }) => sum + passed, 0),
  failed: tallies.flatMap(({ failed }) => failed),
  skipped: tallies.flatMap(({ skipped }) => skipped),
});

/** Turns pairs of a file and its milliseconds into `tookMsByFile`. */
export const slowestFirst = (times: readonly (readonly [string, number])[]): Readonly<Record<string, number>> =>
  Object.fromEntries(times.toSorted(([, ms], [, otherMs]) => otherMs - ms));

/** A file or folder that was asked for and had no test to run is a failure. */
export function tallyOfPaths(paths: readonly string[], tallies: readonly Tally[]): Tally {
  const files = tallies.flatMap(({ tookMsByFile = {} }) => Object.keys(tookMsByFile));
  const idle = paths.filter((path) => !files.some((file) => selects(path, file)));
  const failed = idle.map((path) => `${path} has no test for this command; test/README.md says which runs which kind`);
  return { passed: 0, failed, skipped: [] };
}

/** A run in which no test passed has shown nothing. */
export const isGreen = ({ passed, failed }: Tally): boolean => passed > 0 && failed.length === 0;

const countsOf = ({ passed, failed, skipped }: Tally): string =>
  `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`;

/** A file with several skips gets one line. Each skip is "FILE: TEST". */
function shortened(skipped: readonly string[]): readonly string[] {
  const fileOf = (skip: string): string => skip.split(".test.ts: ")[0] ?? skip;
  return [...new Set(skipped.map(fileOf))].map((file) => {
    const [first = "", ...others] = skipped.filter((skip) => fileOf(skip) === file);
    return others.length === 0 ? first : `${first} (and ${others.length} more)`;
  });
}

/** Names the skips, and each failure under its owner, then each part with its time. `.ci/run` reads the last line. */
export function summaryOf(results: readonly PartResult[], tookMs: number): string {
  const total = sumOf(results);
  const list = (title: string, names: readonly string[]): readonly string[] =>
    names.length === 0 ? [] : ["", `${title}:`, ...names.map((name) => `  ${name}`)];
  const failuresOf = (owner: string) => total.failed.filter((failure) => ownerOf(failure) === owner);
  const owners = [...new Set(total.failed.map(ownerOf))].toSorted();
  const row = (title: string, ms: number): string => `${title.padEnd(13)}${(ms / 1_000).toFixed(0).padStart(5)} s`;
  return [
    ...list("Skipped", shortened(total.skipped)),
    ...owners.flatMap((owner) => list(`Failed in ${owner}`, failuresOf(owner))),
    ...(total.passed + total.failed.length === 0 ? ["", "No test ran."] : []),
    "",
    ...results.map((result) => `${row(result.part, result.tookMs)}   ${countsOf(result)}`),
    row("in all", tookMs),
    countsOf(total),
  ].join("\n");
}
