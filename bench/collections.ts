// How long `minos check` takes for sets, counters and queues with time-outs, relative to a register.
// Usage: npm run bench -- collections [--operations 1000000] [--only set,queue] [--write]
import { spawnSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Verdict } from "../checker/index.js";
import { packageInfo, createRandom, type Random } from "../common/index.js";
import { jsonToEdn, type JsonValue, type Operation } from "../history/index.js";
import { table } from "./checker-text.js";
import { machine, writePart } from "./results.js";

const { values } = parseArgs({
  options: { operations: { type: "string", default: "1000000" }, only: { type: "string" }, write: { type: "boolean" } },
});
const count = Number(values.operations);
/** An operation overlaps up to so many others on each side. */
const spread = 4;
const unknownShare = 0.05;

/** The next operation of a correct object. `effect` changes the object. */
type Draw = (
  index: number,
  random: Random,
) => readonly [name: string, input: JsonValue, output: JsonValue, effect?: () => unknown];

/** Each write has a new value, which is the easiest kind of register. */
function register(): Draw {
  let value: number | null = null;
  return (index, random) => {
    if (random.chance(0.5)) return ["read", null, value];
    const write = (): void => {
      value = index;
    };
    return ["write", index, null, write];
  };
}

function set(): Draw {
  const held: number[] = [];
  const every = Math.floor(count / 10);
  return (index) =>
    (index + 1) % every === 0 ? ["read", null, [...held]] : ["add", index, null, () => held.push(index)];
}

function counter(...amounts: readonly number[]): Draw {
  let total = 0;
  return (_, random) => {
    const amount = random.pick(amounts);
    if (random.chance(0.5)) return ["read", null, total];
    const add = (): void => {
      total += amount;
    };
    return ["add", amount, null, add];
  };
}

function queue(isOrdered: boolean): Draw {
  const line: number[] = [];
  return (index, random) => {
    if (random.chance(0.5)) return ["enqueue", index, null, () => line.push(index)];
    const place = isOrdered ? 0 : random.integer(0, Math.max(0, line.length - 1));
    return ["dequeue", null, line[place] ?? null, () => line.splice(place, 1)];
  };
}

const rows: readonly (readonly [name: string, model: string, draw: Draw])[] = [
  ["register", "cas-register", register()],
  ["set", "set", set()],
  ["counter", "counter", counter(1)],
  ["counter of 1 to 5", "counter", counter(1, 2, 3, 4, 5)],
  ["counter of -3 to 4", "counter", counter(-3, -2, -1, 1, 2, 3, 4)],
  ["queue", "queue", queue(true)],
  ["unordered queue", "unordered-queue", queue(false)],
];

type Drawn = Pick<Operation, "function" | "input" | "output" | "outcome" | "callNs" | "returnNs">;

/** Half of the operations that time out take effect. A read of a set never times out. */
function historyOf(draw: Draw): readonly Drawn[] {
  const random = createRandom(1, "collections");
  return Array.from({ length: count }, (_, index) => {
    const [name, input, output, effect] = draw(index, random);
    const outcome = random.chance(unknownShare) && !Array.isArray(output) ? "info" : "ok";
    if (outcome === "ok" || random.chance(0.5)) effect?.();
    const callNs = index - random.integer(0, spread);
    const returnNs = index + random.integer(0, spread);
    return { function: name, input, output, outcome, callNs, returnNs };
  });
}

/** Writes Jepsen's history.edn. As in Jepsen, a process goes on until its first time-out. */
function write(operations: readonly Drawn[], path: string): void {
  const events = operations.flatMap((one) => [
    { one, isCall: true, at: one.callNs },
    { one, isCall: false, at: (one.returnNs ?? one.callNs) + 0.5 },
  ]);
  events.sort((one, other) => one.at - other.at);
  const idle = [] as number[];
  const busy = new Map<Drawn, number>();
  const file = openSync(path, "w");
  let text = "";
  let processes = 0;
  for (const { one, isCall } of events) {
    const process = busy.get(one) ?? idle.pop() ?? processes++;
    if (isCall) busy.set(one, process);
    else if (busy.delete(one) && one.outcome === "ok") idle.push(process);
    const value = jsonToEdn(isCall || one.outcome !== "ok" ? one.input : (one.output ?? one.input));
    text += `{:type :${isCall ? "invoke" : one.outcome}, :process ${process}, :f :${one.function}, :value ${value}}\n`;
    if (text.length < 2 ** 20) continue;
    writeSync(file, text);
    text = "";
  }
  writeSync(file, text);
  closeSync(file);
}

const tellTime = `data:text/javascript,process.on("exit",()=>console.error("used",process.cpuUsage().user+process.cpuUsage().system))`;

function measure(path: string, model: string): { readonly seconds: number; readonly verdict: string } {
  const main = join(packageInfo().root, "dist/cli/main.js");
  const args = ["--import", tellTime, main, "check", path, "--model", model, "--checker-time", "10m", "--json"];
  const { stdout, stderr } = spawnSync(process.execPath, args, {
    encoding: "utf8",
    maxBuffer: 2 ** 28,
    timeout: 900_000,
  });
  const [result] = (JSON.parse(stdout) as { results: readonly (Partial<Verdict> & { error: string | null })[] })
    .results;
  if (result?.valid !== true) throw new Error(`a correct ${model} is not valid: ${result?.error ?? result?.summary}`);
  const isWhole = result.checkers?.every(({ proved }) => proved === undefined) === true;
  const used = [...stderr.matchAll(/^used (\d+)$/gm)].reduce((max, [, time]) => Math.max(max, Number(time)), 0);
  return { seconds: used / 1e6, verdict: isWhole ? "linearizable" : "within its bounds" };
}

const folder = mkdtempSync(join(tmpdir(), "minos-bench-"));
const lines: string[][] = [];
try {
  let registerSeconds: number | null = null;
  for (const [name, model, draw] of rows) {
    if (registerSeconds !== null && values.only?.split(",").includes(name) === false) continue;
    const path = join(folder, "history.edn");
    write(historyOf(draw), path);
    const { seconds, verdict } = measure(path, model);
    registerSeconds ??= seconds;
    lines.push([name, seconds.toFixed(1), (seconds / registerSeconds).toFixed(2), verdict]);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
const text = [
  "## Sets, counters and queues",
  "",
  `Command: \`npm run bench -- collections\`. Machine: ${machine()}.`,
  "",
  `Each history is a file in EDN with ${count.toLocaleString("en")} operations, of which 5 % time out. The set has ten reads. Half of the other histories' operations are reads or dequeues.`,
  "",
  ...table(["history", "processor seconds of `minos check`", "relative to the register", "proved"], lines),
].join("\n");
console.log(text);
if (values.write === true) await writePart("collections", text);
