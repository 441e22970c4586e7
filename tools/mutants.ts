// Measures the scoreboard: hunts each mutant from fresh seeds. Prints how soon it was found,
// by which checker, and how far it shrank.
//   npm run mutants
//   npm run mutants -- --hunts 3 --search-time 30s --only M08,M13 --parallel 1 --json
//   npm run mutants -- --write      updates system/store/mutants/scoreboard.json and bench/MUTANTS.md
//   npm run mutants -- --resume rows.jsonl --seed 1      reuses the rows of an interrupted run
// Limits: `--search-time` for "must" bugs, `--should-search-time` for "should" bugs,
// `--control-runs` for controls, and `--shrink-time`.
// Exit code 1: a hunt missed a "must" bug, or a control had a violation.
import { spawnSync } from "node:child_process";
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { parseArgs } from "node:util";
import "../extensions/install.js";
import { batch, classesOf, type HuntWork } from "../campaign/index.js";
import { shrinkSimulation } from "../extensions/simulation/shrink/shrink-simulation.js";
import { huntOf } from "../extensions/simulation/hunt/hunt.js";
import { huntPlan } from "../extensions/simulation/hunt/hunt-plan.js";
import { systemNamed, withBug } from "../plan/index.js";
import { parseDuration } from "../common/index.js";
import { mutants, type Mutant } from "../system/store/mutants/index.js";
import { machineName } from "./real-rates.js";
import {
  cellsOf,
  firstSeedOf,
  isAsExpected,
  keptRows,
  rowOf,
  scoreboardFile,
  sizeOf,
  tableHead,
  type Conditions,
  type Find,
  type Hunted,
  type KeptRow,
  type Row,
  type Scoreboard,
} from "./scoreboard.js";
import { deterministicOf } from "../extensions/simulation/index.js";

/** Enough even on a slow machine. */
const controlLimitMs = 3_600_000;

/** A hunt that keeps no record. That of a control goes on after a violation. */
async function hunt(
  load: HuntWork["load"],
  { first, count }: { readonly first: number; readonly count: number },
  { threads, limitMs, isControl }: { readonly threads: number; readonly limitMs: number; readonly isControl: boolean },
): Promise<Hunted & { readonly elapsedMs: number }> {
  const { planOf } = await huntOf({ load, first_seed: first });
  const beganMs = performance.now();
  const cpu = process.cpuUsage();
  const orders = function* () {
    for (let at = 0; at < count; at += 1) yield { plan: planOf(first + at), build: load };
  };
  const counts = { runs: 0, unknown: 0, threw: 0 };
  const violated: Find[] = [];
  for await (const [{ plan }, run] of batch(orders(), { workers: threads, signal: AbortSignal.timeout(limitMs) })) {
    counts.runs += 1;
    if (run.valid === undefined) counts.threw += 1;
    if (run.valid === "unknown") counts.unknown += 1;
    if (run.valid !== false) continue;
    const checkers = [...new Set(run.violations?.map(({ checker }) => checker))];
    violated.push({ seed: plan.seed, checkers, classes: classesOf(run), invariants: run.invariants ?? [] });
    if (!isControl) break;
  }
  const { user, system } = process.cpuUsage(cpu);
  return { ...counts, violated, processorMs: (user + system) / 1000, elapsedMs: performance.now() - beganMs };
}

async function score(mutant: Mutant, place: number, conditions: Conditions): Promise<Row> {
  const { hunts, must_limit_s, should_limit_s, control_seeds, run_s, rate_per_s, threads, seed } = conditions;
  const isControl = mutant.kind === "control";
  const limitS = mutant.kind === "must" ? must_limit_s : should_limit_s;
  const hunted: Hunted[] = [];
  for (let at = 0; at < (isControl ? 1 : hunts); at += 1) {
    const seeds = { first: firstSeedOf(seed, place, at), count: isControl ? control_seeds : Infinity };
    const load = { system: "store", settings: withBug("", mutant.id), timeLimitMs: run_s * 1000, ratePerS: rate_per_s };
    const report = await hunt(load, seeds, { threads, limitMs: isControl ? controlLimitMs : limitS * 1000, isControl });
    hunted.push(report);
    process.stderr.write(
      `${mutant.id} hunt ${at + 1}: ${report.violated.length === 0 ? "nothing" : `${report.violated.length} found`} in ${report.runs} runs, ` +
        `${(report.processorMs / 1000).toFixed(1)} core-s, ${(report.elapsedMs / 1000).toFixed(1)} s\n`,
    );
  }
  const shrunk = await shrinkFirst(
    mutant,
    hunted.flatMap(({ violated }) => violated),
    conditions,
  );
  return rowOf(mutant, hunted, shrunk);
}

async function shrinkFirst(mutant: Mutant, [find]: readonly Find[], conditions: Conditions): Promise<Row["shrunk"]> {
  const { run_s: runS, rate_per_s: ratePerS, shrink_s: shrinkS } = conditions;
  if (find === undefined || shrinkS === 0) return null;
  const system = await systemNamed("store", { settings: withBug("", mutant.id) });
  const deterministic = await deterministicOf(system);
  const plan = huntPlan(find.seed, {
    system,
    deterministic,
    settings: withBug("", mutant.id),
    timeLimitMs: runS * 1000,
    ratePerS,
  });
  let from = null as { readonly operations: number; readonly faults: number } | null;
  const began = process.cpuUsage();
  const shrunk = await shrinkSimulation({
    plan,
    system,
    limitMs: shrinkS * 1000,
    // The first progress report describes the original run.
    onProgress: ({ operations, faults }) => {
      from ??= { operations, faults };
    },
  });
  const spent = process.cpuUsage(began);
  if (shrunk === null || from === null) return null;
  return {
    from: { ...from, nodes: plan.nodes },
    to: sizeOf(shrunk.judged),
    seconds: shrunk.elapsedMs / 1000,
    core_seconds: (spent.user + spent.system) / 1e6,
  };
}

function wholeNumber(text: string | undefined, what: string, otherwise: number): number {
  if (text === undefined) return otherwise;
  if (!/^\d{1,10}$/.test(text)) throw new Error(`${what}: "${text}" is not a whole number`);
  return Number(text);
}

function secondsOf(text: string | undefined, what: string, otherwise: string): number {
  return text === "0" ? 0 : parseDuration(text ?? otherwise, what) / 1000;
}

function readOptions() {
  const text = { type: "string" } as const;
  const flag = { type: "boolean" } as const;
  return parseArgs({
    options: {
      hunts: text,
      "search-time": text,
      "should-search-time": text,
      "control-runs": text,
      "time-limit": text,
      "shrink-time": text,
      only: text,
      seed: text,
      parallel: text,
      resume: text,
      json: flag,
      write: flag,
    },
  }).values;
}

async function conditionsOf(values: ReturnType<typeof readOptions>): Promise<Conditions> {
  const threads = wholeNumber(values.parallel, "--parallel", cpus().length);
  const system = await systemNamed("store");
  return {
    seed: wholeNumber(values.seed, "--seed", Math.floor(Math.random() * 2 ** 31)),
    hunts: wholeNumber(values.hunts, "--hunts", 5),
    must_limit_s: secondsOf(values["search-time"], "--search-time", "60s"),
    should_limit_s: secondsOf(values["should-search-time"], "--should-search-time", "300s"),
    control_seeds: wholeNumber(values["control-runs"], "--control-runs", 2000),
    run_s: secondsOf(values["time-limit"], "--time-limit", "10s"),
    rate_per_s: 50,
    shrink_s: secondsOf(values["shrink-time"], "--shrink-time", "30s"),
    threads,
    build: system.buildHash ?? "unknown",
  };
}

/** Saves the scoreboard, and regenerates the docs in a new process. */
function write(board: Scoreboard): void {
  writeFileSync(scoreboardFile, `${JSON.stringify(board, null, 2)}\n`);
  for (const args of [
    ["node_modules/.bin/oxfmt", scoreboardFile],
    ["node_modules/.bin/tsx", "tools/generated-docs.ts"],
  ]) {
    const [command = "", ...rest] = args;
    const { status } = spawnSync(command, rest, { stdio: ["ignore", "ignore", "inherit"] });
    if (status !== 0) throw new Error(`${args.join(" ")} ended with ${status}`);
  }
}

async function main(): Promise<number> {
  const values = readOptions();
  const only = values.only?.split(",");
  const unknown = only?.filter((id) => !mutants.has(id)) ?? [];
  if (unknown.length > 0) throw new Error(`no mutant is called ${unknown.join(", ")}`);
  if (values.write === true && only !== undefined) throw new Error("--write keeps the whole table: leave out --only");
  const conditions = await conditionsOf(values);
  const kept =
    values.resume !== undefined && existsSync(values.resume)
      ? keptRows(readFileSync(values.resume, "utf8"), conditions)
      : new Map<string, Row>();
  if (values.resume !== undefined && values.seed === undefined)
    throw new Error("--resume needs --seed: rows of another one do not count");
  const print = (cells: readonly string[]): void => {
    if (values.json !== true) process.stdout.write(`| ${cells.join(" | ")} |\n`);
  };
  process.stderr.write(
    `seed ${conditions.seed}, ${conditions.hunts} hunts each, ${conditions.threads} threads, ${kept.size} rows from before\n`,
  );
  print(tableHead);
  print(tableHead.map(() => "---"));
  const rows: Row[] = [];
  for (const [place, mutant] of [...mutants.values()].entries()) {
    if (only !== undefined && !only.includes(mutant.id)) continue;
    const before = kept.get(mutant.id);
    const row = before ?? (await score(mutant, place, conditions));
    rows.push(row);
    print(cellsOf(row));
    const keep: KeptRow = { conditions, row };
    if (values.resume !== undefined && before === undefined) appendFileSync(values.resume, `${JSON.stringify(keep)}\n`);
  }
  const board: Scoreboard = { conditions, date: new Date().toISOString().slice(0, 10), machine: machineName(), rows };
  if (values.json === true) process.stdout.write(`${JSON.stringify(board, null, 2)}\n`);
  const wrong = rows.filter((row) => !isAsExpected(row));
  if (wrong.length > 0) process.stderr.write(`not as it is meant to be: ${wrong.map(({ id }) => id).join(", ")}\n`);
  if (values.write === true) write(board);
  return wrong.some(({ kind }) => kind !== "should") ? 1 : 0;
}

process.exitCode = await main();
