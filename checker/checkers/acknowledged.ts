// Checks that every acknowledged write is in the decided (committed) log of its replication group, if the system
// exposes that log.
//
// Clients notice a lost write only if they read its key before the next write. The log shows the loss in any case.
import { toArray, transactionFunction, type History, type JsonValue, type Operation } from "../../history/index.js";
import type { DecidedLogs } from "./decided-logs.js";
import { describeViolation } from "../explain/describe-violation.js";
import { missingWrites, completeUntilNs, type MissingWrites } from "../explain/log-evidence.js";
import { hasKey, keysWritten, touchedKeys } from "../common/access.js";
import { windowSince, resultOf, type CheckerResult, type Violation } from "../common/verdict.js";

const maxListedOperations = 20;
/** The functions that must be in the log. A system may answer any other, such as a read, without logging it. */
const loggedFunctions: readonly string[] = ["put", "cas", transactionFunction];

/**
 * Reports at most one violation per key.
 * Skips keys with an incomplete log, and writes that were acknowledged after the log's known end.
 */
export function checkAcknowledged(history: History, logs: DecidedLogs): CheckerResult {
  const logEndsNs = logEndsByGroup(history, logs);
  const violations: Violation[] = [];
  let comparedKeys = 0;
  let keysWithoutLog = 0;

  for (const { key, operations } of touchedKeys(history)) {
    const log = logs.onKey(key);
    if (log === null) {
      keysWithoutLog += 1;
      continue;
    }
    comparedKeys += 1;

    const operationsOnKey = toArray(operations);
    const writes = operationsOnKey.filter(
      (operation) => loggedFunctions.includes(operation.function) && hasKey(keysWritten(operation), key),
    );
    const missing = missingWrites(log, writes, logEndsNs.get(logs.groupOfKey(key)));
    if (missing.length > 0) violations.push(lostWriteViolation(key, missing, operationsOnKey));
  }
  return resultOf("acknowledged", violations, { compared: comparedKeys, unknown: keysWithoutLog });
}

/**
 * For each group, the time up to which its log is known to be complete. All keys of a group share one log, so a
 * command on any of them shows how far the log reaches.
 */
function logEndsByGroup(history: History, logs: DecidedLogs): ReadonlyMap<number, number> {
  const endsNs = new Map<number, number>();
  for (const { key, operations } of touchedKeys(history)) {
    const group = logs.groupOfKey(key);
    const log = logs.onKey(key);
    if (log === null) continue;
    endsNs.set(group, Math.max(endsNs.get(group) ?? -Infinity, completeUntilNs(log, toArray(operations))));
  }
  return endsNs;
}

function lostWriteViolation(
  key: JsonValue,
  missing: readonly MissingWrites[],
  operationsOnKey: readonly Operation[],
): Violation {
  // Each entry of `missing` is about a set of equal writes, `among`, and `lacking` says how many of them the log lacks.
  // If the log lacks only some of them, nobody knows which. So the sets of which it lacks all are listed first.
  const rankOf = ({ lacking, among }: MissingWrites): number => (lacking === among.length ? 0 : 1);
  const candidates = missing.toSorted((left, right) => rankOf(left) - rankOf(right)).flatMap(({ among }) => among);
  const among = candidates.map(({ index }) => index);
  const lacking = missing.reduce((sum, writes) => sum + writes.lacking, 0);

  const violation = {
    class: "lost write",
    checker: "acknowledged",
    claims: [{ says: "log lacks writes", key, lacking, among }],
    key,
    operations: among.slice(0, maxListedOperations),
    evidence: "decided-log",
    timeNs: candidates[0]?.returnNs ?? null,
    window: windowSince(candidates[0]?.callNs ?? 0),
    fingerprint: "lost write/acknowledged/missing",
  } as const;
  return describeViolation(violation, operationsOnKey);
}
