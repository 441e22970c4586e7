// How long Minos takes to judge a workload's history, relative to a register's of the same size.
// Usage: npm run bench -- workloads [--events 1000000] [--repeats 3] [--write]
import { parseArgs } from "node:util";
import { judge } from "../checker/index.js";
import type { History } from "../history/index.js";
import type { Workload } from "../workloads/index.js";
import { progress, table } from "./checker-text.js";
import { machine, quantile, writePart } from "./results.js";
import { historyOf, options, rows } from "./testing/workload-histories.js";

const { values: flags } = parseArgs({
  options: {
    events: { type: "string", default: "1000000" },
    repeats: { type: "string", default: "3" },
    write: { type: "boolean" },
  },
});

function measure({ name, checker }: Workload, events: History) {
  globalThis.gc?.();
  const beganMs = performance.now();
  const before = process.cpuUsage();
  // Only a register has damaged copies to measure its strength. They would flatter the others.
  const given = { initial: null, nodes: options.nodes, corruptions: { count: 0 }, budget: { timeMs: 600_000 } };
  const { valid, summary } = judge({ mode: "history", events, checker, ...given });
  const { user, system } = process.cpuUsage(before);
  if (valid !== true) throw new Error(`a correct ${name} is not valid: ${summary}`);
  return { wallS: (performance.now() - beganMs) / 1e3, processorS: (user + system) / 1e6 };
}

let registerSPerEvent: number | undefined;
const lines = rows.map((row) => {
  const [workload] = row;
  const history = historyOf(row, Number(flags.events));
  progress(`judging ${workload.name}`);
  const times = Array.from({ length: Number(flags.repeats) }, () => measure(workload, history));
  const median = (name: keyof (typeof times)[number]): number =>
    quantile(
      times.map((one) => one[name]),
      0.5,
    );
  const sPerEvent = median("processorS") / history.events.length;
  registerSPerEvent ??= sPerEvent;
  const figures = [median("wallS"), median("processorS"), sPerEvent / registerSPerEvent];
  return [workload.name, history.events.length.toLocaleString("en"), ...figures.map((one) => one.toFixed(2))];
});
const text = [
  "## Logs and watches",
  "",
  `Command: \`npm run bench -- workloads\`. Machine: ${machine()}.`,
  "",
  `Each workload runs with its final reads on three correct nodes, and 1 % of the load times out. The times are those of the verdict on the history in memory, as the median of ${flags.repeats}.`,
  "",
  ...table(
    ["workload", "events", "seconds", "processor seconds", "processor time for each event, relative to the register"],
    lines,
  ),
].join("\n");
console.log(text);
if (flags.write === true) await writePart("workloads", text);
