// What a run has found, in the last line of its history. A run also judges statuses, logs, test strength and
// a user's code, which no history holds. With its findings, a stored history gets the run's verdict.
import { digestOf, type JsonValue, type Operation, type Sequence } from "../history/index.js";
import { completed } from "./common/complete-result.js";
import type { Observed } from "./common/judge-input.js";
import { fieldOf, firstOfEach, arrayOrEmpty, stringIn } from "./common/values.js";
import { resultOf, type CheckerResult, type Result, type Verdict, type Violation } from "./common/verdict.js";

/** Of each checker. The run's verdict.json has all. */
const maxKept = 20;

type Circumstances = Pick<Observed, "nodes" | "onlyLeaderServes" | "interrupted" | "interruptedByClient">;

/** The findings of a run about these operations. They hold no measured duration, so a seed repeats them. */
export function findingsOf(verdict: Verdict, operations: Sequence<Operation>, run: Circumstances): JsonValue {
  const said = new Set(verdict.checkers.flatMap(({ unknown }) => unknown.map(({ message }) => message)));
  const deeper = verdict.unknown.filter(({ message }) => !said.has(message));
  const results = [...verdict.checkers, ...(deeper.length === 0 ? [] : [resultOf("diagnosis", [], undefined, deeper)])];
  const findings = {
    operationsSha256: digestOf(operations),
    nodes: run.nodes,
    onlyLeaderServes: run.onlyLeaderServes,
    interrupted: run.interrupted,
    notTested: verdict.notTested,
    tested: verdict.tested,
    results: results.map(({ checker, valid, violations, unknown }) => ({
      checker,
      valid,
      violations: briefly(violations),
      unknown: unknown.slice(0, maxKept),
    })),
  };
  return JSON.parse(JSON.stringify(findings)) as JsonValue;
}

/** The first violation of each kind, without its proof. */
function briefly(violations: readonly Violation[]) {
  const firsts = firstOfEach(violations, ({ fingerprint }) => fingerprint);
  return firsts.slice(0, maxKept).map(({ class: name, checker, message, key, operations, timeNs, fingerprint }) => {
    return { class: name, by: checker, message, key, operations, timeNs, fingerprint };
  });
}

/** What the checkers of a stored history must know of its run. A file may hold anything. */
export function circumstancesIn(findings: JsonValue): Circumstances {
  const nodes = arrayOrEmpty(fieldOf(findings, "nodes")).filter((node) => typeof node === "string");
  const reasons = arrayOrEmpty(fieldOf(findings, "results")).flatMap((result) =>
    arrayOrEmpty(fieldOf(result, "unknown")),
  );
  return {
    ...(nodes.length === 0 ? {} : { nodes }),
    onlyLeaderServes: fieldOf(findings, "onlyLeaderServes") === true,
    interrupted: stringIn(findings, "interrupted"),
    interruptedByClient: reasons.some(
      (reason) => fieldOf(reason, "code") === "interrupted" && fieldOf(reason, "cause") === "client-broke-contract",
    ),
  };
}

/** What the run has tested, and what not. Empty if the findings have no such lists. A file may hold anything. */
export function testedInFindings(findings: JsonValue): Pick<Verdict, "notTested" | "tested"> {
  const entries = (name: string): readonly unknown[] =>
    arrayOrEmpty(fieldOf(findings, name)).filter(
      (one) => stringIn(one, "id") !== null && stringIn(one, "message") !== null,
    );
  const lists = { notTested: entries("notTested"), tested: entries("tested") };
  return lists.notTested.length === 0 ? {} : (lists as Pick<Verdict, "notTested" | "tested">);
}

/** The results of the run's checkers. Null if they are missing, or are about other operations. */
export function resultsIn(findings: JsonValue, operations: Sequence<Operation>): readonly CheckerResult[] | null {
  const results = arrayOrEmpty(fieldOf(findings, "results"));
  if (results.length === 0 || fieldOf(findings, "operationsSha256") !== digestOf(operations)) return null;
  return results.map((one) => {
    const [valid, violations, unknown] = ["valid", "violations", "unknown"].map((name) => fieldOf(one, name));
    // `completed` trusts nothing in a result.
    const result = { valid, violations, unknown } as unknown as Result;
    const whole = completed(stringIn(one, "checker") ?? "recorded", result, operations);
    const by = (at: number): string => stringIn(arrayOrEmpty(violations)[at], "by") ?? "recorded";
    return { ...whole, violations: whole.violations.map((violation, at) => ({ ...violation, checker: by(at) })) };
  });
}

/** Adds to the results of a stored history what only its run could find. */
export function withRecorded(
  fresh: readonly CheckerResult[],
  recorded: readonly CheckerResult[],
): readonly CheckerResult[] {
  const named = (results: readonly CheckerResult[], { checker }: CheckerResult) =>
    results.filter((one) => one.checker === checker);
  // Only the run knew whether the machine is to blame for a missed time bound.
  const isExempt = (one: CheckerResult): boolean =>
    one.isBoundByTime === true &&
    named(recorded, one).some(({ valid }) => valid === "unknown") &&
    named(recorded, one).every(({ valid }) => valid !== false);
  const kept = fresh.filter((one) => !isExempt(one));
  const isRepeated = (one: CheckerResult): boolean => {
    const again = named(kept, one);
    if (one.valid === false) return again.some(({ valid }) => valid === false);
    // The check of a file has a budget of its own.
    return again.length >= named(recorded, one).length && one.unknown.every(({ code }) => code === "budget");
  };
  return [...kept, ...recorded.filter((one) => !isRepeated(one))];
}
