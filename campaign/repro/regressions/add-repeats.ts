// Creates a regression of the kind `repeats` from a find on real nodes: the plan that fails most often, its measured
// rate, and the clean trials that follow from that. `real-regression.ts` performs such a regression.
//
// A find that a hunt or `minos shrink` has measured needs no further run. Any other is repeated until its rate is known. Those
// runs are kept in a journal, so the same command goes on after an interruption, or with more time.
import { dirname } from "node:path";
import { formatDuration, plural, UsageError } from "../../../common/index.js";
import { commandOnFile, flagsOfKnownBad, withKnownBad, withRelativePaths } from "../../../plan/index.js";
import { canBeParked, classesOfSignature, type Plan } from "../../../run/index.js";
import { kindOfRun } from "../../batch/account.js";
import { hasFailure, readRepro, type StoredRepro } from "../repro.js";
import { planFileFor } from "../trials/candidate.js";
import { readFind, type Find } from "../trials/find.js";
import { journalIn, repeatsFolderIn, shrinkJournalOf } from "../trials/journal.js";
import { cleanTrialsNeeded, isGoodEnoughToKeep, minFailuresForRate, passesFor } from "../trials/measurement.js";
import {
  inProcesses,
  measurementIn,
  provenSignatureOf,
  Repeater,
  sideEffectsIn,
  withPlanFile,
  type RepeatObserver,
} from "../trials/repeater.js";
import { Search } from "../trials/search.js";
import { longerFaultMsOf } from "../trials/varied-faults.js";
import { reasonOf } from "./check.js";
import { runOnCluster, type CiContext } from "./cluster-runs.js";
import { performOnCurrentBuild } from "./real-regression.js";
import { formatFields, type RegressionDraft } from "./regressions.js";

export interface RepeatsOptions extends CiContext, RepeatObserver {
  /** The build that has the bug, or null if the current one still has it. */
  readonly knownBad: string | null;
  /** The time for measuring the rate. */
  readonly budgetMs: number;
  /** Whether the bug stays open for now, so that its regression is expected to fail. */
  readonly park?: boolean;
}

/** A regression that would take longer is refused, because it would hold up every commit. */
const maxCheckMs = 30 * 60_000;
/** A fix is confirmed on several fresh clusters. So where they boot slowly, it may take this many times their overhead. */
const maxCheckPerOverhead = 90;
/** A run without a violation is tried this often on the known-bad build, to get one that has the bug. */
const triesOnKnownBad = 3;

/** Throws UsageError if the failure is too rare for a regression, or if the current build should pass and does not. */
export async function createRepeatsRegression(repro: StoredRepro, given: RepeatsOptions): Promise<RegressionDraft> {
  const options = { ...given, resultsFolder: repeatsFolderIn(given.resultsFolder) };
  const { knownBad, resultsFolder, executable, signal } = options;
  const plan = withRelativePaths({ ...withKnownBad(repro.plan, null), build: null });
  const failed = hasFailure(repro) ? repro : await failureOnKnownBad(repro.path, plan, options);
  const find = await readFind({ ...failed, plan: { ...plan, seed: failed.plan.seed } });

  // The rate must be that of the build which the regression has to detect. So a known-bad build is measured anew.
  const ofShrinking = shrinkJournalOf(find)
    .withBug()
    .filter(({ stage }) => knownBad === null || stage !== "measuring");
  const journal = journalIn(given.resultsFolder, find, `ci add ${knownBad}`);
  const search = new Search(find);
  for (const attempt of [...ofShrinking, ...journal.ofThisBuild()]) search.add(attempt);

  const repeater = new Repeater(search, {
    ...options,
    run: inProcesses(find, { executable, signal, args: [...flagsOfKnownBad(knownBad), "--results", resultsFolder] }),
    onAttempt(attempt, number) {
      journal.append(attempt);
      options.onAttempt?.(attempt, number);
    },
  });
  // If the system has changed since it was shrunk, it may have the fix already. Further runs would then spoil the rate.
  const mayBeFixed = knownBad === null && ofShrinking.some(({ build }) => build !== find.build);
  const measured = measurementIn(search);
  const isMeasured = mayBeFixed
    ? measured.failures >= minFailuresForRate
    : isGoodEnoughToKeep(measured) && !proofOfFixFor(search).isTooLong;
  if (!isMeasured) {
    await repeater.reproduce();
    await repeater.measure();
  }
  if (signal.aborted)
    throw new UsageError("interrupted: no regression was added", "run the same command again to continue");

  const draft = draftOf(search, repro.path);
  if (options.park === true && !canBeParked(draft.file))
    throw new UsageError(
      `the repeats of ${repro.path} do not say what the faults had done, so a parked bug would excuse others too`,
      "an older Minos has made them; remove the folder shrink in that run, and add it again",
    );
  if (knownBad !== null) await assertCurrentBuildPasses(draft, repro.path, options);
  journal.remove();

  const parkedFile = { ...draft.file, parked: true };
  return options.park === true ? { ...draft, file: parkedFile } : draft;
}

/** Runs a plan that was valid on the known-bad build, and returns the first run with a violation that is no known bug. */
async function failureOnKnownBad(path: string, plan: Plan, options: RepeatsOptions): Promise<StoredRepro> {
  const { knownBad } = options;
  return withPlanFile(plan, async (planFile) => {
    for (let tries = 0; tries < triesOnKnownBad && !options.signal.aborted; tries += 1) {
      const run = await runOnCluster({ planFile, seed: plan.seed + tries, knownBad }, options);
      if (kindOfRun(run) === "violation" && typeof run.directory === "string") return readRepro(run.directory);
    }
    throw new UsageError(
      `the known-bad build ${knownBad} showed no violation in ${triesOnKnownBad} runs like ${path}`,
      "hunt for the bug in that build, and add the run that shows it",
    );
  });
}

/** What it takes to show a fix, at the rate that a search has measured. The search must have measured a failure. */
function proofOfFixFor(search: Search) {
  const clean = cleanTrialsNeeded(measurementIn(search));
  const { candidate, passes: measuredPasses } = search.result;
  const choice = { candidate, passes: passesFor(clean, measuredPasses) };

  const checkMs = Math.max(clean.clusters, Math.ceil(clean.trials / choice.passes)) * search.durationMsOf(choice);
  const isTooLong = checkMs > Math.max(maxCheckMs, maxCheckPerOverhead * search.find.overheadMs);
  return { clean, choice, checkMs, isTooLong };
}

function draftOf(search: Search, path: string) {
  const { find } = search;
  const { effects, ...measured } = measurementIn(search);
  if (measured.failures < minFailuresForRate) throw neverFailedError(search, path);

  const { clean, choice, checkMs, isTooLong } = proofOfFixFor(search);
  const { candidate } = choice;
  if (isTooLong) {
    const seen = `${measured.failures} of ${plural(measured.trials, "trial")} of ${path} reproduce its violation`;
    throw new UsageError(
      `${seen}, so confirming a fix would need ${plural(clean.trials, "clean trial")}, which would take about ${formatDuration(checkMs)}`,
      `make the failure more frequent with ${shrinkCommandOf(find, path)}, or run the same minos ci add again to measure longer`,
    );
  }

  const { symptom } = find;
  const signature = provenSignatureOf(search);
  const { crash, model, site, conditions } = signature;
  const sideEffects = sideEffectsIn(search);
  const failure = signature.isSplitBrain === true ? "a split brain" : symptom.class;
  const workloads = symptom.workload === null ? candidate.workloads : [symptom.workload];
  const subject = `The ${workloads.length === 1 ? "workload" : "workloads"} ${workloads.join(", ")}`;
  const run = planFileFor(find, choice);
  const longerFaultMs = find.hasFixedTimes ? 0 : longerFaultMsOf(run);
  const longerRunMs = longerFaultMs === 0 ? 0 : search.durationMsOf(choice) + longerFaultMs;
  const file = {
    ...formatFields,
    kind: "repeats" as const,
    // The summary of the failed run would be a poor title, because it names single operations, and each repeat has
    // other ones. So the title names only the workload, the class of the violation, and the kinds of faults.
    title: `${subject} showed ${failure} (faults: ${kindsOf(search)}).`,
    took_ms: Math.ceil(checkMs + longerRunMs),
    classes: [...classesOfSignature(signature)],
    ...(signature.fingerprints !== undefined && { fingerprints: [...signature.fingerprints] }),
    ...(signature.isSplitBrain !== undefined && { split_brain: signature.isSplitBrain }),
    ...(crash !== undefined && { crash }),
    ...(model !== undefined && { model }),
    ...(site !== undefined && { site }),
    ...(conditions !== undefined && { cause: { within: [...conditions.within], before: [...conditions.before] } }),
    ...(sideEffects.length > 0 && { side_effects: [...sideEffects] }),
    ...(signature.excludesDocumented === false && { documented: true as const }),
    measured,
    effects: [...effects],
    longer_fault_ms: longerFaultMs,
    clean,
  };
  return { file, run, runFile: "plan.json" as const };
}

const kindsOf = ({ best }: Search): string =>
  [...new Set(best.injected.map(({ fault }) => fault.kind))].join(", ") || "none";

const shrinkCommandOf = ({ plan }: Find, path: string): string => commandOnFile("minos shrink", path, plan);

function neverFailedError(search: Search, path: string): UsageError {
  const { attempts, isReproduced } = search;
  if (isReproduced)
    return new UsageError(
      `the time was over before the rate of the violation of ${path} was measured: that takes ${minFailuresForRate} failures, and Minos has counted ${measurementIn(search).failures} so far`,
      "run the same command again, which goes on from here, or give it more time with --budget",
    );

  const trials = plural(
    attempts.reduce((sum, attempt) => sum + attempt.trials.length, 0),
    "trial",
  );
  const last = attempts.findLast(({ end }) => end !== "clean");
  return new UsageError(
    `none of ${trials} of ${path} reproduces its violation${last === undefined ? "" : `; one run ended with: ${last.summary}`}`,
    "if the bug is fixed already, add the run in a checkout that still has it; otherwise run the same command again to keep trying",
  );
}

/** A regression with a known-bad build is added after the fix, so it must be green from the start. */
async function assertCurrentBuildPasses({ file, run }: ReturnType<typeof draftOf>, path: string, context: CiContext) {
  const outcome = await withPlanFile(run, (planFile) =>
    performOnCurrentBuild({ ...file, name: "the current build", folder: dirname(planFile) }, context),
  );
  if (outcome.kind === "passed") return;

  throw new UsageError(
    `the system does not pass ${path}: ${reasonOf(outcome)}`,
    outcome.kind === "violated"
      ? `fix the bug first, because a regression with a known-bad build must pass when it is added; the report is ${outcome.report ?? "none"}`
      : "a regression needs a run that is valid on the current build; remove the cause above, or add another run",
  );
}
