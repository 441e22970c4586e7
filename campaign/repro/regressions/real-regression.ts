// Performs a regression of the kind `repeats`, which runs a plan on real clusters, where no run repeats exactly.
//
// When the regression was added, Minos measured how often its plan fails, and derived how many clean trials in how many
// clusters show that the bug is gone (`../trials/measurement.ts`). The current build must pass these, and then some
// varied faults (`../trials/varied-faults.ts`). If the regression has a known-bad build, which is a version of the system
// that still has the bug, that build must also still fail. If its bug is parked, the current build must fail instead.
import { join } from "node:path";
import { formatDuration, plural } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import { readPlanFields, readPlanFile, sourceOf } from "../../../plan/index.js";
import {
  canBeParked,
  hasShapeOf,
  isSameConditionOrFile,
  lackingConditions,
  matches,
  noFailure,
  signatureOfRegression,
  violationsOfBug,
  type BugOfRegression,
  type Plan,
  type Signature,
} from "../../../run/index.js";
import { isDeath } from "../../../checker/index.js";
import type { RunSummary, SeenViolation } from "../../batch/run-summary.js";
import {
  confidenceAfter,
  describeLacking,
  excusesIn,
  fixedConfidence,
  type TrialCounts,
} from "../trials/measurement.js";
import { kindOfEnd, outcomeOf, type Outcome as TrialsOfRun } from "../trials/outcome.js";
import { longerPlanOf, tryVariedFaults, type VariedPlan } from "../trials/varied-faults.js";
import { reasonOf, type Outcome } from "./check.js";
import { runOnClusters, type CiContext, type ClusterResult } from "./cluster-runs.js";
import { unlessDisarmed } from "./earlier-regressions.js";
import { knownBadBuildOf, type RepeatsRegression } from "./regressions.js";
import { Series, type EndedRun } from "./series.js";
import { VariedRuns } from "./varied-runs.js";
import { addUp, countKinds, kindOfRun } from "../../batch/account.js";
import { roomForRepeats } from "../../batch/machine-room.js";

/** The known-bad build gets this many times the clean trials. With only those, it would pass in up to 5 % of checks. */
const factorForKnownBad = 3;

/** What `performRepeats` needs of a regression. While one is being added, its folder is a temporary one. */
export type RepeatsToPerform = Pick<
  RepeatsRegression,
  | "name"
  | "folder"
  | "known_bad"
  | keyof BugOfRegression
  | "parked"
  | "measured"
  | "effects"
  | "longer_fault_ms"
  | "max_other_reads"
  | "may_be_hidden_by"
  | "clean"
>;

interface SeriesOptions {
  readonly knownBad: string | null;
  readonly wanted: TrialCounts;
  /** Whether a run ends the series before it has the wanted trials. */
  readonly endsSeries: (run: EndedRun) => boolean;
  /** Called after each valid run, if the machine could carry one more cluster beside those of the series. */
  readonly onRoom?: () => void;
}

async function runSeries(regression: RepeatsToPerform, options: SeriesOptions, context: CiContext): Promise<Series> {
  const { name, folder, effects } = regression;
  const { knownBad, wanted, endsSeries } = options;
  const planFile = join(folder, "plan.json");
  const { faults, options: planned } = readPlanFile(planFile);

  const series = new Series({ effects, modelWrites: planned.model_writes?.split(",") ?? [], wanted });
  const isOver = (): boolean => series.isHopeless || series.runs.some(endsSeries);
  let underWay = 0;

  /** Yields as many runs as the series still needs, should each be clean and have its even share of the trials. */
  function* neededRuns() {
    const trialsPerRun = wanted.trials / wanted.clusters;
    while (!series.isCompleteWith({ trials: underWay * trialsPerRun, clusters: underWay })) {
      underWay += 1;
      yield { planFile, knownBad };
    }
  }
  const showProgress = (): void => {
    const progress = knownBad === null ? describeProgress(series) : "waiting for the known-bad build to fail";
    context.onProgress?.(`${name}: ${progress}`);
  };

  // If the system cannot be loaded, the first run says why, and the other regressions still get their turn.
  const workers = await roomForRepeats(faults ?? [], context.resultsFolder, readPlanFields(planFile)).catch(() => 1);
  const hasRoom = (): boolean => typeof workers !== "number" && workers.limit > underWay + 1;
  while (!series.isComplete && !isOver() && !context.signal.aborted) {
    showProgress();
    for await (const run of runOnClusters(neededRuns(), context, workers)) {
      underWay -= 1;
      if (context.signal.aborted && kindOfRun(run) === "unjudged") continue;

      series.runs.push(endedRunOf(run, faults ?? [], regression));
      if (isOver()) break;
      if (run.valid === true && hasRoom()) options.onRoom?.();
      if (!series.isComplete) showProgress();
    }
  }
  return series;
}

/**
 * Reads how a run has ended. If it had only another violation than the regression's own, its outcome says so. `signature` says
 * which violations are its own.
 */
function endedRunOf(
  run: ClusterResult,
  trials: readonly JsonValue[],
  regression: RepeatsToPerform,
  signature = signatureOfRegression(regression),
): EndedRun {
  const { outcome, violations = [] } = run;
  const knownBug = otherKnownBugIn(run, regression);
  if (knownBug !== undefined) {
    // The known bug has ended the run early, so the run shows neither the regression's own bug nor its absence.
    const undecided = { kind: "undecided", why: `it has met the known bug ${knownBug}` } as const;
    return { ...outcomeOf(run, trials, noFailure), end: "unknown", knownBug, result: run, outcome: undecided };
  }

  const ended = outcomeOf(run, trials, signature);
  if (outcome.kind !== "violated" || ended.end !== "other") return { ...ended, result: run, outcome };

  const remarks = [describeOtherBug(violations[0], signature)];
  return { ...ended, result: run, outcome: { ...outcome, remarks, isOtherBug: true } };
}

/** The link of the known bug that has ended a run. No known bug excuses a violation that fits the regression's own cause. */
function otherKnownBugIn(run: RunSummary, regression: RepeatsToPerform): string | undefined {
  const { violations = [] } = run;
  const signature = signatureOfRegression(regression);
  const hasOwnBug = violations.some((violation) => matches(signature, violation));
  return kindOfRun(run) === "known bug" && !hasOwnBug ? violations[0]?.known?.link : undefined;
}

function describeOtherBug(violation: SeenViolation | undefined, signature: Signature): string {
  const { conditions, site, isSplitBrain } = signature;
  if (isSplitBrain === true && violation?.splitBrain === undefined)
    return "this violation came without the split brain for which the regression was added";
  if (isSplitBrain === false && violation?.splitBrain !== undefined)
    return "this violation came with a split brain, and the regression was added for one without";
  const otherSite = violation?.window?.site;
  if (site !== undefined && otherSite !== undefined && otherSite !== site)
    return `the regression's own bug lies ${site}, and this one ${otherSite}`;
  if (violation === undefined || conditions === undefined || !hasShapeOf(signature, violation))
    return "the regression was added for another kind of violation";

  const lacking = lackingConditions(conditions, violation.window?.conditions, isSameConditionOrFile);
  if (lacking.length === 0) return "the system documents the regression's own bug, but not this one";
  return `it looks like the regression's own bug, but came without what that bug needs: ${lacking.join(", ")}`;
}

function describeProgress({ counted, wanted, beganMs }: Series): string {
  const text = `${counted.trials} of ${wanted.trials} clean trials, ${counted.clusters} of ${plural(wanted.clusters, "cluster")}`;
  const doneShare = Math.min(counted.trials / wanted.trials, counted.clusters / wanted.clusters);
  if (doneShare === 0) return text;

  const tookMs = performance.now() - beganMs;
  return `${text}; about ${formatDuration(1000 * Math.ceil((tookMs / doneShare - tookMs) / 1000))} left`;
}

/** Runs the trials on the current build, and then on the known-bad build until that shows the bug. */
export async function performRepeats(regression: RepeatsToPerform, context: CiContext): Promise<Outcome> {
  const { folder, known_bad: knownBad } = regression;
  if (regression.parked === true) return unlessDisarmed(await performParked(regression, context), regression);

  const current = await performOnCurrentBuild(regression, context);
  if (knownBad === undefined) return unlessDisarmed(current, regression);
  if (current.kind !== "passed") return current;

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

/**
 * Repeats the plan of a parked bug until it fails. Like a known-bad build, it gets more trials than a fix needs, so that luck
 * hardly ever makes `minos ci` red.
 */
async function performParked(regression: RepeatsToPerform, context: CiContext): Promise<Outcome> {
  const { folder, clean } = regression;
  if (!canBeParked(regression))
    return {
      kind: "ineffective",
      why: 'it is parked without a "cause", and would excuse other bugs; add its run again with --park',
    };

  const wanted = { trials: factorForKnownBad * clean.trials, clusters: factorForKnownBad * clean.clusters };
  const series = await runSeries(regression, { knownBad: null, wanted, endsSeries: rulesOutFix }, context);

  const { made, counted, runs } = series;
  const last = runs.at(-1);
  if (last?.end === "failed") {
    // A bug that misses a bound which nobody has stated shows as a suspicion.
    const { violations = [], unknown = [] } = last.result;
    const failures: readonly SeenViolation[] =
      violations.length > 0 ? violations : unknown.flatMap(({ suspected }) => suspected ?? []);
    const excused = violationsOfBug(regression, failures);
    const other = failures.find((violation) => !excused.includes(violation) && violation.known?.isAccepted !== true);
    const death = doubtfulDeathIn(last.result);

    if (other !== undefined) {
      if (last.outcome.kind !== "violated") return { kind: "suspect", why: `beside the parked bug: ${other.message}` };

      const remarks = [describeOtherBug(other, signatureOfRegression(regression))];
      return { ...last.outcome, violation: other, remarks, isOtherBug: true };
    }
    if (death !== undefined) return { kind: "suspect", why: `beside the parked bug, ${death.message}` };
    return { kind: "parked", why: `it still fails as expected, in trial ${made.trials}`, runs: runs.length };
  }

  if (!isClean(series, context)) return outcomeOfUncleanSeries(regression, series, context);

  const passed = `${plural(counted.trials, "clean trial")} in ${plural(counted.clusters, "cluster")}`;
  const advice = `remove "parked" from ${join(folder, "regression.json")}, so that this regression keeps it fixed`;
  return { kind: "fixed", why: `the parked bug has not shown in ${passed}; ${advice}`, runs: runs.length };
}

/** A violation hides the suspicions of its run, and no parked bug explains a node that has died for an unknown reason. */
const doubtfulDeathIn = ({ unknown = [] }: RunSummary) =>
  unknown.find((reason) => isDeath(reason) && reason.withheld === undefined);

const rulesOutFix = ({ outcome }: EndedRun): boolean => ["violated", "suspect"].includes(outcome.kind);

/** Whether a series has all the clean trials that are wanted, and no run that may have hidden a violation. */
function isClean(series: Series, { signal }: CiContext): boolean {
  const { runs } = series;
  if (runs.at(-1)?.outcome.kind === "crashed") return false;

  const kinds = countKinds(runs.map(({ end }) => kindOfEnd[end]));
  return addUp(kinds, { hasEnoughClean: series.isComplete, isCutShort: signal.aborted }) === true;
}

/** Repeats the plan until enough trials were clean, or a run has a violation. A run without a verdict is made again. */
export async function performOnCurrentBuild(regression: RepeatsToPerform, context: CiContext): Promise<Outcome> {
  const longer = longerPlanOf(readPlanFields(join(regression.folder, "plan.json")), regression.longer_fault_ms);
  const variedRuns = new VariedRuns(context);
  const onRoom = (): void => {
    if (longer !== null) variedRuns.beginEarly(longer);
  };

  let outcome: Outcome;
  let early: ClusterResult | null;
  try {
    const options = { knownBad: null, wanted: regression.clean, endsSeries: rulesOutFix, onRoom };
    const series = await runSeries(regression, options, context);
    outcome = await outcomeOfSeries(regression, series, variedRuns, context);
  } finally {
    early = await variedRuns.close();
  }
  if (outcome.kind === "violated" || longer === null || early === null || kindOfRun(early) === "unjudged")
    return outcome;

  // The run with longer faults may have found something although the clean trials are incomplete.
  const ended = endedRunOf(early, longer.trials, regression, signatureOfVaried(regression));
  return rulesOutFix(ended) ? withCircumstance(ended.outcome, `with ${longer.name}`) : outcome;
}

/** A varied plan hits other calls and requests on purpose, so the recorded cause would not fit it. */
const signatureOfVaried = (regression: RepeatsToPerform): Signature => ({
  ...signatureOfRegression(regression),
  conditions: undefined,
});

/** Adds to the outcome of a run which varied faults it has had. */
function withCircumstance(outcome: Outcome, circumstance: string): Outcome {
  if (outcome.kind === "violated") return { ...outcome, remarks: [circumstance, ...(outcome.remarks ?? [])] };
  return { ...outcome, why: `${circumstance}: ${outcome.why}` };
}

/** Decides a regression by its series on the current build, and goes on with the varied faults if that was clean. */
async function outcomeOfSeries(
  regression: RepeatsToPerform,
  series: Series,
  variedRuns: VariedRuns,
  context: CiContext,
): Promise<Outcome> {
  const { measured } = regression;
  if (!isClean(series, context)) return outcomeOfUncleanSeries(regression, series, context);

  const { counted, runs } = series;
  const replaced = series.unknownRuns === 0 ? "" : `, besides ${plural(series.unknownRuns, "inconclusive run")}`;
  const passed = `${plural(counted.trials, "clean trial")} in ${plural(counted.clusters, "cluster")}`;
  const withBug = `with the bug, ${measured.failures} of ${measured.trials} failed`;
  // A user may have lowered `clean` to save time, so the confidence follows from the trials that were made.
  const confidence = Math.min(fixedConfidence, confidenceAfter(counted, measured));
  const [excuse] = series.excuses;
  const excused = excuse === undefined ? "" : `; further trials were ${excuse}`;
  const why = `fixed with ${Math.floor(confidence * 100)} % confidence: ${passed}${replaced}; ${withBug}${excused}`;
  return performVariedFaults(regression, { why, runs }, variedRuns, context);
}

/** Says why a series on the current build has not got its clean trials. */
function outcomeOfUncleanSeries({ folder }: RepeatsToPerform, series: Series, context: CiContext): Outcome {
  const { counted, wanted, runs, excuses } = series;
  const last = runs.at(-1)?.outcome ?? { kind: "skipped", why: "interrupted" };
  if (last.kind === "violated") {
    const trial = runs.reduce((sum, { trials }) => sum + trials.length, 0);
    const remark = `in trial ${trial}; ${plural(wanted.trials, "clean trial")} would make it fixed`;
    const pinned = describePinnedFields(last.plan, join(folder, "plan.json"));
    return { ...last, remarks: [remark, ...pinned, ...(last.remarks ?? [])], runs: runs.length };
  }
  if (last.kind === "crashed" || last.kind === "suspect" || last.kind === "skipped") return last;

  const downgraded = runs.findLast((run) => run.downgraded !== undefined);
  if (series.needsTooManyExcuses && downgraded !== undefined) {
    const why = `${plural(excuses.length, "run")} needed an excuse, which may have covered the bug: ${downgraded.downgraded}`;
    return withoutVerdict(downgraded, why, runs.length);
  }
  if (series.needsTooManyExcuses) {
    const advice =
      "remove that excuse, or declare it as a limitation if it cannot cover this bug (docs/ci.md#when-a-regression-stops-working)";
    const excused = `${plural(excuses.length, "run")} had trials that were ${excuses[0]}`;
    return { kind: "ineffective", why: `its trials could no longer show the bug: ${excused}; ${advice}` };
  }
  if (series.isIdle) {
    const ofModel = series.hasUnseenWrites ? ', or from "model_writes" in the plan' : "";
    const advice = `give the check back what it needs, or change the fault in ${join(folder, "plan.json")} until it bites; if the change is intended, remove that from "effects" in ${join(folder, "regression.json")}${ofModel}`;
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
  if (last?.isTestAtFault === true || last?.knownBug !== undefined) return { kind: "ineffective", why };
  return { kind: last?.outcome.kind === "starved" ? "starved" : "undecided", why, runs };
}

/** Decides a regression whose own plan has passed in `runs`, for the reason `why`. */
async function performVariedFaults(
  regression: RepeatsToPerform,
  { why, runs }: { readonly why: string; readonly runs: readonly EndedRun[] },
  variedRuns: VariedRuns,
  context: CiContext,
): Promise<Outcome> {
  const { name, folder, measured, effects } = regression;
  const signature = signatureOfVaried(regression);
  let runCount = runs.length;

  const run = async (varied: VariedPlan): Promise<EndedRun | null> => {
    context.onProgress?.(`${name}: trying ${varied.name}`);
    const ended = await variedRuns.run(varied);
    if (context.signal.aborted && kindOfRun(ended) === "unjudged") return null;

    runCount += 1;
    return endedRunOf(ended, varied.trials, regression, signature);
  };
  const result = await tryVariedFaults({
    plan: readPlanFields(join(folder, "plan.json")),
    withBug: { ...measured, effects },
    cleanRuns: runs,
    longerFaultMs: regression.longer_fault_ms,
    maxOtherReads: regression.max_other_reads,
    mayBeHiddenBy: regression.may_be_hidden_by,
    run,
  });
  if (result.end === "clean") return { kind: "passed", why: [why, ...result.remarks].join("; "), runs: runCount };
  if (result.end === "ineffective") return { kind: "ineffective", why: result.why };

  const { last } = result;
  if (last === null) return { kind: "skipped", why: "interrupted" };

  const { outcome } = last;
  const circumstance = `with ${result.name}, after the recorded faults had passed`;
  if (outcome.kind === "violated") return withCircumstance({ ...outcome, runs: runCount }, circumstance);
  if (outcome.kind === "passed") {
    const [excuse] = excusesIn([last]);
    const problem = excuse === undefined ? "no fault took effect" : `trials were ${excuse},`;
    return { kind: "ineffective", why: `${problem} ${circumstance}` };
  }
  if (outcome.kind === "crashed" || outcome.kind === "suspect") return withCircumstance(outcome, circumstance);
  return withoutVerdict(last, `there was no verdict ${circumstance}: ${outcome.why}`, runCount);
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
