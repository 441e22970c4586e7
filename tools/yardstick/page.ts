// The text of bench/YARDSTICK.md, and README's sentence about it.
import { filled } from "../filled.js";
import { table } from "../table.js";
import { huntScore, huntSections, markOf } from "./hunt-page.js";
import { huntRows } from "./hunt-rows.js";
import { readHunts } from "./hunts.js";
import { isFind, readResults, type Result } from "./results.js";
import { controlOf, optionsOf, rows, type Row } from "./rows.js";

function verdictsOf(results: readonly Result[]): string {
  const labelOf = ({ valid, found }: Result): string =>
    valid === true ? "valid" : `${valid === false ? "violated" : "unknown"} (${found.join(", ")})`;
  return [...Map.groupBy(results, labelOf)].map(([label, { length }]) => `${length} ${label}`).join("; ");
}

/** The runs of a row, without those of `--again`. */
const runsOf = ({ name }: Row, results: readonly Result[]): readonly Result[] =>
  results.filter(({ row, again }) => row === name && again === undefined);

/** The runs of `--again` on the last day that it has tried a row, or else the row's first series. */
function latestRunsOf(row: Row, results: readonly Result[]): readonly Result[] {
  const repeats = results.filter((run) => run.row === row.name && run.again !== undefined);
  if (repeats.length === 0) return runsOf(row, results);
  return repeats.filter(({ date }) => date === repeats.at(-1)?.date);
}

/** An old version has several bugs, and the first ends a run. */
function describeRun(row: Row, run: Result): string {
  if (isFind(row, run)) return `found after ${run.foundAfterS} s${markOf(run)}`;
  return run.valid === false && !run.isTheBug ? `another bug (${run.found.join(", ")})` : "missed";
}

/** README counts only hunts, because a user who looks for an unknown bug cannot choose the faults that it needs. */
export function readmeWithFinds(results = readHunts()): string {
  const opening = "[The yardstick](bench/YARDSTICK.md) also tries unmodified old releases of real systems.";
  return filled("README.md", { yardstick: `${opening}\n${huntScore(results)}` });
}

/** A bug that both hunts and `deep` look for has one symptom, and so one row. */
function symptomsTable(): string {
  const cells = [...rows, ...huntRows].flatMap(({ name, bug }) =>
    bug === undefined ? [] : [{ name, symptom: bug.symptom.description }],
  );
  const distinct = cells.filter((cell) => cells.find(({ symptom }) => symptom === cell.symptom) === cell);
  return table(
    ["bug", "symptom"],
    distinct.map(({ name, symptom }) => [name, symptom]),
  );
}

export function yardstickPage(results = readResults(), hunts = readHunts()): string {
  const of = (row: Row): readonly Result[] => runsOf(row, results);
  const summary = (row: Row): string => verdictsOf(of(row)) || "–";
  const bugs = rows.flatMap(({ bug, ...row }) => (bug === undefined ? [] : { ...row, bug }));
  const finds = bugs.map((row) => {
    const { report, fixed, fixedSetting } = row.bug;
    const control = controlOf(row);
    const runs = latestRunsOf(row, results);
    return [
      `[${row.name}](${report})`,
      `\`${optionsOf(row)}\``,
      `${row.bug.withinS / 60} min`,
      runs.map((run) => describeRun(row, run)).join(", then ") || "–",
      control === undefined ? "none known" : (fixedSetting ?? fixed ?? ""),
    ];
  });
  const counts = (which: Row["table"]): string =>
    table(
      ["options of `minos run`", "verdicts", "minutes under faults", "confirmed faults", "operations"],
      rows
        .filter((row) => row.table === which)
        .map((row) => {
          const sum = (name: "underFaultsS" | "faults" | "operations"): number =>
            of(row).reduce((all, one) => all + one[name], 0);
          const figures = [sum("faults"), sum("operations")].map((count) => count.toLocaleString("en"));
          return [`\`${optionsOf(row)}\``, summary(row), (sum("underFaultsS") / 60).toFixed(1), ...figures];
        }),
    );
  const where = [...new Set([...results, ...hunts].map(({ machine }) => machine))].join("; ");
  return `# The yardstick

See which published bugs [\`minos hunt\`](../docs/hunt.md) and [\`deep\`](../docs/faults.md#crash-points) find in unmodified systems, and measure that again in a clone:

\`\`\`sh
npm run yardstick -- --list
npm run yardstick -- etcd-14370
\`\`\`

Without a row, the command measures all that is missing. \`--again\` checks that this build still finds a bug of \`deep\`.
If another bug of that version ends the first run, a second one goes on after each violation, and the table gives the time of its last fault.
\`minos systems NAME --install VERSION\` installs a version (etcd 3.4.23 is the package of Debian 12).

${huntSections(hunts)}

## Published bugs that \`deep\` finds

We knew these bugs when we designed the preset, so they do not show how often it finds others. Each
run draws its own seed. Times count from the start of the load.

${table(["bug", "options of `minos run`", "limit", "its latest runs", "fixed version"], finds)}

## Fixed versions

A fixed version may have other bugs. [FINDS.md](FINDS.md) describes what showed.

${counts("controls")}

## Our store under \`deep\`

${counts("store")}

## The newest versions under \`deep\`

${counts("long")}

## Membership changes

Each run replaces the leader, shrinks the group to one member, and injects a fault during a change.

${counts("members")}

## What counts as a find

A violation counts as a find only if it has the bug's symptom. A bug that has no row above has not been measured.

${symptomsTable()}

${where === "" ? "Nothing is measured yet" : `The machines were: ${where}`}. This page is made by \`npm run yardstick\`.
`;
}
