// Creates a regression from a failed run, after checking that it works.
import { existsSync, rmSync, statSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { processFolder, scratchFolder } from "../../../cluster/index.js";
import {
  checkedPlan,
  isModule,
  isPath,
  isSimulated,
  knownBadOf,
  refuseCode,
  storyOf,
  withKnownBad,
  withRelativePaths,
} from "../../../plan/index.js";
import { readJson, UsageError, writeJson, type Plan } from "../../../run/index.js";
import { readFailure, refuseProgram } from "../bisect/failure.js";
import { readReplayFile, unpackPlan } from "../replay-file.js";
import { makeCampaign } from "./campaign-regression.js";
import { makeCase } from "./case-regression.js";
import { makePerformance } from "./performance-regression.js";
import type { MeasureName } from "./measures.js";
import type { CiSurroundings } from "./cluster-runs.js";
import { regressionFolder, writeRegression, type MadeRegression, type RegressionFile } from "./regressions.js";
import { makeRepeats, pinsOf, usualRepeats } from "./repeats-regression.js";
import { makeSchedule } from "./schedule-regression.js";

export interface AddInput extends CiSurroundings {
  /** The folder of all regressions. */
  readonly root: string;
  /** A replay file, or a run's folder. */
  readonly from: string;
  /** Default: the known-bad build or the violation, and the seed. */
  readonly name?: string;
  /** Default: describe the planted bug, or the known-bad build's violation. */
  readonly title?: string;
  /** Makes it a performance regression with this measure. */
  readonly measure?: MeasureName;
  /** A planted bug, the path of a patch or of a module. Default: the one that the run names. */
  readonly knownBad?: string;
  /** Without a known-bad build: the most repeats that measure how often the run fails. */
  readonly repeats?: number;
  /** Whether a module or patch that the run names may run. Default: false. */
  readonly allowCode?: boolean;
}

interface Added {
  readonly folder: string;
  readonly regression: RegressionFile;
  /** What the user must know about it. */
  readonly notes: readonly string[];
}

const nameOf = (words: string): string => words.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");

/** Adds a regression. Throws UsageError if it would not detect its bug. */
export async function addRegression(input: AddInput): Promise<Added> {
  const plan = planIn(input.from);
  if (input.allowCode !== true) refuseCode(input.knownBad === undefined ? plan : withKnownBad(plan, null), input.from);
  if (plan.program !== undefined) return addCase(plan, input);
  const knownBad = input.knownBad ?? knownBadOf(plan);
  if (knownBad === null && input.measure === undefined && !isSimulated(plan)) return addRepeats(input);
  if (knownBad === null)
    throw new UsageError(
      `${input.from} names no planted bug: nothing would show that the regression can still see its bug`,
      "fix the system, and give a patch that reverts the fix: --known-bad PATCH.json (docs/ci.md)",
    );
  const usualName = `${basename(knownBad).replace(/\.[a-z]+$/, "")}-seed-${plan.seed}`;
  const folder = regressionFolder(input.root, input.name ?? nameOf(usualName));
  const { file, run } = await makeOfPlan({ ...withKnownBad(plan, null), build: null }, knownBad, input);
  // A patch is copied into the folder. A module stays with its dependencies.
  const isPatch = isPath(knownBad) && !isModule(knownBad);
  const stored = isPatch ? basename(knownBad) : isPath(knownBad) ? relative(folder, knownBad) : knownBad;
  const regression = { ...file, known_bad: stored, title: input.title ?? storyOf(knownBad) ?? file.title };
  writeRegression(folder, { file: regression, run }, isPatch ? knownBad : undefined);
  return { folder, regression, notes: [] };
}

async function addCase(plan: Plan, input: AddInput): Promise<Added> {
  const { from, knownBad, measure } = input;
  if (statSync(from).isDirectory() || (knownBad ?? measure) !== undefined) refuseProgram(plan, from);
  const replay = readReplayFile(from);
  const folder = regressionFolder(input.root, input.name ?? nameOf(`${replay.classes[0]}-seed-${plan.seed}`));
  const { file, run, notes } = await makeCase(from, replay);
  const regression = { ...file, title: input.title ?? file.title };
  writeRegression(folder, { file: regression, run });
  return { folder, regression, notes };
}

async function addRepeats(input: AddInput): Promise<Added> {
  const { from, repeats: most = usualRepeats } = input;
  const recorded = readFailure(from);
  const usualName = `${recorded.failure.classes[0] ?? "violation"}-seed-${recorded.plan.seed}`;
  const folder = regressionFolder(input.root, input.name ?? nameOf(usualName));
  // A frozen run would only hold up CI.
  const { on_violation: _, ...plan } = withRelativePaths({ ...recorded.plan, build: null });
  const file = await withPlanFile(plan, (planFile) => makeRepeats({ from, planFile, recorded, most }, input));
  const regression = { ...file, title: input.title ?? file.title };
  writeRegression(folder, { file: regression, run: plan });
  const outside = [plan.system, plan.compose].filter((path) => path?.split("/").includes("..") === true);
  const local = [...outside, ...(plan.client?.includes(process.cwd()) === true ? [plan.client] : [])];
  const notes = [
    ...pinsOf(plan, join(folder, "plan.json")).map((pin) => `it runs ${pin}`),
    ...local.map((path) => `another checkout may lack ${path}: give it a path below this folder in plan.json`),
  ];
  return { folder, regression, notes };
}

async function makeOfPlan(plan: Plan, knownBad: string, input: AddInput): Promise<MadeRegression> {
  const { from, measure } = input;
  if (measure === undefined && isSimulated(plan)) return makeSchedule(from, plan, knownBad);
  const run = withRelativePaths(plan);
  const file = await withPlanFile(run, (planFile) =>
    measure === undefined
      ? makeCampaign(from, { seed: run.seed, planFile, knownBad }, input)
      : makePerformance(from, { plan: run, planFile, knownBad, measure }, input),
  );
  return { file, run };
}

/** Lets `use` run exactly the plan that will be stored. */
async function withPlanFile<T>(plan: Plan, use: (planFile: string) => Promise<T>): Promise<T> {
  const temporary = scratchFolder("plan");
  try {
    const planFile = join(temporary, "plan.json");
    writeJson(planFile, plan);
    return await use(planFile);
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/** Reads the plan of a replay file or of a run's folder. Throws UsageError. */
function planIn(path: string): Plan {
  const ofReplay = (file: string): Plan => unpackPlan(readReplayFile(file), processFolder());
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return ofReplay(path);
  const [replay, plan] = [join(path, "replay.json"), join(path, "plan.json")];
  if (existsSync(replay)) return ofReplay(replay);
  if (existsSync(plan)) return checkedPlan(readJson(plan), plan);
  throw new UsageError(`${path} holds no run`, "looked for replay.json and plan.json");
}
