// Pairs each call with its completion, and rejects what sequential clients cannot have recorded.
import type { CompleteEvent, HistoryEvent, InvokeEvent } from "./event.js";
import type { TextPlace } from "./document.js";
import { MalformedHistory } from "./malformed.js";
import type { Operation, TimeNs } from "./operation.js";
import { guardLimits } from "./read-file.js";
import { transactionFunction } from "./transactions/micro-operation.js";

interface OpenCall {
  readonly event: InvokeEvent;
  readonly position: number;
  readonly index: number;
}

/**
 * The operations of a history, in order of call.
 * `returnNs` is null for an `info` and for a call without a completion. Throws MalformedHistory
 * for:
 * - a completion without a call, or with another function or key;
 * - a call by a busy process, or after its `info` that is no transaction;
 * - times that run backwards or are not safe integers.
 */
export function operationsOf(events: readonly HistoryEvent[]): readonly Operation[] {
  const pairing = new Pairing();
  for (const [position, event] of events.entries()) {
    guardLimits();
    if (event.type !== "header") pairing.take(event, position);
  }
  return pairing.operations;
}

class Pairing {
  /** A completion replaces its open operation. */
  readonly operations: Operation[] = [];
  readonly #open = new Map<number, OpenCall>();
  readonly #ended = new Map<number, number>();
  #lastNs: TimeNs = Number.MIN_SAFE_INTEGER;

  take(event: Exclude<HistoryEvent, { readonly type: "header" }>, position: number): void {
    if (!Number.isSafeInteger(event.time))
      throw at(position, `time ${String(event.time)} is not a safe integer of nanoseconds`);
    if (event.time < this.#lastNs) throw at(position, `time runs backwards, from ${this.#lastNs} to ${event.time}`);
    this.#lastNs = event.time;
    if (event.type === "invoke") {
      const problem = this.#problemOfCall(event);
      if (problem !== null) throw at(position, `process ${String(event.process)} ${problem}`);
      const call: OpenCall = { event, position, index: this.operations.length };
      this.#open.set(event.process, call);
      this.operations.push(operationOf(call, null, null));
    } else if (event.type === "ok" || event.type === "fail" || event.type === "info") {
      const call = this.#open.get(event.process);
      const problem = call === undefined ? neverCalled : problemOfCompletion(call, event);
      if (call === undefined || problem !== null) throw at(position, `process ${event.process} ${problem}`);
      this.#open.delete(event.process);
      // A session of transactions outlives an indeterminate outcome.
      if (event.type === "info" && event.function !== transactionFunction) this.#ended.set(event.process, position);
      this.operations[call.index] = operationOf(call, event, position);
    }
  }

  #problemOfCall({ process }: InvokeEvent): string | null {
    if (!Number.isSafeInteger(process)) return "is not an integer";
    const busy = this.#open.get(process);
    if (busy !== undefined)
      return `calls while its call of event ${busy.position} is still open; give each concurrent client its own process`;
    if (!this.#ended.has(process)) return null;
    return `calls after its indeterminate operation (event ${this.#ended.get(process)}); it must never call again, so give the client a new process`;
  }
}

/** Like `operationsOf`, but errors also name the line and column. */
export function pairOperations(
  events: readonly HistoryEvent[],
  placeOf: (event: number) => TextPlace,
): readonly Operation[] {
  try {
    return operationsOf(events);
  } catch (error) {
    if (!(error instanceof MalformedHistory) || error.event === null) throw error;
    throw new MalformedHistory(error.problem, { ...placeOf(error.event), event: error.event });
  }
}

const neverCalled = "returns from an operation that it never called; record its call too";

function problemOfCompletion({ event: call, position }: OpenCall, event: CompleteEvent): string | null {
  if (event.function !== call.function)
    return `called ${call.function} (event ${position}) and returns from ${event.function}; give both events one function`;
  const [called, returned] = [JSON.stringify(call.key), JSON.stringify(event.key)];
  if (called === returned) return null;
  return `called with key ${called} (event ${position}) and returns with key ${returned}; give both events one key`;
}

function operationOf(call: OpenCall, completion: CompleteEvent | null, position: number | null): Operation {
  const outcome = completion?.type ?? "info";
  return {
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
}

function at(event: number, problem: string): MalformedHistory {
  return new MalformedHistory(`event ${event}: ${problem}`, { event });
}
