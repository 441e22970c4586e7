// The sections of bench/YARDSTICK.md about hunts. A row appears in a table once it has a result.
import { table } from "../table.js";
import { huntRows, type HuntRow } from "./hunt-rows.js";
import type { HuntResult } from "./hunts.js";
import { buildOf, type Circumstances } from "./results.js";

type Counts = HuntResult["finds"];

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
const unknownIn = (hunts: readonly HuntResult[]): number => sum(hunts.flatMap(({ unknown }) => Object.values(unknown)));

/** `2 crash; 1 lost write`, over all these hunts. */
function counted(all: readonly Counts[]): string {
  const labels = [...new Set(all.flatMap(Object.keys))];
  return labels.map((label) => `${sum(all.map((counts) => counts[label] ?? 0))} ${label}`).join("; ") || "–";
}

/** Marks a time that was measured beside another yardstick. */
export const markOf = ({ beside = 0 }: Circumstances): string => (beside > 0 ? "†" : "");

const hasFound = ({ foundAfterS }: HuntResult): boolean => foundAfterS !== null;

/** The measured rows of a table. Only the hunts of the last build that tried a row count, since the search changes. */
function measured(which: HuntRow["table"], results: readonly HuntResult[]) {
  return huntRows.flatMap((row) => {
    const all = results.filter((hunt) => hunt.row === row.name);
    const last = all.at(-1);
    if (row.table !== which || last === undefined) return [];

    const hunts = all.filter((hunt) => buildOf(hunt) === buildOf(last));
    return { ...row, hunts, finds: hunts.filter(hasFound) };
  });
}

/** The published bugs that hunts have looked for. */
export const huntedBugs = (results: readonly HuntResult[]) => [
  ...measured("hunted", results),
  ...measured("hunted-deep", results),
];

/** Sums up the hunts for published bugs. The first hunts have a count of their own, because we repeat a hunt that misses. */
export function huntScore(results: readonly HuntResult[]): string {
  const tried = huntedBugs(results);
  const found = tried.filter(({ finds }) => finds.length > 0);
  const foundAtOnce = found.filter(({ hunts, finds }) => hunts[0] === finds[0]);

  return (
    `Hunts of five minutes without a hint found ${found.length} of ${tried.length} published bugs, ` +
    `and ${foundAtOnce.length} of them in the first hunt.`
  );
}

const tableOrNothing = (head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] =>
  rows.length === 0 ? [] : [table(head, rows)];

function ofBugs(which: HuntRow["table"], results: readonly HuntResult[]): readonly string[] {
  const rows = measured(which, results);
  const cells = rows.map(({ name, options, bug, hunts, finds }) => [
    bug?.report == null ? name : `[${name}](${bug.report})`,
    `\`${options}\``,
    `${finds.length} of ${hunts.length}`,
    finds.map((one) => `${one.foundAfterS} s${markOf(one)}`).join(", ") || "–",
    String(sum(hunts.map(({ runs }) => runs))),
    String(unknownIn(hunts)),
    String(sum(hunts.flatMap((hunt) => Object.values(hunt.finds)))),
  ]);
  const missed = rows.flatMap(({ name, bug, finds }) =>
    finds.length > 0
      ? []
      : `- ${name} was not found. ${bug?.missing ?? "We have not established what the search lacks."}`,
  );
  return [
    ...tableOrNothing(
      ["bug", "options of `minos hunt`", "found in hunts", "after", "runs", "unknown", "other finds"],
      cells,
    ),
    ...(missed.length === 0 ? [] : [missed.join("\n")]),
  ];
}

function ofSystems(results: readonly HuntResult[]): readonly string[] {
  const newest = measured("newest", results);
  const cells = [...newest, ...measured("store-hunt", results)].map(({ options, hunts }) => [
    `\`${options}\``,
    `${(sum(hunts.map(({ seconds }) => seconds)) / 60).toFixed(1)}${hunts.map(markOf).find(Boolean) ?? ""}`,
    String(sum(hunts.map(({ runs }) => runs))),
    String(sum(hunts.map(({ valid }) => valid))),
    counted(hunts.map(({ unknown }) => unknown)),
    counted(hunts.map(({ finds }) => finds)),
  ]);
  if (cells.length === 0) return [];
  const all = newest.flatMap(({ hunts }) => hunts);
  return [
    "## Hunts in the newest versions, and in our store",
    "Each system has the newest version that we could run, and the settings that promise most. " +
      `Of their ${sum(all.map(({ runs }) => runs))} runs, ${unknownIn(all)} are unknown. ` +
      "[FINDS.md](FINDS.md) describes the violations.",
    table(["options of `minos hunt`", "minutes", "runs", "valid", "unknown", "violations"], cells),
  ];
}

export function huntSections(results: readonly HuntResult[]): string {
  return [
    "## Published bugs that hunts find",
    `${huntScore(results)} That count covers this section and the next.`,
    `**We knew these bugs when we built the search, and we tuned it on them.** So they do not show how
often it finds others. Expect much less for those: of 8 bugs that the preset \`deep\` was not built for, it found only 1.`,
    `Each hunt has a fresh results folder and no hint, and lasts up to five minutes. The yardstick ends it when a run shows the
bug's symptom. Times count from the start of the command; † marks one that shared the machine with another measurement. We keep no seeds of hunts.`,
    `Each row has all hunts of its latest measurement. One or two hunts give no rate, and a bug that was found here may be missed next time.`,
    ...ofBugs("hunted", results),
    "## The bugs of `deep`, in plain hunts",
    "These hunts look for the bugs of the preset `deep` below, but are told neither that preset nor the right workload.",
    ...ofBugs("hunted-deep", results),
    "## Bugs in two libraries for Raft",
    `We have found no public report of these bugs, and we knew both when we built the search. The stale read of Apache Ratis 3.3.0 was first found by reading
its source, and not by Minos. [Our node](../test/ratis) keeps registers in Ratis, and reads them with the option \`LINEARIZABLE\`; \`sh test/ratis/install.sh\` builds it.
In jgroups-raft 1.1.4, a read at a leader that is cut off makes it acknowledge writes that no other node has. \`sh test/jgroups-raft/install.sh\` builds [that node](../test/jgroups-raft).`,
    ...ofBugs("unreported", results),
    ...ofSystems(results),
  ].join("\n\n");
}
