// Pairs each call with its completion, and rejects what sequential clients cannot have recorded.
import type { CompleteEvent, HistoryEvent, InvokeEvent } from "./event.js";
import type { TextPlace } from "./document.js";
import { MalformedHistory } from "./malformed.js";
import type { Operation, TimeNs } from "./operation.js";
import { guardLimits } from "./read-file.js";
import { transactionFunction } from "./micro-operation.js";

interface OpenCall {
  readonly event: InvokeEvent;
  /** The index of the call among the events. */
  readonly position: number;
  /** The index of the operation among the operations. */
  readonly index: number;
}

/**
 * The operations of a history, in order of call.
 * `returnNs` is null for an `info` and for a call without a completion. Throws MalformedHistory
 * for:
 * - a completion without a call, or with another function or key;
 * - a call by a process that is busy, or whose last operation was indeterminate and not a transaction;
 * - a call in a session that is busy;
 * - times that run backwards or are not safe integers.
 */
export function operationsOf(
  events: readonly HistoryEvent[],
  placeOf?: (event: number) => TextPlace,
): readonly Operation[] {
  const pairing = new Pairing(placeOf);
  const operations: Operation[] = [];

  for (const [position, event] of events.entries()) {
    guardLimits();
    const call = event.type === "header" ? null : pairing.take(event, position);
    if (call === null) continue;

    // A call adds its operation as indeterminate, and the completion replaces that entry.
    operations[call.index] =
      event.type === "invoke" ? operationOf(call, null, null) : operationOf(call, event as CompleteEvent, position);
  }
  return operations;
}

/** Follows the events of a history one by one, and matches each completion with the open call of its process. */
export class Pairing {
  /** The open call of each process. A completion sets the entry to undefined, because deleting it would be slow. */
  readonly #open = new Map<number, OpenCall | undefined>();
  /** For each process that must not call again, the position of its `info`. */
  readonly #ended = new Map<number, number>();
  /** For each session that a call has named, the process of the latest such call. */
  readonly #processOfSession = new Map<number, number>();
  /** The time of the last event. */
  #lastNs: TimeNs = Number.MIN_SAFE_INTEGER;
  /** The number of calls so far, which is the index of the next operation. */
  #calls = 0;

  /** With `placeOf`, errors also name the line and the column. */
  constructor(private readonly placeOf?: (event: number) => TextPlace) {}

  /** Returns the call that the event is or completes, or null for any other event. Throws as `operationsOf` does. */
  take(event: Exclude<HistoryEvent, { readonly type: "header" }>, position: number): OpenCall | null {
    if (!Number.isSafeInteger(event.time))
      throw this.#malformedAt(position, `time ${String(event.time)} is not a safe integer of nanoseconds`);
    if (event.time < this.#lastNs)
      throw this.#malformedAt(position, `time runs backwards, from ${this.#lastNs} to ${event.time}`);
    this.#lastNs = event.time;

    if (event.type === "invoke") {
      const problem = this.#problemOfCall(event) ?? this.#problemOfSession(event);
      if (problem !== null) throw this.#malformedAt(position, `process ${String(event.process)} ${problem}`);
      const call: OpenCall = { event, position, index: this.#calls++ };
      this.#open.set(event.process, call);
      if (typeof event.session === "number") this.#processOfSession.set(event.session, event.process);
      return call;
    }

    if (event.type === "ok" || event.type === "fail" || event.type === "info") {
      const call = this.#open.get(event.process);
      const problem = call === undefined ? neverCalled : problemOfCompletion(call, event);
      if (call === undefined || problem !== null)
        throw this.#malformedAt(position, `process ${event.process} ${problem}`);
      this.#open.set(event.process, undefined);
      // As in Elle's histories, a process may go on after an indeterminate transaction.
      if (event.type === "info" && event.function !== transactionFunction) this.#ended.set(event.process, position);
      return call;
    }
    return null;
  }

  #malformedAt(event: number, problem: string): MalformedHistory {
    return new MalformedHistory(`event ${event}: ${problem}`, { ...this.placeOf?.(event), event });
  }

  #problemOfCall({ process }: InvokeEvent): string | null {
    if (!Number.isSafeInteger(process)) return "is not an integer";
    const openCall = this.#open.get(process);
    if (openCall !== undefined)
      return `calls while its call of event ${openCall.position} is still open; give each concurrent client its own process`;
    if (!this.#ended.has(process)) return null;
    return `calls after its indeterminate operation (event ${this.#ended.get(process)}); it must never call again, so give the client a new process, and the field "session": ${process} if it keeps its past`;
  }

  #problemOfSession(event: InvokeEvent): string | null {
    const session = knownSessionOf(event);
    if (session === null || (session === event.process && this.#processOfSession.size === 0)) return null;
    if (!Number.isSafeInteger(session)) return "has a session that is not an integer";

    // An open call of the session either has named the session, or belongs to the process with the session's number.
    for (const process of [this.#processOfSession.get(session) ?? session, session]) {
      const open = this.#open.get(process);
      if (open !== undefined && knownSessionOf(open.event) === session)
        return `calls in session ${session} while the call of event ${open.position} is still open in it; end that call with an "info", or give each concurrent client its own session`;
    }
    return null;
  }
}

const knownSessionOf = ({ process, session = process }: InvokeEvent): number | null => session;

const neverCalled = "returns from an operation that it never called; record its call too";

function problemOfCompletion({ event: call, position }: OpenCall, event: CompleteEvent): string | null {
  if (event.function !== call.function)
    return `called ${call.function} (event ${position}) and returns from ${event.function}; give both events one function`;
  if (call.key === event.key) return null;

  const called = JSON.stringify(call.key);
  const returned = JSON.stringify(event.key);
  if (called === returned) return null;
  return `called with key ${called} (event ${position}) and returns with key ${returned}; give both events one key`;
}

function operationOf(call: OpenCall, completion: CompleteEvent | null, position: number | null): Operation {
  const outcome = completion?.type ?? "info";
  const operation: Operation = {
    index: call.index,
    process: call.event.process,
    function: call.event.function,
    key: call.event.key,
    input: call.event.input,
    output: completion?.output ?? null,
    outcome,
    error: completion?.error ?? null,
    callNs: call.event.time,
    returnNs: outcome === "info" || completion === null ? null : completion.time,
    node: call.event.node,
    callEvent: call.position,
    returnEvent: position,
  };
  const { process, session = process } = call.event;
  return session === process ? operation : { ...operation, session };
}
