// Stores what a run has found in the last line of its history, and reads it back for `minos check`.
//
// A run judges more than its history: the statuses and logs of its nodes, its test strength, and whatever a user's
// checkers look at. `minos check` has only the history file. By itself it could call a history valid whose run had
// found diverging replicas. So the run appends its *findings*, a short form of each checker's result, and
// `minos check` adds them to its own results. A hash of the operations ties the findings to the history, so that they
// are not applied to a file that someone has edited.
//
// A file may hold anything, so the readers here check each field that they use.
import { digestOf, type JsonValue, type Operation, type ReadonlyList } from "../history/index.js";
import { completeResult } from "./common/complete-result.js";
import type { Observed } from "./common/judge-input.js";
import { arrayOrEmpty, fieldOf, firstOfEach, stringIn } from "./common/values.js";
import { resultOf, type CheckerResult, type Result, type Verdict, type Violation } from "./common/verdict.js";
import { causesOfInterruptions } from "./interruptions.js";

/** The findings keep this many violations, and as many reasons for "unknown", of each checker. verdict.json has all. */
const maxKeptPerChecker = 20;

/** What the checkers of a stored history need to know about its run. */
type Circumstances = Pick<Observed, "nodes" | "onlyLeaderServes" | "interrupted" | "interruptedBy">;

/**
 * Makes the findings that a run stores. The findings hold no durations from the wall clock, so that a simulated run
 * with the same seed writes exactly the same history.
 */
export function findingsOf(verdict: Verdict, operations: ReadonlyList<Operation>, run: Circumstances): JsonValue {
  // strength/diagnosis.ts adds reasons that belong to no checker. They are stored as the result of one more checker.
  const checkerMessages = new Set(verdict.checkers.flatMap(({ unknown }) => unknown.map(({ message }) => message)));
  const diagnosedReasons = verdict.unknown.filter(({ message }) => !checkerMessages.has(message));
  const results = [...verdict.checkers];
  if (diagnosedReasons.length > 0) results.push(resultOf("diagnosis", [], undefined, diagnosedReasons));

  const findings = {
    operationsSha256: digestOf(operations),
    nodes: run.nodes,
    onlyLeaderServes: run.onlyLeaderServes,
    interrupted: run.interrupted,
    notTested: verdict.notTested,
    tested: verdict.tested,
    results: results.map(({ checker, workload, valid, violations, unknown, judgesNoAnswers }) => ({
      checker,
      workload,
      valid,
      judgesNoAnswers,
      violations: abridgeViolations(violations),
      unknown: unknown.slice(0, maxKeptPerChecker),
    })),
  };
  // The round trip drops the undefined fields.
  return JSON.parse(JSON.stringify(findings)) as JsonValue;
}

/**
 * Keeps the first violation with each fingerprint, without its proof and explanation. Repeats of one bug have the same
 * fingerprint. The name of a violation's checker is stored in the field `by`.
 */
function abridgeViolations(violations: readonly Violation[]) {
  const distinct = firstOfEach(violations, ({ fingerprint }) => fingerprint).slice(0, maxKeptPerChecker);
  return distinct.map(({ class: name, checker, workload, message, key, operations, timeNs, fingerprint }) => {
    return { class: name, by: checker, workload, message, key, operations, timeNs, fingerprint };
  });
}

/** Reads the circumstances of the run from its stored findings. */
export function circumstancesIn(findings: JsonValue): Circumstances {
  const nodes = arrayOrEmpty(fieldOf(findings, "nodes")).filter((node) => typeof node === "string");
  const results = arrayOrEmpty(fieldOf(findings, "results"));
  const reasons = results.flatMap((result) => arrayOrEmpty(fieldOf(result, "unknown")));
  const wasInterruptedWith = (cause: string): boolean =>
    reasons.some((reason) => fieldOf(reason, "code") === "interrupted" && fieldOf(reason, "cause") === cause);

  return {
    ...(nodes.length === 0 ? {} : { nodes }),
    onlyLeaderServes: fieldOf(findings, "onlyLeaderServes") === true,
    interrupted: stringIn(findings, "interrupted"),
    interruptedBy: (["client", "log"] as const).find((by) => wasInterruptedWith(causesOfInterruptions[by])),
  };
}

/** Reads the lists of what the run has and has not tested. Returns an empty object if the findings lack them. */
export function testedInFindings(findings: JsonValue): Pick<Verdict, "notTested" | "tested"> {
  const isEntry = (entry: JsonValue): boolean => stringIn(entry, "id") !== null && stringIn(entry, "message") !== null;
  const entriesOf = (list: string): readonly unknown[] => arrayOrEmpty(fieldOf(findings, list)).filter(isEntry);

  const lists = { notTested: entriesOf("notTested"), tested: entriesOf("tested") };
  return lists.notTested.length === 0 ? {} : (lists as Pick<Verdict, "notTested" | "tested">);
}

/** Reads the results of the run's checkers. Returns null if there are none, or if they are about other operations. */
export function resultsIn(findings: JsonValue, operations: ReadonlyList<Operation>): readonly CheckerResult[] | null {
  const storedResults = arrayOrEmpty(fieldOf(findings, "results"));
  if (storedResults.length === 0 || fieldOf(findings, "operationsSha256") !== digestOf(operations)) return null;
  return storedResults.map((stored) => readResult(stored, operations));
}

function readResult(stored: JsonValue, operations: ReadonlyList<Operation>): CheckerResult {
  const storedViolations = fieldOf(stored, "violations");
  // The cast is safe, because `completeResult` checks every field of a result.
  const unchecked = {
    valid: fieldOf(stored, "valid"),
    violations: storedViolations,
    unknown: fieldOf(stored, "unknown"),
  } as unknown as Result;
  const result = completeResult(stringIn(stored, "checker") ?? "recorded", unchecked, operations);

  const violations = result.violations.map((violation, index) => {
    const storedViolation = arrayOrEmpty(storedViolations)[index];
    return { ...violation, ...workloadIn(storedViolation), checker: stringIn(storedViolation, "by") ?? "recorded" };
  });
  const judgesNoAnswers = fieldOf(stored, "judgesNoAnswers") === true;
  return { ...result, ...workloadIn(stored), ...(judgesNoAnswers && { judgesNoAnswers }), violations };
}

function workloadIn(stored: JsonValue | undefined): Pick<CheckerResult, "workload"> {
  const workload = stringIn(stored, "workload");
  return workload === null ? {} : { workload };
}

/** Merges the fresh results of checking a stored history with the results that its run has recorded. */
export function withRecorded(
  fresh: readonly CheckerResult[],
  recorded: readonly CheckerResult[],
): readonly CheckerResult[] {
  const keptFresh = fresh.filter((result) => !wasExcusedByRun(result, recorded));
  const keptRecorded = recorded.filter((result) => !isSuperseded(result, keptFresh, recorded));
  return [...keptFresh, ...keptRecorded];
}

const ofSameChecker = (
  results: readonly CheckerResult[],
  { checker, workload }: CheckerResult,
): readonly CheckerResult[] => results.filter((result) => result.checker === checker && result.workload === workload);

/**
 * Whether a fresh result about a time bound must be dropped, because the run recorded "unknown" for the same checker.
 * Only the run could see whether a busy machine was to blame (downgrade.ts), so the run's result is the better one.
 */
function wasExcusedByRun(freshResult: CheckerResult, recorded: readonly CheckerResult[]): boolean {
  if (freshResult.isBoundByTime !== true) return false;

  const validities = ofSameChecker(recorded, freshResult).map(({ valid }) => valid);
  return validities.includes("unknown") && !validities.includes(false);
}

/** Whether a recorded result adds nothing, because its checker has run again. */
function isSuperseded(
  recordedResult: CheckerResult,
  fresh: readonly CheckerResult[],
  recorded: readonly CheckerResult[],
): boolean {
  const freshResults = ofSameChecker(fresh, recordedResult);
  // A recorded violation is replaced only if the checker has found a violation again.
  if (recordedResult.valid === false) return freshResults.some(({ valid }) => valid === false);

  // One checker may give several results. It has run again in full only if it gave at least as many as in the run.
  const hasRunAgain = freshResults.length >= ofSameChecker(recorded, recordedResult).length;
  // A recorded "unknown" is kept, unless its only reason was the checker's budget: the new check had its own budget.
  return hasRunAgain && recordedResult.unknown.every(({ code }) => code === "budget");
}
