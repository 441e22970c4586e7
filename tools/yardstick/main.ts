// `npm run yardstick`: measures which published bugs hunts and `deep` find, and writes bench/YARDSTICK.md.
import { Command } from "commander";
import "../../extensions/install.js";
import { batch } from "../../campaign/index.js";
import { exitCodes, writeText } from "../../run/index.js";
import { inCompany } from "./company.js";
import { huntOptionsOf, huntRows, type HuntRow } from "./hunt-rows.js";
import { keepHunt, performHunt, readHunts } from "./hunts.js";
import { readmeWithFinds, yardstickPage } from "./page.js";
import { isFind, keepResult, lackOf, noVerdict, outcomeOf, readResults, type Outcome } from "./results.js";
import { goingOn, optionsOf, rows, type Row } from "./rows.js";

const allRows: readonly (Row | HuntRow)[] = [...huntRows, ...rows];
const program = new Command("npm run yardstick --")
  .description(
    "measure what is missing, one at a time, and write bench/YARDSTICK.md; several of these commands may run at once",
  )
  .argument(
    "[rows...]",
    `names of rows, or of tables: ${[...new Set(allRows.map(({ table }) => table))].join(", ")} (default: all)`,
  )
  .option("--list", "print the rows, and measure nothing")
  .option("--page", "only write the page again")
  .option("--again", "measure each bug of `deep` among the rows on this build: one run, and a second after a miss")
  .option("--runs <n>", "measure until each row has so many runs or hunts (default: those of the row)")
  .parse();
const options = program.opts<{ list?: true; page?: true; again?: true; runs?: string }>();
if (!/^[1-9]\d?$/.test(options.runs ?? "1")) program.error("--runs: expected a number from 1 to 99");

const named = (arg: string) => allRows.filter(({ name, table }) => name === arg || table === arg);
for (const arg of program.args) if (named(arg).length === 0) program.error(`no row ${arg}; --list prints all rows`);
const chosen = new Set(program.args.length === 0 ? allRows : program.args.flatMap(named));

const resultsOf = ({ name }: Row) => readResults().filter(({ row, again }) => row === name && again === undefined);
const doneOf = (row: Row | HuntRow): number =>
  ("hunts" in row ? readHunts().filter((one) => one.row === row.name) : resultsOf(row)).length;
const commandOf = (row: Row | HuntRow): string =>
  "hunts" in row ? `hunt ${huntOptionsOf(row)}` : `run ${optionsOf(row)}`;

function missingIn(row: Row | HuntRow): string | null {
  if (!("hunts" in row))
    return lackOf(options.runs === undefined ? row : { runs: Number(options.runs) }, resultsOf(row));
  const hunts = Number(options.runs ?? row.hunts);
  return doneOf(row) < hunts ? `${hunts - doneOf(row)} of ${hunts} hunts` : null;
}

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());

/** Each file is replaced at once, because another yardstick may read it. */
function writePages(): void {
  writeText("bench/YARDSTICK.md", yardstickPage());
  writeText("README.md", readmeWithFinds());
}

async function performRun(row: Row): Promise<Outcome | null> {
  const args = [...optionsOf(row).split(" "), "--results", `results/yardstick/${row.name}`];
  for await (const [, run] of batch([{ args }], { workers: 1, signal: stop.signal })) {
    if (stop.signal.aborted) break;
    const directory = run.valid !== undefined && typeof run.directory === "string" ? run.directory : undefined;
    console.error(`  ${run.summary}\n  ${directory ?? run.error?.hint ?? ""}`);
    if (directory === undefined) process.exitCode = 1;
    if (run.exit_code !== exitCodes.usage) return directory === undefined ? noVerdict : outcomeOf(row, directory);
  }
  return null;
}

/** Measures a row once, and returns whether another try is of no use: it has found its bug, or it cannot run. */
async function measure(row: Row | HuntRow, again?: string): Promise<boolean> {
  const folder = `results/yardstick/${row.name}/${new Date().toISOString().replaceAll(/\W/g, "")}-${process.pid}`;
  console.error(`${row.name}: minos ${commandOf(row)}${"hunts" in row ? `; its output is in ${folder}.log` : ""}`);
  const [outcome, circumstances] = await inCompany<Outcome | Awaited<ReturnType<typeof performHunt>>>(() =>
    "hunts" in row ? performHunt(row, folder, stop.signal) : performRun(row),
  );
  if (outcome === null) {
    // A version that is not installed says nothing about its row.
    chosen.delete(row);
    process.exitCode = 1;
    return true;
  }
  const result = { row: row.name, ...outcome, ...circumstances, ...(again !== undefined && { again }) };
  if ("finds" in result) keepHunt(result);
  else keepResult(result);
  writePages();
  console.log(JSON.stringify(result));
  return !("hunts" in row) && !("finds" in outcome) && isFind(row, outcome);
}

/** The row with the fewest runs goes first, so that an interrupted measurement has some of each. */
const nextRow = () =>
  [...chosen].filter((row) => missingIn(row) !== null).toSorted((one, other) => doneOf(one) - doneOf(other))[0];

if (options.list)
  for (const row of chosen)
    console.log(`${row.name.padEnd(20)} lacks ${(missingIn(row) ?? "nothing").padEnd(13)}  ${commandOf(row)}`);
else if (options.page) writePages();
else if (options.again) {
  const again = new Date().toISOString();
  for (const row of rows.filter((one) => one.table === "bugs" && chosen.has(one))) {
    if (stop.signal.aborted || (await measure(row, again))) continue;
    const isHidden = readResults().findLast((one) => one.row === row.name)?.valid === false;
    await measure(isHidden ? goingOn(row) : row, again);
  }
} else if (nextRow() === undefined) console.error("these rows have all their runs; --runs N asks for more");
else for (let row = nextRow(); row !== undefined && !stop.signal.aborted; row = nextRow()) await measure(row);
