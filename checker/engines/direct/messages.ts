// Follows each value through a queue, in any order of delivery.
// - phantom: dequeued before any enqueue of it began.
// - duplicated: dequeued more often than enqueued.
import { itemAt, lazySequence, type JsonValue, type Operation, type Sequence } from "../../../history/index.js";
import { selected } from "../../common/keys.js";
import { canonical, listOf } from "../../common/values.js";
import type { Claim } from "../../explain/claims.js";
import { byCall, byEnd, maxShown, phantom, SmallStep, unexplained, type Found, type Step } from "./answer.js";
import { PlacesByValue } from "./places-by-value.js";

export interface Message {
  readonly value: JsonValue;
  /** Its places in the initial list. */
  readonly initially: readonly number[];
  /** The enqueues that may have happened, in order of call. */
  readonly puts: Step[];
  /** The dequeues that returned it, in order of return. */
  readonly takes: Step[];
}

/** How often it may have been put in. */
export const copiesOf = ({ initially, puts }: Message): number => initially.length + puts.length;

/** `initial`: a list of elements, or null for none. Each message is made anew when it is read. */
export function messagesOf(operations: Sequence<Operation>, initial: JsonValue): Sequence<Message> {
  // Places in the initial list are below 0. The others are twice a position, plus 1 for a dequeue.
  const mentions = new PlacesByValue(operations.length);
  for (const [place, value] of listOf(initial).entries()) mentions.add(value, ~place);
  for (let position = 0; position < operations.length; position++) {
    const { function: name, input, output, outcome } = itemAt(operations, position);
    if (name === "enqueue" && outcome !== "fail") mentions.add(input, 2 * position);
    else if (name === "dequeue" && outcome === "ok" && output !== null) mentions.add(output, 2 * position + 1);
  }
  return lazySequence(mentions.values.length, (number) => {
    const initially: number[] = [];
    const puts: Step[] = [];
    const takes: Step[] = [];
    for (const place of mentions.placesOf(number))
      if (place < 0) initially.push(~place);
      else (place % 2 === 0 ? puts : takes).push(new SmallStep(operations, place >> 1));
    if (puts.length > 1) puts.sort(byCall);
    if (takes.length > 1) takes.sort(byEnd);
    return { value: mentions.values[number] ?? null, initially, puts, takes };
  });
}

/** The values that came out too early or too often. `operations` are those of their key. */
export function* wronglyTaken(messages: Iterable<Message>, operations: Sequence<Operation>): Generator<Found> {
  const failed = [...selected(operations, (name, outcome) => name === "enqueue" && outcome === "fail")];
  const denied = new Map(failed.toReversed().map((one) => [canonical(one.input), one]));
  for (const message of messages) {
    const { value, initially, puts, takes } = message;
    const early = takes.findIndex(
      ({ endNs }, count) => count >= initially.length && endNs < (puts[count - initially.length]?.callNs ?? Infinity),
    );
    if (early === -1) continue;
    const first = itemAt(takes, 0).operation;
    const last = itemAt(takes, takes.length - 1).operation;
    const taken = takes.length;
    const put = copiesOf(message);
    if (early === 0) yield phantom(value, first, denied.get(canonical(value)) ?? null, null);
    else if (taken <= put) yield unexplained(takes.slice(0, early + 1));
    else {
      const claim: Claim = { says: "taken again", value, operation: last.index, other: first.index, taken, put };
      const later = takes.slice(1).slice(1 - maxShown);
      const shown = [first, ...later.map(({ operation }) => operation)];
      yield { kind: "duplicated", name: "resurrected write", operations: shown, claims: [claim] };
    }
  }
}
