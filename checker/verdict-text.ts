// Writes the parts of a verdict that are only for people: its summary, its warnings and its limitations.
// Nothing here decides whether a run is valid.
import { plural } from "../common/index.js";
import { speedIn, speedText, workloadHistories, type History } from "../history/index.js";
import type { DecidedLogs } from "./checkers/decided-logs.js";
import { touchedKeys } from "./common/access.js";
import { toleratedMisses } from "./common/faults.js";
import type { PackedRun } from "./common/packed-run.js";
import type { CheckerResult, UnknownReason, Validity, Violation } from "./common/verdict.js";
import { headlineOf } from "./common/worst-first.js";
import { seconds } from "./explain/moments.js";
import { runnerAsLimit } from "./strength/diagnosis.js";

/** What no verdict on a recorded history can cover, because Minos did not watch the run. */
export const limitationsOfHistories: readonly string[] = [
  "A recorded history shows only what its clients saw. Which faults there were, and whether the system was disturbed at all, is not known.",
  "Nothing is said about keys, nodes and times that the history does not contain.",
];

/** What the verdict on a run at a higher speed cannot cover. */
export function limitationsOfSpeed({ others }: History): readonly string[] {
  const speed = speedIn(others);
  if (speed === undefined) return [];
  return [`The speed was ${speedText(speed)}. The limits for recovery and for operations were not shortened with it.`];
}

/** The verdict in a sentence. `violations` and `unknown` must be sorted, because only the first is quoted. */
export function summarise(
  run: PackedRun,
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

  // The messages of several workloads would make the summary too long. Their results keep them.
  const checkerMessages = results.flatMap(({ message, workload }) => (workload === undefined ? (message ?? []) : []));
  return [describeValidRun(run, results), ...checkerMessages].join(" ");
}

/** For example, "Valid: 900 operations on 4 keys under 3 faults are consistent." */
function describeValidRun({ history, faults }: PackedRun, results: readonly CheckerResult[]): string {
  const keys = plural(touchedKeys(history).length, "key");
  const confirmedFaults = faults.filter(({ confirmedOn }) => confirmedOn !== null).length;
  const underFaults = confirmedFaults === 0 ? "" : ` under ${plural(confirmedFaults, "fault")}`;

  const workloads = workloadHistories(history).map(({ workload }) => workload.name);
  const level = results.find((result) => result.level !== undefined)?.level;
  if (level !== undefined && workloads.length === 0)
    return `Valid: ${history.length} transactions on ${keys}${underFaults} satisfy ${level}.`;

  const ofWorkloads = workloads.length === 0 ? "" : ` of the workloads ${workloads.join(", ")}`;
  return `Valid: ${history.length} operations${ofWorkloads} on ${keys}${underFaults} ${claimOnOperations(results)}.`;
}

/** What valid results have shown about the operations of a history, as the predicate of a sentence. */
function claimOnOperations(results: readonly CheckerResult[]): string {
  if (results.some(({ judgesNoAnswers }) => judgesNoAnswers === true)) return "were only load, and were not judged";

  // A checker sets `proved` only if it has shown less than linearizability.
  const isFullyProved = results.every(({ proved }) => proved === undefined);
  return isFullyProved ? "are consistent" : "pass a check that is weaker than linearizability";
}

/** Everything that a reader of the verdict should know, but that does not change it. */
export function warningsOf(
  run: PackedRun,
  logs: DecidedLogs | null,
  violations: readonly Violation[],
  results: readonly CheckerResult[],
): readonly string[] {
  return [
    ...(run.warnings ?? []),
    ...warningsOfEvents(run.history),
    ...warningsOfMissedFaults(run),
    ...(logs?.gaps ?? []),
    ...warningsOfUnverified(violations),
    ...results.flatMap(({ warnings = [] }) => warnings),
  ];
}

/** Warns of nodes that refused to serve, of errors in controlling the cluster, and of operations that were not sent. */
function warningsOfEvents(history: History): string[] {
  const warnings: string[] = [];
  for (const event of history.others) {
    if (event.type === "node" && event.what === "refused") {
      warnings.push(`${event.node} is exempt from the final checks: ${event.detail.reason}`);
    } else if (event.type === "runner" && event.what === "cluster-error") {
      warnings.push(`cluster error at ${seconds(event.time)}: ${JSON.stringify(event.detail)}`);
    } else if (event.type === "runner" && event.what === "dropped-arrivals") {
      const clientsWereBusy = `Minos skipped ${plural(event.detail.count, "operation")} because every client was busy, so the load was below the requested rate`;
      warnings.push(runnerAsLimit(history) ?? clientsWereBusy);
    }
  }
  return warnings;
}

const maxNamedFaults = 5;

/** Warns of the planned faults that had no effect, in a run that may be valid without them (see `toleratedMisses`). */
function warningsOfMissedFaults({ faults }: PackedRun): string[] {
  const missed = toleratedMisses(faults).map(({ fault, kind }) => `${fault} (${kind})`);
  if (missed.length === 0) return [];

  const names = missed.slice(0, maxNamedFaults).join(", ");
  const more = missed.length > maxNamedFaults ? ", and others" : "";
  return [
    `${missed.length} of ${faults.length} faults found no target or showed no effect, and do not count: ${names}${more}`,
  ];
}

/** Warns of each violation whose proof the independent verifier could not confirm, because it did not finish. */
function warningsOfUnverified(violations: readonly Violation[]): string[] {
  return violations
    .filter(({ certificate, counterexample }) => (certificate ?? counterexample)?.verified === false)
    .map(({ key }) => `the verifier did not finish its second check of the violation on key ${JSON.stringify(key)}`);
}
