// Composes every checker into one verdict: false > unknown > true.
import { MalformedHistory, messageOf, operationsOf, type HistoryEvent, type Operation } from "../history/index.js";
import { attemptsOf } from "./common/attempts.js";
import { CertificateMismatch } from "./common/certificate.js";
import { checkAcknowledged } from "./checkers/acknowledged.js";
import { checkAgreement } from "./checkers/agreement.js";
import { checkAvailability, quietSince } from "./checkers/availability.js";
import { checkBallots } from "./checkers/ballots.js";
import { checkCatchUp } from "./checkers/catch-up.js";
import { checkCounter } from "./checkers/counter.js";
import { checkCrashes } from "./checkers/crash.js";
import { keysOf } from "./common/access.js";
import { checkFailedButSeen } from "./checkers/failed-but-seen.js";
import { checkMonotonic } from "./checkers/monotonic.js";
import { checkQueue } from "./checkers/queue.js";
import { checkSet } from "./checkers/set.js";
import { checkStats } from "./checkers/stats.js";
import { decidedLogs, type DecidedLogs } from "./checkers/decided-logs.js";
import { measureCorruptions } from "./strength/corruptions.js";
import { byClock } from "./explain/in-words.js";
import { faultSpans } from "./common/faults.js";
import type { JudgedRun, JudgeInput } from "./common/judge-input.js";
import { countErrors } from "./common/errors.js";
import { checkLinearizability, type LinearizabilityResult } from "./linearizability/linearizability.js";
import { resolveModel } from "./models/index.js";
import { notSettled, withoutLosses } from "./checkers/not-settled.js";
import { withTypicalCauses } from "./programs/advice.js";
import { checkProtocol, checkReplies, measureMessages } from "./programs/replies.js";
import { isStarved } from "./strength/runner-lag.js";
import { measureStrength, weaknesses } from "./strength/test-strength.js";
import { vacuities } from "./strength/vacuity.js";
import { canonical, fieldOf } from "./common/values.js";
import type { Measure } from "./common/measure.js";
import { headlineOf, worstFirst } from "./common/worst-first.js";
import {
  composeValidity,
  reasonWith,
  type CheckerResult,
  verdictVersion,
  type UnknownReason,
  type Validity,
  type Verdict,
  type Violation,
} from "./common/verdict.js";
import { wholeHistoryChecker } from "./whole-history.js";

/**
 * Judges a run or a recorded history.
 * A checker that throws makes the verdict unknown. Only CertificateMismatch propagates, because
 * then no verdict is reliable.
 */
export function judge(given: JudgeInput): Verdict {
  const input = withoutRefused(given);
  let operations: readonly Operation[];
  try {
    operations = operationsOf(input.events);
  } catch (error) {
    return unjudgeable(input, error);
  }
  const faults = faultSpans(input.events);
  const run: JudgedRun = { ...input, operations, faults };
  let strength: readonly Measure[] = [];
  let linearizability: LinearizabilityResult | null = null;
  // For a run that ended early, report the cause and not each floor that it missed.
  const early = input.endedByViolation === true || troubleOf(input).length > 0;
  const logs = logsOf(input);
  const unsettled = notSettled(input.events);
  const checkWhole = wholeHistoryChecker(input.model);
  const ofModel =
    checkWhole !== undefined
      ? runChecker(checkWhole.checker, () => checkWhole.check(run))
      : runChecker(
          "linearizability",
          () =>
            (linearizability = checkLinearizability(operations, input.model, {
              initial: input.initial,
              attemptsOf: (operation) => attemptsOf(input.events, operation),
              leaderChangesNs: input.events.flatMap((event) =>
                event.type === "node" && event.what === "leader-change" ? [event.time] : [],
              ),
              settledNs: unsettled === null ? settledSince(input.events) : null,
              logOnKey: logs === null || unsettled !== null ? undefined : (key) => logs.onKey(key),
              budget: input.budget,
              engine: input.engine,
              watch: input.watch,
            })),
        );
  const isProgram = input.answeredShare !== undefined;
  const checkers = [
    ofModel,
    ...checkersOfModel(run, linearizability),
    ...(input.mode === "run" && unsettled === null && ofModel.valid === true
      ? (checkWhole?.ofFinalReads ?? []).map(({ checker, check }) => runChecker(checker, () => check(run)))
      : []),
    runChecker("crash", () => checkCrashes(input.events)),
    ...(input.mode === "run" ? runCheckers(run, logs) : recordedMistakes(run)),
    runChecker("stats", () => checkStats(operations, input.events)),
    runChecker("strength", () => {
      strength = [...measureStrength(run), ...corruptionsOf(run, linearizability)];
      return doubtsOnly("strength", early ? [] : weaknesses(strength));
    }),
    runChecker("vacuity", () => doubtsOnly("vacuity", [...doubtsOf(run), ...(unsettled === null ? [] : [unsettled])])),
  ]
    .map((checker) => (isStarved(strength) ? excuseDelays(checker) : checker))
    .map((checker) => (unsettled === null ? checker : withoutLosses(checker)))
    .map((checker) => byClock(checker, operations, input.clock))
    .map((checker) => (isProgram ? withTypicalCauses(checker) : checker));
  const valid = composeValidity(checkers.map((checker) => checker.valid));
  const violations = worstFirst(withoutRepeats(checkers.flatMap((checker) => checker.violations)));
  const doubts = checkers.flatMap((checker) => checker.unknown);
  // What a program's run did not see is only a consequence of its early end.
  const isCause = ({ code }: UnknownReason): boolean => isProgram && code === "interrupted";
  const unknown = [...doubts.filter(isCause), ...doubts.filter((doubt) => !isCause(doubt))];
  return {
    version: verdictVersion,
    valid,
    summary: summarise(run, valid, violations, unknown, ofModel),
    violations,
    unknown,
    warnings: [
      ...(input.warnings ?? []),
      ...warningsOf(input.events),
      ...(logs?.gaps ?? []),
      ...unverified(violations),
    ],
    checkers,
    strength,
    cannotSee: input.cannotSee ?? (input.mode === "history" ? unseenInHistories : []),
    counts: countsOf(operations),
    errors: countErrors(operations),
  };
}

export const unseenInHistories: readonly string[] = [
  "A recorded history shows only what its clients saw. Which faults there were, and whether the system was disturbed at all, is unknown.",
  "Nothing is said about keys, nodes and times that the history does not contain.",
];

const boundByTime: readonly string[] = ["availability", "catch-up", "convergence", "replies"];

/** Turns missed time bounds into unknowns. A slow group on a starved machine is not a bug. */
function excuseDelays(checker: CheckerResult): CheckerResult {
  if (!boundByTime.includes(checker.checker) || checker.violations.length === 0) return checker;
  const unknown = checker.violations.map(({ sentence }) => ({
    code: "starved" as const,
    sentence: `the machine had too little time to blame a group for taking long: ${sentence}`,
  }));
  return { ...checker, valid: "unknown", violations: [], unknown: [...checker.unknown, ...unknown] };
}

/** Excludes nodes that correctly refuse to serve. They owe no service, reads or log. */
function withoutRefused(input: JudgeInput): JudgeInput {
  const refused = new Set(
    input.events.flatMap((event) => (event.type === "node" && event.what === "refused" ? [event.node] : [])),
  );
  if (refused.size === 0) return input;
  const { nodes, groups } = input;
  const left = (names: readonly string[]): readonly string[] => names.filter((name) => !refused.has(name));
  return {
    ...input,
    ...(nodes === undefined ? {} : { nodes: left(nodes) }),
    ...(groups === undefined
      ? {}
      : { groups: groups.map(({ group, members }) => ({ group, members: left(members) })) }),
  };
}

function logsOf({ decisions, groups, groupOfKey }: JudgeInput): DecidedLogs | null {
  if (decisions === undefined || groups === undefined || groupOfKey === undefined) return null;
  return decidedLogs(decisions, groups, groupOfKey);
}

/** Models whose writes name the value that a read then shows. */
const showsWritten: readonly string[] = ["register", "cas-register", "kv"];

/** Runs the model's checkers that need no search, and so handle any history. */
function checkersOfModel(
  { model, initial, operations }: JudgedRun,
  result: LinearizabilityResult | null,
): readonly CheckerResult[] {
  // These checkers would misread operations that the model rejects.
  if (result === null || result.unknown.some(({ code }) => code === "malformed")) return [];
  const name = typeof model === "string" ? model : model.name;
  if (name === "queue" || name === "unordered-queue")
    return [runChecker("queue", () => checkQueue(operations, initial))];
  if (showsWritten.includes(name))
    return [runChecker("failed-but-seen", () => checkFailedButSeen(operations, initial))];
  if (name !== "set" && name !== "counter") return [];
  return [
    name === "set"
      ? runChecker("set", () => checkSet(operations, initial))
      : runChecker("counter", () => checkCounter(operations, initial)),
    runChecker("monotonic", () => checkMonotonic(operations)),
  ];
}

/** Drops failed-but-seen violations that the linearizability checker has already proved. */
function withoutRepeats(violations: readonly Violation[]): readonly Violation[] {
  const said = new Set(
    violations.flatMap(({ checker, class: name, key }) =>
      checker === "linearizability" ? [`${name} ${canonical(key)}`] : [],
    ),
  );
  return violations.filter(
    ({ checker, class: name, key }) => checker !== "failed-but-seen" || !said.has(`${name} ${canonical(key)}`),
  );
}

/** A program's mistake ended its run, so the operations before it must not pass as valid. */
function recordedMistakes(run: JudgedRun): readonly CheckerResult[] {
  return [runChecker("protocol", () => checkProtocol(run))].filter(({ valid }) => valid !== true);
}

function runCheckers(run: JudgedRun, logs: DecidedLogs | null): readonly CheckerResult[] {
  const { groups, groupOfKey, recoveryBoundMs: boundMs, decisions, statuses, events, operations, faults } = run;
  const { answeredShare } = run;
  if (answeredShare !== undefined)
    return [
      runChecker("protocol", () => checkProtocol(run)),
      runChecker("replies", () => checkReplies(run, answeredShare)),
      runChecker("messages", () => measureMessages(run)),
    ];
  const results: CheckerResult[] = [];
  // A run cut short has no quiet phase to judge: its unknown is the interruption.
  const whole = endsProperly(run) && troubleOf(run).length === 0;
  if (groups !== undefined && groupOfKey !== undefined && boundMs !== undefined && whole)
    results.push(
      runChecker("availability", () => checkAvailability({ events, operations, groups, groupOfKey, boundMs, faults })),
    );
  if (groups !== undefined && statuses !== undefined && boundMs !== undefined && whole)
    results.push(
      runChecker("catch-up", () => checkCatchUp({ statuses, groups, quietSinceNs: quietSince(events), boundMs })),
    );
  if (decisions !== undefined || statuses !== undefined)
    results.push(runChecker("agreement", () => checkAgreement(decisions ?? [], statuses ?? [])));
  if (statuses !== undefined) results.push(runChecker("ballots", () => checkBallots(statuses)));
  if (logs !== null) results.push(runChecker("acknowledged", () => checkAcknowledged(operations, logs)));
  return results;
}

function runChecker(checker: string, check: () => CheckerResult): CheckerResult {
  try {
    return check();
  } catch (error) {
    if (error instanceof CertificateMismatch) throw error;
    const sentence = `the ${checker} checker threw: ${messageOf(error)}`;
    return { checker, valid: "unknown", violations: [], unknown: [{ code: "checker-threw", sentence }] };
  }
}

function doubtsOnly(checker: string, unknown: readonly UnknownReason[]): CheckerResult {
  return { checker, valid: unknown.length === 0 ? true : "unknown", violations: [], unknown };
}

/** Measures corruptions only if the history is valid. */
function corruptionsOf(run: JudgedRun, result: LinearizabilityResult | null): readonly Measure[] {
  if (result?.valid !== true) return [];
  const { operations, model, initial, corruptions = {}, floors = {}, floorsNotAsked, nearFaultNs, faults } = run;
  return measureCorruptions({
    operations,
    model: resolveModel(model),
    initial,
    keys: result.keys,
    seed: corruptions.seed ?? 1,
    count: corruptions.count,
    exposingReadShare: floors.exposing_read_share,
    exposingReadsNearFaults: floors.exposing_reads_near_faults,
    floorsNotAsked,
    // From the fault's confirmed start until `nearFaultNs` after its confirmed end, if any.
    nearFaults: faults.flatMap(({ confirmedOn, confirmedOff }) =>
      confirmedOn === null || nearFaultNs === undefined
        ? []
        : [{ fromNs: confirmedOn, untilNs: (confirmedOff ?? Infinity) + nearFaultNs }],
    ),
  });
}

function doubtsOf(run: JudgedRun): readonly UnknownReason[] {
  const trouble = troubleOf(run);
  if (!run.operations.some(({ outcome }) => outcome === "ok"))
    return [...trouble, { code: "nothing-to-judge", sentence: "no operation was answered: there is nothing to judge" }];
  if (run.mode === "history" || trouble.length > 0) return trouble;
  if (run.endedByViolation === true)
    return [{ code: "interrupted", sentence: "the load was ended when a violation was seen" }];
  return vacuities(run);
}

/** The reasons why a run is incomplete. */
function troubleOf(input: JudgeInput): readonly UnknownReason[] {
  const reasons: UnknownReason[] = [];
  const { interrupted = null } = input;
  if (interrupted !== null) reasons.push({ code: "interrupted", sentence: `the run was cut short: ${interrupted}` });
  for (const event of input.events) {
    if (event.type !== "runner") continue;
    if (event.what === "interrupted" && interrupted === null)
      reasons.push(reasonWith("interrupted", "the run was cut short", JSON.stringify(event.detail)));
    if (event.what === "proxy-died")
      reasons.push(reasonWith("infrastructure", "the proxy died in mid-run", JSON.stringify(event.detail)));
  }
  if (input.mode === "run" && !endsProperly(input) && reasons.length === 0)
    reasons.push({ code: "interrupted", sentence: "the history ends in mid-run" });
  return reasons;
}

function endsProperly({ events }: JudgeInput): boolean {
  return events.some((event) => event.type === "phase" && event.phase === "end");
}

/** When the final reads began, which wait for the system to settle. Null without them. */
function settledSince(events: readonly HistoryEvent[]): number | null {
  const reads = events.find((event) => event.type === "phase" && event.phase === "final-read");
  return reads === undefined || reads.type === "header" ? null : reads.time;
}

function warningsOf(events: readonly HistoryEvent[]): string[] {
  return events.flatMap((event) => {
    if (event.type === "node" && event.what === "refused") {
      const reason = fieldOf(event.detail, "reason");
      return [
        `${event.node} is left out of what is asked of the nodes in the end: ${typeof reason === "string" ? reason : "it was refused for good"}`,
      ];
    }
    if (event.type !== "runner" || (event.what !== "cluster-error" && event.what !== "dropped-arrivals")) return [];
    const dropped = event.what === "dropped-arrivals" ? fieldOf(event.detail, "count") : undefined;
    if (dropped !== undefined)
      return [
        `${JSON.stringify(dropped)} arrivals found every client busy and were dropped: load that was owed and not given`,
      ];
    return [`cluster error at ${(event.time / 1e9).toFixed(3)} s: ${JSON.stringify(event.detail)}`];
  });
}

function unverified(violations: readonly Violation[]): string[] {
  return violations.flatMap(({ certificate, key }) =>
    certificate === undefined || certificate.verified
      ? []
      : [`the core of the violation on key ${JSON.stringify(key)} is too large for the verifier to re-check`],
  );
}

function summarise(
  { operations, faults }: JudgedRun,
  valid: Validity,
  violations: readonly Violation[],
  unknown: readonly UnknownReason[],
  ofModel: CheckerResult,
): string {
  if (valid === false && violations.length > 0) return headlineOf(violations);
  const [reason] = unknown;
  if (valid === "unknown" && reason !== undefined) {
    const more = unknown.length > 1 ? ` (and ${unknown.length - 1} more reasons)` : "";
    return `Unknown${more}: ${reason.code}: ${reason.sentence}.`;
  }
  const keys = new Set(operations.flatMap(keysOf).map((key) => JSON.stringify(key))).size;
  const confirmed = faults.filter(({ confirmedOn }) => confirmedOn !== null).length;
  const under = confirmed === 0 ? "" : ` under ${confirmed} faults`;
  const figures = fieldOf(ofModel.details, "sentence");
  const more = typeof figures === "string" ? ` ${figures}` : "";
  const [what, claim] =
    ofModel.level === undefined ? ["operations", "are consistent"] : ["transactions", `satisfy ${ofModel.level}`];
  return `Valid: ${operations.length} ${what} on ${keys} ${keys === 1 ? "key" : "keys"}${under} ${claim}.${more}`;
}

function countsOf(operations: readonly Operation[]): Verdict["counts"] {
  const counts = { operations: operations.length, ok: 0, fail: 0, info: 0 };
  for (const { outcome } of operations) counts[outcome] += 1;
  return counts;
}

/** The verdict for a malformed history. */
function unjudgeable(input: JudgeInput, error: unknown): Verdict {
  const sentence = messageOf(error);
  const code = error instanceof MalformedHistory ? "malformed" : "checker-threw";
  const unknown: readonly UnknownReason[] = [{ code, sentence }];
  return {
    version: verdictVersion,
    valid: "unknown",
    summary: `Unknown: ${code}: ${sentence}.`,
    violations: [],
    unknown,
    warnings: [...(input.warnings ?? [])],
    checkers: [],
    strength: [],
    cannotSee: input.cannotSee ?? (input.mode === "history" ? unseenInHistories : []),
    counts: { operations: 0, ok: 0, fail: 0, info: 0 },
  };
}
