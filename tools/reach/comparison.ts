// Writes the measurements of one or two hunts as tables in Markdown.
import { table } from "../table.js";
import type { ProcessorTime } from "./processor-time.js";
import type { TrialCounts } from "./sequences.js";
import type { Fix } from "./table.js";

export interface Measurement {
  /** The time from the start of the command to its end. */
  readonly seconds: number;
  readonly processorTime: ProcessorTime;
  readonly trials: TrialCounts;
  /** The hits of each fix, in the order of its table. */
  readonly hits: readonly number[];
}

type Figure = readonly [name: string, valueOf: (measurement: Measurement) => number];

const totals: readonly Figure[] = [
  ["seconds", ({ seconds }) => seconds],
  ["runs", ({ trials }) => trials.runs],
  ["trials that began", ({ trials }) => trials.begun],
  ["trials without a verdict", ({ trials }) => trials.withoutVerdict],
  ["sequences", ({ trials }) => trials.sequences],
  ["sequences a minute", ({ trials, seconds }) => (60 * trials.sequences) / seconds],
  ["operations for each sequence", ({ trials }) => trials.operations / trials.sequences],
  ["processor seconds of the nodes", ({ processorTime }) => processorTime.nodes],
  ["of Minos' Node.js", ({ processorTime }) => processorTime.runner],
  ["of its proxies", ({ processorTime }) => processorTime.proxy],
  ["of its interceptors", ({ processorTime }) => processorTime.interceptor],
  ["of the rest of the machine", ({ processorTime }) => processorTime.rest],
];
const reachedFixes: Figure = ["fixes that were reached", ({ hits }) => hits.filter((count) => count > 0).length];

/** The families that had another name in commit 860e142d. */
const renamedFamilies: Readonly<Record<string, string>> = {
  absence: "stale-leaders",
  clocks: "wrong-clocks",
  connections: "broken-connections",
  damage: "damaged-files",
  elections: "interrupted-elections",
  links: "link-faults",
  partitions: "partition-shapes",
};
const presentNameOf = (family: string): string => renamedFamilies[family] ?? family;

const trialsOf = (family: string, { trials }: Measurement): number =>
  Object.entries(trials.byFamily).find(([name]) => presentNameOf(name) === family)?.[1] ?? 0;

export function comparisonOf(before: Measurement | null, now: Measurement, fixes: readonly Fix[]): string {
  const measurements = before === null ? [now] : [before, now];
  const tableOf = (title: string, figures: readonly Figure[]): string => {
    const rows = figures.map(([name, valueOf]) => {
      const cells = [name, ...measurements.map((measurement) => valueOf(measurement).toFixed(0))];
      if (before === null) return cells;

      const ratio = valueOf(now) / valueOf(before);
      return [...cells, Number.isFinite(ratio) ? ratio.toFixed(1) : "–"];
    });
    return table(before === null ? [title, "now"] : [title, "before", "now", "ratio"], rows);
  };

  const families = new Set(measurements.flatMap(({ trials }) => Object.keys(trials.byFamily).map(presentNameOf)));
  const ofFamilies = [...families]
    .toSorted()
    .map((name): Figure => [name, (measurement) => trialsOf(name, measurement)]);
  const familyTable = tableOf("trials of the family", ofFamilies);
  if (fixes.length === 0) return [tableOf("the hunt", totals), familyTable].join("\n\n");

  const ofFixes = fixes.map((fix, index): Figure => [`${fix.pr}: ${fix.situation}`, ({ hits }) => hits[index] ?? 0]);
  const ofReached = ofFixes.filter(([, hitsOf]) => measurements.some((measurement) => hitsOf(measurement) > 0));
  return [tableOf("the hunt", [...totals, reachedFixes]), familyTable, tableOf("hits of the fix", ofReached)].join(
    "\n\n",
  );
}
