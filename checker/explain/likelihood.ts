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
   * What later operations show: nothing, another value (so the read was stale), that the old value is "the state"
   * (a write found it), or that "reads" through other nodes return it too.
   */
  readonly shows: "nothing" | "another value" | "the state" | "reads";
  /** Another operation that saw the old value: a write (`the state`) or a read on another node. */
  readonly by: RegisterOperation | null;
}

/**
 * Checks whether later operations also see the old value that a read returned.
 * A write that observed the value decides. Otherwise all reads through other nodes must agree.
 * Operations after a newer write of the seen value do not count.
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

/** A delayed attempt arrives within this time after its operation ends, or never. */
const lateAttemptNs = 1_000_000_000;
/** Near a leader change, only a write that began this recently is likely to be a repetition. */
const shortlyBeforeNs = 800_000_000;
/** A leader change within this window around a wrong answer explains a loss. */
const changeBeforeNs = 1_500_000_000;
const changeAfterNs = 500_000_000;

/**
 * Finds the write whose repetition restored a value. Null if a lost write is more likely.
 * Writes get lost at leader changes, but can repeat at any time.
 */
export function repeatedWrite(seenBy: RegisterOperation, value: number, evidence: Evidence): Operation | null {
  const { facts, operations, leaderChangesNs, attemptsOf } = evidence;
  const until = Math.min(seenBy.return, facts.doneBy(seenBy));
  const latest = facts.writersOf(value, until).findLast((write) => write !== seenBy);
  const writer = latest === undefined ? null : (operations[latest.position] ?? null);
  const suspect = writer?.outcome === "info" ? writer : (sentAgain(seenBy.call, until, value, evidence) ?? writer);
  if (suspect === null) return null;
  const canRepeat = suspect.outcome === "info" || (attemptsOf(suspect) ?? 1) > 1;
  if (!canRepeat) return null;

  const changed = leaderChangesNs.some((time) => time >= seenBy.call - changeBeforeNs && time <= until + changeAfterNs);
  return changed && seenBy.call - suspect.callNs > shortlyBeforeNs ? null : suspect;
}

/**
 * Finds a retried write of the value that was answered shortly before the value reappeared.
 * That write need not be the latest writer. A cas that finally answered "mismatch" may have succeeded in an
 * earlier attempt.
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
