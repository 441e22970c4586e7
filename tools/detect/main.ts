// `npm run bench -- detect`: measures which fixed bugs a hunt finds once they are put back, and what the hunt costs.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Argument, Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { comparisonOf, type Measurement } from "./comparison.js";
import { findsBelow, withObjectsOfGroups } from "./finds.js";
import { measureProcessorTime } from "./processor-time.js";
import { releaseWithBugs } from "./release.js";
import { countTrialsBelow } from "./sequences.js";
import { switchOn } from "./switches.js";
import { bugsOf, readBugTable, systemsWithTable } from "./table.js";

const { root } = packageInfo();
const program = new Command("npm run bench -- detect")
  .description("hunt in a release into which fixed bugs were put back, and in a control without them")
  .addArgument(new Argument("<system>", "the system").choices(systemsWithTable))
  .argument("[options...]", "further options of minos hunt, after --")
  .option("--on <bugs>", "the bugs of each hunt, as in 6526,7005/7387 for two hunts (default: only the control)")
  .option("--before <folder>", "a built checkout of an earlier commit, which makes the same hunts")
  .option("--budget <time>", "the length of each hunt", "10m")
  .option("--results <folder>", "keeps the hunts; one that it has already is not repeated (default: a new folder)")
  .parse();

const [system = "", ...huntOptions] = program.args;
const options = program.opts<{ on?: string; before?: string; budget: string; results?: string }>();
const resultsFolder = resolve(options.results ?? join(root, ".cache", `detect-${Date.now()}`));
const table = readBugTable(system);
const bugs = bugsOf(table);

const bugsOfEachHunt = options.on?.split("/").map((list) => list.split(",")) ?? [];
const unknownBug = bugsOfEachHunt.flat().find((bug) => !bugs.includes(bug));
if (unknownBug !== undefined)
  program.error(`${system} has no bug "${unknownBug}"; tools/detect/${system}.tsv lists them`);

const release = releaseWithBugs(table);

/** The exit codes of a hunt that was made: valid, violated and unknown. */
const codesWithResult = [0, 1, 2];

async function hunt(checkout: string, chosen: readonly string[], folder: string): Promise<Measurement> {
  const minos = join(checkout, "dist", "cli", "main.js");
  const target = ["--system", system, "--system-version", table.version];
  const args = [minos, "hunt", ...target, "--budget", options.budget, "--results", folder, ...huntOptions];
  // The trials are counted from the histories of all runs, so the hunt must keep them.
  const env = { ...process.env, MINOS_DISK_LIMIT_MB: "Infinity", MINOS_SYSTEMS: release.systemsFolder };

  const switchOff = switchOn(release.switchFile, bugs, chosen);
  const beganMs = performance.now();
  const endMeasuring = measureProcessorTime();
  const child = spawn(process.execPath, args, { env, stdio: ["ignore", 2, 2] });
  const [code] = (await once(child, "close")) as [number | null];
  const seconds = (performance.now() - beganMs) / 1000;
  const processorTime = endMeasuring();
  const steps = withObjectsOfGroups(switchOff());

  if (code === null || !codesWithResult.includes(code)) program.error("the hunt has failed; its output says why");
  writeFileSync(join(folder, "steps.jsonl"), steps.map((step) => `${JSON.stringify(step)}\n`).join(""));

  const ofChosen = steps.filter(({ bug }) => chosen.includes(bug));
  const wrongSteps = Object.fromEntries(chosen.map((bug) => [bug, steps.filter((step) => step.bug === bug).length]));
  return { seconds, processorTime, trials: countTrialsBelow(folder), wrongSteps, finds: findsBelow(folder, ofChosen) };
}

async function measurementOf(name: string, checkout: string, chosen: readonly string[]): Promise<Measurement> {
  const stem = join(resultsFolder, `${system}-${name}`);
  if (existsSync(`${stem}.json`)) return JSON.parse(readFileSync(`${stem}.json`, "utf8")) as Measurement;

  mkdirSync(resultsFolder, { recursive: true });
  const measurement = await hunt(checkout, chosen, `${stem}-${Date.now()}`);
  writeFileSync(`${stem}.json`, JSON.stringify(measurement));
  return measurement;
}

const hunts = new Map<string, Measurement>();
for (const chosen of [[], ...bugsOfEachHunt]) {
  const name = chosen.join("-") || "control";
  if (options.before !== undefined)
    hunts.set(`${name}, before`, await measurementOf(`${name}-before`, resolve(options.before), chosen));
  hunts.set(name, await measurementOf(name, root, chosen));
}
console.log(comparisonOf(hunts));
