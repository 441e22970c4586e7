// How long each consistency model of get and put takes, relative to linearizability, without the reading of a file.
// Usage: npm run bench -- consistency [--operations 1000000] [--repeats 1] [--write]
import { parseArgs } from "node:util";
import { judge, linearizable, weakerModels } from "../checker/index.js";
import { createRandom } from "../common/index.js";
import { History, type HistoryEvent } from "../history/index.js";
import { table } from "./checker-text.js";
import { machine, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: {
    operations: { type: "string", default: "1000000" },
    repeats: { type: "string", default: "1" },
    write: { type: "boolean" },
  },
});
const count = Number(flags.operations);
const clients = 10;

/** Rounds in which all clients overlap, and a final read of each key. The weaker checks gain nothing from its linearizability. */
function eventsOf(keys: number, operations: number): readonly HistoryEvent[] {
  const random = createRandom(1);
  const values = new Map<string, number>();
  const events = [] as HistoryEvent[];
  let time = 0;
  let written = 0;
  const round = (steps: readonly { key: string; isPut: boolean }[], phase: "load" | "final-read"): void => {
    const answers = steps.map(({ key, isPut }, process) => {
      if (isPut) values.set(key, ++written);
      const about = { process, key, function: isPut ? "put" : "get" };
      const value = values.get(key) ?? null;
      events.push({
        type: "invoke",
        time: ++time,
        thread: process,
        node: null,
        phase,
        input: isPut ? value : null,
        ...about,
      });
      return { ...about, output: isPut ? null : value };
    });
    for (const answer of answers) events.push({ type: "ok", time: ++time, ...answer });
  };
  const draw = () => ({ key: `k${random.integer(1, keys)}`, isPut: random.chance(0.4) });
  for (let done = 0; done < operations; done += clients) round(Array.from({ length: clients }, draw), "load");
  for (const key of values.keys()) round([{ key, isPut: false }], "final-read");
  return events;
}

/** The least processor time of each model, in milliseconds. */
function measure(events: History): readonly number[] {
  // The damaged copies that measure the strength of a linearizable history would flatter the other models.
  const given = { mode: "history", events, initial: null, corruptions: { count: 0 } } as const;
  const once = (consistency: string): number => {
    const before = process.cpuUsage();
    const { valid, summary } = judge({ ...given, consistency, checker: linearizable("register") });
    if (valid !== true) throw new Error(`a linearizable history is not ${consistency}: ${summary}`);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1e3;
  };
  const repeats = { length: Number(flags.repeats) };
  return ["linearizable", ...weakerModels].map((model) => Math.min(...Array.from(repeats, () => once(model))));
}

// The first model would otherwise pay for the compiler.
measure(History.of(eventsOf(1, 30_000)));
const columns = [1, 100].map((keys) => measure(History.of(eventsOf(keys, count))));
const rows = ["linearizable", ...weakerModels].map((model, at) => [
  model,
  ...columns.map((times) => `${times[at]?.toFixed(0)} ms, ${((times[at] ?? 0) / (times[0] ?? 1)).toFixed(2)} ×`),
]);
const text = [
  "## Consistency models",
  "",
  `Command: \`npm run bench -- consistency\`. Machine: ${machine()}.`,
  "",
  `The processor time for ${count} gets and puts of ${clients} clients, in memory, and its ratio to that of linearizability.`,
  "",
  ...table(["model", "1 key", "100 keys"], rows),
].join("\n");
console.log(text);
if (flags.write === true) await writePart("consistency", text);
