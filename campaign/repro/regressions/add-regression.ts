// `minos ci add`: turns a failed run into a regression, after checking that the regression would detect its bug.
//
// A known-bad build is a version of the system that still has the bug. The kind of the regression (`regressions.ts`
// describes them) follows from the run, and from whether there is such a build:
//
//   the system is a Maelstrom program                    case
//   a known-bad build and a measure are given            performance
//   a known-bad build is given, the run was simulated    schedule
//   the run was real, with or without a known-bad build  repeats
//
// A simulated run without a known-bad build is refused, unless it is that of a Maelstrom program.
import { basename, join, relative } from "node:path";
import { processFolder } from "../../../cluster/index.js";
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
import { unpackPlan } from "../../../extensions/simulation/replay/replay-file.js";
import { assertBugOfBuild, assertViolation, noBuildsToCompare, readRepro, type StoredRepro } from "../repro.js";
import { withPlanFile, type RepeatObserver } from "../trials/repeater.js";
import { createCaseRegression } from "../../../extensions/simulation/regressions/case-regression.js";
import { createPerformanceRegression } from "./performance-regression.js";
import type { MeasureName } from "./measures.js";
import type { CiContext } from "./cluster-runs.js";
import { regressionFolder, writeRegression, type RegressionDraft, type RegressionFile } from "./regressions.js";
import { createRepeatsRegression } from "./add-repeats.js";
import { describePinnedFields } from "./real-regression.js";
import { createScheduleRegression } from "../../../extensions/simulation/regressions/schedule-regression.js";

export interface AddInput extends CiContext, RepeatObserver {
  /** The folder of all regressions. */
  readonly root: string;
  /** A replay file, or a run's folder. */
  readonly from: string;
  /** The name of the regression's folder. Default: the known-bad build or the violation's class, and then the seed. */
  readonly name?: string;
  /** A sentence about the bug. Default: the description of the mutant, or of the violation. */
  readonly title?: string;
  /** Makes it a performance regression with this measure. */
  readonly measure?: MeasureName;
  /**
   * The build that still has the bug: the id of a mutant (a deliberate bug of the included store), or the path of a
   * patch or of a module. Default: the mutant or the patch with which the run was made, if any.
   */
  readonly knownBad?: string;
  /** A real run is repeated to measure how often it fails. No repeat starts after this time. Default: ten minutes. */
  readonly budgetMs?: number;
  /** Whether a module or patch that the run names may run. Default: false. */
  readonly allowCode?: boolean;
}

interface AddedRegression {
  readonly folder: string;
  readonly regression: RegressionFile;
  /** Sentences that the user should read, such as which paths work only on this machine. */
  readonly notes: readonly string[];
}

/** A regression that is ready to be written, and the user's patch that goes with it. */
type NewRegression = RegressionDraft &
  Partial<Pick<AddedRegression, "notes">> & { readonly patch?: string | undefined };

const defaultBudgetMs = 10 * 60_000;

const slugOf = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");

/** Adds a regression. Throws UsageError if it would not detect its bug. */
export async function addRegression(input: AddInput): Promise<AddedRegression> {
  const repro = readRepro(input.from);
  const plan = repro.replay === undefined ? repro.plan : unpackPlan(repro.replay, processFolder());
  // A known-bad build that the user names replaces the one in the plan. The plan's own never runs then, so it is left
  // out of the check for untrusted code.
  if (input.allowCode !== true)
    assertNoCode(input.knownBad === undefined ? plan : withKnownBad(plan, null), input.from);

  const knownBad = input.knownBad ?? knownBadOf(plan);
  const subject = knownBad === null ? (repro.classes[0] ?? "violation") : basename(knownBad).replace(/\.[a-z]+$/, "");
  const folder = regressionFolder(input.root, input.name ?? slugOf(`${subject}-seed-${plan.seed}`));

  const { file, run, patch, notes = [] } = await createRegression({ ...repro, plan }, { ...input, folder }, knownBad);
  const regression = { ...file, title: input.title ?? file.title };
  writeRegression(folder, { file: regression, run }, patch);
  return { folder, regression, notes };
}

type MakeInput = AddInput & { readonly folder: string };

/** Chooses the kind of the regression, and creates it in memory. */
function createRegression(repro: StoredRepro, input: MakeInput, knownBad: string | null): Promise<NewRegression> {
  const { path, plan, replay } = repro;
  // Only a Maelstrom program is edited in place: the user's fix overwrites it, so no build with the bug remains.
  if (sourceOf(plan).isEditedInPlace) {
    if (replay === undefined || (input.knownBad ?? input.measure) !== undefined) throw noBuildsToCompare(path);
    assertViolation(repro);
    return createCaseRegression(replay);
  }

  if (knownBad !== null) return createWithKnownBad(repro, input, knownBad);
  if (input.measure === undefined && !isSimulated(plan)) return createWithoutKnownBad(repro, input);
  throw new UsageError(
    `${path} needs a build that still has the bug, so that Minos can confirm that the regression detects it`,
    "fix the system, and then add --known-bad PATCH.json with a patch that reverts the fix (docs/ci.md)",
  );
}

async function createWithoutKnownBad(repro: StoredRepro, input: MakeInput): Promise<NewRegression> {
  assertBugOfBuild(repro);
  const { folder, budgetMs = defaultBudgetMs } = input;
  const plan = withRelativePaths(repro.plan);
  const draft = await createRepeatsRegression(repro, { ...input, knownBad: null, budgetMs });

  // Paths that lead out of the working directory, and commands with its absolute path, may work only on this machine.
  const { paths, commands } = sourceOf(plan);
  const outside = Object.values(paths).filter((path) => path.split("/").includes(".."));
  const machineSpecific = [...outside, ...commands.filter((command) => command.includes(process.cwd()))];
  const notes = [
    ...describePinnedFields(plan, join(folder, "plan.json")).map((pin) => `it runs ${pin}`),
    ...machineSpecific.map(
      (path) => `another checkout may lack ${path}: give it a path below this folder in plan.json`,
    ),
  ];
  return { ...draft, notes };
}

async function createWithKnownBad(repro: StoredRepro, input: MakeInput, knownBad: string): Promise<NewRegression> {
  const { file, run } = await draftWithKnownBad(repro, input, knownBad);
  const { folder } = input;

  // A patch is copied into the regression's folder. A module is only referred to, because it may import other files.
  const patch = isPath(knownBad) && !isModule(knownBad) ? knownBad : undefined;
  const storedAs = patch === undefined ? knownBadFrom(folder, knownBad) : basename(patch);
  const title = descriptionOf(knownBad) ?? file.title;
  const named = { known_bad: storedAs, title };
  return { file: { ...file, ...named }, run, patch };
}

async function draftWithKnownBad(repro: StoredRepro, input: MakeInput, knownBad: string): Promise<RegressionDraft> {
  const { from, measure, budgetMs = defaultBudgetMs } = input;
  const plan = { ...withKnownBad(repro.plan, null), build: null };
  if (measure === undefined)
    return isSimulated(plan)
      ? createScheduleRegression(from, plan, knownBad)
      : createRepeatsRegression(repro, { ...input, knownBad, budgetMs });

  const portable = withRelativePaths(plan);
  const file = await withPlanFile(portable, (planFile) =>
    createPerformanceRegression(from, { plan: portable, planFile, knownBad, measure }, input),
  );
  return { file, run: portable };
}

/** The value of `known_bad` for a regression in `folder`: a mutant's id as it is, or a module's path from there. */
const knownBadFrom = (folder: string, knownBad: string): string =>
  isPath(knownBad) ? relative(folder, knownBad) : knownBad;
