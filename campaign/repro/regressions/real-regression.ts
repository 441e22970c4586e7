// Performs a regression of the kind `repeats`, which runs a plan on real clusters, where no run repeats exactly.
//
// When the regression was added, Minos measured how often its plan fails, and derived how many clean trials in how many
// clusters show that the bug is gone (`../trials/measurement.ts`). The current build must pass these, and then some
// varied faults (`../trials/varied-faults.ts`). If the regression has a known-bad build, which is a version of the system
// that still has the bug, that build must also still fail.
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { formatDuration, plural } from "../../../common/index.js";
import { readPlanFields, readPlanFile, sourceOf } from "../../../plan/index.js";
import { makeFolder, writeJson, type Plan } from "../../../run/index.js";
import {
  confidenceAfter,
  countTrials,
  describeLacking,
  fixedConfidence,
  type TrialCounts,
} from "../trials/measurement.js";
import { kindOfEnd, outcomeOf, type Outcome as TrialsOfRun } from "../trials/outcome.js";
import { effectsToRequire, tryVariedFaults, type VariedPlan } from "../trials/varied-faults.js";
import { reasonOf, type Outcome } from "./check.js";
import { runOnCluster, runOnClusters, type CiContext } from "./cluster-runs.js";
import { knownBadBuildOf, type RepeatsRegression } from "./regressions.js";
import { addUp, countKinds, kindOfRun } from "../../batch/account.js";
import { roomForRepeats } from "../../batch/machine-room.js";

/** A check gives up once the runs without a verdict are this many, and outnumber those with one. */
const maxUnknownRuns = 3;
/** The known-bad build gets this many times the clean trials. With only those, it would pass in up to 5 % of checks. */
const factorForKnownBad = 3;
/** A check gives up if fewer than `minShare` of its trials count, once it has made `minTrials` in two clusters. */
const idleTrials = { minShare: 1 / 3, minTrials: 6, minClusters: 2 };

type EndedRun = TrialsOfRun & { readonly outcome: Outcome };

/** What the runs of one build have shown. */
class Series {
  readonly runs: EndedRun[] = [];

  readonly beganMs = performance.now();

  constructor(private readonly recordedEffects: readonly string[]) {}

  get effects(): readonly string[] {
    return effectsToRequire(this.recordedEffects, this.runs);
  }

  /** The trials that have done all that the regression requires of them. */
  get counted(): TrialCounts {
    return countTrials(this.runs, this.effects);
  }

  get made(): TrialCounts {
    return countTrials(this.runs, []);
  }

  get unknownRuns(): number {
    return this.runs.length - this.made.clusters;
  }

  has({ trials, clusters }: TrialCounts): boolean {
    return this.counted.trials >= trials && this.counted.clusters >= clusters;
  }

  /** Whether most trials no longer do what they did when the regression was added. */
  get isIdle(): boolean {
    const { made, counted } = this;
    const hasEvidence = made.trials >= idleTrials.minTrials && made.clusters >= idleTrials.minClusters;
    return hasEvidence && counted.trials < idleTrials.minShare * made.trials;
  }

  get isHopeless(): boolean {
    const hasError = this.runs.at(-1)?.outcome.kind === "crashed";
    return hasError || this.isIdle || this.unknownRuns >= Math.max(maxUnknownRuns, this.made.clusters + 1);
  }
}

/** What `performRepeats` needs of a regression. While one is being added, its folder is a temporary one. */
export type RepeatsToPerform = Pick<
  RepeatsRegression,
  | "name"
  | "folder"
  | "known_bad"
  | "classes"
  | "fingerprints"
  | "split_brain"
  | "measured"
  | "effects"
  | "longer_fault_ms"
  | "clean"
>;

interface SeriesOptions {
  readonly knownBad: string | null;
  readonly wanted: TrialCounts;
  /** Whether a run ends the series before it has the wanted trials. */
  readonly endsSeries: (run: EndedRun) => boolean;
}

async function runSeries(regression: RepeatsToPerform, options: SeriesOptions, context: CiContext): Promise<Series> {
  const { name, folder, classes, fingerprints, split_brain: isSplitBrain, effects } = regression;
  const { knownBad, wanted, endsSeries } = options;
  const planFile = join(folder, "plan.json");
  const { faults } = readPlanFile(planFile);

  const series = new Series(effects);
  const isOver = (): boolean => series.isHopeless || series.runs.some(endsSeries);
  let underWay = 0;

  /** Yields as many runs as the series still needs, should each be clean and have its even share of the trials. */
  function* neededRuns() {
    const trialsPerRun = wanted.trials / wanted.clusters;
    while (!series.has({ trials: wanted.trials - underWay * trialsPerRun, clusters: wanted.clusters - underWay })) {
      underWay += 1;
      yield { planFile, knownBad };
    }
  }
  const showProgress = (): void => {
    const progress = knownBad === null ? describeProgress(series, wanted) : "waiting for the known-bad build to fail";
    context.onProgress?.(`${name}: ${progress}`);
  };

  // If the system cannot be loaded, the first run says why, and the other regressions still get their turn.
  const workers = await roomForRepeats(faults ?? [], context.resultsFolder, readPlanFields(planFile)).catch(() => 1);
  while (!series.has(wanted) && !isOver() && !context.signal.aborted) {
    showProgress();
    for await (const run of runOnClusters(neededRuns(), context, workers)) {
      underWay -= 1;
      if (context.signal.aborted && kindOfRun(run) === "unjudged") continue;

      series.runs.push({
        ...outcomeOf(run, faults ?? [], { classes, fingerprints, isSplitBrain }),
        outcome: run.outcome,
      });
      if (isOver()) break;
      if (!series.has(wanted)) showProgress();
    }
  }
  return series;
}

function describeProgress({ counted, beganMs }: Series, wanted: TrialCounts): string {
  const text = `${counted.trials} of ${wanted.trials} clean trials, ${counted.clusters} of ${plural(wanted.clusters, "cluster")}`;
  const doneShare = Math.min(counted.trials / wanted.trials, counted.clusters / wanted.clusters);
  if (doneShare === 0) return text;

  const tookMs = performance.now() - beganMs;
  return `${text}; about ${formatDuration(1000 * Math.ceil((tookMs / doneShare - tookMs) / 1000))} left`;
}

/** Runs the trials on the current build, and then on the known-bad build until that shows the bug. */
export async function performRepeats(regression: RepeatsToPerform, context: CiContext): Promise<Outcome> {
  const { folder, known_bad: knownBad } = regression;
  const current = await performOnCurrentBuild(regression, context);
  if (current.kind !== "passed" || knownBad === undefined) return current;

  const { clean, classes, fingerprints = classes } = regression;
  const wanted = { trials: factorForKnownBad * clean.trials, clusters: factorForKnownBad * clean.clusters };
  const build = knownBadBuildOf({ folder, known_bad: knownBad });
  const endsSeries = ({ end }: TrialsOfRun): boolean => end === "failed";
  const series = await runSeries(regression, { knownBad: build, wanted, endsSeries }, context);

  const { made, runs } = series;
  if (runs.some(endsSeries))
    return { ...current, why: `${current.why}; ${knownBad} still fails, in trial ${made.trials}` };

  const last = runs.at(-1)?.outcome;
  if (last === undefined) return { kind: "skipped", why: "interrupted" };
  if (last.kind === "crashed") return last;
  if (last.kind === "starved")
    return { kind: "starved", why: `its known-bad build ${knownBad} had no time to show anything: ${last.why}` };

  const ending = last.kind === "violated" ? last.violation.class : reasonOf(last);
  const failure = regression.split_brain === true ? "split brain" : fingerprints.join(" or ");
  const tried = `${plural(made.trials, "trial")}; its last run: ${ending}`;
  return {
    kind: "ineffective",
    why: `its known-bad build ${knownBad} has no ${failure} in ${tried}`,
  };
}

/** Repeats the plan until enough trials were clean, or a run has a violation. A run without a verdict is made again. */
export async function performOnCurrentBuild(regression: RepeatsToPerform, context: CiContext): Promise<Outcome> {
  const { folder, clean: wanted, measured } = regression;
  const endsSeries = ({ outcome }: EndedRun): boolean => ["violated", "suspect"].includes(outcome.kind);
  const series = await runSeries(regression, { knownBad: null, wanted, endsSeries }, context);

  const { counted, runs } = series;
  const last = runs.at(-1)?.outcome ?? { kind: "skipped", why: "interrupted" };
  if (last.kind === "violated") {
    const trial = runs.reduce((sum, { trials }) => sum + trials.length, 0);
    const remark = `in trial ${trial}; ${plural(wanted.trials, "clean trial")} would make it fixed`;
    const remarks = [remark, ...describePinnedFields(last.plan, join(folder, "plan.json"))];
    if (regression.split_brain === true && runs.at(-1)?.end === "other")
      remarks.push("this violation came without the split brain for which the regression was added");
    return { ...last, remarks, runs: runs.length };
  }
  if (last.kind === "crashed" || last.kind === "suspect" || last.kind === "skipped") return last;

  const kinds = countKinds(runs.map(({ end }) => kindOfEnd[end]));
  if (addUp(kinds, { hasEnoughClean: series.has(wanted), isCutShort: context.signal.aborted }) === true) {
    const replaced = series.unknownRuns === 0 ? "" : `, besides ${plural(series.unknownRuns, "inconclusive run")}`;
    const passed = `${plural(counted.trials, "clean trial")} in ${plural(counted.clusters, "cluster")}`;
    const withBug = `with the bug, ${measured.failures} of ${measured.trials} failed`;
    // A user may have lowered `clean` to save time, so the confidence follows from the trials that were made.
    const confidence = Math.min(fixedConfidence, confidenceAfter(counted, measured));
    const why = `fixed with ${Math.floor(confidence * 100)} % confidence: ${passed}${replaced}; ${withBug}`;
    return performVariedFaults(regression, { why, runs }, context);
  }
  if (series.isIdle) {
    const advice = `give the check back what it needs, or change the fault in ${join(folder, "plan.json")} until it bites; if the change is intended, remove that from "effects" in ${join(folder, "regression.json")}`;
    return {
      kind: "ineffective",
      why: `its trials could no longer show the bug: ${describeLacking(runs, series.effects)}; ${advice}`,
    };
  }

  const reason = context.signal.aborted
    ? "interrupted"
    : `${plural(series.unknownRuns, "run")} had no verdict: ${reasonOf(last)}`;
  const why = `only ${counted.trials} of ${wanted.trials} clean trials; ${reason}`;
  return withoutVerdict(context.signal.aborted ? undefined : runs.at(-1), why, runs.length);
}

/** `--allow-unknown` tolerates bad luck and a busy machine, but never a test that has stopped working. */
function withoutVerdict(last: EndedRun | undefined, why: string, runs: number): Outcome {
  if (last?.isTestAtFault === true) return { kind: "ineffective", why };
  return { kind: last?.outcome.kind === "starved" ? "starved" : "undecided", why, runs };
}

/** Decides a regression whose own plan has passed in `runs`, for the reason `why`. */
async function performVariedFaults(
  regression: RepeatsToPerform,
  { why, runs }: { readonly why: string; readonly runs: readonly EndedRun[] },
  context: CiContext,
): Promise<Outcome> {
  const { name, folder, classes, fingerprints, split_brain: isSplitBrain, measured, effects } = regression;
  let runCount = runs.length;

  const run = async (varied: VariedPlan): Promise<EndedRun | null> => {
    context.onProgress?.(`${name}: trying ${varied.name}`);
    const ended = await runOnCluster({ planFile: storePlan(varied, context), knownBad: null }, context);
    if (context.signal.aborted && kindOfRun(ended) === "unjudged") return null;

    runCount += 1;
    return { ...outcomeOf(ended, varied.trials, { classes, fingerprints, isSplitBrain }), outcome: ended.outcome };
  };
  const result = await tryVariedFaults({
    plan: readPlanFields(join(folder, "plan.json")),
    withBug: { ...measured, effects },
    cleanRuns: runs,
    longerFaultMs: regression.longer_fault_ms,
    run,
  });
  if (result.end === "clean") return { kind: "passed", why: [why, ...result.remarks].join("; "), runs: runCount };
  if (result.end === "ineffective") return { kind: "ineffective", why: result.why };

  const { last } = result;
  if (last === null) return { kind: "skipped", why: "interrupted" };

  const { outcome } = last;
  const circumstance = `with ${result.name}, after the recorded faults had passed`;
  if (outcome.kind === "violated") return { ...outcome, remarks: [circumstance], runs: runCount };
  if (outcome.kind === "passed") return { kind: "ineffective", why: `no fault took effect ${circumstance}` };
  if (outcome.kind === "crashed" || outcome.kind === "suspect")
    return { ...outcome, why: `${circumstance}: ${outcome.why}` };
  return withoutVerdict(last, `there was no verdict ${circumstance}: ${outcome.why}`, runCount);
}

/** Keeps a varied plan with the results, because the command that repeats its violation names the file. */
function storePlan({ plan }: VariedPlan, { resultsFolder }: CiContext): string {
  const hash = createHash("sha256").update(JSON.stringify(plan)).digest("hex").slice(0, 16);
  const planFile = join(resultsFolder, "repeats", `plan-${hash}.json`);
  makeFolder(dirname(planFile));
  writeJson(planFile, plan);
  return planFile;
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
