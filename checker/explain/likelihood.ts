// Heuristics that choose between two classes of violation when the history proves neither.
//
// Suppose that a read returns a value that had been replaced. Either only this read was stale, or the register really
// holds the old value again; `seenLater` guesses which. In the second case, either the newer write was lost or the
// older one was applied twice; `repeatedWrite` guesses which. The guesses affect the class, and the message still
// states only what was seen.
import type { Operation } from "../../history/index.js";
import { isWrite, observedValue, type RegisterOperation } from "../engines/register/normalise.js";
import type { Evidence } from "./classify.js";
import { wouldWrite } from "./register-facts.js";

export interface SeenLater {
  /**
   * What the later operations show:
   * - `nothing`: none of them tells.
   * - `another value`: one of them saw another value, so only the read was stale.
   * - `the state`: a write or cas found the old value, so the register really holds it.
   * - `reads`: the reads through other nodes returned the old value too.
   */
  readonly shows: "nothing" | "another value" | "the state" | "reads";
  /** Another operation that saw the old value: a write (`the state`) or a read on another node. */
  readonly by: RegisterOperation | null;
}

/**
 * Checks whether later operations also see the old `value` that `read` returned. It goes through them in order of call.
 * The first write or cas that reports what it found settles the question, because writes do not go to a stale replica.
 * Until then, all reads through other nodes must have returned the old value. The scan ends at an operation whose value
 * may have been written after `read` began, because such a value says nothing about the state at that read.
 */
export function seenLater(
  read: RegisterOperation,
  value: number,
  { allFacts: facts, operations }: Evidence,
): SeenLater {
  const node = operations[read.position]?.node ?? null;
  const later = facts.normal
    .filter((operation) => operation.position !== read.position && operation.required && operation.call >= read.call)
    .sort((left, right) => left.call - right.call);

  let lastReader: RegisterOperation | null = null;
  for (const operation of later) {
    const seen = observedValue(operation);
    const original = operations[operation.position];
    if (seen === null || original === undefined) continue;

    if (facts.writersOf(seen, operation.return).some(({ call }) => call >= read.call)) break;
    if (isWrite(operation)) return seen === value ? { shows: "the state", by: operation } : anotherValue;
    if (node !== null && original.node === node) continue;
    if (seen !== value) return anotherValue;
    lastReader = operation;
  }
  return lastReader === null ? { shows: "nothing", by: null } : { shows: "reads", by: lastReader };
}

const anotherValue: SeenLater = { shows: "another value", by: null };

/** An attempt of a request is assumed to reach the system at most this long after the operation has returned. */
const lateAttemptNs = 1_000_000_000;
/**
 * Near a change of leader, a lost write is the likelier cause. There, a write counts as repeated only if it began at
 * most this long before the operation that saw its value again.
 */
const shortlyBeforeNs = 800_000_000;
/** A change of leader is near an operation if it is at most this long before its call, or after its effect. */
const changeBeforeNs = 1_500_000_000;
const changeAfterNs = 500_000_000;

/**
 * Finds the write that probably took effect a second time, and so restored the old `value` that `observer` saw. Returns
 * null if it is more likely that the newer write was lost. Only a write that is indeterminate, or was sent several
 * times, can repeat. A repetition can happen at any time, whereas writes typically get lost when the leader changes. So
 * a repetition is assumed, unless the leader changed near `observer` and the write had begun long before.
 */
export function repeatedWrite(observer: RegisterOperation, value: number, evidence: Evidence): Operation | null {
  const { facts, operations, leaderChangesNs, attemptsOf } = evidence;
  const until = Math.min(observer.return, facts.doneBy(observer));
  const latest = facts.writersOf(value, until).findLast((write) => write !== observer);
  const writer = latest === undefined ? null : (operations[latest.position] ?? null);
  const suspect = writer?.outcome === "info" ? writer : (sentAgain(observer.call, until, value, evidence) ?? writer);
  if (suspect === null) return null;
  const canRepeat = suspect.outcome === "info" || (attemptsOf(suspect) ?? 1) > 1;
  if (!canRepeat) return null;

  const hasLeaderChanged = leaderChangesNs.some(
    (time) => time >= observer.call - changeBeforeNs && time <= until + changeAfterNs,
  );
  return hasLeaderChanged && observer.call - suspect.callNs > shortlyBeforeNs ? null : suspect;
}

/**
 * Finds a write of the value that was sent several times, and that overlaps the interval from `callNs` to `untilNs` or
 * returned shortly before it. This need not be a known writer of the value: a cas that finally answered "mismatch" may
 * have succeeded in an earlier attempt.
 */
function sentAgain(callNs: number, untilNs: number, value: number, evidence: Evidence): Operation | undefined {
  const { operations, values, attemptsOf } = evidence;
  return operations.findLast(
    (operation) =>
      wouldWrite(operation) === values[value] &&
      (attemptsOf(operation) ?? 1) > 1 &&
      operation.outcome === "ok" &&
      operation.callNs <= untilNs &&
      (operation.returnNs ?? 0) >= callNs - lateAttemptNs,
  );
}
