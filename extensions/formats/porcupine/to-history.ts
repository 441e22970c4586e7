// The last stage of reading Porcupine's format: turns operations, which have a time of call and a time of return, into
// the events of a `History`.
//
// In a history, a process runs one operation at a time, and does nothing after an indeterminate one. Porcupine does not
// require either of these from its clients. So an operation keeps its client's id as its process only where both rules
// allow that, and otherwise gets a new process number. Its session (history/session.ts) is its client in either case, as far
// as the file shows which client made it, and in which order.
import {
  guardLimits,
  History,
  IntList,
  MalformedHistory,
  Pairing,
  type JsonValue,
  type TextPlace,
  type Timed,
  type TimeNs,
} from "../../../history/index.js";
import { createTimeConverter } from "../jepsen/clock.js";
import { createEventLocator } from "../jepsen/events.js";
import { numbersAbove } from "../jepsen/pairing.js";
import type { Meaning } from "../meaning/stated.js";
import type { ParsedOperation } from "./stated.js";

/** An operation whose meaning has been decided. */
export interface Interpreted {
  readonly record: ParsedOperation["record"];
  readonly function: string;
  readonly key: JsonValue;
  readonly error: string | null;
  readonly meaning: Meaning;
}

/** An operation with the times and the process that it has in the history. */
interface TimedOperation {
  readonly operation: Interpreted;
  readonly callNs: TimeNs;
  /** Infinity if the operation never returned. */
  readonly returnNs: TimeNs;
  /** Set by `assignProcesses`. */
  process: number;
  /** The position of the operation in the file. */
  readonly position: number;
  /** Set by `assignSessions`. */
  session: number | null;
}

/**
 * Returns the history, and a function that gives the line and column of an event by its number. At equal times, calls
 * come before completions, so two operations that only touch are concurrent. Throws MalformedHistory.
 */
export function toHistory(operations: readonly Interpreted[]): {
  readonly packed: History;
  readonly placeOf: (event: number) => TextPlace;
} {
  const byCall = inOrderOfCall(operations);
  const sharedIds = idsOfSeveralClients(byCall);
  assignProcesses(byCall, sharedIds);
  assignSessions(byCall, sharedIds);

  const packed = new History();
  const lines = new IntList();
  const indents = new IntList();
  const placeOf = createEventLocator(lines, indents);
  const pairing = new Pairing(placeOf);
  const append = (event: Timed, { line, column }: TextPlace): void => {
    guardLimits();
    lines.push(line);
    indents.push(column - 1);
    // The pairing does not get the session, because the events of a session may touch or stay open in this format.
    pairing.take(event.type === "invoke" ? { ...event, session: null } : event, packed.events.length);
    packed.append(event);
  };

  const byReturn = byCall.filter(({ returnNs }) => returnNs < Infinity);
  byReturn.sort((left, right) => left.returnNs - right.returnNs);
  let completedCount = 0;
  const appendCompletionsBefore = (timeNs: TimeNs): void => {
    for (; ; completedCount++) {
      const next = byReturn[completedCount];
      if (next === undefined || next.returnNs >= timeNs) return;
      append(completionOf(next), next.operation.record.place);
    }
  };

  for (const next of byCall) {
    appendCompletionsBefore(next.callNs);
    append(callOf(next), next.operation.record.place);
  }
  appendCompletionsBefore(Infinity);
  return { packed, placeOf };
}

/** Converts the recorded times to numbers, and sorts the operations by their calls. */
function inOrderOfCall(operations: readonly Interpreted[]): TimedOperation[] {
  const times: bigint[] = [];
  for (const { record } of operations) {
    times.push(record.call);
    if (record.returned !== null) times.push(record.returned);
  }
  const timeOf = createTimeConverter(times);
  if (timeOf === null)
    throw new MalformedHistory("the times lie more than 52 days of nanoseconds apart", operations[0]?.record.place);

  const timed = operations.map((operation, position): TimedOperation => {
    const { call, returned } = operation.record;
    const returnNs = returned === null ? Infinity : timeOf(returned);
    return { operation, callNs: timeOf(call), returnNs, position, process: 0, session: null };
  });
  return timed.sort((left, right) => left.callNs - right.callNs);
}

/** Gives each operation its client's id as its process if that process is free, and else a new number. */
function assignProcesses(byCall: readonly TimedOperation[], sharedIds: ReadonlySet<number>): void {
  const nextProcess = numbersAbove(byCall.map(({ operation }) => idOf(operation)));
  // By client: the time until which its own process number is in use.
  const busyUntilNs = new Map<number, TimeNs>();

  for (const timed of byCall) {
    const { meaning } = timed.operation;
    const client = idOf(timed.operation);
    const isFree = timed.callNs > (busyUntilNs.get(client) ?? -Infinity);
    timed.process = isFree ? client : nextProcess(client);

    // After this operation, the client's own number can never be used again if the id is shared or the outcome is
    // unknown.
    const isLastUse = sharedIds.has(client) || meaning.outcome === "info";
    if (isFree) busyUntilNs.set(client, isLastUse ? Infinity : timed.returnNs);
  }
}

/** The id of an operation's client. As in Go, a missing id is 0. */
const idOf = ({ record }: Interpreted): number => record.client ?? 0;

/**
 * Makes each operation's client its session. The session stays unknown in these cases:
 * - The operation names no client, or its id stands for several clients.
 * - All ids are 0, which is what Go writes if a program does not set them.
 * - The client has several calls at that time, and the file does not list its operations in the order of their calls.
 */
function assignSessions(byCall: readonly TimedOperation[], sharedIds: ReadonlySet<number>): void {
  if (byCall.every(({ operation }) => idOf(operation) === 0)) return;

  const latestOfClient = new Map<number, TimedOperation>();
  const unsortedClients = new Set<number>();
  const tied: TimedOperation[] = [];
  for (const timed of byCall) {
    const { client } = timed.operation.record;
    if (client === null || sharedIds.has(client)) continue;

    timed.session = client;
    const earlier = latestOfClient.get(client);
    latestOfClient.set(client, timed);
    if (earlier === undefined) continue;
    if (earlier.position > timed.position) unsortedClients.add(client);
    if (earlier.callNs === timed.callNs) tied.push(earlier, timed);
  }

  for (const timed of tied) if (unsortedClients.has(idOf(timed.operation))) timed.session = null;
}

/**
 * Finds the ids that stand for several clients. Porcupine ignores the ids of clients, so a program may use one id for
 * all. An id is shared if it makes a call while one of its earlier operations is running and will still be answered.
 * Such an id is no sequential client, so each of its operations needs a process of its own.
 */
function idsOfSeveralClients(byCall: readonly TimedOperation[]): ReadonlySet<number> {
  const sharedIds = new Set<number>();
  const answeredUntilNs = new Map<number, TimeNs>();
  for (const { operation, callNs, returnNs } of byCall) {
    const client = idOf(operation);
    const { returned } = operation.record;
    if (callNs < (answeredUntilNs.get(client) ?? -Infinity)) sharedIds.add(client);
    if (returned !== null && operation.meaning.outcome !== "info") answeredUntilNs.set(client, returnNs);
  }
  return sharedIds;
}

function callOf({ operation, callNs: time, process, session }: TimedOperation): Timed {
  const { function: name, key, meaning } = operation;
  const { input } = meaning;
  return { type: "invoke", time, process, session, thread: idOf(operation), node: null, function: name, key, input };
}

function completionOf({ operation, returnNs: time, process }: TimedOperation): Timed {
  const { function: name, key, error, meaning } = operation;
  const completion = { type: meaning.outcome, time, process, function: name, key, output: meaning.output };
  return error === null ? completion : { ...completion, error };
}
