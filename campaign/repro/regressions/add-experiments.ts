// Makes regressions of the finds that a run has confirmed by its own experiments. That needs no further run.
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { alwaysFails, confirmedAmong, describeMeasured, type Experiment } from "../../../checker/index.js";
import { orElse, plural, UsageError } from "../../../common/index.js";
import { possibleRegressionsIn, systemLabelOf, withKnownBad, withRelativePaths } from "../../../plan/index.js";
import { placesOfExperiment } from "../../../run/index.js";
import type { SeenViolation } from "../../batch/run-summary.js";
import { experimentKindOf, type ExperimentKind } from "../../extension.js";
import { readRepro, type StoredRepro } from "../repro.js";
import { readExperimentRegression, type ExperimentFile } from "./experiment-regression.js";
import { describePinnedFields } from "./real-regression.js";
import { formatFields, type DraftInput, type RegressionDraft } from "./regressions.js";

export type ConfirmedFind = SeenViolation & { readonly experiment: Experiment; readonly number: number };

/** The estimate for a run of experiments, with its boot and its wait. `minos ci --budget` plans with it. */
const usualRunMs = 60_000;
const maxNameLength = 60;

/** All finds that a run has confirmed by itself, or only those with these numbers. Throws UsageError if one is missing. */
export function chosenFinds({ path, violations }: StoredRepro, numbers?: readonly number[]): readonly ConfirmedFind[] {
  const all = confirmedAmong(violations).map((violation, index) => ({ ...violation, number: index + 1 }));
  const missing = numbers?.find((number) => number > all.length);
  if (missing === undefined) return all.filter(({ number }) => numbers?.includes(number) ?? true);

  throw new UsageError(
    `--find ${missing}: ${path} has confirmed ${plural(all.length, "find")} by itself`,
    "take the command from the line `next` of the hunt, or leave the option out",
  );
}

/** Throws UsageError if this copy of Minos lacks the extension. */
export function kindToRepeat(name: string): ExperimentKind {
  const kind = experimentKindOf(name);
  if (kind === undefined) throw new UsageError(`this copy of Minos lacks the extension that repeats a ${name}`);
  return kind;
}

/** Says why a find gets no regression in `root`, or returns null if it can have one. */
export function whyNotAdded({ plan }: StoredRepro, { experiment }: ConfirmedFind, root: string): string | null {
  const { title, design } = experiment;
  if (!alwaysFails(experiment))
    return `only ${describeMeasured(experiment)} have failed, so a regression could pass in spite of this bug: ${title}`;

  const isSame = (folder: string): boolean =>
    isDeepStrictEqual(readExperimentRegression({ name: basename(folder), folder }).design, design) &&
    systemLabelOf(readRepro(folder).plan) === systemLabelOf(withRelativePaths(plan));
  const same = possibleRegressionsIn(root).find((folder) => orElse(false, () => isSame(folder)));
  return same === undefined ? null : `the regression ${same} repeats this find already: ${title}`;
}

/** A name that tells the bug, and that no regression in `root` has yet. */
export function freeNameFor({ class: name, window, experiment }: ConfirmedFind, root: string): string {
  const words = `${name} ${window?.site ?? experiment.title}`.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
  // The last dash ends the last whole word.
  const stem = `${words}-`.slice(0, maxNameLength).replace(/-+[a-z0-9]*$/, "");

  let free = stem;
  for (let number = 2; existsSync(join(root, free)); number += 1) free = `${stem}-${number}`;
  return free;
}

/** Throws UsageError if the find is to be parked, and cannot be told from other bugs. */
export function draftExperiment(
  repro: Pick<StoredRepro, "plan">,
  find: ConfirmedFind,
  { park }: Pick<DraftInput, "park">,
): RegressionDraft {
  const { kind: name, design, title, steps, measured } = find.experiment;
  const site = find.window?.site;
  const places = placesOfExperiment(find);
  if (park === true && site === undefined)
    throw new UsageError(
      "this find names no place at which its bug lies, so a parked bug would excuse others too",
      "describe it in a list for --known-bugs (docs/hunt.md#known-bugs)",
    );

  const plan = withRelativePaths({ ...withKnownBad(repro.plan, null), build: null });
  const file: ExperimentFile = {
    ...formatFields,
    kind: name,
    title,
    took_ms: kindToRepeat(name).usualRunMs ?? usualRunMs,
    classes: [find.class],
    ...(site !== undefined && { site }),
    ...(places.length > 0 && { places: [...places] }),
    ...(park === true && { parked: true }),
    steps: [...steps],
    design,
    measured: { ...measured },
  };
  const notes = describePinnedFields(plan, "the regression's plan.json").map((pin) => `it runs ${pin}`);
  return { file, run: kindToRepeat(name).planToRepeat(plan, [design]), runFile: "plan.json", notes };
}
