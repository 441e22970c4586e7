// Creates a regression from a failed run, after checking that it works.
import { rmSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { processFolder, scratchFolder } from "../../../cluster/index.js";
import {
  isModule,
  isPath,
  isSimulated,
  knownBadOf,
  assertNoCode,
  sourceOf,
  descriptionOf,
  withKnownBad,
  withRelativePaths,
} from "../../../plan/index.js";
import { UsageError } from "../../../common/index.js";
import { writeJson, type Plan } from "../../../run/index.js";
import { unpackPlan } from "../replay-file.js";
import { assertBugOfBuild, assertViolation, noBuildsToCompare, readRepro, type StoredRepro } from "../repro.js";
import { makeCase } from "./case-regression.js";
import { makePerformance } from "./performance-regression.js";
import type { MeasureName } from "./measures.js";
import type { CiSurroundings } from "./cluster-runs.js";
import { regressionFolder, writeRegression, type MadeRegression, type RegressionFile } from "./regressions.js";
import { makeCampaign, makeRepeats, pinsOf, defaultRepeats } from "./real-regression.js";
import { makeSchedule } from "./schedule-regression.js";

export interface AddInput extends CiSurroundings {
  /** The folder of all regressions. */
  readonly root: string;
  /** A replay file, or a run's folder. */
  readonly from: string;
  /** Default: the known-bad build or the violation, and the seed. */
  readonly name?: string;
  /** Default: describe the mutant, or the known-bad build's violation. */
  readonly title?: string;
  /** Makes it a performance regression with this measure. */
  readonly measure?: MeasureName;
  /** A mutant, the path of a patch or of a module. Default: the one that the run names. */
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

/** A regression that is ready to be written, and the user's patch that goes with it. */
type Made = MadeRegression & Partial<Pick<Added, "notes">> & { readonly patch?: string | undefined };

const nameOf = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");

/** Adds a regression. Throws UsageError if it would not detect its bug. */
export async function addRegression(input: AddInput): Promise<Added> {
  const read = readRepro(input.from);
  const plan = read.replay === undefined ? read.plan : unpackPlan(read.replay, processFolder());
  if (input.allowCode !== true)
    assertNoCode(input.knownBad === undefined ? plan : withKnownBad(plan, null), input.from);
  const knownBad = input.knownBad ?? knownBadOf(plan);
  const subject = knownBad === null ? (read.classes[0] ?? "violation") : basename(knownBad).replace(/\.[a-z]+$/, "");
  const folder = regressionFolder(input.root, input.name ?? nameOf(`${subject}-seed-${plan.seed}`));
  const { file, run, patch, notes = [] } = await make({ ...read, plan }, { ...input, folder }, knownBad);
  const regression = { ...file, title: input.title ?? file.title };
  writeRegression(folder, { file: regression, run }, patch);
  return { folder, regression, notes };
}

type MakeInput = AddInput & { readonly folder: string };

/** Chooses the kind of the regression. */
function make(repro: StoredRepro, input: MakeInput, knownBad: string | null): Promise<Made> {
  const { path, plan, replay } = repro;
  if (sourceOf(plan).isEditedInPlace) {
    if (replay === undefined || (input.knownBad ?? input.measure) !== undefined) throw noBuildsToCompare(path);
    assertViolation(repro);
    return makeCase(replay);
  }
  if (knownBad !== null) return withKnownBadBuild(repro, input, knownBad);
  if (input.measure === undefined && !isSimulated(plan)) return withoutKnownBad(repro, input);
  throw new UsageError(
    `${path} names no mutant: nothing would show that the regression can still see its bug`,
    "fix the system, and give a patch that reverts the fix: --known-bad PATCH.json (docs/ci.md)",
  );
}

async function withoutKnownBad(repro: StoredRepro, input: MakeInput): Promise<Made> {
  assertBugOfBuild(repro);
  const { folder, repeats: maxRepeats = defaultRepeats } = input;
  // A frozen run would only hold up CI.
  const { on_violation: _, ...plan } = withRelativePaths({ ...repro.plan, build: null });
  const file = await withPlanFile(plan, (planFile) => makeRepeats(repro, { planFile, maxRepeats }, input));
  const { paths, commands } = sourceOf(plan);
  const outside = Object.values(paths).filter((path) => path.split("/").includes(".."));
  const local = [...outside, ...commands.filter((command) => command.includes(process.cwd()))];
  const notes = [
    ...pinsOf(plan, join(folder, "plan.json")).map((pin) => `it runs ${pin}`),
    ...local.map((path) => `another checkout may lack ${path}: give it a path below this folder in plan.json`),
  ];
  return { file, run: plan, notes };
}

async function withKnownBadBuild(repro: StoredRepro, input: MakeInput, knownBad: string): Promise<Made> {
  const { from, folder, measure } = input;
  const plan = { ...withKnownBad(repro.plan, null), build: null };
  const portable = withRelativePaths(plan);
  const ofPlanFile = (planFile: string): Promise<RegressionFile> =>
    measure === undefined
      ? makeCampaign(repro, { planFile, knownBad }, input)
      : makePerformance(from, { plan: portable, planFile, knownBad, measure }, input);
  const { file, run } =
    measure === undefined && isSimulated(plan)
      ? await makeSchedule(from, plan, knownBad)
      : { file: await withPlanFile(portable, ofPlanFile), run: portable };
  // A patch is copied into the folder. A module stays with its dependencies.
  const patch = isPath(knownBad) && !isModule(knownBad) ? knownBad : undefined;
  const stored = patch !== undefined ? basename(patch) : isPath(knownBad) ? relative(folder, knownBad) : knownBad;
  const named = { known_bad: stored, title: descriptionOf(knownBad) ?? file.title };
  return { file: { ...file, ...named }, run, patch };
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
