// What a part of the tests gave, and the summary of all parts.

export interface Tally {
  readonly passed: number;
  /** One entry for each failure. */
  readonly failed: readonly string[];
  /** One entry for each skipped test. */
  readonly skipped: readonly string[];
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

/** A run in which no test passed has shown nothing. */
export const isGreen = ({ passed, failed }: Tally): boolean => passed > 0 && failed.length === 0;

const countsOf = ({ passed, failed, skipped }: Tally): string =>
  `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`;

/** Names each skip and failure, then each part with its time. `.ci/run` reads the last line. */
export function summaryOf(results: readonly PartResult[], tookMs: number): string {
  const total = sumOf(results);
  const list = (title: string, names: readonly string[]): readonly string[] =>
    names.length === 0 ? [] : ["", `${title}:`, ...names.map((name) => `  ${name}`)];
  const row = (title: string, ms: number): string => `${title.padEnd(13)}${(ms / 1_000).toFixed(0).padStart(5)} s`;
  return [
    ...list("Skipped", total.skipped),
    ...list("Failed", total.failed),
    ...(total.passed + total.failed.length === 0 ? ["", "No test ran."] : []),
    "",
    ...results.map((result) => `${row(result.part, result.tookMs)}   ${countsOf(result)}`),
    row("in all", tookMs),
    countsOf(total),
  ].join("\n");
}
