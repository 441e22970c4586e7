// The kind of regression of runs on real nodes. `add-repeats.ts` measures such a regression, and `real-regression.ts`
// performs it.
import { join } from "node:path";
import { formatDuration, plural } from "../../../common/index.js";
import { sourceOf, withRelativePaths } from "../../../plan/index.js";
import { describeSymptoms, signatureOfRegression } from "../../../run/index.js";
import type { Row } from "../../results/results.js";
import { describeRate } from "../trials/rate-text.js";
import { assertBugOfBuild, type StoredRepro } from "../repro.js";
import { createRepeatsRegression } from "./add-repeats.js";
import { describePinnedFields, performRepeats } from "./real-regression.js";
import {
  readRegressionFile,
  repeatsSchema,
  type DraftInput,
  type RegressionDraft,
  type RegressionKind,
  type RepeatsRegression,
} from "./regressions.js";

export const repeatsKind: RegressionKind<RepeatsRegression> = {
  name: "repeats",
  read: (location) => readRegressionFile(repeatsSchema, location),
  requirementsOf,
  perform: performRepeats,
};

/** What a trial must do to count, and how long the faults may get, is told only once a check fails on that. */
function requirementsOf(regression: RepeatsRegression): readonly Row[] {
  const { classes, measured, clean, known_bad: knownBad, took_ms: tookMs } = regression;
  const meanwhile =
    regression.parked === true
      ? "it is parked, so minos ci and hunts accept this failure, and minos ci is red once it has gone"
      : "until it is fixed, minos ci is red";
  const proofTime = formatDuration(1000 * Math.ceil(tookMs / 1000));
  return [
    knownBad === undefined
      ? { label: "fails in", text: `${describeRate(measured)}; ${meanwhile}` }
      : { label: "known bad", text: `${knownBad}: ${classes.join(", ")}, in ${describeRate(measured)}` },
    ...(regression.parked === true ? describeExcuse(regression) : []),
    { label: "a fix needs", text: `${plural(clean.trials, "trial")} without the failure, in about ${proofTime}` },
  ];
}

/** Says what a parked bug lets pass, because a wide cause or a side effect can hide a second bug. */
function describeExcuse(regression: RepeatsRegression): readonly Row[] {
  const { crash, site, cause, side_effects: sideEffects = [] } = regression;
  const conditions = [...(cause?.within ?? []), ...(cause?.before ?? [])];

  const signature = signatureOfRegression(regression);
  const symptoms = describeSymptoms(signature);
  const scope = [
    crash === undefined ? [] : `with the log line "${crash}"`,
    site ?? [],
    conditions.length === 0 ? "under any faults" : `after ${conditions.join(", ")}`,
    signature.isLoss === true && signature.isSplitBrain === undefined ? "even with a split brain" : [],
  ].flat();
  return [
    { label: "excuses", text: `each ${symptoms.join(" or ")} ${scope.join(", ")}` },
    ...sideEffects.map((sideEffect) => ({
      label: "",
      text: `and in the same run ${sideEffect}, which may be a second bug`,
    })),
  ];
}

/** Makes the regression of a failed run on real nodes, with or without a known-bad build. */
export async function draftRepeats(repro: StoredRepro, input: DraftInput): Promise<RegressionDraft> {
  if (input.knownBad !== null) return createRepeatsRegression(repro, input);

  assertBugOfBuild(repro);
  const { folder } = input;
  const plan = withRelativePaths(repro.plan);
  const draft = await createRepeatsRegression(repro, input);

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
