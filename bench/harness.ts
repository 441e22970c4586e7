// Measures what Minos itself costs, beside an earlier build, and prints Markdown: `npm run bench -- harness`.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { packageInfo } from "../common/index.js";
import { Journal } from "./harness/journal.js";
import { measureRun } from "./harness/one-run.js";
import { plainEtcd, plainStore, type PlainLoad } from "./harness/plain-load.js";
import * as rows from "./harness/rows.js";
import { flatOut, type Build, type RateRow } from "./harness/rows.js";
import { median, describeRun, tableOf } from "./harness/table.js";
import { writePart } from "./results.js";

const help = `Usage: npm run bench -- harness --before DIR [options]

Runs this build and an earlier one in turn. It needs Linux, etcd, Docker and an idle machine.

  --before DIR     a built checkout of the earlier commit
  --rows A,B       what to measure (default: all but ${rows.extraRows.join(" and ")}):
                     cpu, cpu-etcd, cpu-docker    processor time at a fixed rate
                     store, etcd, instant         operations a second
                     redis, postgresql            the same, once and without a target
                     long                         5 million operations, once
                     rare                         a rare bug, once for each seed
                     none                         only show the results so far
  --builds A,B     which builds run (default: before,now)
  --rounds N       runs of each row and build (default: 3)
  --seeds A,B      the seeds of the row rare (default: 1,2,3,4,5)
  --cap MINUTES    the time for the earlier build's long run (default: 5; 0 leaves it out)
  --results FILE   gets a line for each run. Runs that it has already are not repeated, and the
                   table shows them all (default: a new file in .cache/)
  --quick          try this script with short loads
  --write          write bench/RESULTS.md`;

const isExtra = (row: string): boolean => rows.extraRows.some((extra) => extra === row);
const { root } = packageInfo();
const { values: flags } = parseArgs({
  options: {
    before: { type: "string" },
    rows: { type: "string", default: rows.allRows.filter((row) => !isExtra(row)).join(",") },
    builds: { type: "string", default: rows.builds.join(",") },
    rounds: { type: "string", default: "3" },
    seeds: { type: "string", default: "1,2,3,4,5" },
    cap: { type: "string", default: "5" },
    results: { type: "string", default: join(root, ".cache", `harness-${Date.now()}.jsonl`) },
    quick: { type: "boolean", default: false },
    write: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

function refuse(problem: string): never {
  console.error(`${problem}\n\n${help}`);
  process.exit(2);
}

function chosen<Name extends string>(list: string, names: readonly Name[]): readonly Name[] {
  return list
    .split(",")
    .map((arg) => names.find((name) => name === arg) ?? refuse(`"${arg}" is not one of ${names.join(", ")}`));
}

const numberOf = (arg: string): number => (Number(arg) >= 0 ? Number(arg) : refuse(`"${arg}" is no number from 0`));

if (flags.help) {
  console.log(help);
  process.exit(0);
}
const isQuick = flags.quick;
if (isQuick && flags.write) refuse("a quick trial run gives no results to write");
const wanted = new Set(chosen(flags.rows, [...rows.allRows, "none"]));
const builds = flags.rows === "none" ? [] : chosen(flags.builds, rows.builds);
const rounds = numberOf(flags.rounds);
const capMs = numberOf(flags.cap) * 60_000;
const seeds = flags.seeds.split(",").map(numberOf);
const checkoutOf = (build: Build): string =>
  build === "now" ? root : resolve(flags.before ?? refuse("--before is missing"));
for (const checkout of builds.map(checkoutOf))
  if (!existsSync(join(checkout, "dist/cli/main.js"))) refuse(`${checkout} is not built`);

const journal = new Journal(resolve(flags.results), isQuick);
const interrupted = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => interrupted.abort(new Error(`ended by ${name}`)));
/** Only a run that hangs takes so long. */
const longestRunMs = 30 * 60_000;

function commitOf(build: Build): string {
  const args = ["describe", "--always", "--exclude=*", "--dirty= with changes"];
  const { status, stdout } = spawnSync("git", args, { cwd: checkoutOf(build), encoding: "utf8", timeout: 10_000 });
  return status === 0 ? stdout.trim() : "an unknown commit";
}

async function run(row: string, build: Build, turn: number, args: readonly string[], limitMs = longestRunMs) {
  if (journal.has(row, build, turn)) return;
  interrupted.signal.throwIfAborted();
  console.error(`${row} ${turn}, ${build}: minos run ${args.join(" ")}`);
  const commit = commitOf(build);
  const measured = await measureRun(checkoutOf(build), args, limitMs, interrupted.signal);
  journal.add({ row, build, turn, isQuick, commit, ...measured });
  console.error(`  ${describeRun(measured)}`);
}

async function runPlain(row: RateRow, turn: number, measure: (isQuick: boolean) => Promise<PlainLoad>) {
  if (!wanted.has(row) || !builds.includes("now") || journal.has(row, "plain", turn)) return;
  const measured = await measure(isQuick);
  interrupted.signal.throwIfAborted();
  journal.add({ row, build: "plain", turn, isQuick, ...measured });
  console.error(`${row} ${turn}, the plain load: ${Math.round(measured.operationsPerSecond)} a second`);
}

const runFlatOut = (row: RateRow, build: Build, round: number): Promise<void> =>
  run(row, build, round, flatOut(row, build, isQuick ? 1 : rows.rateLoadS));

async function runRound(round: number): Promise<void> {
  const shorter = isQuick ? ["--time-limit", "2s", "--nemesis", "none"] : [];
  for (const [row, { args }] of Object.entries(rows.processorRows))
    if (wanted.has(row)) for (const build of builds) await run(row, build, round, [...args, ...shorter]);
  for (const row of Object.keys(rows.rateRows) as RateRow[])
    if (wanted.has(row) && (round === 1 || !isExtra(row)))
      for (const build of builds) await runFlatOut(row, build, round);
  await runPlain("etcd", round, plainEtcd);
  await runPlain("instant", round, plainStore);
}

/** A run has no limit of operations, so its time limit comes from the build's rate. */
async function runLong(build: Build): Promise<void> {
  if (build === "before" && capMs === 0) return;
  await runFlatOut("instant", build, 1);
  const loadS = isQuick
    ? 3
    : rows.longOperationsOf[build] / median(journal.runs(build, "instant").map((one) => one.warmPerS));
  if (!Number.isFinite(loadS)) return console.error(`long, ${build}: left out, because the row instant has no rate`);
  await run("short", build, 1, flatOut("instant", build, rows.shortLoadS));
  await run("long", build, 1, flatOut("instant", build, loadS), build === "before" ? capMs : longestRunMs);
}

async function runRare(build: Build, seed: number): Promise<void> {
  const args = flatOut("store", build, isQuick ? 2 : rows.rareLoadS, seed);
  await run("rare", build, seed, [...args, "--mutant", rows.rareBug, "--on-violation", "end"]);
}

console.error(`results go to ${journal.path}`);
// Each round has all rows, so that a benchmark which is cut short has a figure for each.
for (let round = 1; round <= rounds; round++) await runRound(round);
if (wanted.has("long")) for (const build of builds) await runLong(build);
if (wanted.has("rare")) for (const seed of seeds) for (const build of builds) await runRare(build, seed);
const text = tableOf(journal);
console.log(text);
if (flags.write) await writePart("harness", text);
