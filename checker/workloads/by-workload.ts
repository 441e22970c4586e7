// Judges a run in which several workloads have shared one cluster.
//
// A busy workload must not hide one that did nothing, and no checker may see operations that it does not understand. So
// all that judges the clients' operations is applied to each workload by itself: its checker, the measures of its test
// strength, and the search for vacuity. Each gets the run as if that workload had been alone in it
// (history/workload-history.ts). What judges the cluster, such as crashes, recovery and the faults, sees the whole run.
import { isOfWorkload, workloadHistories, type History, type WorkloadHistory } from "../../history/index.js";
import { all, composeResults, resultsOf, type Checker } from "../common/checker.js";
import type { Recorded } from "../common/judge-input.js";
import { finishedRun, growingRun, packedRunOf, type PackedRun } from "../common/packed-run.js";
import type { CheckerResult, Result, UnknownReason, Violation } from "../common/verdict.js";
import { faultSpans } from "../common/faults.js";
import { inWholeHistory, violationOfWorkload } from "./whole-indices.js";

/** The `model` in the header of a history with several workloads. The header also names the model of each. */
export const severalWorkloads = "several-workloads";

/** The run of one workload among several. */
export interface RunOfWorkload extends PackedRun {
  readonly history: WorkloadHistory;
}

/** The run as each of its workloads sees it. The list is empty if the run has only one workload. */
export function runsOfWorkloads(run: PackedRun): readonly RunOfWorkload[] {
  const { workloads = [], ...ofAll } = run;
  return workloadHistories(run.history).map((history) => {
    const { name, consistency } = history.workload;
    const { name: _name, ...ofWorkload } = workloads.find((facts) => facts.name === name) ?? { name };
    // A message names a transaction by its line in the file, in which each event of the whole history has one.
    const placeOf = (position: number) => ({ line: history.wholePosition(position) + 1, column: 1 });
    return { ...ofAll, ...ofWorkload, history, consistency, placeOf };
  });
}

/** Runs a checker on one workload, and returns its results in the terms of the whole history. */
export function resultsOfWorkload(checker: Checker, run: RunOfWorkload): readonly CheckerResult[] {
  return resultsOf(checker, finishedRun(run)).map((result) => inWholeHistory(result, run.history));
}

/** `checkPrefix` recognises a run by its list of operations, so each workload keeps one growing run. */
const growingRuns = new WeakMap<History, Recorded>();

function growingRunOf(run: RunOfWorkload): Recorded {
  const { history } = run;
  const create = (): Recorded =>
    growingRun({
      ...run,
      get faults() {
        return faultSpans(history.others);
      },
    });
  return growingRuns.getOrInsertComputed(history, create);
}

/** Wraps a checker so that it judges only the operations of the workload with this name. */
function ofWorkload(name: string, checker: Checker): Checker {
  const runIn = (whole: Recorded): RunOfWorkload => {
    const run = runsOfWorkloads(packedRunOf(whole)).find(({ history }) => history.workload.name === name);
    if (run === undefined) throw new Error(`the history has no workload ${name}`);
    return run;
  };

  const checkPrefix = (whole: Recorded): Result => {
    const run = runIn(whole);
    const results = resultsOf(checker, growingRunOf(run), "checkPrefix");
    return composeResults(results.map((result) => inWholeHistory(result, run.history)));
  };

  return {
    name,
    check: (whole) => composeResults(resultsOfWorkload(checker, runIn(whole))),
    ...(checker.checkPrefix === undefined ? {} : { checkPrefix }),
  };
}

/** Combines the checkers of several workloads. Each of them judges only the operations of its own workload. */
export function byWorkload(workloads: readonly { readonly name: string; readonly checker: Checker }[]): Checker {
  const combined = all(...workloads.map(({ name, checker }) => ofWorkload(name, checker)));
  return Object.assign(combined, { model: severalWorkloads });
}

/** Why a history with several workloads cannot be valid, if some of its operations belong to none of them. */
export function whySomeAreUnjudged(history: History): UnknownReason | null {
  const parts = workloadHistories(history);
  const unjudged = history.length - parts.reduce((sum, part) => sum + part.length, 0);
  if (parts.length === 0 || unjudged === 0) return null;

  const message = `${unjudged} of ${history.length} operations have keys that belong to no workload, so no checker saw them`;
  return { code: "malformed", message };
}

/**
 * Names the workload wherever a later step has left it out: in the reasons that were made of excused violations, and in
 * the violations of a checker of the whole run, such as a write that is missing in the decided log.
 */
export function withWorkloadsNamed(result: CheckerResult, history: History): CheckerResult {
  const { workload, violations, unknown } = result;
  if (workload !== undefined) return { ...result, unknown: unknown.map((reason) => ({ ...reason, workload })) };
  if (workloadHistories(history).length === 0) return result;

  return { ...result, violations: violations.map((violation) => withWorkloadOfOperations(violation, history)) };
}

/** A violation stays as it is unless all its operations belong to one workload. */
function withWorkloadOfOperations(violation: Violation, history: History): Violation {
  const operations = violation.operations.flatMap((index) => history.at(index) ?? []);
  if (operations.length === 0) return violation;

  const owner = workloadHistories(history).find(({ workload }) =>
    operations.every((operation) => isOfWorkload(operation, workload.keyPrefix)),
  );
  return owner === undefined ? violation : violationOfWorkload(violation, owner.workload.name);
}
