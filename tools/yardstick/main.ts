// `npm run yardstick`: runs `deep` against published bugs and their fixes, and writes docs/yardstick.md.
import { writeFileSync } from "node:fs";
import { Command } from "commander";
import { batch } from "../../campaign/index.js";
import { exitCodes } from "../../run/index.js";
import { machineName } from "../real-rates.js";
import { readmeWithFinds, yardstickPage } from "./page.js";
import { keepResult, lackOf, noVerdict, outcomeOf, readResults } from "./results.js";
import { optionsOf, rows, type Row } from "./rows.js";

const program = new Command("npm run yardstick --")
  .description("measure the missing runs one at a time, and write docs/yardstick.md; all rows take about five hours")
  .argument("[rows...]", "names of rows, or of tables: bugs, controls, store, long, members (default: all)")
  .option("--list", "print the rows, and measure nothing")
  .option(
    "--runs <n>",
    "measure until each row has so many runs (default: 3; 10 of the store; the minutes of a long row)",
  )
  .parse();
const options = program.opts<{ list?: true; runs?: string }>();
if (!/^[1-9]\d?$/.test(options.runs ?? "1")) program.error("--runs: expected a number from 1 to 99");

const named = (arg: string): readonly Row[] => rows.filter(({ name, table }) => name === arg || table === arg);
for (const arg of program.args) if (named(arg).length === 0) program.error(`no row ${arg}; --list prints all rows`);
const chosen = new Set(program.args.length === 0 ? rows : program.args.flatMap(named));
const resultsOf = ({ name }: Row) => readResults().filter(({ row }) => row === name);
const doneOf = (row: Row): number => resultsOf(row).length;
const missingIn = (row: Row): string | null =>
  lackOf(options.runs === undefined ? row : { runs: Number(options.runs) }, resultsOf(row));

const stop = new AbortController();
process.on("SIGINT", () => stop.abort());

async function measure(row: Row): Promise<void> {
  console.error(`${row.name} lacks ${missingIn(row)}: minos run ${optionsOf(row)}`);
  const args = [...optionsOf(row).split(" "), "--results", `store/yardstick/${row.name}`];
  for await (const [, run] of batch([{ args }], { workers: 1, signal: stop.signal })) {
    if (stop.signal.aborted) return;
    const directory = run.valid !== undefined && typeof run.directory === "string" ? run.directory : undefined;
    console.error(`  ${run.summary}\n  ${directory ?? run.error?.hint ?? ""}`);
    if (directory === undefined) process.exitCode = 1;
    // A version that is not installed says nothing about its row.
    if (run.exit_code === exitCodes.usage) return void chosen.delete(row);
    const outcome = directory === undefined ? noVerdict : outcomeOf(row, directory);
    keepResult({ row: row.name, ...outcome, date: new Date().toISOString().slice(0, 10), machine: machineName() });
    writeFileSync("docs/yardstick.md", yardstickPage());
    writeFileSync("README.md", readmeWithFinds());
    console.log(JSON.stringify({ row: row.name, ...outcome }));
  }
}

/** The row with the fewest runs goes first, so that an interrupted measurement has some of each. */
const nextRow = (): Row | undefined =>
  [...chosen].filter((row) => missingIn(row) !== null).toSorted((one, other) => doneOf(one) - doneOf(other))[0];

if (options.list)
  for (const row of chosen)
    console.log(`${row.name.padEnd(20)} lacks ${(missingIn(row) ?? "nothing").padEnd(13)}  ${optionsOf(row)}`);
else if (nextRow() === undefined) console.error("these rows have all their runs; --runs N asks for more");
else for (let row = nextRow(); row !== undefined && !stop.signal.aborted; row = nextRow()) await measure(row);
