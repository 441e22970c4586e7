// The benchmark's part of bench/RESULTS.md, from the measurements so far.
import { machine, quantile } from "../results.js";
import type { Journal } from "./journal.js";
import type { MeasuredRun } from "./one-run.js";
import * as rows from "./rows.js";

/** A missing figure is NaN. With an even count, the median is the mean of the middle two. */
export function median(values: readonly number[]): number {
  const known = values.filter(Number.isFinite);
  const negated = known.map((value) => -value);
  return (quantile(known, 0.5) - quantile(negated, 0.5)) / 2;
}

const shown = (value: number, digits = 0, unit = ""): string =>
  Number.isFinite(value)
    ? value.toLocaleString("en-US", { minimumFractionDigits: digits, maximumFractionDigits: digits }) + unit
    : "–";
const line = (...cells: readonly (string | number)[]): string => `| ${cells.join(" | ")} |`;
const verdictOf = ({ verdict, why }: MeasuredRun): string => (why === null ? verdict : `${verdict}: ${why}`);
const helpersS = (run: MeasuredRun): number => Object.values(run.helpersS).reduce((all, one) => all + one, 0);
const ownS = (run: MeasuredRun): number => (run.runnerS ?? NaN) + helpersS(run);
const okPerS = (run: MeasuredRun): number => run.ok / run.loadS;

/** One run in a line, for the progress. */
export const describeRun = (run: MeasuredRun): string =>
  `${verdictOf(run)}; ${shown(run.operations)} operations, ${shown(okPerS(run))} ok a second; processor: Minos ${shown(ownS(run), 1)} s, machine ${shown(run.machineS, 1)} s; ${shown(run.wallS, 1)} s, ${shown(run.afterLoadS ?? NaN, 1)} s after the load`;

/** Marks a figure that comes from runs which were not valid. */
function marked(figure: string, runs: readonly MeasuredRun[]): string {
  const others = runs.filter(({ verdict }) => verdict !== "valid");
  if (others.length === 0) return figure;
  return `${figure} (${others.length} of ${runs.length} ${[...new Set(others.map(verdictOf))].join("; ")})`;
}

function runLines(journal: Journal): readonly string[] {
  const lines = Object.entries({ ...rows.processorRows, ...rows.rateRows }).flatMap(([row, { title }]) => {
    const runs = journal.runs(row);
    if (runs.length === 0) return [];

    const middle = (figure: (run: MeasuredRun) => number, digits = 0) => shown(median(runs.map(figure)), digits);
    const plainRate = median(journal.plainLoads(row).map(({ operationsPerSecond }) => operationsPerSecond));
    return line(
      row in rows.rateRows ? `${title}, flat out` : title,
      marked(String(runs.length), runs),
      middle((run) => run.operations),
      middle(okPerS),
      shown(plainRate),
      middle(ownS, 1),
      middle((run) => run.machineS, 1),
    );
  });

  return [
    "| load | runs | operations | ok a second | with a plain load | processor s of Minos | of the machine |",
    "|---|--:|--:|--:|--:|--:|--:|",
    ...lines,
    "",
    "- A figure is the median of its runs. Every run is valid unless its row says otherwise.",
    "- The processor time of Minos counts the runner with its threads, the built-in proxy, and Minos' tools in containers. It leaves out nodes, Toxiproxy and the engine.",
    `- Flat out means \`--rate max\` for ${rows.rateLoadS} s without faults. The plain load is that of \`npm run bench -- store\`, with 50 outstanding puts and no proxies.`,
  ];
}

function longLines(journal: Journal): readonly string[] {
  const [long] = journal.runs("long");
  const [short] = journal.runs("short");
  if (long === undefined || short === undefined) return [];

  const extraBytes = (long.peakBytes ?? NaN) - (short.peakBytes ?? NaN);
  return [
    "",
    `One run of ${shown(long.operations)} operations (${verdictOf(long)}) had its verdict and report ${shown(long.afterLoadS ?? NaN, 1)} s after its load.`,
    `For each operation, it took ${shown(extraBytes / long.operations)} bytes more memory than a run of ${rows.shortLoadS} s.`,
  ];
}

function rareLines(journal: Journal): readonly string[] {
  const runs = journal.runs("rare");
  if (runs.length === 0) return [];

  const finds = runs.filter(({ verdict }) => verdict === "invalid");
  const times = finds.map(({ wallS }) => shown(wallS, 0, " s")).join(", ");
  return [
    "",
    "With `bench/harness/rare-bug.json`, the store makes a visible stale read about once in 100,000 operations.",
    `Within ${rows.rareLoadS} s of load, ${finds.length} of ${runs.length} runs found it${times === "" ? "" : `, after ${times}`}.`,
  ];
}

export function tableOf(journal: Journal): string {
  return [
    "## The harness",
    "",
    ...(journal.isQuick ? ["**A trial run with short loads. Its figures mean nothing.**", ""] : []),
    `Command: \`npm run bench -- harness\`. Machine: ${machine()}.`,
    "",
    ...runLines(journal),
    ...longLines(journal),
    ...rareLines(journal),
  ].join("\n");
}
