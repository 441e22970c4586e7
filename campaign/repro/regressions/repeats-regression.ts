// A regression without a known-bad build: a real run that failed. Minos measures how often its plan
// fails while the bug is still there. That rate says how many valid repeats show that the bug is gone.
import { join } from "node:path";
import { UsageError, type Plan } from "../../../run/index.js";
import { classesOf } from "../../batch/run-summary.js";
import type { RecordedFailure } from "../bisect/failure.js";
import { silenceNeeded, surelyAtLeast, type Shown } from "../bisect/rates.js";
import { runOnCluster, type CiSurroundings, type ClusterRun } from "./cluster-runs.js";
import type { RegressionFile, RepeatsRegression } from "./regressions.js";
import { reasonOf, type Outcome } from "./trial.js";

/** The chance that a system which still has the bug passes all repeats is below 1 minus this. */
export const fixedConfidence = 0.95;
/** Half of the doubt is for the measured rate, and half for the repeats. */
const halfDoubt = (1 - fixedConfidence) / 2;
/** The measurement ends at this many failures. More would save few repeats. */
const shownEnough = 5;
export const usualRepeats = 20;
/** More would hold up every commit. */
const cleanRepeatsMost = 60;
/** Runs without a verdict after which more repeats are of no use. */
const patience = 3;

/** How many valid repeats make a bug of this rate fixed; Infinity if it never showed. */
export const cleanRepeatsFor = (rate: Shown): number => silenceNeeded(surelyAtLeast(rate, halfDoubt), halfDoubt);

/** A run without a verdict does not count, and is made again. One violation ends it. */
export async function performRepeats(regression: RepeatsRegression, surroundings: CiSurroundings): Promise<Outcome> {
  const { name, folder, seed, clean_repeats: needed, measured } = regression;
  const run = { planFile: join(folder, "plan.json"), seed, knownBad: null };
  const open: Outcome[] = [];
  let clean = 0;
  while (clean < needed) {
    surroundings.onProgress?.(`${name}: ${clean} of ${needed} clean repeats`);
    const { outcome } = await runOnCluster(run, surroundings);
    const runs = clean + open.length + 1;
    if (outcome.kind === "violated")
      return {
        ...outcome,
        runs,
        remarks: [`in repeat ${runs}; ${needed} clean ones make it fixed`, ...pinsOf(outcome.plan, run.planFile)],
      };
    if (outcome.kind === "crashed") return outcome;
    if (outcome.kind === "held") clean += 1;
    else if (open.push(outcome) >= patience || surroundings.signal.aborted) {
      const kind = open.every((one) => one.kind === "starved") ? "starved" : "undecided";
      return {
        kind,
        runs,
        why: `only ${clean} of ${needed} clean repeats; ${open.length} had no verdict: ${reasonOf(outcome)}`,
      };
    }
  }
  const why = `fixed: ${needed} clean repeats; with the bug, ${measured.shown} of ${measured.runs} failed`;
  return { kind: "held", why, runs: clean + open.length };
}

/** Says what a fix outside of the code must change in the plan; nothing if the plan pins nothing. */
export function pinsOf(plan: Partial<Plan> | undefined, planFile: string): readonly string[] {
  const version = plan?.client === undefined ? plan?.system_version : undefined;
  return Object.entries({ settings: plan?.settings, system_version: version }).flatMap(([field, value]) =>
    value === undefined ? [] : [`with ${value}; if your fix changes that, also change "${field}" in ${planFile}`],
  );
}

interface RepeatsInput extends Pick<ClusterRun, "planFile"> {
  readonly from: string;
  readonly recorded: RecordedFailure;
  /** The most repeats with a verdict. */
  readonly most: number;
}

/** Measures how often the failure comes again. Throws UsageError if that is too seldom for a regression. */
export async function makeRepeats(input: RepeatsInput, surroundings: CiSurroundings): Promise<RegressionFile> {
  const { from, planFile, recorded, most } = input;
  const { plan, failure } = recorded;
  // The recorded run does not count: it was chosen because it failed.
  const measured = { shown: 0, runs: 0 };
  let [open, longestMs] = [0, plan.time_limit_ms];
  while (measured.shown < shownEnough && measured.runs < most) {
    surroundings.onProgress?.(
      `${measured.shown} of ${measured.runs} repeats failed; it ends at ${shownEnough} failures or ${most} repeats`,
    );
    const { outcome, run } = await runOnCluster({ planFile, seed: plan.seed, knownBad: null }, surroundings);
    if (surroundings.signal.aborted) throw new UsageError("interrupted: no regression was added");
    longestMs = Math.max(longestMs, run.duration_ms ?? 0);
    if (outcome.kind === "held" || outcome.kind === "violated") measured.runs += 1;
    else if (outcome.kind === "crashed" || ++open >= patience + measured.runs)
      throw new UsageError(`the repeats of ${from} come to no verdict: ${reasonOf(outcome)}`);
    if (classesOf(run).some((one) => failure.classes.includes(one))) measured.shown += 1;
  }
  const needed = cleanRepeatsFor(measured);
  if (needed > cleanRepeatsMost) throw tooSeldom(from, measured, needed);
  return {
    format: "minos-regression",
    version: 1,
    kind: "repeats",
    // The run's own sentence names operations that no repeat has.
    title: `The workload ${plan.workload.name} showed ${failure.classes.join(" and ")} (faults: ${plan.nemesis.name}).`,
    took_ms: needed * longestMs,
    classes: [...failure.classes],
    seed: plan.seed,
    measured,
    clean_repeats: needed,
  };
}

function tooSeldom(from: string, { shown, runs }: Shown, needed: number): UsageError {
  const seen = `${shown} of ${runs} repeats of ${from} show its violation`;
  return shown === 0
    ? new UsageError(
        `${seen}, so no number of clean repeats would show a fix`,
        "if the bug is fixed already, add the run in a checkout that still has it; else raise --repeats",
      )
    : new UsageError(
        `${seen}, so a fix would need ${needed} clean repeats; a regression may have ${cleanRepeatsMost}`,
        "raise --repeats, or find a run that fails more often: a longer --time-limit, or only the faults that matter",
      );
}
