// The last stage of reading Porcupine's format: turns operations, which have a time of call and a time of return, into
// the events of a `History`.
//
// In a history, a process runs one operation at a time, and does nothing after an indeterminate one. Porcupine does not
// require either of these from its clients. So an operation keeps its client's id as its process only where both rules
// allow that, and otherwise gets a new process number.
import type { TextPlace } from "../document.js";
import type { Timed } from "../event-shape.js";
import { createTimeConverter } from "../jepsen/clock.js";
import { createEventLocator } from "../jepsen/events.js";
import { numbersAbove } from "../jepsen/pairing.js";
import { MalformedHistory } from "../malformed.js";
import type { Meaning } from "../meaning/stated.js";
import type { JsonValue, TimeNs } from "../operation.js";
import { Pairing } from "../operations.js";
import { guardLimits } from "../read-file.js";
import { History } from "../table/history.js";
import { IntList } from "../table/int-list.js";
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
  assignProcesses(byCall);

  const packed = new History();
  const lines = new IntList();
  const indents = new IntList();
  const placeOf = createEventLocator(lines, indents);
  const pairing = new Pairing(placeOf);
  const append = (event: Timed, { line, column }: TextPlace): void => {
    guardLimits();
    lines.push(line);
    indents.push(column - 1);
    pairing.take(event, packed.events.length);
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

  const timed = operations.map((operation): TimedOperation => {
    const { call, returned } = operation.record;
    return { operation, callNs: timeOf(call), returnNs: returned === null ? Infinity : timeOf(returned), process: 0 };
  });
  return timed.sort((left, right) => left.callNs - right.callNs);
}

/** Gives each operation its client's id as its process if that process is free, and else a new number. */
function assignProcesses(byCall: readonly TimedOperation[]): void {
  const nextProcess = numbersAbove(byCall.map(({ operation }) => operation.record.client));
  const sharedIds = idsOfSeveralClients(byCall);
  // By client: the time until which its own process number is in use.
  const busyUntilNs = new Map<number, TimeNs>();

  for (const timed of byCall) {
    const { record, meaning } = timed.operation;
    const { client } = record;
    const isFree = timed.callNs > (busyUntilNs.get(client) ?? -Infinity);
    timed.process = isFree ? client : nextProcess(client);

    // After this operation, the client's own number can never be used again if the id is shared or the outcome is
    // unknown.
    const isLastUse = sharedIds.has(client) || meaning.outcome === "info";
    if (isFree) busyUntilNs.set(client, isLastUse ? Infinity : timed.returnNs);
  }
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
    const { client, returned } = operation.record;
    if (callNs < (answeredUntilNs.get(client) ?? -Infinity)) sharedIds.add(client);
    if (returned !== null && operation.meaning.outcome !== "info") answeredUntilNs.set(client, returnNs);
  }
  return sharedIds;
}

function callOf({ operation, callNs: time, process }: TimedOperation): Timed {
  const { record, function: name, key, meaning } = operation;
  const { input } = meaning;
  return { type: "invoke", time, process, thread: record.client, node: null, function: name, key, input };
}

function completionOf({ operation, returnNs: time, process }: TimedOperation): Timed {
  const { function: name, key, error, meaning } = operation;
  const completion = { type: meaning.outcome, time, process, function: name, key, output: meaning.output };
  return error === null ? completion : { ...completion, error };
}
