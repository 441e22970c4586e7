// Creates a regression from a failed run, after checking that it works.
import { existsSync, rmSync, statSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { processFolder, scratchFolder } from "../../cluster/index.js";
import {
  checkedPlan,
  isModule,
  isPath,
  isSimulated,
  knownBadOf,
  refuseCode,
  storyOf,
  withKnownBad,
} from "../../plan/index.js";
import { readJson, UsageError, writeJson, type Plan } from "../../run/index.js";
import { readReplayFile, unpackPlan } from "../hunt/replay-file.js";
import { makeCampaign } from "./campaign-regression.js";
import { makePerformance } from "./performance-regression.js";
import type { MeasureName } from "./measures.js";
import type { CiSurroundings } from "./cluster-runs.js";
import { regressionFolder, writeRegression, type MadeRegression, type RegressionFile } from "./regressions.js";
import { makeSchedule } from "./schedule-regression.js";

export interface AddInput extends CiSurroundings {
  /** The folder of all regressions. */
  readonly root: string;
  /** A replay file, or a run's folder. */
  readonly from: string;
  /** Default: the known-bad build and the seed. */
  readonly name?: string;
  /** Default: describe the planted bug, or the known-bad build's violation. */
  readonly title?: string;
  /** Makes it a performance regression with this measure. */
  readonly measure?: MeasureName;
  /** A planted bug, the path of a patch or of a module. Default: the one that the run names. */
  readonly knownBad?: string;
  /** Whether a module or patch that the run names may run. Default: false. */
  readonly allowCode?: boolean;
}

/** Adds a regression. Throws UsageError if it would not detect its bug. */
export async function addRegression(
  input: AddInput,
): Promise<{ readonly folder: string; readonly regression: RegressionFile }> {
  const plan = planIn(input.from);
  if (input.allowCode !== true) refuseCode(input.knownBad === undefined ? plan : { system: plan.system }, input.from);
  const knownBad = input.knownBad ?? knownBadOf(plan);
  if (knownBad === null)
    throw new UsageError(
      `${input.from} names no planted bug: nothing would show that the regression can still see its bug`,
      "fix the system, and give a patch that reverts the fix: --known-bad PATCH.json (docs/ci.md)",
    );
  const usualName = `${basename(knownBad).replace(/\.[a-z]+$/, "")}-seed-${plan.seed}`;
  const folder = regressionFolder(input.root, input.name ?? usualName.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-"));
  const { file, run } = await makeOfPlan({ ...withKnownBad(plan, null), build: null }, knownBad, input);
  // A patch is copied into the folder. A module stays with its dependencies.
  const isPatch = isPath(knownBad) && !isModule(knownBad);
  const stored = isPatch ? basename(knownBad) : isPath(knownBad) ? relative(folder, knownBad) : knownBad;
  const regression = { ...file, known_bad: stored, title: input.title ?? storyOf(knownBad) ?? file.title };
  writeRegression(folder, { file: regression, run }, isPatch ? knownBad : undefined);
  return { folder, regression };
}

async function makeOfPlan(plan: Plan, knownBad: string, input: AddInput): Promise<MadeRegression> {
  const { from, measure } = input;
  if (measure === undefined && isSimulated(plan)) return makeSchedule(from, plan, knownBad);
  // Run exactly the plan that will be stored.
  const temporary = scratchFolder("plan");
  try {
    const planFile = join(temporary, "plan.json");
    writeJson(planFile, plan);
    const file =
      measure === undefined
        ? await makeCampaign(from, { seed: plan.seed, planFile, knownBad }, input)
        : await makePerformance(from, { plan, planFile, knownBad, measure }, input);
    return { file, run: plan };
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
