// `npm run bench -- detect`: measures which fixed bugs a hunt finds once they are put back, and what the hunt costs.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Argument, Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { runsBelow } from "../yardstick/runs-below.js";
import { comparisonOf, type ComparedHunt, type Measurement } from "./comparison.js";
import { findsBelow, withObjectsOfGroups } from "./finds.js";
import { measureProcessorTime } from "./processor-time.js";
import { countTrialsOf } from "./sequences.js";
import { bugsOfSubject, subjectNamed, subjectNames } from "./subjects.js";

const { root } = packageInfo();
const program = new Command("npm run bench -- detect")
  .description("hunt in a release into which fixed bugs were put back, and in a control without them")
  .addArgument(new Argument("<system>", "the system").choices(subjectNames))
  .argument("[options...]", "further options of minos hunt, after --")
  .option("--on <bugs>", "the bugs of each hunt, as in 6526,7005/7387 for two hunts (default: only the control)")
  .option("--before <folder>", "a built checkout of an earlier commit, which makes the same hunts")
  .option("--budget <time>", "the length of each hunt", "10m")
  .option("--seed <number>", "the first seed of each hunt", "1")
  .option("--results <folder>", "keeps the hunts; one that it has already is not repeated (default: a new folder)")
  .parse();

const [system = "", ...huntOptions] = program.args;
const options = program.opts<{
  on?: string;
  before?: string;
  budget: string;
  seed: string;
  results?: string;
}>();
const resultsFolder = resolve(options.results ?? join(root, ".cache", `detect-${Date.now()}`));
const bugs = bugsOfSubject(system);

const bugsOfEachHunt = options.on?.split("/").map((list) => list.split(",")) ?? [];
const unknownBug = bugsOfEachHunt.flat().find((bug) => !bugs.includes(bug));
if (unknownBug !== undefined)
  program.error(`${system} has no bug "${unknownBug}" to switch on; the tables in tools/detect/ list them`);

const subject = subjectNamed(system);

/** The exit codes of a hunt that was made: valid, violated and unknown. */
const codesWithResult = [0, 1, 2];

async function minosHunt(checkout: string, args: readonly string[]): Promise<void> {
  const minos = join(checkout, "dist", "cli", "main.js");
  // The trials are counted from the histories of all runs, so the hunt must keep them.
  const env = { ...process.env, MINOS_DISK_LIMIT_MB: "Infinity", ...subject.environment };
  const child = spawn(process.execPath, [minos, "hunt", ...args], {
    env,
    cwd: subject.folder,
    stdio: ["ignore", 2, 2],
  });

  const [code] = (await once(child, "close")) as [number | null];
  if (code === null || !codesWithResult.includes(code)) throw new Error("the hunt has failed; its output says why");
}

async function hunt(checkout: string, chosen: readonly string[], folder: string): Promise<Measurement> {
  const ofNewHunt = [...subject.options, "--seed", options.seed, ...huntOptions];
  // No option leaves out only the matrix. But a hunt makes it only once, so the measured hunt resumes a short one.
  const { budgetOfMatrix } = subject;
  if (budgetOfMatrix !== undefined)
    await minosHunt(checkout, [...ofNewHunt, "--budget", budgetOfMatrix, "--results", folder]);
  const earlierRuns = new Set(runsBelow(folder).map(({ path }) => path));
  const which = budgetOfMatrix === undefined ? ofNewHunt : ["--resume", "latest"];

  const switchOff = subject.switchOn(chosen);
  const beganMs = performance.now();
  const endMeasuring = measureProcessorTime();
  const [ended] = await Promise.allSettled([
    minosHunt(checkout, [...which, "--budget", options.budget, "--results", folder]),
  ]);
  const seconds = (performance.now() - beganMs) / 1000;
  const processorTime = endMeasuring();
  const steps = withObjectsOfGroups(switchOff());

  if (ended.status === "rejected") throw ended.reason;
  writeFileSync(join(folder, "steps.jsonl"), steps.map((step) => `${JSON.stringify(step)}\n`).join(""));

  const ofChosen = steps.filter(({ bug }) => chosen.includes(bug));
  const wrongSteps = Object.fromEntries(chosen.map((bug) => [bug, steps.filter((step) => step.bug === bug).length]));
  const trials = countTrialsOf(runsBelow(folder).filter(({ path }) => !earlierRuns.has(path)));
  return { seconds, processorTime, trials, wrongSteps, finds: findsBelow(folder, ofChosen) };
}

async function measurementOf(name: string, checkout: string, chosen: readonly string[]): Promise<Measurement> {
  const stem = join(resultsFolder, `${system}-${name}`);
  if (existsSync(`${stem}.json`)) return JSON.parse(readFileSync(`${stem}.json`, "utf8")) as Measurement;

  mkdirSync(resultsFolder, { recursive: true });
  const measurement = await hunt(checkout, chosen, `${stem}-${Date.now()}`);
  writeFileSync(`${stem}.json`, JSON.stringify(measurement));
  return measurement;
}

const hunts: ComparedHunt[] = [];
for (const chosen of [[], ...bugsOfEachHunt]) {
  const name = chosen.join("-") || "control";
  const before =
    options.before === undefined ? null : await measurementOf(`${name}-before`, resolve(options.before), chosen);
  hunts.push({ name, before, after: await measurementOf(name, root, chosen) });
}
console.log(comparisonOf(hunts));
