// Groups the violations of a hunt on real nodes by their signatures.
import { grouped } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { allowingCode } from "../../plan/index.js";
import { quoted } from "../../run/index.js";
import { classesOf, labelOf } from "../batch/run-summary.js";
import type { SummaryRow } from "./summary.js";

/** The finds in the order in which they came. `options` are those of every run. */
export function findsOf(rows: readonly SummaryRow[], options: Readonly<Record<string, string>>) {
  const violated = rows.filter(({ valid }) => valid === false);
  return [...grouped(violated, (row) => row.find ?? classesOf(row).join()).values()].flatMap((same) =>
    same.slice(0, 1).map(({ summary = "", directory, report, again, find, violations = [] }) => {
      const folder = typeof directory === "string" ? directory : undefined;
      const isNew = folder !== undefined && same.some((row) => labelOf(row) !== "known bug");
      const code = { ...options, settings: options["set"] };
      const shrink = isNew ? allowingCode(`minos shrink ${quoted(folder)}`, code) : undefined;
      const classes = [...new Set(same.flatMap(classesOf))];
      const { source } = violations.find((one) => one.documented?.message === find)?.documented ?? {};
      const text = source === undefined ? summary : `The system documents this (${source}). ${summary}`;
      return { classes, runs: same.map(({ run }) => run), summary: text, directory: folder, report, again, shrink };
    }),
  );
}

/** Describes a find by its first run. */
export function findLines({ classes, runs, summary, report, again, shrink }: ReturnType<typeof findsOf>[number]) {
  const more = Object.entries({ report, again, shrink }).flatMap(([name, text]) =>
    text ? `  ${name.padEnd(7)}${text}` : [],
  );
  return [
    `found    ${classes.join(", ")} in ${plural(runs.length, "run")}, first in run ${runs[0]}`,
    `  ${summary}`,
    ...more,
  ];
}
