// Connects a violation with a client connection that Minos has broken.
//
// A fault of connections breaks the connection of single operations, and records what the client did next as a
// "broken-connection" event. Many client libraries hide such a break: they reconnect and send the request again, so
// that a write takes effect twice. The history then has a violation, although the servers are correct. This file finds
// the break that best fits a violation, and says what the client did and what to change.
import {
  canonical,
  runnerEvents,
  transactionFunction,
  type BrokenConnection,
  type History,
  type HistoryEvent,
  type Operation,
} from "../../history/index.js";
import { faultSpans, stepsIn, type NotTested, type Violation } from "../../checker/index.js";
import { isConnectionFault } from "../../nemesis/index.js";
import { onlyReads } from "../../workloads/index.js";

/** A broken connection, which may be the cause of a violation. */
export interface Suspect extends BrokenConnection {
  /** The operation whose connection was broken. */
  readonly hit: Operation;
  /** For a late request, the index of the write that was unfinished at the server when the request arrived. */
  readonly openWrite?: number | undefined;
}

/** The newest evidence for each operation whose connection was broken, in the order of the breaks. */
export function brokenConnections(history: History): readonly Suspect[] {
  const newestByOperation = new Map<number, BrokenConnection>();
  for (const { detail } of runnerEvents(history.others, "broken-connection")) {
    newestByOperation.set(detail.operation, detail);
  }

  const suspects: Suspect[] = [];
  for (const connection of newestByOperation.values()) {
    const hit = history.at(connection.operation);
    if (hit !== undefined) suspects.push({ ...connection, hit, openWrite: openWriteAt(connection, history) });
  }
  return suspects;
}

/**
 * Finds the write of which a late request may have become a part. A late request arrives in the middle of its client's
 * next write, or just after it. In the second case, that write may still be open at the server if the client gave it up
 * halfway. A late COMMIT then commits a transaction that has failed:
 *
 *   client   BEGIN  put a  COMMIT (held)  COMMIT      BEGIN  put b  put c (error)
 *   server   BEGIN  put a                 COMMIT      BEGIN  put b                 COMMIT
 */
function openWriteAt(connection: BrokenConnection, history: History): number | undefined {
  const { request, answered_late, arrived_during, arrived_after } = connection;
  if (arrived_during !== undefined) return arrived_during;
  // The first request of an operation continues nothing, so it cannot complete another write either.
  if (arrived_after === undefined || answered_late !== true || request <= 1) return undefined;

  return history.at(arrived_after)?.outcome === "fail" ? arrived_after : undefined;
}

/**
 * A fault of connections has no effect on clients that connect around their relay, which is the proxy that breaks their
 * connections. A run with other faults can still be valid, and then lists broken connections as not tested.
 */
export function notTestedIfBypassed(events: readonly HistoryEvent[]): readonly NotTested[] {
  const why = faultSpans(events).find(({ isBypassed }) => isBypassed)?.trouble?.why;
  if (why === undefined) return [];

  const topic = "broken connections";
  return [{ id: "bypassed-relays", topic, message: `A fault of connections had no effect: ${why}.` }];
}

/**
 * A break can explain only what follows within this time. Without a limit, some old break would always fit, and hide a
 * bug of the system itself.
 */
const maxCauseAgeNs = 3e9;

/** Whether the server may have carried out the request that was hit. */
export function hasArrived({ how, answered_late }: BrokenConnection): boolean {
  if (how === "request-held") return answered_late === true;
  return how !== "request-lost" && how !== "closed-while-idle";
}

/** Whether the client has repeated a request that the server got too, or has started the whole operation again. */
export function isRepeated(connection: BrokenConnection): boolean {
  const { sent_again, started_again, how } = connection;
  return hasArrived(connection) && (sent_again || started_again) && how !== "closed-after-answer";
}

/** Whether the client has carried on in the middle of an operation, as if the new connection were the old one. */
export function isContinued(connection: BrokenConnection): boolean {
  const { request, later_requests, new_connections, started_again } = connection;
  const wentOnOverNewConnection = request > 0 && later_requests > 0 && new_connections > 0;
  return wentOnOverNewConnection && !started_again && !isRepeated(connection);
}

/**
 * Whether the client's report hides the break. A client that answered `info` and sent nothing again has told the truth,
 * and a read that failed does no harm.
 */
function isHidden(suspect: Suspect): boolean {
  const { hit } = suspect;
  if (hit.outcome === "ok") return true;
  if (onlyReads(hit)) return false;
  return hit.outcome === "fail" ? hasArrived(suspect) : isRepeated(suspect);
}

/**
 * Whether the client has told the truth about a break, and only the time of its late request connects that with a violation. Minos aims
 * such requests at writes, so they also meet the violations of a system that fails without any fault.
 */
export const isOnlyLate = (suspect: Suspect): boolean => suspect.openWrite !== undefined && !isHidden(suspect);

/** The broken connection that most likely caused the violation. Of several that fit equally, the last one is chosen. */
export function suspectOf(violation: Violation, suspects: readonly Suspect[], history: History): Suspect | undefined {
  const { operations, related = [], writes = [], key, timeNs, window } = violation;
  const involved = new Set([...operations, ...related, ...writes]);
  if (involved.size === 0) return undefined;

  const callsNs = [...involved].map((index) => history.callNs(index));
  const firstNs = callsNs.reduce((minNs, callNs) => Math.min(minNs, callNs));
  const lastNs = window?.toNs ?? callsNs.reduce((maxNs, callNs) => Math.max(maxNs, callNs), timeNs ?? 0);

  const nodeFaults = faultSpans(history.others).filter(({ kind }) => !isConnectionFault(kind));
  const hasNodeFaultSince = ({ callNs }: Operation): boolean =>
    nodeFaults.some(
      ({ requested, confirmedOff }) => (requested ?? Infinity) < lastNs && (confirmedOff ?? Infinity) > callNs,
    );

  /** Whether a write that is no part of the violation may have changed what its operations saw. */
  const mayBearOn = (write: Operation): boolean => {
    if (write.function === transactionFunction) return isReadBy(write, involved, history);
    return write.key === null || key === null || canonical(write.key) === canonical(key);
  };

  /** A higher score is a better fit, and 0 is none. */
  const scoreOf = (suspect: Suspect): number => {
    const { hit } = suspect;
    const isInvolved = involved.has(hit.index);
    const isNear = hit.callNs >= firstNs - maxCauseAgeNs && hit.callNs <= lastNs;

    // A connection that was closed after the operation's last request has done no harm.
    if (suspect.how === "closed-after-answer" && suspect.later_requests === 0) return 0;
    // A late request that has arrived while one of the violation's writes was unfinished is the best fit of all.
    if (suspect.openWrite !== undefined && involved.has(suspect.openWrite)) return 8;
    // If a node had a fault since the break, that is the likelier cause, unless the break made the client repeat one of
    // the violation's own operations.
    if (hasNodeFaultSince(hit) && !(isInvolved && isRepeated(suspect))) return 0;
    // A break that the client has reported can do harm in one way only. If the client goes on using the connection, it
    // may mistake the late answer for the answer to a later operation, on any key.
    if (!isHidden(suspect)) return suspect.reused === true && isNear && isFollowedBy(hit, involved, history) ? 1 : 0;

    // A hidden break fits best if it hit an operation of the violation, and less if it hit a nearby write of its key.
    if (isInvolved) return 4 + harmOf(suspect);
    return !onlyReads(hit) && isNear && mayBearOn(hit) ? 2 + harmOf(suspect) : 0;
  };

  const scored = suspects.map((suspect) => ({ suspect, score: scoreOf(suspect) })).filter(({ score }) => score > 0);
  return scored.toSorted((a, b) => a.score - b.score).at(-1)?.suspect;
}

/** Whether the client has reported success although Minos broke its retry too. */
const hidesBrokenRetry = ({ again_at_request, hit }: Suspect): boolean =>
  again_at_request !== undefined && hit.outcome === "ok";

/** The part of a score that says how harmful a hidden break usually is. A repeated write is bad, and a broken retry worse. */
function harmOf(suspect: Suspect): number {
  if (onlyReads(suspect.hit) || suspect.how === "closed-while-idle") return -1;
  if (hidesBrokenRetry(suspect)) return 3.5;
  return isRepeated(suspect) ? 3 : 2;
}

/** Whether one of the transactions with these indexes has read a value that `writer` wrote. */
function isReadBy(writer: Operation, indexes: ReadonlySet<number>, history: History): boolean {
  const writes = stepsIn(writer.input).filter(({ isWrite }) => isWrite);
  const written = new Set(writes.map(({ key, value }) => canonical([key, value])));

  const reads = [...indexes]
    .flatMap((index) => stepsIn(history.at(index)?.output ?? null))
    .filter(({ isWrite }) => !isWrite);
  // A read returns one value of a register, or all elements of a list.
  return reads.some(({ key, value }) => [value].flat().some((seen) => written.has(canonical([key, seen]))));
}

/** Whether one of the operations with these indexes went to the same node soon after `hit` had ended. */
function isFollowedBy(hit: Operation, indexes: ReadonlySet<number>, history: History): boolean {
  return [...indexes].some((index) => {
    const afterNs = history.callNs(index) - history.completedNs(hit.index);
    return history.node(index) === hit.node && afterNs > 0 && afterNs < maxCauseAgeNs;
  });
}

/** Completes the sentence "Minos …". */
function describeBreak({ how, request, answered_late, arrived_during }: BrokenConnection): string {
  const when = arrived_during === undefined ? "after" : "in the middle of";
  const late = answered_late === true ? `; the server got it ${when} that client's next write, and answered` : "";
  return {
    "answer-lost": `dropped the server's answer to its request ${request}, and closed the connection`,
    "request-lost": `closed the connection in place of its request ${request}`,
    "closed-after-answer": `closed the connection after the answer to its request ${request}`,
    "closed-while-idle": "had closed the idle connection before it",
    "request-held": `held its request ${request} back, and closed the connection${late}`,
    "request-withheld": `let the link go silent at its request ${request}, and delivered that later`,
    "answer-withheld": `let the link go silent at the answer to its request ${request}, and delivered that later`,
  }[how];
}

const adviceOnLateRequests =
  "a request must name the transaction to which it belongs; if the protocol cannot, start a new session after a request that got no answer";

/** What the client did after the break, which completes the sentence "The client …", and what to change. */
function describeReaction(suspect: Suspect): { readonly reaction: string; readonly advice: string } {
  const { outcome } = suspect.hit;
  const reported = `reported \`${outcome}\``;

  if (hidesBrokenRetry(suspect)) {
    return {
      reaction: `tried once more and ${reported}, so it may have repeated a part of the operation, or left one out`,
      advice: "turn the library's retries and replays off, and let the application decide whether to start again",
    };
  }
  if (isRepeated(suspect)) {
    const repetition = suspect.sent_again ? "sent the same request again" : "started the operation again";
    if (suspect.openWrite !== undefined) {
      return {
        reaction: `${repetition} and ${reported}, so the server may have taken the late copy for a part of the next write`,
        advice: adviceOnLateRequests,
      };
    }
    return {
      reaction: `${repetition} and ${reported}, so it may have taken effect twice`,
      advice:
        "unless the system promises to recognize a repeated request, turn the library's retries off; if they are already off, avoid any function of the library that repeats a request by itself",
    };
  }
  if (isContinued(suspect)) {
    // Whether the client has lost only the state of its connection, and no answer to a request that the server got.
    const hasLostOnlySession = suspect.how === "closed-after-answer" || !hasArrived(suspect);
    return {
      reaction: `went on over a new connection without starting again, and ${reported}`,
      advice: hasLostOnlySession
        ? "a transaction or a watched key ends with its connection, so turn the library's reconnects off, or make the operation one request"
        : "the server had that request too, so turn the library's retries and reconnects off",
    };
  }
  if (outcome === "fail" && !onlyReads(suspect.hit) && hasArrived(suspect)) {
    return {
      reaction: `${reported}, although the server got the request`,
      advice: "make the client report this error as indeterminate, and not as a failure",
    };
  }
  if (suspect.openWrite !== undefined) {
    return {
      reaction: `${reported}, and the server may have taken the late request for a part of the next write`,
      advice: adviceOnLateRequests,
    };
  }
  if (outcome !== "ok") {
    return {
      reaction: "gave up but kept the connection, so a later operation may have taken that answer for its own",
      advice: "make the client drop the connection after a time-out",
    };
  }
  return {
    reaction: reported,
    advice:
      "check that the client sets up each new connection like the first one, and that it reports success only after the server has answered",
  };
}

/**
 * The `message` has two sentences: what Minos did to which operation, and what the client did. `advice` is a clause.
 */
export function describeSuspect(suspect: Suspect): { readonly message: string; readonly advice: string } {
  const { function: name, process, node, callNs } = suspect.hit;
  const throughNode = node === null ? "" : ` through ${node}`;
  const operation = `the ${name} of process ${process}${throughNode} at ${(callNs / 1e9).toFixed(3)} s`;

  const { reaction, advice } = describeReaction(suspect);
  const { again_at_request: againAt, request } = suspect;
  const again = againAt === undefined ? "" : `, and did the same at request ${againAt - request} of the retry`;
  return { message: `In ${operation}, Minos ${describeBreak(suspect)}${again}. The client ${reaction}.`, advice };
}
