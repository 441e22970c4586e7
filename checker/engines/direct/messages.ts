// Follows each value through a queue, in any order of delivery.
// - phantom: dequeued before any enqueue of it began.
// - duplicated: dequeued more often than enqueued.
import type { JsonValue, Operation } from "../../../history/index.js";
import { listOf } from "../../common/values.js";
import type { Claim } from "../../explain/claims.js";
import { byCall, byEnd, maxShown, nameOf, phantom, unexplained, type Found, type Name, type Step } from "./answer.js";

export interface Message {
  readonly value: JsonValue;
  /** Its places in the initial list. */
  initially: readonly number[];
  /** The enqueues that may have happened, in order of call. */
  readonly puts: Step[];
  /** The dequeues that returned it, in order of return. */
  readonly takes: Step[];
}

const nowhere: readonly number[] = [];

/** How often it may have been put in. */
export const copiesOf = ({ initially, puts }: Message): number => initially.length + puts.length;

/** `initial`: a list of elements, or null for none. */
export function messagesOf(steps: readonly Step[], initial: JsonValue): readonly Message[] {
  const messages = new Map<Name, Message>();
  const of = (value: JsonValue): Message => {
    const name = nameOf(value);
    let message = messages.get(name);
    if (message === undefined) messages.set(name, (message = { value, initially: nowhere, puts: [], takes: [] }));
    return message;
  };
  for (const [place, value] of listOf(initial).entries()) of(value).initially = [...of(value).initially, place];
  for (const step of steps) {
    const { function: name, input, output, outcome } = step.operation;
    if (name === "enqueue") of(input).puts.push(step);
    else if (name === "dequeue" && outcome === "ok" && output !== null) of(output).takes.push(step);
  }
  for (const { puts, takes } of messages.values()) {
    if (puts.length > 1) puts.sort(byCall);
    if (takes.length > 1) takes.sort(byEnd);
  }
  return [...messages.values()];
}

/** The values that came out too early or too often. `operations` are those of their key. */
export function* wronglyTaken(messages: readonly Message[], operations: readonly Operation[]): Generator<Found> {
  const failed = operations.filter(({ function: name, outcome }) => name === "enqueue" && outcome === "fail");
  const denied = new Map(failed.toReversed().map((one) => [nameOf(one.input), one]));
  for (const message of messages) {
    const { value, initially, puts, takes } = message;
    const early = takes.findIndex(
      ({ endNs }, count) => count >= initially.length && endNs < (puts[count - initially.length]?.callNs ?? Infinity),
    );
    const [first, last] = [takes[0]?.operation, takes.at(-1)?.operation];
    if (early === -1 || first === undefined || last === undefined) continue;
    const [taken, put] = [takes.length, copiesOf(message)];
    if (early === 0) yield phantom(value, first, denied.get(nameOf(value)) ?? null, null);
    else if (taken <= put) yield unexplained(takes.slice(0, early + 1));
    else {
      const claim: Claim = { says: "taken again", value, operation: last.index, other: first.index, taken, put };
      const shown = [
        first,
        ...takes
          .slice(1)
          .slice(1 - maxShown)
          .map(({ operation }) => operation),
      ];
      yield { kind: "duplicated", name: "resurrected write", operations: shown, claims: [claim] };
    }
  }
}
