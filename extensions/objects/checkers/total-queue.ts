// Judges a queue as Jepsen's total-queue does: each acknowledged message must come out, and only messages that a client
// has sent may. Order and duplicates do not matter. Unlike Jepsen, Minos calls a missing message lost only if the queue
// was found empty after it was acknowledged, and if indeterminate dequeues cannot account for it.
//
// The definition: https://jepsen-io.github.io/jepsen/jepsen.checker.html#var-total-queue
import { itemAt, findLast, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  anyShape,
  describeWith,
  emptyList,
  endNs,
  isEnqueue,
  isNotNull,
  keysIn,
  listsOf,
  maxShown,
  resultOf,
  selectOperations,
  shapedModel,
  show,
  subject,
  successfulOperations,
  takes,
  unknownReason,
  violationAt,
  windowSince,
  type CheckerResult,
  type Clock,
  type Recorded,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import { MentionsByValue } from "../engines/mentions-by-value.js";

const name = "total-queue";

/** The operations of one message. */
interface Message {
  /** How many enqueues tried to send it, whatever their outcome. */
  readonly attempts: number;
  /** The enqueues that succeeded. */
  readonly acknowledged: readonly Operation[];
  /** The dequeues that returned it. */
  readonly taken: readonly Operation[];
}

/** Groups the operations by message. The value null, of dequeues that returned nothing, yields an empty `Message`. */
function* messagesIn(operations: ReadonlyList<Operation>): Generator<Message> {
  const mentions = new MentionsByValue(operations.length);
  for (let position = 0; position < operations.length; position++) {
    const operation = itemAt(operations, position);
    mentions.add(isEnqueue(operation) ? operation.input : operation.output, position);
  }

  for (const [number, value] of mentions.values.entries()) {
    const ofMessage = value === null ? [] : mentions.mentionsOf(number).map((position) => itemAt(operations, position));
    /** The message's operations with this function and the outcome `ok`. */
    const ok = (called: string) =>
      ofMessage.filter((operation) => operation.outcome === "ok" && operation.function === called);
    yield { attempts: ofMessage.filter(isEnqueue).length, acknowledged: ok("enqueue"), taken: ok("dequeue") };
  }
}

const countMissing = (missing: readonly Message[]): number =>
  missing.reduce((sum, { acknowledged, taken }) => sum + acknowledged.length - taken.length, 0);

const notDrained = "no client found the queue empty in the end, so it may still hold the missing messages";

/** A violation for the first acknowledged copy of a message that did not come out, if there is one. */
const lossOf = ({ acknowledged, taken }: Message, clock?: Clock): Violation[] =>
  acknowledged.slice(taken.length, taken.length + 1).map((enqueue) => {
    const shortfall =
      taken.length === 0
        ? "no dequeue returned it"
        : `only ${taken.length} of its ${acknowledged.length} acknowledged copies came out`;
    const message = describeWith(
      clock,
      (at) => `The ${subject(enqueue)} was acknowledged ${at(enqueue)}, but ${shortfall}.`,
    );
    return { ...violationAt("lost write", [name, "lost"], [enqueue], message), window: windowSince(enqueue.callNs) };
  });

function unexpectedMessage(dequeue: Operation, clock?: Clock): Violation {
  const message = describeWith(
    clock,
    (at) =>
      `The ${subject(dequeue)} returned ${show(dequeue.output)} ${at(dequeue)}, which no client tried to enqueue.`,
  );
  return violationAt("value from nowhere", [name, "unexpected"], [dequeue], message);
}

/**
 * The time at which the queue was last found empty for good: the call of the dequeue that ends a drain (a request that
 * empties the queue, whose dequeues have an input), or of the very last dequeue if it found nothing. -Infinity if there
 * is none. A message that was acknowledged later may still be in the queue.
 */
function emptiedNs(operations: ReadonlyList<Operation>): number {
  const last = findLast(operations, (operation) => !isEnqueue(operation))?.index;
  const isEnd = ({ input, output, index }: Operation): boolean => output === null && (input !== null || index === last);
  return findLast(successfulOperations(operations, "dequeue"), isEnd)?.callNs ?? -Infinity;
}

function check(run: Recorded): CheckerResult {
  const { clock } = run;
  // The counts are those of Jepsen. A message is "recovered" if it came out although its enqueue was not acknowledged.
  const counts = { attempted: 0, acknowledged: 0, ok: 0, lost: 0, unexpected: 0, duplicated: 0, recovered: 0 };
  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];

  for (const { operations: ofKey } of keysIn(listsOf(run).operations)) {
    const missing: Message[] = [];
    const unexpected: Operation[] = [];
    for (const { attempts, acknowledged, taken } of messagesIn(ofKey)) {
      if (acknowledged.length > taken.length) missing.push({ attempts, acknowledged, taken });
      if (attempts === 0) unexpected.push(...taken.slice(0, maxShown - unexpected.length));
      counts.attempted += attempts;
      counts.acknowledged += acknowledged.length;
      counts.ok += Math.min(attempts, taken.length);
      counts[attempts === 0 ? "unexpected" : "duplicated"] += Math.max(0, taken.length - attempts);
      counts.recovered += Math.max(0, Math.min(attempts, taken.length) - acknowledged.length);
    }

    const lost = countMissing(missing);
    counts.lost += lost;
    const unknownDequeues = selectOperations(
      ofKey,
      (called, outcome) => called === "dequeue" && outcome === "info",
    ).length;
    const explanation = `messages that Jepsen counts as lost (${lost}) may have gone to indeterminate dequeues (${unknownDequeues})`;

    const emptyNs = emptiedNs(ofKey);
    const certainlyGone = missing
      .map((message) => ({ ...message, acknowledged: message.acknowledged.filter((add) => endNs(add) < emptyNs) }))
      .filter(({ acknowledged, taken }) => acknowledged.length > taken.length);
    if (countMissing(certainlyGone) > unknownDequeues)
      violations.push(...certainlyGone.slice(0, maxShown).flatMap((message) => lossOf(message, clock)));
    else if (lost > unknownDequeues) unknown.push(unknownReason("final-reads-missing", notDrained));
    else if (lost > 0) unknown.push(unknownReason("indeterminate-operations", explanation));
    violations.push(...unexpected.map((dequeue) => unexpectedMessage(dequeue, clock)));
  }

  const message = `Messages: ${counts.acknowledged} acknowledged, ${counts.lost} lost, ${counts.duplicated} duplicated, ${counts.recovered} delivered without an acknowledgement.`;
  return { ...resultOf(name, violations, counts, unknown), message };
}

export const totalQueue = shapedModel(
  { name, check, traits: { initial: emptyList, options: ["writeAnswer"], provesWrite: isEnqueue } },
  { enqueue: takes(isNotNull, "a message"), dequeue: anyShape },
);
