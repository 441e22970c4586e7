// Measures what Minos itself costs, and prints Markdown: `npm run bench -- harness`.
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { packageInfo } from "../common/index.js";
import { Journal } from "./harness/journal.js";
import { measureRun } from "./harness/one-run.js";
import { plainEtcd, plainStore, type PlainLoad } from "./harness/plain-load.js";
import * as rows from "./harness/rows.js";
import { flatOut, type RateRow } from "./harness/rows.js";
import { median, describeRun, tableOf } from "./harness/table.js";
import { writePart } from "./results.js";

const help = `Usage: npm run bench -- harness [options]

It needs Linux, etcd, Docker and an idle machine.

  --rows A,B       what to measure (default: all but ${rows.extraRows.join(" and ")}):
                     cpu, cpu-etcd, cpu-docker    processor time at a fixed rate
                     store, etcd, instant         operations a second
                     redis, postgresql            the same, only once
                     long                         5 million operations, once
                     rare                         a rare bug, once for each seed
                     none                         only show the results so far
  --rounds N       runs of each row (default: 3)
  --seeds A,B      the seeds of the row rare (default: 1,2,3,4,5)
  --results FILE   gets a line for each run. Runs that it has already are not repeated, and the
                   table shows them all (default: a new file in .cache/)
  --quick          try this script with short loads
  --write          write bench/RESULTS.md`;

const isExtra = (row: string): boolean => rows.extraRows.some((extra) => extra === row);
const { root } = packageInfo();
const { values: flags } = parseArgs({
  options: {
    rows: { type: "string", default: rows.allRows.filter((row) => !isExtra(row)).join(",") },
    rounds: { type: "string", default: "3" },
    seeds: { type: "string", default: "1,2,3,4,5" },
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
const rounds = numberOf(flags.rounds);
const seeds = flags.seeds.split(",").map(numberOf);

const journal = new Journal(resolve(flags.results), isQuick);
const interrupted = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => interrupted.abort(new Error(`ended by ${name}`)));
/** Only a run that hangs takes so long. */
const longestRunMs = 30 * 60_000;

async function run(row: string, turn: number, args: readonly string[]): Promise<void> {
  if (journal.has(row, "run", turn)) return;
  interrupted.signal.throwIfAborted();
  console.error(`${row} ${turn}: minos run ${args.join(" ")}`);
  const measured = await measureRun(root, args, longestRunMs, interrupted.signal);
  journal.add({ row, kind: "run", turn, isQuick, ...measured });
  console.error(`  ${describeRun(measured)}`);
}

async function runPlain(row: RateRow, turn: number, measure: (isQuick: boolean) => Promise<PlainLoad>) {
  if (!wanted.has(row) || journal.has(row, "plain", turn)) return;
  const measured = await measure(isQuick);
  interrupted.signal.throwIfAborted();
  journal.add({ row, kind: "plain", turn, isQuick, ...measured });
  console.error(`${row} ${turn}, the plain load: ${Math.round(measured.operationsPerSecond)} a second`);
}

const runFlatOut = (row: RateRow, round: number): Promise<void> =>
  run(row, round, flatOut(row, isQuick ? 1 : rows.rateLoadS));

async function runRound(round: number): Promise<void> {
  const shorter = isQuick ? ["--time-limit", "2s", "--nemesis", "none"] : [];
  for (const [row, { args }] of Object.entries(rows.processorRows))
    if (wanted.has(row)) await run(row, round, [...args, ...shorter]);
  for (const row of Object.keys(rows.rateRows) as RateRow[])
    if (wanted.has(row) && (round === 1 || !isExtra(row))) await runFlatOut(row, round);
  await runPlain("etcd", round, plainEtcd);
  await runPlain("store", round, plainStore);
}

/** A run has no limit of operations, so its time limit comes from the measured rate. */
async function runLong(): Promise<void> {
  await runFlatOut("instant", 1);
  const loadS = isQuick ? 3 : rows.longOperations / median(journal.runs("instant").map(({ warmPerS }) => warmPerS));
  if (!Number.isFinite(loadS)) return console.error("long: left out, because the row instant has no rate");
  await run("short", 1, flatOut("instant", rows.shortLoadS));
  await run("long", 1, flatOut("instant", loadS));
}

async function runRare(seed: number): Promise<void> {
  const args = flatOut("store", isQuick ? 2 : rows.rareLoadS, seed);
  await run("rare", seed, [...args, "--mutant", rows.rareBug, "--on-violation", "end"]);
}

console.error(`results go to ${journal.path}`);
// Each round has all rows, so that a benchmark which is cut short has a figure for each.
for (let round = 1; round <= rounds; round++) await runRound(round);
if (wanted.has("long")) await runLong();
if (wanted.has("rare")) for (const seed of seeds) await runRare(seed);
const text = tableOf(journal);
console.log(text);
if (flags.write) await writePart("harness", text);
