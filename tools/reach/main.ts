// `npm run bench -- reach`: measures what a hunt gets done, what that costs, and how many fixed bugs it comes near.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { comparisonOf, type Measurement } from "./comparison.js";
import { countingRelease } from "./counters.js";
import { measureProcessorTime } from "./processor-time.js";
import { countTrialsBelow } from "./sequences.js";
import { readFixTable, systemsWithTable } from "./table.js";

const { root } = packageInfo();
const program = new Command("npm run bench -- reach")
  .description("hunt with this build and with an earlier one, and compare their trials, their costs and their reach")
  .argument(
    "<system>",
    `a system, as for --system; ${systemsWithTable.join(" and ")} also count the fixes that are reached`,
  )
  .argument("[options...]", "further options of minos hunt, after --")
  .option("--before <folder>", "a built checkout of the earlier commit")
  .option("--budget <time>", "the length of each hunt", "5m")
  .option("--results <folder>", "keeps the hunts; one that it has already is not repeated (default: a new folder)")
  .parse();

const [system = "", ...huntOptions] = program.args;
const options = program.opts<{ before?: string; budget: string; results?: string }>();
const resultsFolder = resolve(options.results ?? join(root, ".cache", `reach-${Date.now()}`));
const table = systemsWithTable.includes(system) ? readFixTable(system) : null;
const release = table === null ? null : countingRelease(table);

/** The exit codes of a hunt that was made: valid, violated and unknown. */
const codesWithResult = [0, 1, 2];

/** Earlier builds have another name for `--budget`. */
function budgetFlagOf(minos: string): string {
  const help = execFileSync(process.execPath, [minos, "hunt", "--help"], { encoding: "utf8" });
  return help.includes("--search-time") ? "--search-time" : "--budget";
}

async function hunt(checkout: string, folder: string): Promise<Measurement> {
  const minos = join(checkout, "dist", "cli", "main.js");
  const version = table === null ? [] : ["--system-version", table.version];
  const args = [
    "--system",
    system,
    ...version,
    budgetFlagOf(minos),
    options.budget,
    "--results",
    folder,
    ...huntOptions,
  ];
  // The trials are counted from the histories of all runs, so the hunt must keep them.
  const env = {
    ...process.env,
    MINOS_DISK_LIMIT_MB: "Infinity",
    ...(release !== null && { MINOS_SYSTEMS: release.systemsFolder }),
  };

  release?.reset();
  const beganMs = performance.now();
  const endMeasuring = measureProcessorTime();
  const child = spawn(process.execPath, [minos, "hunt", ...args], { env, stdio: ["ignore", 2, 2] });
  const [code] = (await once(child, "close")) as [number | null];
  const seconds = (performance.now() - beganMs) / 1000;
  const processorTime = endMeasuring();

  if (code === null || !codesWithResult.includes(code)) program.error("the hunt has failed; its output says why");
  return { seconds, processorTime, trials: countTrialsBelow(folder), hits: release?.hits() ?? [] };
}

async function measurementOf(name: string, checkout: string): Promise<Measurement> {
  const file = join(resultsFolder, `${name}.json`);
  if (existsSync(file)) return JSON.parse(readFileSync(file, "utf8")) as Measurement;

  mkdirSync(resultsFolder, { recursive: true });
  const measurement = await hunt(checkout, join(resultsFolder, `${name}-${Date.now()}`));
  writeFileSync(file, JSON.stringify(measurement));
  return measurement;
}

const before = options.before === undefined ? null : await measurementOf("before", resolve(options.before));
const now = await measurementOf("now", root);
console.log(comparisonOf(before, now, table?.fixes ?? []));
