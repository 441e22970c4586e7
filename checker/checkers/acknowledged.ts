// Checks that every acknowledged write is in its group's decided log, if the system exposes that
// log.
import { toArray, transactionFunction, type History } from "../../history/index.js";
import type { DecidedLogs } from "./decided-logs.js";
import { describeViolation } from "../explain/describe-violation.js";
import { missingWrites, completeUntilNs, type MissingWrites } from "../explain/log-evidence.js";
import { hasKey, keysWritten, touchedKeys } from "../common/access.js";
import { resultOf, type CheckerResult, type Violation } from "../common/verdict.js";

const maxNamed = 20;
/** A system may answer another function without its log, for example if it changes nothing. */
const logged: readonly string[] = ["put", "cas", transactionFunction];

/**
 * Reports at most one violation per key.
 * Skips keys with an incomplete log, and writes that were acknowledged after the log's known end.
 */
export function checkAcknowledged(history: History, logs: DecidedLogs): CheckerResult {
  const violations: Violation[] = [];
  let compared = 0;
  let unknown = 0;
  const keys = touchedKeys(history);
  // A group has one log. So a command on any key shows how far it reaches, even if reads are not in it.
  const untilNs = new Map<number, number>();
  for (const { key, operations } of keys) {
    const group = logs.groupOfKey(key);
    const log = logs.onKey(key);
    if (log !== null)
      untilNs.set(group, Math.max(untilNs.get(group) ?? -Infinity, completeUntilNs(log, toArray(operations))));
  }
  for (const { key, operations } of keys) {
    const log = logs.onKey(key);
    if (log === null) {
      unknown += 1;
      continue;
    }
    compared += 1;
    const own = toArray(operations);
    // List the writes that are certainly missing first: the log has no equal write at all.
    const certain = (one: MissingWrites): number => (one.lacking === one.among.length ? 0 : 1);
    const writers = own.filter((one) => logged.includes(one.function) && hasKey(keysWritten(one), key));
    const missing = missingWrites(log, writers, untilNs.get(logs.groupOfKey(key))).toSorted(
      (one, other) => certain(one) - certain(other),
    );
    if (missing.length === 0) continue;
    const candidates = missing.flatMap(({ among }) => among);
    const lacking = missing.reduce((sum, one) => sum + one.lacking, 0);
    const among = candidates.map(({ index }) => index);
    const violation = {
      class: "lost write",
      checker: "acknowledged",
      claims: [{ says: "log lacks writes", key, lacking, among }],
      key,
      operations: among.slice(0, maxNamed),
      evidence: "decided-log",
      timeNs: candidates[0]?.returnNs ?? null,
      fingerprint: "lost write/acknowledged/missing",
    } as const;
    violations.push(describeViolation(violation, own));
  }
  return resultOf("acknowledged", violations, { compared, unknown });
}
