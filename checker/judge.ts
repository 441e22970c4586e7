// Composes every checker into one verdict: false > unknown > true.
import { messageOf, plural } from "../common/index.js";
import { History, MalformedHistory, type HistoryEvent } from "../history/index.js";
import { checkAcknowledged } from "./checkers/acknowledged.js";
import { checkAgreement } from "./checkers/agreement.js";
import { assertionChecker, assertionsIn } from "./checkers/assertions.js";
import { checkAvailability } from "./checkers/availability.js";
import { checkBallots } from "./checkers/ballots.js";
import { checkCatchUp } from "./checkers/catch-up.js";
import { checkCrashes, outsideCauseIn } from "./checkers/crash.js";
import { nodesNotBack } from "./checkers/not-back.js";
import { touchedKeys } from "./common/access.js";
import { causesFirst, unknownReason, type Cause } from "./common/causes.js";
import { all, endingBy, resultsOf, type Checker } from "./common/checker.js";
import { Deadline } from "./common/deadline.js";
import { checkStats } from "./checkers/stats.js";
import { decidedLogs, type DecidedLogs } from "./checkers/decided-logs.js";
import { withCircumstances } from "./explain/circumstances.js";
import { byClock } from "./explain/describe-violation.js";
import { promiseIn, startOfPhase } from "./common/events.js";
import { toleratedMisses, faultSpans } from "./common/faults.js";
import type { Observed } from "./common/judge-input.js";
import { finishedRun, type PackedRun } from "./common/packed-run.js";
import { countErrors } from "./common/errors.js";
import { seconds } from "./explain/moments.js";
import { withRecorded } from "./findings.js";
import { nothingAnswered } from "./observation/observation.js";
import { endsUnsettled, notSettled } from "./checkers/not-settled.js";
import { brokenClient, diagnosed, hasAnswer, runnerAsLimit, starvedBefore } from "./strength/diagnosis.js";
import { answersOfDownNodes } from "./strength/down-nodes.js";
import { functionsWithoutEffect } from "./strength/effects.js";
import { isStarved, measureStrength, weaknesses } from "./strength/test-strength.js";
import { vacuities } from "./strength/vacuity.js";
import { freezeDeeply } from "./common/values.js";
import type { Measure } from "./strength/measure.js";
import { headlineOf, worstFirst } from "./common/worst-first.js";
import {
  composeValidity,
  notJudged,
  reasonWith,
  resultOf,
  verdictVersion,
  withWarnings,
  type CheckerResult,
  type Result,
  type UnknownReason,
  type Validity,
  type Verdict,
  type Violation,
} from "./common/verdict.js";

export interface JudgeInput extends Omit<Observed, "events">, Pick<Verdict, "notTested" | "tested"> {
  readonly events: readonly HistoryEvent[] | History;
  /** The workload's checker, such as `linearizable("cas-register")`. */
  readonly checker: Checker;
  /** The checkers of the system and of the cluster. */
  readonly others?: readonly (Checker | undefined)[];
  /** The violation that `checkPrefix` of one of them saw while the run went on. */
  readonly seenLive?: Violation | null;
  /** mode history: what the checkers of its run have found. */
  readonly recorded?: readonly CheckerResult[];
}

/**
 * Judges a run or a recorded history. To the given checkers it adds the mandatory ones.
 * A checker that throws makes the verdict unknown. Only CertificateMismatch propagates, because
 * then no verdict is reliable.
 */
export function judge({
  checker,
  others = [],
  seenLive = null,
  recorded = [],
  notTested,
  tested = [],
  events: told,
  ...given
}: JudgeInput): Verdict {
  const deadline = new Deadline(given.budget?.timeMs);
  let history: History;
  try {
    history = told instanceof History ? told : History.of(told);
  } catch (error) {
    const code = error instanceof MalformedHistory ? "malformed" : "checker-threw";
    return notJudged({ code, message: messageOf(error) }, given);
  }
  const consistency = given.consistency ?? promiseIn(history.others);
  const input = withoutRefused({ ...given, consistency, history, faults: faultSpans(history.others) });
  const { mode } = input;
  const events = history.others;
  const logs = logsOf(input);
  const unsettled = notSettled(history);
  const run: PackedRun = { ...input, logs, isUnsettled: endsUnsettled(history) };
  // A run has checkers of its user, and none may change what the others see.
  if (mode === "run") freezeDeeply({ ...run, logs: null });
  const resultsOn = (one: Checker): readonly CheckerResult[] => resultsOf(one, finishedRun(run));
  const whole = all(
    endingBy(deadline, checker),
    { name: "crash", check: () => checkCrashes(events) },
    ...(assertionsIn(events).length > 0 ? [assertionChecker] : []),
    ...(mode === "run" ? checkersOfReplicas(run, logs) : []),
    ...others.flatMap((one) => (one === undefined ? [] : endingBy(deadline, one))),
    { name: "stats", check: () => checkStats(history) },
  );
  const found = withoutContradiction(resultsOn(whole), seenLive);
  // For a run that ended early, report the cause and not each requirement that it missed.
  const early = input.endedByViolation === true || troubleOf(input).length > 0;
  let strength: readonly Measure[] = [];
  const checkStrength = (): Result => {
    strength = [...measureStrength(run), ...found.flatMap(({ measures = [] }) => measures)];
    return onlyUnknown(early ? [] : weaknesses(strength, run));
  };
  const client = mode === "run" ? brokenClient(history) : null;
  const checkVacuity = (): Result => {
    const elsewhere = mode === "run" ? answersOfDownNodes(history, run) : null;
    // Beside a violation, it does not matter what else was not tested.
    const needsEffects = mode === "run" && !early && hasAnswer(history) && found.every(({ valid }) => valid !== false);
    const { unknown: ineffective = [], warnings = [] } = needsEffects ? functionsWithoutEffect(run) : {};
    const reasons = [client ?? [], elsewhere ?? [], ineffective, unknownReasonsOf(run), unsettled ?? []].flat();
    return withWarnings(onlyUnknown(reasons), warnings);
  };
  const fresh = [
    // The verdict lists all measures in one place.
    ...found.map(({ measures: _measures, ...rest }): CheckerResult => rest),
    ...resultsOn({ name: "strength", check: checkStrength }),
    ...resultsOn({ name: "vacuity", check: checkVacuity }),
  ]
    // A group is not to blame for missing answers if the machine or the client is.
    .map((result) => {
      if (client !== null && result.violations.some((one) => ofWrongValues.has(one.class)))
        return downgraded(result, "no-observation", "a broken client may have garbled a value");
      if (result.isBoundByTime !== true) return result;
      const outside = outsideCauseIn(events);
      if (outside !== undefined) return downgraded(result, outside.cause, outside.why);
      if (isStarved(strength)) return downgraded(result, "runner-starved", starved);
      const waits = result.violations.map(({ timeNs }) => starvedBefore(timeNs, run));
      if (waits[0] != null && !waits.includes(null)) return downgraded(result, "nodes-starved", waits[0]);
      return client === null
        ? namingNodes(result, run)
        : downgraded(result, "no-observation", "a broken client shows nothing of a group");
    })
    .map((result) => byClock(result, history, input.clock));
  const checkers = withRecorded(fresh, recorded);
  const valid = composeValidity(checkers.map((result) => result.valid));
  const ranked = worstFirst(checkers.flatMap((result) => result.violations));
  const violations = ranked.map((one, place) => (place < 20 ? withCircumstances(one, history) : one));
  const unknownReasons = distinct(checkers.flatMap((result) => result.unknown));
  const unknown = mode === "run" ? diagnosed(unknownReasons, run) : causesFirst(unknownReasons);
  return {
    version: verdictVersion,
    valid,
    consistency: modelOf(found, consistency) ?? checker.model ?? checker.name,
    summary: summarise(run, valid, violations, unknown, checkers),
    violations,
    unknown,
    warnings: [
      ...(input.warnings ?? []),
      ...warningsOf(history),
      ...missedFaults(run),
      ...(logs?.gaps ?? []),
      ...unverified(violations),
      ...checkers.flatMap(({ warnings = [] }) => warnings),
    ],
    checkers,
    strength,
    limitations: input.limitations ?? (mode === "history" ? notTestedInHistories : []),
    ...(notTested === undefined ? {} : { notTested, tested }),
    counts: countsIn(history),
    errors: countErrors(history),
  };
}

/** The consistency model of these results, if they have one. */
function modelOf(results: readonly CheckerResult[], asked: string | undefined): string | undefined {
  const level = results.find((result) => result.level !== undefined)?.level ?? asked ?? "linearizable";
  return level !== "linearizable" || results.some(({ checker }) => checker === "linearizability") ? level : undefined;
}

function countsIn(history: History): Verdict["counts"] {
  const counts = { operations: history.length, ok: 0, fail: 0, info: 0 };
  for (let index = 0; index < history.length; index++) counts[history.outcome(index)] += 1;
  return counts;
}

export const notTestedInHistories: readonly string[] = [
  "A recorded history shows only what its clients saw. Which faults there were, and whether the system was disturbed at all, is unknown.",
  "Nothing is said about keys, nodes and times that the history does not contain.",
];

/** Several checkers may lack the same thing. */
const distinct = (reasons: readonly UnknownReason[]): UnknownReason[] => [
  ...new Map(reasons.map((reason) => [reason.message, reason])).values(),
];

/** A checker that rejects a prefix and not the whole history is wrong in one of them. */
function withoutContradiction(found: readonly CheckerResult[], seen: Violation | null): readonly CheckerResult[] {
  if (seen === null || found.some(({ checker, valid }) => checker === seen.checker && valid !== true)) return found;
  const message = `the ${seen.checker} checker saw a violation during the run, but none in the whole history: ${seen.message}`;
  return [...found, resultOf("prefix", [], undefined, [{ code: "checker-threw", message }])];
}

/** Turns the violations of a result into unknown reasons. */
function downgraded(result: CheckerResult, cause: Cause, explanation: string): CheckerResult {
  const unknownReasons = result.violations.map(({ message }) => unknownReason(cause, `${explanation}: ${message}`));
  return unknownReasons.length === 0
    ? result
    : { ...result, valid: "unknown", violations: [], unknown: [...result.unknown, ...unknownReasons] };
}

/** Adds the nodes that did not come back to the first violation of a time bound. */
function namingNodes(result: CheckerResult, run: PackedRun): CheckerResult {
  const [first, ...others] = result.violations;
  const notBack = first === undefined ? null : nodesNotBack(run);
  if (first === undefined || notBack === null) return result;
  return { ...result, violations: [{ ...first, message: `${first.message} Node ${notBack}.` }, ...others] };
}

const ofWrongValues: ReadonlySet<string> = new Set(["value from nowhere", "garbage", "wrong answer"]);
const starved = "the machine had too little time to blame a group for taking long";
const unseen = "not seen again, but the system had not settled";

/** Excludes nodes that correctly refuse to serve. No service, reads or log are required of them. */
function withoutRefused(input: PackedRun): PackedRun {
  const refused = new Set(
    input.history.others.flatMap((event) => (event.type === "node" && event.what === "refused" ? [event.node] : [])),
  );
  if (refused.size === 0) return input;
  const { nodes, groups } = input;
  const left = (names: readonly string[]): readonly string[] => names.filter((name) => !refused.has(name));
  return {
    ...input,
    ...(nodes === undefined ? {} : { nodes: left(nodes) }),
    ...(groups && { groups: groups.map(({ group, members }) => ({ group, members: left(members) })) }),
  };
}

function logsOf({ decisions, groups, groupOfKey }: PackedRun): DecidedLogs | null {
  if (decisions === undefined || groups === undefined || groupOfKey === undefined) return null;
  return decidedLogs(decisions, groups, groupOfKey);
}

/** The checks of availability and of the replicas, where their data exists. */
function checkersOfReplicas(run: PackedRun, logs: DecidedLogs | null): readonly Checker[] {
  const { groups, groupOfKey, recoveryBoundMs: boundMs, decisions, statuses, history, faults } = run;
  const checkers: Checker[] = [];
  const add = (name: string, check: () => Result, bound: Pick<Result, "isBoundByTime"> = {}): void =>
    void checkers.push({ name, check: () => ({ ...check(), ...bound }) });
  // A run cut short has no quiet phase to judge: its unknown is the interruption.
  if (groups !== undefined && boundMs !== undefined && endsProperly(run) && troubleOf(run).length === 0) {
    const bound = { isBoundByTime: true } as const;
    const passive = run.setup?.declared?.passive;
    if (groupOfKey !== undefined)
      add("availability", () => checkAvailability({ history, groups, groupOfKey, boundMs, faults, passive }), bound);
    const quietSinceNs = startOfPhase(history.others, "quiet");
    if (statuses !== undefined) add("catch-up", () => checkCatchUp({ statuses, groups, quietSinceNs, boundMs }), bound);
  }
  if (decisions !== undefined || statuses !== undefined)
    add("agreement", () => checkAgreement(decisions ?? [], statuses ?? []));
  if (statuses !== undefined) add("ballots", () => checkBallots(statuses));
  if (logs !== null)
    add("acknowledged", () => {
      const result = checkAcknowledged(history, logs);
      return run.isUnsettled === true ? downgraded(result, "not-settled", unseen) : result;
    });
  return checkers;
}

const onlyUnknown = (unknown: readonly UnknownReason[]): Result => ({
  valid: unknown.length === 0 || "unknown",
  unknown,
});

function unknownReasonsOf(run: PackedRun): readonly UnknownReason[] {
  const trouble = troubleOf(run);
  if (!hasAnswer(run.history)) return [...trouble, { code: "nothing-to-judge", message: nothingAnswered }];
  if (run.mode === "history" || trouble.length > 0) return trouble;
  if (run.endedByViolation === true)
    return [{ code: "interrupted", message: "the load was ended when a violation was seen" }];
  return vacuities(run);
}

/** The reasons why a run is incomplete. */
function troubleOf(input: PackedRun): readonly UnknownReason[] {
  const reasons: UnknownReason[] = [];
  const { interrupted = null } = input;
  const cause = input.interruptedByClient === true ? "client-broke-contract" : "cut-short";
  if (interrupted !== null) reasons.push(unknownReason(cause, `the run was cut short: ${interrupted}`, "interrupted"));
  for (const event of input.history.others) {
    if (event.type !== "runner") continue;
    if (event.what === "interrupted" && interrupted === null)
      reasons.push(reasonWith("cut-short", "the run was cut short", event.detail));
    if (event.what === "proxy-died")
      reasons.push(reasonWith("test-failed", "the proxy died in mid-run", JSON.stringify(event.detail)));
  }
  if (input.mode === "run" && !endsProperly(input) && reasons.length === 0)
    reasons.push({ code: "interrupted", message: "the history ends in mid-run" });
  return reasons;
}

const endsProperly = ({ history }: PackedRun): boolean => startOfPhase(history.others, "end") !== null;

function warningsOf(history: History): string[] {
  return history.others.flatMap((event) => {
    if (event.type === "node" && event.what === "refused")
      return `${event.node} is exempt from the final checks: ${event.detail.reason}`;
    if (event.type !== "runner") return [];
    if (event.what === "cluster-error")
      return `cluster error at ${seconds(event.time)}: ${JSON.stringify(event.detail)}`;
    if (event.what !== "dropped-arrivals") return [];

    const busy = `${event.detail.count} operations were skipped because every client was busy, so the load was below the requested rate`;
    return runnerAsLimit(history) ?? busy;
  });
}

function missedFaults({ faults }: PackedRun): string[] {
  const missed = toleratedMisses(faults).map(({ fault, kind }) => `${fault} (${kind})`);
  if (missed.length === 0) return [];
  const named = `${missed.slice(0, 5).join(", ")}${missed.length > 5 ? ", and others" : ""}`;
  return [
    `${missed.length} of ${faults.length} faults found no target or showed no effect, and do not count: ${named}`,
  ];
}

function unverified(violations: readonly Violation[]): string[] {
  return violations.flatMap(({ certificate, counterexample, key }) =>
    (certificate ?? counterexample)?.verified === false
      ? [`the verifier did not finish its second check of the violation on key ${JSON.stringify(key)}`]
      : [],
  );
}

function summarise(
  { history, faults }: PackedRun,
  valid: Validity,
  violations: readonly Violation[],
  unknown: readonly UnknownReason[],
  results: readonly CheckerResult[],
): string {
  if (valid === false && violations.length > 0) return headlineOf(violations);
  const [reason] = unknown;
  if (valid === "unknown" && reason !== undefined) {
    const more = unknown.length > 1 ? ` (and ${plural(unknown.length - 1, "more reason")})` : "";
    return `Unknown${more}: ${reason.code}: ${reason.message}.`;
  }
  const keys = touchedKeys(history).length;
  const confirmed = faults.filter(({ confirmedOn }) => confirmedOn !== null).length;
  const under = confirmed === 0 ? "" : ` under ${plural(confirmed, "fault")}`;
  const level = results.find((result) => result.level !== undefined)?.level;
  const isWhole = results.every(({ proved }) => proved === undefined);
  const holds = isWhole ? "are consistent" : "pass a check that is weaker than linearizability";
  const [what, claim] = level === undefined ? ["operations", holds] : ["transactions", `satisfy ${level}`];
  const whole = `Valid: ${history.length} ${what} on ${plural(keys, "key")}${under} ${claim}.`;
  return [whole, ...results.flatMap(({ message }) => message ?? [])].join(" ");
}
