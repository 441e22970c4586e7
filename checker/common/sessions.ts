// The one rule for models that need sessions (see history/session.ts): if the sessions of a history are not known, such
// a model is never valid.
//
// For example, a client may have written 1 and then read the initial value. If the file gives each operation a process
// of its own, that looks like a harmless stale read by somebody else. A violation still counts, because the checkers
// order only those operations whose session is known.
import { History, sessionOf } from "../../history/index.js";
import type { Operation, Outcome, ReadonlyList } from "../../history/index.js";
import type { Result, UnknownReason } from "./verdict.js";

export const unnamedSessions: UnknownReason = {
  code: "nothing-to-judge",
  message:
    "the model needs sessions, but the history does not show for each operation which client made it, and in which order",
  advice:
    'give each client a "ClientId" of its own, and list the operations of each client in the order in which it made them (docs/models.md#sessions)',
};

export const trivialSessions: UnknownReason = {
  code: "nothing-to-judge",
  message: "the model needs sessions, but no client made another operation after an acknowledged one",
  advice:
    'give all operations of a client the same :process or "ClientId", and let each client make several operations (docs/models.md#sessions)',
};

/** Whether the order of some session relates two of the `count` operations, which are numbered in order of call. */
export function ordersAnyPair(
  count: number,
  sessionAt: (index: number) => number,
  outcomeAt: (index: number) => Outcome,
) {
  const sessionsWithPast = new Set<number>();
  for (let index = 0; index < count; index++) {
    const outcome = outcomeAt(index);
    if (outcome !== "fail" && sessionsWithPast.has(sessionAt(index))) return true;
    if (outcome === "ok") sessionsWithPast.add(sessionAt(index));
  }
  return false;
}

/** Why the sessions of these operations are not known, or null if they are. */
export function whySessionsAreUnknown(operations: ReadonlyList<Operation>): UnknownReason | null {
  if (operations instanceof History) {
    if (operations.count((index) => !operations.hasSession(index)) > 0) return unnamedSessions;
    const sessionAt = (index: number) => operations.session(index);
    return ordersAnyPair(operations.length, sessionAt, (index) => operations.outcome(index)) ? null : trivialSessions;
  }

  const inOrder = [...operations].sort((one, other) => one.callNs - other.callNs);
  if (inOrder.some(({ session }) => session === null)) return unnamedSessions;
  const sessions = inOrder.map(sessionOf);
  const outcomeAt = (index: number) => inOrder[index]?.outcome ?? "fail";
  return ordersAnyPair(inOrder.length, (index) => sessions[index] ?? 0, outcomeAt) ? null : trivialSessions;
}

/** For a model that needs sessions: turns any result but a violation into unknown if the sessions are not known. */
export function unknownUnlessSessionsKnown<Judged extends Result>(
  result: Judged,
  operations: ReadonlyList<Operation>,
): Judged {
  const reason = result.valid === false ? null : whySessionsAreUnknown(operations);
  if (reason === null) return result;
  return { ...result, valid: "unknown", unknown: [...(result.unknown ?? []), reason] };
}

/**
 * Whether some operation is called at the very time at which the previous one of its session returns, as on a coarse
 * clock. A linearization may swap the two, and then proves no model that keeps the order of sessions.
 */
export function hasTouchingCalls(operations: Iterable<Operation>): boolean {
  const returnNsBySession = new Map<number, number>();
  for (const operation of operations) {
    const session = sessionOf(operation);
    if (returnNsBySession.get(session) === operation.callNs) return true;
    if (operation.outcome === "ok") returnNsBySession.set(session, operation.returnNs ?? Infinity);
  }
  return false;
}
