// The benchmark's part of bench/RESULTS.md, from the measurements so far.
import { machine, quantile } from "../results.js";
import type { Journal, RunEntry } from "./journal.js";
import type { MeasuredRun } from "./one-run.js";
import * as rows from "./rows.js";
import { builds, type Build } from "./rows.js";

/** The report alone took so long for 5 million operations, in `npm run bench -- report` before the harness was made light. */
const reportAloneS = 68.2;
const maxBytesPerOperation = 150;
const minSpeedUp = 6;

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
const hasVerdict = (run: MeasuredRun): boolean => run.verdict !== "no verdict";

/** One run in a line, for the progress. */
export const describeRun = (run: MeasuredRun): string =>
  `${verdictOf(run)}; ${shown(run.operations)} operations, ${shown(okPerS(run))} ok a second; processor: Minos ${shown(ownS(run), 1)} s, machine ${shown(run.machineS, 1)} s; ${shown(run.wallS, 1)} s, ${shown(run.afterLoadS ?? NaN, 1)} s after the load`;

/** Marks a figure that comes from runs which were not valid. */
function marked(figure: string, runs: readonly MeasuredRun[]): string {
  const others = runs.filter(({ verdict }) => verdict !== "valid");
  if (others.length === 0) return figure;
  return `${figure} (${others.length} of ${runs.length} ${[...new Set(others.map(verdictOf))].join("; ")})`;
}

/** `room` is at least 0 if the target is met. A run that was not valid may have done less work. */
function outcome(room: number, now: readonly MeasuredRun[]): string {
  if (!now.every(hasVerdict)) return "missed";
  if (Number.isNaN(room)) return "not measured";
  if (room < 0) return "missed";
  return now.every(({ verdict }) => verdict === "valid") ? "met" : "met, but not valid";
}

function compared(journal: Journal, row: string, figure: (run: MeasuredRun) => number, digits: number, unit = "") {
  const runsBefore = journal.runs("before", row);
  const runs = journal.runs("now", row);
  const before = median(runsBefore.map(figure));
  const now = median(runs.map(figure));
  const cells = [marked(shown(before, digits, unit), runsBefore), marked(shown(now, digits, unit), runs)];
  return { runs, now, ratio: now / before, cells: [...cells, shown(now / before, 2)] };
}

function processorLines(journal: Journal): readonly string[] {
  return Object.entries(rows.processorRows).map(([row, { title, share }]) => {
    const { runs, ratio, cells } = compared(journal, row, ownS, 1, " s");
    return line(`processor time of Minos: ${title}`, ...cells, `at most 1/${1 / share}`, outcome(share - ratio, runs));
  });
}

const plainRate = (journal: Journal, row: string): number =>
  median(journal.plainLoads(row).map(({ operationsPerSecond }) => operationsPerSecond));

function rateLines(journal: Journal): readonly string[] {
  return (["store", "etcd", "instant"] as const).map((row) => {
    const { runs, now, ratio, cells } = compared(journal, row, okPerS, 0);
    const plain = plainRate(journal, row);
    const [target, room] =
      row === "instant"
        ? [`at least ${shown(plain)}, the plain load on the store`, now - plain]
        : [`at least ${minSpeedUp} times`, ratio - minSpeedUp];
    return line(`operations a second: ${rows.rateRows[row].title}`, ...cells, target, outcome(room, runs));
  });
}

function longLines(journal: Journal): readonly string[] {
  const [before, now] = builds.map((build) => {
    const runs = journal.runs(build, "long");
    const long = runs.find(hasVerdict);
    const short = journal.runs(build, "short")[0];
    const count = long?.operations ?? NaN;
    const afterS = long?.afterLoadS ?? NaN;
    const bytes = ((long?.peakBytes ?? NaN) - (short?.peakBytes ?? NaN)) / count;
    const [failed] = runs.filter((run) => !hasVerdict(run));
    const time =
      failed === undefined
        ? marked(long === undefined ? "not tried" : `${shown(afterS, 1)} s for ${shown(count)}`, runs)
        : `no verdict, with ${shown(failed.operations)} operations recorded: ${failed.why}`;
    const peaks = [long, short].map((run) => shown((run?.peakBytes ?? NaN) / 1e6, 0, " MB"));
    const memory = Number.isNaN(bytes) ? "–" : `${shown(bytes)} bytes (${peaks.join(" against ")})`;
    return { runs, time, memory, bytes, scaledS: (afterS * rows.longOperations) / count };
  });
  if (before === undefined || now === undefined) return [];
  const isAgainstReport = Number.isNaN(before.scaledS);
  const ratio = now.scaledS / (isAgainstReport ? reportAloneS : before.scaledS);
  return [
    line(
      "from the end of a load of about 5 million operations to verdict and report",
      before.time,
      now.time,
      `${isAgainstReport ? "" : `${shown(ratio, 2)} for each operation; `}${shown(now.scaledS / reportAloneS, 2)} of the ${reportAloneS} s that the report alone took before`,
      "at most 1/4",
      outcome(1 / 4 - ratio, now.runs),
    ),
    line(
      "peak memory for each of these operations, above that of a short run",
      before.memory,
      now.memory,
      shown(now.bytes / before.bytes, 2),
      `at most ${maxBytesPerOperation} bytes`,
      outcome(maxBytesPerOperation - now.bytes, now.runs),
    ),
  ];
}

function notes(journal: Journal): readonly string[] {
  const plain = plainRate(journal, "etcd");
  const share = (100 * median(journal.runs("now", "etcd").map(okPerS))) / plain;
  return [
    "- The builds take turns. A figure is the median of its runs, and the long load runs once. Every run is valid unless its cell says otherwise.",
    "- Processor time counts the runner with its threads, the built-in proxy, and Minos' tools in containers with their `ss`. It leaves out nodes, Toxiproxy and the engine. Helpers are read four times a second, so their last moments are missing.",
    `- Operations a second count only \`ok\`, over ${rows.rateLoadS} s of load without faults. This build has \`--rate max\`, and the older one a rate that it cannot reach.`,
    "- Links between nodes pass proxies in both builds. On local, only the clients of the older build pass one.",
    "- The plain load is that of `npm run bench -- store`, with 50 outstanding puts and no proxies, measured between these runs.",
    ...(Number.isNaN(share)
      ? []
      : [`  On etcd it gets ${shown(plain)} a second, and this build ${shown(share)} % of that.`]),
    `- The long load uses the client that answers at once. The older build cannot read a history above 511 MiB, so it gets a tenth of the operations, and the ratio compares the time for each. The short run has ${rows.shortLoadS} s of the same load.`,
  ];
}

function detailLines(journal: Journal): readonly string[] {
  const lines = [...Object.keys(rows.processorRows), ...Object.keys(rows.rateRows)].flatMap((row) =>
    builds.flatMap((build) => {
      const runs = journal.runs(build, row);
      if (runs.length === 0) return [];
      const middle = (figure: (run: MeasuredRun) => number, digits = 0) => shown(median(runs.map(figure)), digits);
      return line(
        `\`${row}\``,
        build,
        marked(String(runs.length), runs),
        middle((run) => run.operations),
        runs.map((run) => shown(okPerS(run))).join("; "),
        middle((run) => (100 * run.fail) / run.operations),
        runs.map((run) => shown(ownS(run), 1)).join("; "),
        middle((run) => run.runnerS ?? NaN, 1),
        middle(helpersS, 1),
        middle((run) => run.machineS, 1),
      );
    }),
  );
  if (lines.length === 0) return [];
  return [
    "",
    "### The runs",
    "",
    "The last four columns are processor time. A column with one figure shows the median.",
    "",
    "| row | build | runs | operations | ok a second | % that fail | Minos s | runner s | helpers s | whole machine s |",
    "|---|---|--:|--:|--:|--:|--:|--:|--:|--:|",
    ...lines,
  ];
}

function rareLines(journal: Journal): readonly string[] {
  const runsOf = (build: Build): readonly RunEntry[] => journal.runs(build, "rare");
  const seeds = [...new Set(builds.flatMap(runsOf).map(({ turn }) => turn))].sort((one, other) => one - other);
  if (seeds.length === 0) return [];
  const isFound = (run: MeasuredRun): boolean => run.verdict === "invalid";
  const cells = (run: MeasuredRun | undefined): readonly string[] =>
    run === undefined
      ? ["not tried", "–", "–"]
      : [isFound(run) ? `found: ${run.why}` : `not found (${verdictOf(run)})`, shown(run.wallS), shown(run.operations)];
  const score = (build: Build): string =>
    `${runsOf(build).filter((run) => isFound(run) && run.wallS <= rows.rareLoadS).length} of ${runsOf(build).length}`;
  return [
    "",
    "### A rare bug",
    "",
    "With `bench/harness/rare-bug.json`, the store makes a visible stale read about once in 100,000 operations. It draws anew in each run, whatever the seed.",
    `The load is that of the row \`store\`, for at most ${rows.rareLoadS} s, and ends at the first violation. Seconds count from the command's start to its exit.`,
    `Within ${rows.rareLoadS} s, this build found it with ${score("now")} seeds, and the older one with ${score("before")}. The target is 4 of 5.`,
    "",
    "| seed | before | seconds | operations | now | seconds | operations |",
    "|--:|---|--:|--:|---|--:|--:|",
    ...seeds.map((seed) =>
      line(seed, ...builds.flatMap((build) => cells(runsOf(build).find(({ turn }) => turn === seed)))),
    ),
  ];
}

export function tableOf(journal: Journal): string {
  const commits = (build: Build): string =>
    [...new Set(journal.runs(build).map(({ commit }) => commit))].join(", ") || "not measured";
  return [
    "## The harness",
    "",
    ...(journal.isQuick ? ["**A trial run with short loads. Its figures mean nothing.**", ""] : []),
    `Command: \`npm run bench -- harness --before DIR\`. Machine: ${machine()}. Before: ${commits("before")}. Now: ${commits("now")}.`,
    "",
    "| figure | before | now | now ÷ before | target | |",
    "|---|--:|--:|--:|---|---|",
    ...processorLines(journal),
    ...rateLines(journal),
    ...longLines(journal),
    "",
    ...notes(journal),
    ...detailLines(journal),
    ...rareLines(journal),
  ].join("\n");
}
