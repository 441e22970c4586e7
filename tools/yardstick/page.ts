// The text of bench/YARDSTICK.md, and README's rows of it.
import { groupBy } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { filled } from "../filled.js";
import { table } from "../table.js";
import { huntedBugs, huntSections, markOf } from "./hunt-page.js";
import { huntRows } from "./hunt-rows.js";
import { readHunts, type HuntResult } from "./hunts.js";
import { isFind, readResults, type Result } from "./results.js";
import { controlOf, optionsOf, rows, type Row } from "./rows.js";

function verdictsOf(results: readonly Result[]): string {
  const labelOf = ({ valid, found }: Result): string =>
    valid === true ? "valid" : `${valid === false ? "violated" : "unknown"} (${found.join(", ")})`;
  return [...groupBy(results, labelOf)].map(([label, { length }]) => `${length} ${label}`).join("; ");
}

/** The runs of a row, without those of `--again`. */
const runsOf = ({ name }: Row, results: readonly Result[]): readonly Result[] =>
  results.filter(({ row, again }) => row === name && again === undefined);
const findsOf = (row: Row, results: readonly Result[]): readonly Result[] =>
  runsOf(row, results).filter((one) => isFind(row, one));

/** The runs of `--again` on the last day that it has tried a row. */
function lastChecksOf({ name }: Row, results: readonly Result[]): readonly Result[] {
  const own = results.filter(({ row, again }) => row === name && again !== undefined);
  return own.filter(({ date }) => date === own.at(-1)?.date);
}

/** An old version has several bugs, and the first ends a run. */
function describeRun(row: Row, run: Result): string {
  if (isFind(row, run)) return `found after ${run.foundAfterS} s${markOf(run)}`;
  return run.valid === false && !run.isTheBug ? `another bug (${run.found.join(", ")})` : "missed";
}

function lastCheckOf(row: Row, results: readonly Result[]): string {
  const last = lastChecksOf(row, results);
  return last[0] === undefined ? "–" : `${last.map((one) => describeRun(row, one)).join(", then ")} (${last[0].date})`;
}

/** The bugs that README shows. */
const headlines: Readonly<Record<string, string>> = {
  "etcd-20418": "a read misses an acknowledged write",
  "etcd-17529": "a slow watcher misses events",
  "etcd-13766": "members hold different data after a kill",
  "zookeeper-4643": "committed writes are lost if a follower is killed while it catches up",
  "patroni-2689": "a replaced primary takes the lead back",
};

/** README's rows about hunts, which get no hint. */
function huntedHeadlines(hunts: readonly HuntResult[]): readonly (readonly string[])[] {
  return huntRows.flatMap(({ name, options, bug }) => {
    const own = hunts.filter(({ row }) => row === name);
    if (!(name in headlines) || own.length === 0) return [];

    const times = own.flatMap((hunt) => (hunt.foundAfterS === null ? [] : `${hunt.foundAfterS} s${markOf(hunt)}`));
    const count = `found in ${times.length} of ${plural(own.length, "hunt")}`;
    const result = times.length === 0 ? count : `${count}, after ${times.join(", ")}`;
    const release = options.replaceAll(/--\S+ /g, "");
    return [[release, `[${headlines[name]}](${bug?.report})`, "a hunt", result]];
  });
}

/** README describes the current build, so it shows the last measurement of each bug, and the date of the oldest of these. */
export function readmeWithFinds(results = readResults(), hunts = readHunts()): string {
  const bugs = rows.map((row) => ({ row, runs: lastChecksOf(row, results) })).filter(({ runs }) => runs.length > 0);
  const [since = ""] = bugs.flatMap(({ runs }) => runs.map(({ date }) => date)).toSorted();
  const found = bugs.filter(({ row, runs }) => runs.some((run) => isFind(row, run))).length;

  const recentHunts = hunts.filter(({ date }) => date >= since);
  const hunted = huntedBugs(recentHunts);
  const sentences = [
    `[The yardstick](docs/yardstick.md) tries published bugs in unmodified releases. These figures were measured on or after ${since}.`,
    `Hunts of five minutes, which get no hint, found ${hunted.found} of ${hunted.tried} bugs.`,
    `We designed faults for ${bugs.length} other bugs, and runs with these faults found ${found} of them in at most two tries.`,
    "Here are some of the results:",
  ];

  const aimedHeadlines = bugs
    .filter(({ row }) => row.name in headlines)
    .map(({ row, runs }) => [
      `${row.system} ${row.version}`,
      `[${headlines[row.name]}](${row.bug?.report})`,
      "faults designed for it",
      runs.map((run) => describeRun(row, run)).join(", then "),
    ]);
  const rowsOfBugs = table(
    ["system", "bug", "searched with", "result"],
    [...huntedHeadlines(recentHunts), ...aimedHeadlines],
  );
  const footnote = rowsOfBugs.includes("†") ? "\n\n† This run shared the machine with another measurement." : "";
  return filled("README.md", { yardstick: `${sentences.join(" ")}\n\n${rowsOfBugs}${footnote}` });
}

export function yardstickPage(results = readResults(), hunts = readHunts()): string {
  const of = (row: Row): readonly Result[] => runsOf(row, results);
  const summary = (row: Row, some = of(row)): string => verdictsOf(some) || "–";
  const bugs = rows.flatMap(({ bug, ...row }) => (bug === undefined ? [] : { ...row, bug }));
  const finds = bugs.map((row) => {
    const { report, fixed, fixedSetting } = row.bug;
    const control = controlOf(row);
    const hits = findsOf(row, results);
    return [
      `[${row.name}](${report})`,
      `\`${optionsOf(row)}\``,
      `${hits.length} of ${of(row).length}`,
      hits.map(({ seed, foundAfterS }) => `${foundAfterS} s (${seed ?? "not kept"})`).join(", ") || "–",
      summary(
        row,
        of(row).filter((one) => !hits.includes(one)),
      ),
      control === undefined ? "none known" : `${fixedSetting ?? fixed}: ${summary(control)}`,
      lastCheckOf(row, results),
    ];
  });
  const counts = (which: Row["table"]): string =>
    table(
      [
        "row",
        "options of `minos run`",
        "verdicts",
        "minutes under faults",
        "confirmed faults",
        "of them at a point",
        "operations",
      ],
      rows
        .filter((row) => row.table === which)
        .map((row) => {
          const sum = (name: "underFaultsS" | "faults" | "strikes" | "operations"): number =>
            of(row).reduce((all, one) => all + one[name], 0);
          const figures = [sum("faults"), sum("strikes"), sum("operations")].map((one) => one.toLocaleString("en"));
          return [row.name, `\`${optionsOf(row)}\``, summary(row), (sum("underFaultsS") / 60).toFixed(1), ...figures];
        }),
    );
  const where = [...new Set([...results, ...hunts].map(({ date, machine }) => `${date} (${machine})`))].join(", ");
  return `# The yardstick

See which published bugs [\`minos hunt\`](../docs/hunt.md) and [\`deep\`](../docs/deep.md) find in unmodified systems, and measure that again in a clone:

\`\`\`sh
npm run yardstick -- --list
npm run yardstick -- etcd-14370
\`\`\`

Without a row, the command measures all that is missing. \`--again\` checks that this build still finds a bug of \`deep\`.
If another bug of that version ends its first run, the second goes on after violations, and its time is that of its last fault.
\`minos systems NAME\` says how to install a version.

${huntSections(hunts)}

## Published bugs that \`deep\` finds

We knew these bugs when we designed the preset, so they do not show how often it finds others. Each
run draws its own seed. Times count from the start of the load. If a system crashed or stopped
serving, we say so and do not keep the seed. We keep none of a run with damaged files either.

${table(["bug", "options of `minos run`", "found", "after (seed)", "other runs", "fixed version", "on a later build"], finds)}

A violation counts as a find only if it has the bug's symptom:

${table(
  ["bug", "symptom", "within"],
  bugs.map(({ name, bug }) => [name, bug.symptom.description, `${bug.withinS / 60} min`]),
)}

## Fixed versions

A fixed version may have other bugs. [FINDS.md](FINDS.md) describes what showed.

${counts("controls")}

## Our store under \`deep\`

${counts("store")}

## The newest versions under \`deep\`

The row etcd-3.7.4-watch above also belongs here.

${counts("long")}

## Membership changes

Each run replaces the leader, shrinks the group to one member, and injects a fault during a change.

${counts("members")}

${where === "" ? "Nothing is measured yet" : `Measured on ${where}`}. This page is made by \`npm run yardstick\`.
`;
}
