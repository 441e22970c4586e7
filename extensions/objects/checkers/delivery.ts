// Judges a queue that delivers each message at least once, in any order, like Jepsen's total-queue checker.
// A message can be:
// - lost: acknowledged, never delivered, and the queue was empty in the end.
// - phantom: delivered before any enqueue of it began.
// - redelivered: delivered more than once. This is not a violation.
// - recovered: delivered after an indeterminate enqueue. This is not a violation.
//
// To call a message lost, the queue must be proved empty. An ordinary dequeue that finds nothing is no proof, because a
// dead consumer may still hold messages that the broker will deliver again. There are two proofs: an `is-empty` that
// answers true, since it counts held messages too, and the last dequeue of a drain (history/drain-place.ts). Even then,
// each indeterminate dequeue may have taken one message, and so excuses one that is missing.
import {
  firstRefused,
  isEnqueue,
  keysIn,
  listOfElements,
  listsOf,
  resultOf,
  selectOperations,
  show,
  unknownReason,
  validityOf,
  violationsOf,
  withModel,
  type CheckerResult,
  type Found,
  type KeyResult,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import { find, filter, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import { copiesOf, messagesOf, wronglyTaken, type Message } from "../engines/messages.js";
import { validateQueueOperation } from "../models/queue.js";
import { MessageRoutes } from "./separate-nodes.js";

/** A queue gets at most this many violations for phantoms, and a loss lists at most this many messages. */
const maxShown = 5;

/** Counts of messages, over all queues. */
type MessageCounts = {
  acknowledged: number;
  /** Acknowledged and never delivered. */
  undelivered: number;
  redelivered: number;
  recovered: number;
  phantom: number;
};

/**
 * Judges each key as one queue. `nodes` are those through which the queue must have been seen empty. By default, these
 * are the nodes that got an operation after the last acknowledged enqueue, unless a drain has emptied the queue.
 */
export function checkDelivery(
  operations: ReadonlyList<Operation>,
  initial: JsonValue,
  nodes?: readonly string[],
): CheckerResult {
  const refused = firstRefused(operations, validateDeliveryOperation);
  const problem = refused && validateDeliveryOperation(refused);
  if (problem) return resultOf("delivery", [], undefined, [{ code: "malformed", message: problem }]);

  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  const keys: KeyResult[] = [];
  const counts: MessageCounts = { acknowledged: 0, undelivered: 0, redelivered: 0, recovered: 0, phantom: 0 };
  const routes = new MessageRoutes();
  for (const { key, operations: queueOperations } of keysIn(operations)) {
    const beganMs = performance.now();
    const messages = messagesOf(queueOperations, initial);
    const phantoms = [...wronglyTaken(messages, queueOperations)].filter(({ kind }) => kind === "phantom");
    counts.phantom += phantoms.length;
    for (const message of messages) {
      countMessage(message, counts);
      routes.add(message);
    }

    const mistakes = phantoms.slice(0, maxShown);
    const queueReasons: UnknownReason[] = [];
    const loss = findLoss(messages, queueOperations, nodes);
    const queueName = key === null ? "the queue" : `queue ${show(key)}`;
    if (loss !== null && "code" in loss) queueReasons.push({ ...loss, message: `${queueName} ${loss.message}` });
    else if (loss !== null) mistakes.push(loss);

    const queueViolations = violationsOf("delivery", mistakes, queueOperations);
    violations.push(...queueViolations);
    unknown.push(...queueReasons);
    keys.push({
      key,
      valid: validityOf(queueViolations, queueReasons),
      operations: queueOperations.length,
      engine: "delivery",
      durationMs: performance.now() - beganMs,
      linearization: null,
      reason: (queueViolations[0] ?? queueReasons[0])?.message ?? null,
    });
  }

  const message = `Messages: ${counts.acknowledged} acknowledged, ${counts.undelivered} of them never delivered; ${counts.redelivered} redelivered; ${counts.recovered} delivered after an indeterminate enqueue.`;
  return { ...resultOf("delivery", violations, counts, unknown), message, keys, warnings: routes.warnings() };
}

function countMessage(message: Message, counts: MessageCounts): void {
  const isAcknowledged = acknowledgedEnqueueOf(message) !== null;
  // `takes` are the dequeues that returned the message.
  const deliveries = message.takes.length;
  if (isAcknowledged) counts.acknowledged += 1;
  if (isAcknowledged && deliveries === 0) counts.undelivered += 1;
  if (!isAcknowledged && copiesOf(message) > 0 && deliveries > 0) counts.recovered += 1;
  if (deliveries > 1) counts.redelivered += 1;
}

/**
 * The enqueue of a message that succeeded, or null. `puts` are the enqueues of the message that may have happened. An
 * indeterminate one never ends, so its `endNs` is Infinity.
 */
const acknowledgedEnqueueOf = ({ puts }: Message): Operation | null =>
  puts.find(({ endNs }) => endNs < Infinity)?.operation ?? null;

/** Whether a dequeue of a drain found nothing. Only the dequeues of a drain have an input (history/drain-place.ts). */
const isEndOfDrain = ({ function: name, input, output }: Operation): boolean =>
  name === "dequeue" && input !== null && output === null;

function isProofOfEmptiness(operation: Operation): boolean {
  if (operation.outcome !== "ok") return false;
  return operation.function === "is-empty" ? operation.output === true : isEndOfDrain(operation);
}

/** What is wrong with the shape of an operation, or null. */
export function validateDeliveryOperation(operation: Operation): string | null {
  if (operation.function !== "is-empty") return validateQueueOperation(operation);
  return operation.outcome !== "ok" || typeof operation.output === "boolean" ? null : "is-empty returns true or false";
}

/**
 * Looks for lost messages in one queue. Returns the loss, or a reason why loss cannot be judged, or null if nothing is
 * lost. The message of a reason lacks its subject: the caller puts the queue's name in front of it.
 */
function findLoss(
  messages: ReadonlyList<Message>,
  operations: ReadonlyList<Operation>,
  nodes: readonly string[] | undefined,
): Found | UnknownReason | null {
  let lastAcknowledgedNs = -Infinity;
  const undelivered: Operation[] = [];
  for (const message of messages) {
    if (copiesOf(message) > 1) {
      const problem = `got the value ${show(message.value)} in two messages, so a second delivery of one could hide the loss of the other`;
      return { code: "not-applicable", message: problem, advice: "give each message a value of its own" };
    }
    const enqueue = acknowledgedEnqueueOf(message);
    if (enqueue === null) continue;
    lastAcknowledgedNs = Math.max(lastAcknowledgedNs, enqueue.returnNs ?? lastAcknowledgedNs);
    if (message.takes.length === 0) undelivered.push(enqueue);
  }
  if (lastAcknowledgedNs === -Infinity) return unknownReason("no-observation", "acknowledged no message", "vacuous");
  const undeliveredNote = `acknowledged messages that were never delivered: ${undelivered.length}`;

  const { proof, nodesWithoutProof } = emptinessAfter(lastAcknowledgedNs, operations, nodes);
  if (proof === undefined || nodesWithoutProof.length > 0) {
    const through = nodesWithoutProof.length === 0 ? "" : ` through ${nodesWithoutProof.join(", ")}`;
    return unknownReason("final-reads-missing", `was not drained: it was not seen empty${through}; ${undeliveredNote}`);
  }

  const [firstLost] = undelivered;
  if (firstLost === undefined) return findUndeliveredInitialMessage(messages);

  const indeterminate = selectOperations(
    operations,
    (name, outcome) => name === "dequeue" && outcome === "info",
  ).length;
  if (undelivered.length <= indeterminate) {
    const message = `may have given messages to indeterminate dequeues (${indeterminate}); ${undeliveredNote}`;
    return unknownReason("indeterminate-operations", message);
  }
  return {
    kind: "lost",
    name: "lost write",
    operations: [...undelivered.slice(0, maxShown), proof],
    claims: [
      {
        says: "never delivered",
        operation: proof.index,
        since: firstLost.index,
        count: undelivered.length,
        unknown: indeterminate,
      },
    ],
  };
}

/**
 * Finds the last proof that the queue was empty after `timeNs`. Also lists the nodes through which the queue had to be
 * seen empty, and was not.
 */
function emptinessAfter(timeNs: number, operations: ReadonlyList<Operation>, nodes: readonly string[] | undefined) {
  const later = [...filter(operations, ({ callNs }) => callNs > timeNs)];
  const proofs = later.filter(isProofOfEmptiness);

  // If the caller names no nodes, one finished drain is proof enough. Without a drain, the queue must have been seen
  // empty through each node that got an operation after `timeNs`.
  const askedNodes = later.map(({ node }) => node).filter((node) => node !== null);
  const requiredNodes = new Set(nodes ?? (proofs.some(isEndOfDrain) ? [] : askedNodes));
  const nodesWithoutProof = [...requiredNodes].filter((node) => !proofs.some((proof) => proof.node === node));
  return { proof: proofs.at(-1), nodesWithoutProof };
}

/**
 * Returns a reason for an unknown result if a message of the queue's initial value was never delivered. That is no
 * violation, because no client saw it being enqueued, and the initial value may be wrong.
 */
function findUndeliveredInitialMessage(messages: ReadonlyList<Message>): UnknownReason | null {
  const initial = find(messages, ({ initially, takes }) => initially.length > 0 && takes.length === 0);
  if (initial === undefined) return null;

  const message = `never delivered ${show(initial.value)}: it is lost, or the initial value is wrong`;
  return { code: "not-applicable", message };
}

/**
 * A checker for queues with the functions `enqueue`, `dequeue` and `is-empty`. Each acknowledged message must come out
 * at least once, and nothing may come out that no client has sent. The run must end with a drain, in which clients
 * dequeue until each queue is empty.
 *
 * @example
 * ```ts
 * import { atLeastOnceQueue } from "minos-suite";
 *
 * // The `checker` of a workload for a message broker.
 * const checker = atLeastOnceQueue;
 * ```
 */
export const atLeastOnceQueue = withModel("at-least-once-queue", {
  name: "delivery",
  question: "whether each acknowledged message is delivered at least once",
  functions: ["enqueue", "dequeue", "is-empty"],
  check: (run) => checkDelivery(listsOf(run).operations, run.initial, run.onlyLeaderServes === true ? [] : run.nodes),
  traits: { initial: listOfElements, options: ["writeAnswer"], provesWrite: isEnqueue },
});
