// Turns the record of a run, or a recorded history, into a verdict. Every verdict of `minos run` is made here.
//
// A history in which no checker finds a violation is not yet valid: perhaps no fault took effect, or nothing was read.
// And not every missed time bound is the system's fault: perhaps the machine was too busy. So `judge` takes four steps:
//
// 1. It runs the checkers of the workload, the system and the cluster, and adds its own for crashes, assertions and
//    replicas (replica-checkers.ts).
// 2. It asks whether the run could have shown a bug at all. The check of test strength compares measures, such as the
//    number of completed operations, with the plan's requirements. The check of vacuity finds what the run skipped
//    altogether, such as a fault that never began. Both live in strength/, and can only make a verdict unknown.
// 3. It downgrades the violations that need not be the system's fault to unknown (downgrade.ts, speed.ts), and
//    those that break no stated promise (recovery/unstated-bound.ts).
// 4. It combines the results. A violation outranks unknown, and unknown outranks valid. The worst violation, or the
//    deepest cause of an unknown verdict, becomes the summary (verdict-text.ts).
//
// If several workloads have shared the run, the first two steps also judge each of them by itself (workloads/).
import { messageOf } from "../common/index.js";
import {
  whyExtensionIsMissing,
  History,
  MalformedHistory,
  nodeEvents,
  runnerEvents,
  workloadHistories,
  type HistoryEvent,
} from "../history/index.js";
import { assertionChecker, assertionsIn } from "./checkers/assertions.js";
import { checkCrashes } from "./checkers/crash.js";
import { withNodesBehindOutage } from "./checkers/not-back.js";
import { endsUnsettled, whyNotSettled } from "./checkers/not-settled.js";
import { checkStats } from "./checkers/stats.js";
import type { DecidedLogs } from "./checkers/decided-logs.js";
import { causesFirst, ownerOf, unknownReason } from "./common/causes.js";
import { all, withDeadline, resultsOf, type Checker } from "./common/checker.js";
import { Deadline } from "./common/deadline.js";
import { countErrors, withCommonestError } from "./common/errors.js";
import { promisedConsistencyIn } from "./common/events.js";
import { recordedExcuses } from "./common/excuses.js";
import { faultSpans } from "./common/faults.js";
import type { Observed } from "./common/judge-input.js";
import { finishedRun, type PackedRun } from "./common/packed-run.js";
import { freezeDeeply } from "./common/values.js";
import {
  composeValidity,
  notJudged,
  resultOf,
  verdictVersion,
  withWarnings,
  type CheckerResult,
  type Result,
  type UnknownReason,
  type Verdict,
  type Violation,
  type WorkloadVerdict,
} from "./common/verdict.js";
import { worstFirst } from "./common/worst-first.js";
import { downgradeIfExcused } from "./downgrade.js";
import { withCircumstances } from "./explain/circumstances.js";
import { byClock } from "./explain/describe-violation.js";
import { CauseWindows } from "./explain/window.js";
import { withRecorded } from "./findings.js";
import { interruptionsOf } from "./interruptions.js";
import { excusesOfOldState } from "./not-reset.js";
import { nothingAnswered } from "./observation/observation.js";
import { stallCheckers, type ProgressSubject } from "./recovery/progress.js";
import { overdueUnlessStated } from "./recovery/unstated-bound.js";
import { decidedLogsOf, replicaCheckers } from "./replica-checkers.js";
import { downgradeAtSpeed, judgedSpeed, withoutSuspicionAtSpeed } from "./speed.js";
import { brokenClient, diagnose, hasAnswer } from "./strength/diagnosis.js";
import { answersOfDownNodes } from "./strength/down-nodes.js";
import { functionsWithoutEffect } from "./strength/effects.js";
import { warningsOfFewSuccesses } from "./strength/few-successes.js";
import type { Measure } from "./strength/measure.js";
import { findOutages, noOutages } from "./strength/outages.js";
import { measureStrength, measureWorkload, missedRequirements } from "./strength/test-strength.js";
import { faultGaps, findVacuity, operationGaps } from "./strength/vacuity.js";
import { limitationsOfHistories, limitationsOfSpeed, summarise, warningsOf } from "./verdict-text.js";
import {
  resultsOfWorkload,
  runsOfWorkloads,
  whySomeAreUnjudged,
  withWorkloadsNamed,
  type RunOfWorkload,
} from "./workloads/by-workload.js";

export interface JudgeInput extends Omit<Observed, "events">, Pick<Verdict, "notTested" | "tested"> {
  readonly events: readonly HistoryEvent[] | History;
  /** The workload's checker, such as `linearizable("cas-register")`. */
  readonly checker: Checker;
  /** The checkers of the system and of the cluster. Undefined entries are skipped. */
  readonly others?: readonly (Checker | undefined)[];
  /** In a run, what it may have waited for besides its replicas. */
  readonly awaits?: readonly ProgressSubject[];
  /** The violation that a checker's `checkPrefix` reported while the run was still going on. */
  readonly seenLive?: Violation | null;
  /** For the stored history of an earlier run: the results that the run's own checkers had (see findings.ts). */
  readonly recorded?: readonly CheckerResult[];
}

/** Only this many of the worst violations get a description of the faults and node events around them. */
const maxViolationsWithCircumstances = 20;

/**
 * Judges a run or a recorded history with the given checkers and the mandatory ones.
 *
 * A checker that throws makes the verdict unknown. Only CertificateMismatch propagates: the verifier has then refuted
 * the answer of one of Minos' own checking algorithms, so no verdict is reliable.
 */
export function judge(input: JudgeInput): Verdict {
  const { checker, others = [], awaits = [], seenLive = null, recorded = [], ...evidence } = input;
  const { notTested, tested = [], events, ...observed } = evidence;
  const deadline = new Deadline(observed.budget?.timeMs);

  let history: History;
  try {
    history = events instanceof History ? events : History.of(events);
  } catch (error) {
    const code = error instanceof MalformedHistory ? "malformed" : "checker-threw";
    return notJudged({ code, message: messageOf(error) }, observed);
  }

  const whyMissing = whyExtensionIsMissing(history.others);
  if (whyMissing !== null) return notJudged(unknownReason("missing-extension", whyMissing), observed);

  const { run, logs } = runToJudge(observed, history);
  const { consistency } = run;
  const isRun = run.mode === "run";
  // A run may have checkers that its user wrote. So the run's data is frozen, which keeps one checker from changing the
  // data that the next one gets.
  if (isRun) freezeDeeply({ ...run, logs: null });
  const runChecker = (checkerToRun: Checker): readonly CheckerResult[] => resultsOf(checkerToRun, finishedRun(run));

  // Step 1: look for violations.
  const combinedChecker = withMandatoryCheckers({ checker, others, awaits }, run, logs, deadline);
  const safetyResults = crossCheckWithLiveViolation(runChecker(combinedChecker), seenLive);

  // Step 2: ask whether the run could have shown a bug.
  const endedEarly = run.endedByViolation === true || interruptionsOf(run).length > 0;
  const clientProblem = isRun ? brokenClient(history) : null;
  const outages = isRun ? findOutages(run) : noOutages;
  const workloadRuns = runsOfWorkloads(run);
  const strength: Measure[] = [];
  /** Makes the checker of test strength for the whole run, or for the workload with this name. */
  const strengthChecker = (judged: PackedRun, workload?: string): Checker => ({
    name: "strength",
    check() {
      const isWhole = workload === undefined;
      const measured = { ...judged, outages: isWhole || !isRun ? outages : findOutages(judged) };
      const own = isWhole ? measureStrength(measured) : measureWorkload(measured).map((of) => ({ ...of, workload }));
      const ofCheckers = safetyResults.filter((result) => result.workload === workload);
      const measures = [...own, ...ofCheckers.flatMap((result) => result.measures ?? [])];
      strength.push(...measures);
      // A run that ended early misses most requirements. They are not listed, so that the verdict names why it ended.
      return resultOfReasons(endedEarly ? [] : missedRequirements(measures, measured));
    },
  });
  const strengthResults = [
    ...runChecker(strengthChecker(run)),
    ...workloadRuns.flatMap((part) => resultsOfWorkload(strengthChecker(part, part.history.workload.name), part)),
  ];
  // Each function of the workload must have had an effect (strength/effects.ts), unless the run ended early or has a
  // violation.
  const requiresEffects = !endedEarly && safetyResults.every(({ valid }) => valid !== false);
  const vacuityResults = [
    ...runChecker({
      name: "vacuity",
      check() {
        const warnings = requiresEffects ? warningsOfFewSuccesses(run, outages.excused) : [];
        return withWarnings(checkVacuity(run, clientProblem, requiresEffects), warnings);
      },
    }),
    ...workloadRuns.flatMap((part) => {
      const check = (): Result => checkVacuityOfWorkload(part, endedEarly, requiresEffects);
      return resultsOfWorkload({ name: "vacuity", check }, part);
    }),
  ];

  // Step 3: do not accuse the system of what the machine, the client or the speed has caused.
  const freshResults = [...safetyResults.map(withoutMeasures), ...strengthResults, ...vacuityResults]
    .map((result) => downgradeIfExcused(result, { run, strength, isClientBroken: clientProblem !== null }))
    .map((result) => withNodesBehindOutage(result, run))
    .map((result) => byClock(result, history, run.clock))
    .map((result) => downgradeAtSpeed(result, history.others))
    .map((result) => withWorkloadsNamed(result, history))
    .map((result) => overdueUnlessStated(result, run));

  // Step 4: combine the results.
  const results = withRecorded(freshResults, recorded);
  const valid = composeValidity(results.map((result) => result.valid));
  const { place } = new CauseWindows(history, run.faults);
  const violations = rankedViolations(results, history, place);
  const reasons = withoutDuplicates(results.flatMap((result) => result.unknown)).map((reason) =>
    reason.suspected === undefined ? reason : { ...reason, suspected: place(reason.suspected) },
  );
  const unknown = isRun
    ? withoutSuspicionAtSpeed(diagnose(reasons, run, outages), history.others)
    : causesFirst(reasons);
  const decisiveReason = isRun && valid === "unknown" ? unknown[0] : undefined;
  const speed = judgedSpeed(run, unknown);
  const workloads = workloadRuns.map((part) => verdictOfWorkload(part, results));

  return {
    version: verdictVersion,
    valid,
    consistency:
      workloads.length > 0
        ? consistencyOfWorkloads(workloads, violations)
        : (judgedConsistency(safetyResults, consistency) ?? checker.model ?? checker.name),
    ...(speed && { speed }),
    summary: summarise(run, valid, violations, unknown, results),
    violations,
    unknown,
    ...(decisiveReason && { owner: ownerOf(decisiveReason) }),
    warnings: warningsOf(run, logs, violations, results),
    checkers: results,
    ...(workloads.length === 0 ? {} : { workloads }),
    strength,
    limitations: [...(run.limitations ?? (isRun ? [] : limitationsOfHistories)), ...limitationsOfSpeed(history)],
    ...(notTested === undefined ? {} : { notTested, tested }),
    counts: countOutcomes(history),
    errors: countErrors(history),
  };
}

/** Adds to what is known of a run all that its checkers take from its events. */
export function runToJudge(observed: Omit<Observed, "events">, history: History) {
  const consistency = observed.consistency ?? promisedConsistencyIn(history.others);
  const facts = withoutRefusingNodes({ ...observed, consistency, history, faults: faultSpans(history.others) });
  const logs = decidedLogsOf(facts);
  const excuses = [
    ...excusesOfOldState(history.others),
    ...(observed.excuses ?? []),
    ...recordedExcuses(history.others),
  ];
  const run: PackedRun = { ...facts, logs, excuses, isUnsettled: endsUnsettled(history) };
  return { run, logs };
}

/** The fingerprints of the violations after which a run has gone on, because its hunt had found them before. */
const foundBeforeBy = (events: History["others"]): ReadonlySet<string> =>
  new Set(runnerEvents(events, "live-violation").flatMap(({ detail }) => detail.found_before ?? []));

/** Among equally bad violations, that of the earliest trial comes first, because the others may only follow from it. */
function rankedViolations(results: readonly CheckerResult[], history: History, place: CauseWindows["place"]) {
  const foundBefore = foundBeforeBy(history.others);
  const found = results
    .flatMap((result) => result.violations)
    .map((violation): Violation =>
      foundBefore.has(violation.fingerprint) ? { ...violation, wasFoundBefore: true } : violation,
    );
  const withTrials = found.map((violation) => ({ violation, trial: place(violation).trial?.trial ?? 0 }));
  const byTrial = withTrials.toSorted((left, right) => left.trial - right.trial).map(({ violation }) => violation);

  // The circumstances add the writes that are involved, and so widen the window.
  return worstFirst(byTrial).map((violation, rank) =>
    place(rank < maxViolationsWithCircumstances ? withCircumstances(violation, history) : violation),
  );
}

/**
 * Removes the nodes that correctly refuse to serve, for example after they have found damage in their files.
 * No answers, final reads or log are required of such a node.
 */
function withoutRefusingNodes(run: PackedRun): PackedRun {
  const refusing = new Set(nodeEvents(run.history.others, "refused").map(({ node }) => node));
  if (refusing.size === 0) return run;

  const { nodes, groups } = run;
  const serving = (names: readonly string[]): readonly string[] => names.filter((name) => !refusing.has(name));
  return {
    ...run,
    ...(nodes && { nodes: serving(nodes) }),
    ...(groups && { groups: groups.map(({ group, members }) => ({ group, members: serving(members) })) }),
  };
}

/**
 * Combines the caller's checkers with the mandatory ones, which Minos adds by itself. The deadline may stop only the
 * caller's checkers.
 */
function withMandatoryCheckers(
  { checker: workloadChecker, others, awaits }: Required<Pick<JudgeInput, "checker" | "others" | "awaits">>,
  run: PackedRun,
  logs: DecidedLogs | null,
  deadline: Deadline,
): Checker {
  const { history } = run;

  const checkers = [withDeadline(deadline, workloadChecker)];
  checkers.push({ name: "crash", check: () => checkCrashes(history) });
  if (assertionsIn(history.others).length > 0) checkers.push(assertionChecker);
  if (run.mode === "run") checkers.push(...replicaCheckers(run, logs), ...stallCheckers(run, awaits));
  for (const checker of others) if (checker !== undefined) checkers.push(withDeadline(deadline, checker));
  if (run.omitsFigures !== true) checkers.push({ name: "stats", check: () => checkStats(history) });

  return all(...checkers);
}

/**
 * Adds an unknown result if a checker reported `liveViolation` during the run, and then accepted the whole history.
 * No later event can undo a violation, so one of that checker's two answers is wrong.
 */
function crossCheckWithLiveViolation(
  results: readonly CheckerResult[],
  liveViolation: Violation | null,
): readonly CheckerResult[] {
  if (liveViolation === null) return results;
  const isConsistent = results.some(
    ({ checker, workload, valid }) =>
      checker === liveViolation.checker && workload === liveViolation.workload && valid !== true,
  );
  if (isConsistent) return results;

  const message = `the ${liveViolation.checker} checker saw a violation during the run, but none in the whole history: ${liveViolation.message}`;
  // The added result is named after `checkPrefix`, the method that judges a run while it goes on.
  return [...results, resultOf("prefix", [], undefined, [{ code: "checker-threw", message }])];
}

/**
 * Collects every sign that the run did not test what it was meant to test. `clientProblem` says how the client broke
 * its contract, if it did. With `requiresEffects`, each function of the workload must have had an effect.
 */
function checkVacuity(run: PackedRun, clientProblem: UnknownReason | null, requiresEffects: boolean): Result {
  const { history } = run;
  const isRun = run.mode === "run";

  const answeredWhileDown = isRun ? answersOfDownNodes(history, run) : null;
  const judgesEffects = isRun && requiresEffects && hasAnswer(history) && !hasSeveralWorkloads(run);
  const ineffective = judgesEffects ? functionsWithoutEffect(run) : null;
  const reasons = [
    clientProblem,
    whySomeAreUnjudged(history),
    answeredWhileDown,
    ...(ineffective?.unknown ?? []),
    ...whyIncomplete(run),
    whyNotSettled(history),
  ].filter((reason) => reason !== null);

  return withWarnings(resultOfReasons(reasons), ineffective?.warnings ?? []);
}

const hasSeveralWorkloads = ({ history }: PackedRun): boolean => workloadHistories(history).length > 0;

/** Like `checkVacuity`, for what one of several workloads has left undone. */
function checkVacuityOfWorkload(run: PackedRun, endedEarly: boolean, requiresEffects: boolean): Result {
  // The reason why a run ended early is given once, for the whole run.
  if (endedEarly) return resultOfReasons([]);
  if (!hasAnswer(run.history)) {
    const message = nothingAnswered + withCommonestError(run.history);
    return resultOfReasons([{ code: "nothing-to-judge", message }]);
  }
  if (run.mode === "history") return resultOfReasons([]);

  const ineffective = requiresEffects ? functionsWithoutEffect(run) : null;
  const reasons = [...(ineffective?.unknown ?? []), ...operationGaps(run)];
  return withWarnings(resultOfReasons(reasons), ineffective?.warnings ?? []);
}

/**
 * Says what the run has left undone. If the run was cut short, or no operation succeeded, the reasons say just that.
 * For a complete run, the reasons name each single fault, key and final read that is missing.
 */
function whyIncomplete(run: PackedRun): readonly UnknownReason[] {
  const interruptions = interruptionsOf(run);
  if (!hasAnswer(run.history)) return [...interruptions, { code: "nothing-to-judge", message: nothingAnswered }];
  if (run.mode === "history" || interruptions.length > 0) return interruptions;
  // If that violation is downgraded later, its excuse must lead the verdict. So this reason has a cause of low rank.
  if (run.endedByViolation === true)
    return [unknownReason("too-short", "the load was ended early, when a check failed", "interrupted")];
  return hasSeveralWorkloads(run) ? faultGaps(run) : findVacuity(run);
}

/** The result of a check that cannot find violations: unknown if it has a reason, and otherwise valid. */
function resultOfReasons(unknown: readonly UnknownReason[]): Result {
  return { valid: unknown.length === 0 ? true : "unknown", unknown };
}

/** The verdict lists all measures in one place, under `strength`, and not with each checker. */
const withoutMeasures = ({ measures: _measures, ...result }: CheckerResult): CheckerResult => result;

/** Keeps one reason for each message, because several checkers may complain about the same thing. */
function withoutDuplicates(reasons: readonly UnknownReason[]): UnknownReason[] {
  const byMessage = new Map(reasons.map((reason) => [reason.message, reason]));
  return [...byMessage.values()];
}

/** The consistency model or isolation level that was judged. Undefined if the checkers judged something else. */
function judgedConsistency(results: readonly CheckerResult[], promised: string | undefined): string | undefined {
  const isolationLevel = results.find((result) => result.level !== undefined)?.level;
  const consistency = isolationLevel ?? promised ?? "linearizable";
  if (consistency !== "linearizable") return consistency;

  // "linearizable" is also the default of runs that never check linearizability. So the verdict names it only if the
  // linearizability checker has run.
  return results.some(({ checker }) => checker === "linearizability") ? consistency : undefined;
}

/** The model that the verdict of several workloads names: that of the worst violation, or else one that all share. */
function consistencyOfWorkloads(workloads: readonly WorkloadVerdict[], [worst]: readonly Violation[]) {
  const violated = workloads.find(({ name }) => name === worst?.workload);
  if (violated !== undefined) return violated.consistency;

  const [first] = workloads;
  return workloads.every(({ consistency }) => consistency === first?.consistency) ? first?.consistency : undefined;
}

/** What the results say about one of several workloads. */
function verdictOfWorkload(
  { history, consistency }: RunOfWorkload,
  results: readonly CheckerResult[],
): WorkloadVerdict {
  const { name } = history.workload;
  const isViolated = results.some(({ violations }) => violations.some(({ workload }) => workload === name));
  // A checker of the whole run may give reasons and violations that concern only one workload.
  const concerns = ({ workload = name }: { readonly workload?: string }): boolean => workload === name;
  const isAllValid = !results.some(({ violations, unknown }) => [...violations, ...unknown].some(concerns));
  const ownResults = results.filter(({ workload }) => workload === name);

  return {
    name,
    valid: !isViolated && (isAllValid || "unknown"),
    consistency: judgedConsistency(ownResults, consistency) ?? history.workload.model,
    counts: countOutcomes(history),
  };
}

function countOutcomes(history: History): Verdict["counts"] {
  const counts = { operations: history.length, ok: 0, fail: 0, info: 0 };
  for (let index = 0; index < history.length; index++) counts[history.outcome(index)] += 1;
  return counts;
}
