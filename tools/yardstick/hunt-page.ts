// The sections of bench/YARDSTICK.md about hunts. A row appears in a table once it has a result.
import { table } from "../table.js";
import { huntRows, type HuntRow } from "./hunt-rows.js";
import type { HuntResult } from "./hunts.js";
import type { Circumstances } from "./results.js";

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

/** The measured rows of a table, each with its hunts. */
function measured(which: HuntRow["table"], results: readonly HuntResult[]) {
  return huntRows.flatMap((row) => {
    const hunts = results.filter((one) => one.row === row.name);
    const finds = hunts.filter(({ foundAfterS }) => foundAfterS !== null);
    return row.table === which && hunts.length > 0 ? { ...row, hunts, finds } : [];
  });
}

/** How many published bugs hunts have looked for, and how many they have found. */
export function huntedBugs(results: readonly HuntResult[]): { readonly tried: number; readonly found: number } {
  const rows = measured("hunted", results);
  return { tried: rows.length, found: rows.filter(({ finds }) => finds.length > 0).length };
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
    counted(hunts.map((one) => one.finds)),
  ]);
  const missed = rows.flatMap(({ name, bug, finds }) =>
    finds.length > 0
      ? []
      : `- ${name} was not found. ${bug?.missing ?? "We have not established what the search lacks."}`,
  );
  const symptoms = huntRows.flatMap(({ name, table: own, bug }) =>
    own === which && bug !== undefined ? [[name, bug.symptom.description]] : [],
  );
  return [
    ...tableOrNothing(
      ["bug", "options of `minos hunt`", "found in hunts", "after", "runs", "unknown", "other finds"],
      cells,
    ),
    ...(missed.length === 0 ? [] : [missed.join("\n")]),
    table(["bug", "the symptom that counts as a find"], symptoms),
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
      "A system that was hunted twice has the sums of both. [FINDS.md](FINDS.md) describes the violations.",
    table(["options of `minos hunt`", "minutes", "runs", "valid", "unknown", "violations"], cells),
  ];
}

const machinesOf = (results: readonly HuntResult[]): string =>
  [...new Set(results.map(({ machine }) => machine))].join("; ") || "no machine yet";

export function huntSections(results: readonly HuntResult[]): string {
  return [
    "## Published bugs that hunts find",
    `We knew these bugs when we built the search, so they do not show how often it finds others. The earlier \`deep\` found 11 of the 11 bugs
that it was built for, but only 1 of 8 of these, for which it was not built (etcd-19179).`,
    `Each hunt has a fresh results folder and no hint, and lasts up to five minutes. The yardstick ends it when a run shows the
bug's symptom. Times count from the start of the command; † marks one that shared the machine with another measurement. We keep no seeds of hunts.`,
    `The tables have only hunts that consist of trials, and a row without such a hunt is absent. They ran on ${machinesOf(results)}.
The rows of the published bugs that were found are from one series on an idle machine, with bursts and with clusters side by side. Two things changed after it.
Hunts for etcd-20418 had taken 26 s and 215 s, missed it once, and were broken off once, so we changed the family \`stale-leaders\` and made five new ones.
And the symptom of zookeeper-4925 had overlooked a gap of a whole epoch, so we widened it and judged the same two hunts again.
A second series repeated some rows. It missed etcd-17529 twice, because a watcher that shared the rate with three other workloads hardly fell behind.
We then changed the family \`slow-readers\`, and the next hunt found it.
A third series repeated each published bug that had been found. Its first twelve hunts shared the machine with compilers and unit tests at a low priority.
Two of them missed, etcd-19179 and patroni-2689, and a second hunt on the idle machine found each.
A fourth series repeated the other ten on an idle machine. It missed etcd-15247 twice, because a leader's hanging sync and a workload with leases had met only once.
We then changed the family \`stalled-leaders\`.
A fifth series repeated all fifteen on commit \`2650ccbf\` and an idle machine, after hunts had gained failed reads, held threads and late messages.
Its first hunts missed zookeeper-4925 and zookeeper-4643, and found etcd-17780 only after the budget, so these three got a second one. That missed etcd-17780.
We changed the fault \`kill-after\`, missed it once more, broke a further hunt off, and made the run behind a frequent failure longer.
A sixth series then repeated all fifteen on commit \`78972fbb\` and an idle machine, and found each. zookeeper-4925, patroni-2787 and etcd-19179 needed a second hunt.
Most other rows, and the two misses in Ratis, are from earlier builds.
An earlier search gave each run one workload. On two faster cores, it found etcd-20418 in 4 of 4 hunts (83 to 239 s), zookeeper-4925 in 3 of 4,
etcd-19179 and etcd-15247 in 1 of 2 each, etcd-20221 in 2 of 2, and the bug of Ratis in 3 of 3. It tried fewer kinds of faults, and each of them far more often. This page in commit \`1d479ee6\` has its other results.`,
    ...ofBugs("hunted", results),
    "## The bugs of `deep`, in plain hunts",
    "Nobody should have to know the preset `deep`, or the right workload, to find these bugs. A bug without a result here has not been hunted yet.",
    ...ofBugs("hunted-deep", results),
    "## Bugs in two libraries for Raft",
    `We have found no public report of these bugs, and we knew both when we built the search. The stale read of Apache Ratis 3.3.0 was first found by reading
its source, and not by Minos. [Our node](../test/ratis) keeps registers in Ratis, and reads them with the option \`LINEARIZABLE\`; \`sh test/ratis/install.sh\` builds it.
In jgroups-raft 1.1.4, a read at a leader that is cut off makes it acknowledge writes that no other node has. \`sh test/jgroups-raft/install.sh\` builds [that node](../test/jgroups-raft).`,
    ...ofBugs("unreported", results),
    ...ofSystems(results),
  ].join("\n\n");
}
