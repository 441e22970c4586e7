// `minos ci add`: turns a failed run into a regression, after checking that the regression would detect its bug.
//
// A known-bad build is a version of the system that still has the bug. With such a build and a measure, the regression
// is of the kind `performance`. A find that its run has confirmed by an experiment gets the kind of that. Otherwise the
// mode of the run chooses the kind.
import { basename, relative } from "node:path";
import { confirmedAmong } from "../../../checker/index.js";
import { processFolder } from "../../../cluster/index.js";
import { UsageError } from "../../../common/index.js";
import {
  isModule,
  isPath,
  isVirtualBackend,
  knownBadOf,
  assertNoCode,
  sourceOf,
  descriptionOf,
  withKnownBad,
  withRelativePaths,
} from "../../../plan/index.js";
import type { Row } from "../../results/results.js";
import { confirmByExperiment, confirmerOf, runConfirmedBy } from "../by-experiment.js";
import { noBuildsToCompare, readRepro, type StoredRepro } from "../repro.js";
import { readFind } from "../trials/find.js";
import { repeatsFolderIn } from "../trials/journal.js";
import { withPlanFile, type RepeatObserver } from "../trials/repeater.js";
import { chosenFinds, draftExperiment, freeNameFor, whyNotAdded, type ConfirmedFind } from "./add-experiments.js";
import { createPerformanceRegression } from "./performance-regression.js";
import type { MeasureName } from "./measures.js";
import { withParkedBugsIn, type CiContext } from "./cluster-runs.js";
import {
  noKnownBad,
  regressionFolder,
  writeRegression,
  type DraftInput,
  type RegressionDraft,
  type RegressionFile,
} from "./regressions.js";
import { modeOf } from "../../modes.js";
import { kindOf, readRegression } from "./kinds.js";

export interface AddInput extends CiContext, RepeatObserver {
  /** The folder of all regressions. */
  readonly root: string;
  /** A replay file, or a run's folder. */
  readonly from: string;
  /** Which of the finds that the run has confirmed by itself, counted from 1. Default: all of them. */
  readonly numbers?: readonly number[] | undefined;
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
  /** Whether the bug stays open for now, so that its regression is expected to fail. Default: false. */
  readonly park?: boolean;
  /** Whether a module or patch that the run names may run. Default: false. */
  readonly allowCode?: boolean;
}

interface AddedRegression {
  readonly folder: string;
  readonly regression: RegressionFile;
  /** The lines that say what `minos ci` will require of the regression. */
  readonly requirements: readonly Row[];
  /** Sentences that the user should read, such as which paths work only on this machine. */
  readonly notes: readonly string[];
}

const defaultBudgetMs = 10 * 60_000;

const slugOf = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");

/**
 * Adds a regression for each find of a run. Of several finds, it leaves out those that cannot get one or have one already, and
 * says so in `leftOut`. Throws UsageError if nothing is added.
 */
export async function addRegressions(given: AddInput) {
  const input = { ...given, ...(await runToKeep(given)) };
  const repro = readRepro(input.from);
  const finds = input.measure === undefined ? chosenFinds(repro, input.numbers) : [];
  if (finds.length <= 1) return { added: [await addRegression(input)], leftOut: [] };
  if ((input.name ?? input.title) !== undefined)
    throw new UsageError(
      `${input.from} has ${finds.length} finds, and each needs a name and a title of its own`,
      "choose one of them with --find",
    );

  const added: AddedRegression[] = [];
  const leftOut: string[] = [];
  for (const find of finds) {
    const obstacle = whyNotAdded(repro, find, input.root);
    if (obstacle === null) added.push(await addRegression({ ...input, numbers: [find.number] }));
    else leftOut.push(obstacle);
  }
  if (added.length === 0) throw new UsageError(`no find of ${input.from} was added`, leftOut.join("\n"));
  return { added, leftOut };
}

/**
 * An ordinary run that experiments can confirm is kept as the run of those. But a parked bug must be recognised in ordinary runs, and
 * a known-bad build is measured anew, so both need the ordinary run itself.
 */
async function runToKeep(input: AddInput): Promise<Pick<AddInput, "from" | "numbers">> {
  const { from, park, measure, knownBad } = input;
  const repeated = park === true ? runConfirmedBy(from) : null;
  if (repeated !== null) return { from: repeated, numbers: undefined };

  const repro = readRepro(from);
  const isOrdinary = confirmedAmong(repro.violations).length === 0 && confirmerOf(repro.violations?.[0]) !== undefined;
  if (!isOrdinary || park === true || (measure ?? knownBad) !== undefined || isVirtualBackend(repro.plan.on))
    return { from };
  if (input.allowCode !== true) assertNoCode(repro.plan, from);

  const onExperiments = (task: string) => input.onProgress?.(`trying to ${task}`);
  const { ofFind } = await confirmByExperiment(await readFind(repro), { ...input, cluster: {}, onExperiments });
  return { from: ofFind?.folder ?? from };
}

/** Adds a regression. Throws UsageError if it would not detect its bug. */
export async function addRegression(input: AddInput): Promise<AddedRegression> {
  const repro = readRepro(input.from);
  const plan = repro.unpack?.(processFolder()) ?? repro.plan;
  // A known-bad build that the user names replaces the one in the plan. The plan's own never runs then, so it is left
  // out of the check for untrusted code.
  if (input.allowCode !== true)
    assertNoCode(input.knownBad === undefined ? plan : withKnownBad(plan, null), input.from);

  const knownBad = input.knownBad ?? knownBadOf(plan);
  const subject = knownBad === null ? (repro.classes[0] ?? "violation") : basename(knownBad).replace(/\.[a-z]+$/, "");
  const [find] = input.measure === undefined ? chosenFinds(repro, input.numbers) : [];
  const obstacle = find && whyNotAdded(repro, find, input.root);
  if (obstacle != null) throw new UsageError(obstacle);

  const usualName = find === undefined ? slugOf(`${subject}-seed-${plan.seed}`) : freeNameFor(find, input.root);
  const folder = regressionFolder(input.root, input.name ?? usualName);

  const { budgetMs = defaultBudgetMs, measure } = input;
  const draftInput = withParkedBugsIn(input.root, { ...input, folder, knownBad, budgetMs });
  const draft = await draftOf({ ...repro, plan }, draftInput, find ?? measure);

  // A patch is copied into the regression's folder. A module is only referred to, because it may import other files.
  const patch = knownBad !== null && isPath(knownBad) && !isModule(knownBad) ? knownBad : undefined;
  const named =
    knownBad === null ? {} : { known_bad: patch === undefined ? knownBadFrom(folder, knownBad) : basename(patch) };
  const title = input.title ?? (knownBad === null ? null : descriptionOf(plan.system, knownBad)) ?? draft.file.title;
  const regression = { ...draft.file, ...named, title };
  writeRegression(folder, { ...draft, file: regression }, patch);

  const requirements = kindOf(regression).requirementsOf?.(readRegression({ name: basename(folder), folder })) ?? [];
  const notes = [...(draft.notes ?? []), ...(knownBad === null ? [] : [whyGreen(knownBad)])];
  return { folder, regression, requirements, notes };
}

const whyGreen = (knownBad: string): string =>
  `minos ci is green from the start, because only ${knownBad} has this bug. It turns red if the bug gets into the system's source.`;

/** Creates the regression in memory. `subject` is what it guards, unless that is the worst violation of the run. */
async function draftOf(
  repro: StoredRepro,
  input: DraftInput,
  subject?: ConfirmedFind | MeasureName,
): Promise<RegressionDraft> {
  const measure = typeof subject === "string" ? subject : undefined;
  const { path } = repro;
  const { knownBad } = input;
  const isOpenBugOnRealNodes =
    repro.valid === false && (knownBad ?? measure) === undefined && !isVirtualBackend(repro.plan.on);
  if (input.park === true && !isOpenBugOnRealNodes)
    throw new UsageError(
      "--park needs a violation on real nodes that the current build still has",
      "to accept a suspect or a bug in simulation, describe it in a list for --known-bugs (docs/hunt.md#known-bugs)",
    );

  // The user's fix overwrites a system that is edited in place, so no build with the bug remains.
  if (sourceOf(repro.plan).isEditedInPlace && (knownBad ?? measure) !== undefined) throw noBuildsToCompare(path);
  if (typeof subject === "object") return draftExperiment(repro, subject, input);
  if (measure === undefined) return modeOf(repro.plan).draftRegression(repro, input);
  if (knownBad === null) throw noKnownBad(path);

  const plan = withRelativePaths({ ...withKnownBad(repro.plan, null), build: null });
  const context = { ...input, resultsFolder: repeatsFolderIn(input.resultsFolder) };
  const file = await withPlanFile(plan, (planFile) =>
    createPerformanceRegression(path, { plan, planFile, knownBad, measure }, context),
  );
  return { file, run: plan, runFile: "plan.json" };
}

/** The value of `known_bad` for a regression in `folder`: a mutant's id as it is, or a module's path from there. */
const knownBadFrom = (folder: string, knownBad: string): string =>
  isPath(knownBad) ? relative(folder, knownBad) : knownBad;
