// A hunt on real nodes keeps going after a violation, and often meets the same bug again. A find is one distinct
// failure, together with all runs that ended in it. `failureKeyOf` in `../real-hunt/runner.ts` decides which failures
// are the same, and each run stores that key in its field `find`.
import { groupBy } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { allowingCode } from "../../plan/index.js";
import { quoted } from "../../run/index.js";
import { classesOf, labelOf } from "../batch/run-summary.js";
import type { SummaryRow } from "./summary.js";

/** One distinct failure. Apart from `classes` and `runs`, the fields describe its first run. */
export interface Find {
  /** The classes of the violations in all its runs, such as "stale read". */
  readonly classes: readonly string[];
  /** The numbers of the runs that ended in it, counted from 1. */
  readonly runs: readonly number[];
  readonly summary: string;
  /** The paths of the run's folder and of its report, unless its files are lost. */
  readonly directory: string | undefined;
  readonly report: string | undefined;
  /** The command that makes the run again. */
  readonly again: string | undefined;
  /** The command that shrinks the run. A known bug has none, and neither has a run whose files are lost. */
  readonly shrink: string | undefined;
}

/** The finds in the order in which they came. `options` are the command-line options that every run got. */
export function findsOf(rows: readonly SummaryRow[], options: Readonly<Record<string, string>>): readonly Find[] {
  const violated = rows.filter(({ valid }) => valid === false);
  const finds: Find[] = [];

  for (const sameRuns of groupBy(violated, (row) => row.find ?? classesOf(row).join()).values()) {
    const [first] = sameRuns;
    if (first === undefined) continue;
    const { summary = "", report, again, find, violations = [] } = first;
    const directory = typeof first["directory"] === "string" ? first["directory"] : undefined;

    const isShrinkable = directory !== undefined && sameRuns.some((row) => labelOf(row) !== "known bug");
    // `allowingCode` reads the settings under their name in a plan. On the command line they are `--set`.
    const planOptions = { ...options, settings: options["set"] };
    const shrink = isShrinkable ? allowingCode(`minos shrink ${quoted(directory)}`, planOptions) : undefined;
    // If the system's documentation allows the violation, the key of the find is the message that says so. Look up
    // where the documentation says it.
    const source = violations.find(({ documented }) => documented?.message === find)?.documented?.source;

    finds.push({
      classes: [...new Set(sameRuns.flatMap(classesOf))],
      runs: sameRuns.map(({ run }) => run),
      summary: source === undefined ? summary : `The system documents this (${source}). ${summary}`,
      directory,
      report,
      again,
      shrink,
    });
  }
  return finds;
}

/** The terminal lines of a find. */
export function findLines({ classes, runs, summary, report, again, shrink }: Find): readonly string[] {
  const lines = [
    `found    ${classes.join(", ")} in ${plural(runs.length, "run")}, first in run ${runs[0]}`,
    `  ${summary}`,
  ];
  for (const [label, text] of Object.entries({ report, again, shrink })) {
    if (text) lines.push(`  ${label.padEnd(7)}${text}`);
  }
  return lines;
}
