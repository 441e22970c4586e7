// Groups the operations of a queue by message (the value that is enqueued), and finds the two mistakes that do not
// depend on the order of delivery:
// - phantom: a message was dequeued before any enqueue of it began.
// - duplicated: a message was dequeued more often than it was enqueued.
import { itemAt, lazyList, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import { arrayOrEmpty, canonical, selectOperations, type Claim, type Found } from "../../../checker/index.js";
import {
  byCall,
  byEnd,
  maxShown,
  phantom,
  LazyInterval,
  findingWithoutReason,
  type OperationInterval,
} from "./answer.js";
import { MentionsByValue } from "./mentions-by-value.js";

/** A value, with the operations that put it into the queue and took it out. */
export interface Message {
  readonly value: JsonValue;
  /** The indices at which the value stands in the queue's initial list. */
  readonly initially: readonly number[];
  /** The enqueues that may have happened, in order of call. */
  readonly puts: OperationInterval[];
  /** The dequeues that returned the value, in order of return. */
  readonly takes: OperationInterval[];
}

/** How many copies of a message may have been in the queue. */
export const copiesOf = ({ initially, puts }: Message): number => initially.length + puts.length;

/**
 * Groups the operations by message. `initial` is the queue's initial list, or null if it starts empty.
 * To save memory, a `Message` is built anew each time that it is read from the result.
 */
export function messagesOf(operations: ReadonlyList<Operation>, initial: JsonValue): ReadonlyList<Message> {
  // Each use of a value is encoded in one integer: ~index (which is negative) for an index into the initial list,
  // 2 · position for an enqueue, and 2 · position + 1 for a dequeue. A position is an index into `operations`.
  const mentions = new MentionsByValue(operations.length);
  for (const [index, value] of arrayOrEmpty(initial).entries()) mentions.add(value, ~index);
  for (let position = 0; position < operations.length; position++) {
    const { function: name, input, output, outcome } = itemAt(operations, position);
    if (name === "enqueue" && outcome !== "fail") mentions.add(input, 2 * position);
    else if (name === "dequeue" && outcome === "ok" && output !== null) mentions.add(output, 2 * position + 1);
  }

  return lazyList(mentions.values.length, (valueNumber) => {
    const initially: number[] = [];
    const puts: OperationInterval[] = [];
    const takes: OperationInterval[] = [];
    for (const mention of mentions.mentionsOf(valueNumber)) {
      if (mention < 0) initially.push(~mention);
      else if (mention % 2 === 0) puts.push(new LazyInterval(operations, mention >> 1));
      else takes.push(new LazyInterval(operations, mention >> 1));
    }

    if (puts.length > 1) puts.sort(byCall);
    if (takes.length > 1) takes.sort(byEnd);
    return { value: mentions.values[valueNumber] ?? null, initially, puts, takes };
  });
}

/** Yields a finding for each message that came out too early or too often. `operations` are all of the queue. */
export function* wronglyTaken(messages: Iterable<Message>, operations: ReadonlyList<Operation>): Generator<Found> {
  const failed = [...selectOperations(operations, (name, outcome) => name === "enqueue" && outcome === "fail")];
  // The first failed enqueue of each value. The list is reversed, because a later entry of a Map replaces an earlier.
  const firstFailedByValue = new Map(failed.toReversed().map((enqueue) => [canonical(enqueue.input), enqueue]));

  for (const message of messages) {
    const { value, initially, puts, takes } = message;
    // The n-th dequeue is too early if it returned before the n-th copy can have been there.
    const firstTooEarly = takes.findIndex(
      ({ endNs }, count) => count >= initially.length && endNs < (puts[count - initially.length]?.callNs ?? Infinity),
    );
    if (firstTooEarly === -1) continue;

    const first = itemAt(takes, 0).operation;
    const last = itemAt(takes, takes.length - 1).operation;
    const taken = takes.length;
    const put = copiesOf(message);
    if (firstTooEarly === 0) yield phantom(value, first, firstFailedByValue.get(canonical(value)) ?? null, null);
    else if (taken <= put) yield findingWithoutReason(takes.slice(0, firstTooEarly + 1));
    else {
      const claim: Claim = { says: "taken again", value, operation: last.index, other: first.index, taken, put };
      const later = takes.slice(1).slice(1 - maxShown);
      const shown = [first, ...later.map(({ operation }) => operation)];
      yield { kind: "duplicated", name: "resurrected write", operations: shown, claims: [claim] };
    }
  }
}
