// The two kinds of regression that run a plan on a real cluster, where no run repeats exactly.
//
// The first kind has a known-bad build: a version of the system that still has the bug. The current build must be valid
// with a few seeds, and the known-bad build must fail with at least one of them. Its `kind` is stored as "campaign",
// but it does not use `minos campaign`.
//
// The kind `repeats` has no known-bad build, and is added while the bug is still there. Minos measures how often the
// plan fails, and derives from that rate how many clean (valid) repeats show that the bug is gone.
import { join } from "node:path";
import { UsageError } from "../../../common/index.js";
import { type Plan } from "../../../run/index.js";
import { sourceOf } from "../../../plan/index.js";
import { classesOf } from "../../batch/run-summary.js";
import { cleanRunsNeeded, rateLowerBound, type Rate } from "../rates.js";
import { allRuns, seedsFrom, violatedRuns, type Tally } from "../repeat.js";
import type { Repro, StoredRepro } from "../repro.js";
import { signatureOf } from "../signature.js";
import { reasonOf, type Outcome } from "./check.js";
import { outcomeOfCurrent, repeatOnCluster, type CiContext } from "./cluster-runs.js";
import {
  formatFields,
  knownBadBuildOf,
  type RealRegressionWithKnownBad,
  type RegressionFile,
  type RepeatsRegression,
} from "./regressions.js";

/** A system that still has the bug fails the regression with at least this probability. */
export const fixedConfidence = 0.95;
/**
 * A system that still has the bug may pass for two reasons: the bug's true rate is below the lower bound that was
 * measured, or the repeats were all clean by luck. Each reason may have this probability, which makes 5 % together.
 */
const errorChance = (1 - fixedConfidence) / 2;
/** The measurement of the rate ends at this many failures. A more exact rate would save only a few repeats. */
const enoughFailures = 5;
/** The default of `--repeats`: the measurement ends after this many runs with a verdict, even with few failures. */
export const defaultRepeats = 20;
/** A regression that needs more clean repeats is refused, because it would hold up every commit. */
const maxCleanRepeats = 60;
/**
 * A check of a regression gives up after this many runs without a verdict. The measurement of the rate gives up when
 * the runs without a verdict outnumber those with one by this many.
 */
const maxUnknownRuns = 3;

/** How many clean repeats show that a bug of this rate is fixed. Infinity if the bug was never reproduced. */
export const cleanRepeatsFor = (rate: Rate): number => cleanRunsNeeded(rateLowerBound(rate, errorChance), errorChance);

/** The path of a regression's plan, and the signature that says which violations count as its bug. */
const reproOf = ({ folder, classes, ...rest }: RealRegressionWithKnownBad | RepeatsRegression): Repro<string> => ({
  plan: join(folder, "plan.json"),
  signature: { classes, fingerprints: rest.kind === "campaign" ? rest.fingerprints : undefined },
});

/** Runs all seeds on the current build, and then on the known-bad build until that shows the bug. */
export async function performRealWithKnownBad(
  regression: RealRegressionWithKnownBad,
  context: CiContext,
): Promise<Outcome> {
  const { seeds, known_bad: name, classes, fingerprints = classes } = regression;
  const repro = reproOf(regression);
  const currentRuns = await repeatOnCluster(repro, context, { knownBad: null, seeds });
  const current = outcomeOfCurrent(currentRuns.outcomes);
  if (current !== null) return current;

  const until = ({ reproduced }: Tally): boolean => reproduced > 0;
  const knownBad = knownBadBuildOf(regression);
  const { tally, outcomes } = await repeatOnCluster(repro, context, { knownBad, seeds, until });
  if (tally.reproduced > 0)
    return { kind: "passed", why: `${name} is still detected, in run ${outcomes.length}`, runs: seeds.length };

  const starved = outcomes.find(({ kind }) => kind === "starved");
  if (starved !== undefined)
    return { kind: "starved", why: `its known-bad build ${name} had no time to show anything: ${reasonOf(starved)}` };
  const endings = outcomes.map((outcome) =>
    outcome.kind === "violated" ? outcome.violation.class : reasonOf(outcome),
  );
  return {
    kind: "ineffective",
    why: `its known-bad build ${name} has no ${fingerprints.join(" or ")} in ${endings.length} runs: ${endings.join(", ")}`,
  };
}

/** Repeats the plan until enough runs were valid, or one has a violation. A run without a verdict is made again. */
export async function performRepeats(regression: RepeatsRegression, context: CiContext): Promise<Outcome> {
  const { name, seed, clean_repeats: needed, measured } = regression;
  const repro = reproOf(regression);
  const { tally, outcomes } = await repeatOnCluster(repro, context, {
    knownBad: null,
    seeds: seedsFrom(seed, { step: 0 }),
    until: (soFar, last) =>
      soFar.clean >= needed ||
      violatedRuns(soFar) > 0 ||
      last?.kind === "crashed" ||
      // After an interrupt, the run that was cut short has no verdict, and ends the repeats at once.
      soFar.unknown >= (context.signal.aborted ? 1 : maxUnknownRuns),
    progressOf: ({ clean }) => `${name}: ${clean} of ${needed} clean repeats`,
  });

  const runs = allRuns(tally);
  const failed = tally.clean >= needed ? null : outcomeOfCurrent(outcomes);
  if (failed === null) {
    const why = `fixed: ${needed} clean repeats; with the bug, ${measured.shown} of ${measured.runs} failed`;
    return { kind: "passed", why, runs };
  }
  if (failed.kind === "violated") {
    const remark = `in repeat ${runs}; ${needed} clean ones make it fixed`;
    return { ...failed, remarks: [remark, ...describePinnedFields(failed.plan, repro.plan)] };
  }
  if (failed.kind === "crashed") return failed;
  const why = `${tally.unknown} had no verdict: ${reasonOf(outcomes.at(-1) ?? failed)}`;
  return { kind: failed.kind, runs, why: `only ${tally.clean} of ${needed} clean repeats; ${why}` };
}

/**
 * Reminds the user of the plan's `settings` and `system_version`, with one sentence for each that it has. If the fix is
 * another setting or release, and not a change of code, the regression keeps failing until its plan is changed too.
 */
export function describePinnedFields(plan: Partial<Plan> | undefined, planFile: string): readonly string[] {
  // If the plan runs a command of the user's, such as a client, the bug is presumably in that command. A new release of
  // the system is then unlikely to be the fix, so `system_version` is not mentioned.
  const version = sourceOf(plan ?? {}).commands.length === 0 ? plan?.system_version : undefined;
  const pinned = Object.entries({ settings: plan?.settings, system_version: version });
  return pinned
    .filter(([, value]) => value !== undefined)
    .map(([field, value]) => `with ${value}; if your fix changes that, also change "${field}" in ${planFile}`);
}

/** How many seeds a regression with a known-bad build has. */
const seedCount = 3;
/** When the regression is added, the known-bad build must fail with this many of them, or it would be flaky. */
const minDetections = 2;

/** Creates a regression with a known-bad build. Throws UsageError if it would not detect its bug. */
export async function createRealRegressionWithKnownBad(
  { path, plan, signature }: StoredRepro,
  { planFile, knownBad }: { readonly planFile: string; readonly knownBad: string },
  context: CiContext,
): Promise<RegressionFile> {
  const repro = { plan: planFile, signature };
  const seeds = [...seedsFrom(plan.seed, { count: seedCount })];
  const beganMs = performance.now();
  const until = (tally: Tally): boolean => allRuns(tally) > tally.clean;
  const { outcomes } = await repeatOnCluster(repro, context, { knownBad: null, seeds, until });
  const failed = outcomes.find(({ kind }) => kind !== "passed");
  if (failed !== undefined)
    throw new UsageError(
      `the system does not pass ${path}: ${reasonOf(failed)}`,
      failed.kind === "violated"
        ? `fix it first: a regression shows that a bug has not come back; the report: ${failed.report ?? "none"}`
        : "a run that leaves the system without a verdict shows nothing",
    );

  const { runs } = await repeatOnCluster(repro, context, { knownBad, seeds });
  const violating = runs.filter(({ valid }) => valid === false);
  const [first] = violating;
  if (first === undefined || violating.length < minDetections)
    throw new UsageError(
      `${knownBad} is detected in ${violating.length} of ${seedCount} runs like ${path}: too rarely to be relied on`,
      "find the bug in simulation, where it comes every time: minos hunt, then minos ci add",
    );

  // All failed assertions have the same class, so only their fingerprints tell them apart. `signatureOf` gives one
  // fingerprint for a run whose worst violation is a failed assertion, and none for any other run. If each violating
  // run has one, the regression requires that the known-bad build fails with one of these fingerprints.
  const assertions = violating.flatMap(({ violations = [] }) => signatureOf(violations).fingerprints ?? []);
  return {
    ...formatFields,
    kind: "campaign",
    title: reasonOf(first.outcome),
    took_ms: Math.ceil(performance.now() - beganMs),
    known_bad: knownBad,
    classes: [...new Set(violating.flatMap(classesOf))],
    ...(assertions.length === violating.length && { fingerprints: [...new Set(assertions)] }),
    seeds,
  };
}

/**
 * Measures how often the failure comes again, in at most `maxRepeats` runs with a verdict.
 * Throws UsageError if that is too seldom for a regression.
 */
export async function createRepeatsRegression(
  { path, plan, signature, classes }: StoredRepro,
  { planFile, maxRepeats }: { readonly planFile: string; readonly maxRepeats: number },
  context: CiContext,
): Promise<RegressionFile> {
  const runsWithVerdict = (tally: Tally): number => allRuns(tally) - tally.unknown;
  const isEnough = (tally: Tally): boolean =>
    tally.reproduced >= enoughFailures || runsWithVerdict(tally) >= maxRepeats;
  const { tally, runs, outcomes } = await repeatOnCluster({ plan: planFile, signature }, context, {
    knownBad: null,
    seeds: seedsFrom(plan.seed, { step: 0 }),
    until: (soFar, last) =>
      isEnough(soFar) ||
      last?.kind === "crashed" ||
      soFar.unknown >= maxUnknownRuns + runsWithVerdict(soFar) ||
      context.signal.aborted,
    progressOf: (soFar) =>
      `${soFar.reproduced} of ${runsWithVerdict(soFar)} repeats failed; it ends at ${enoughFailures} failures or ${maxRepeats} repeats`,
  });

  const last = outcomes.at(-1);
  if (last === undefined || context.signal.aborted) throw new UsageError("interrupted: no regression was added");
  if (!isEnough(tally)) throw new UsageError(`the repeats of ${path} come to no verdict: ${reasonOf(last)}`);

  const measured = { reproduced: tally.reproduced, runs: runsWithVerdict(tally) };
  const needed = cleanRepeatsFor(measured);
  if (needed > maxCleanRepeats) throw tooRareError(path, measured, needed);
  return {
    ...formatFields,
    kind: "repeats",
    // The summary of the failed run would be a poor title, because it names single operations, and each repeat has
    // other ones. So the title names only the workload, the classes of the violations, and the nemesis.
    title: `The workload ${plan.workload.name} showed ${classes.join(" and ")} (faults: ${plan.nemesis.name}).`,
    // `minos ci` will need this long: all clean repeats, each as slow as the slowest run here.
    took_ms: needed * Math.max(plan.time_limit_ms, ...runs.map((run) => run.duration_ms ?? 0)),
    classes: [...classes],
    seed: plan.seed,
    measured: { shown: measured.reproduced, runs: measured.runs },
    clean_repeats: needed,
  };
}

function tooRareError(from: string, { reproduced, runs }: Rate, needed: number): UsageError {
  const seen = `${reproduced} of ${runs} repeats of ${from} reproduce its violation`;
  return reproduced === 0
    ? new UsageError(
        `${seen}, so no number of clean repeats would show a fix`,
        "if the bug is fixed already, add the run in a checkout that still has it; else raise --repeats",
      )
    : new UsageError(
        `${seen}, so a fix would need ${needed} clean repeats; a regression may have ${maxCleanRepeats}`,
        "raise --repeats, or find a run that fails more often: a longer --time-limit, or only the faults that matter",
      );
}
