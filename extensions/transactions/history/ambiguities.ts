// Checks that all readers of transactions share. A file may give the steps of a transaction twice, in the call and in
// the completion or in another field, and these must agree. A file may also lack the writes of a transaction.
import { asWritten, canonical, isSameJson, MalformedHistory, type MicroOperation } from "../../../history/index.js";
import type { TransactionHistory } from "./transaction-history.js";

/** Whether the step `answer` of a completion repeats a step of its call. Only a read may get a new value. */
export function repeats([action, key, value, version]: MicroOperation, answer: MicroOperation | undefined): boolean {
  if (answer?.[0] !== action || !isSameJson(key, answer[1])) return false;
  if (action === "r") return true;
  // Either of the two may omit the version.
  return isSameJson(value, answer[2]) && isSameJson(version ?? answer[3] ?? null, answer[3] ?? version ?? null);
}

/**
 * Whether `candidate`, a list of steps in some further field of an event, says more than the event's own `steps`. It
 * does if `steps` is empty, or lacks one of its writes or answered reads. A mere copy of the request does not say more.
 */
export function hasStepsBeyond(candidate: readonly MicroOperation[], steps: readonly MicroOperation[]): boolean {
  const known = new Set(steps.map((step) => canonical(step.slice(0, 3))));
  return candidate.some(
    (step) => steps.length === 0 || ((step[0] !== "r" || step[2] !== null) && !known.has(canonical(step.slice(0, 3)))),
  );
}

/**
 * Throws MalformedHistory if a read returns a value that no step writes. Such a read would normally be a violation. But
 * the caller knows of a transaction, named by `suspect`, that may have committed without saying what it writes, and so
 * may have written that value.
 */
export function requireWriters(history: TransactionHistory, suspect: string): void {
  const { isWrite, firstValue, values } = history;
  const isWritten = new Uint8Array(history.valueCount);
  for (let step = 0; step < isWrite.length; step++)
    if (isWrite[step] === 1) isWritten[values[firstValue[step] ?? 0] ?? 0] = 1;
  const value = isWritten.indexOf(0);
  if (value >= 0)
    throw new MalformedHistory(
      `a read returns ${asWritten(history.valueAt(value)).slice(0, 60)}, which no step writes, but ${suspect} may have committed and does not say what it writes: record the writes in each call`,
    );
}
