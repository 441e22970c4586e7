// Judges a queue that delivers each message at least once, in any order.
// - lost: acknowledged, never delivered, and the queue was empty in the end.
// - phantom: delivered before any enqueue of it began.
// - redelivered: delivered more than once. This is not a violation.
// - recovered: delivered after an indeterminate enqueue. This is not a violation.
//
// A dequeue that finds nothing proves nothing, because a dead consumer may still hold messages.
// Only `is-empty` counts those too, and so does the end of a drain.
// An indeterminate dequeue may have taken one message.
import { unknownReason } from "../common/causes.js";
import { find, filter, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import { keysIn, selected } from "../common/keys.js";
import { firstRefused } from "../common/shapes.js";
import { show } from "../common/values.js";
import { resultOf, type CheckerResult, type KeyResult, type UnknownReason, type Violation } from "../common/verdict.js";
import type { Found } from "../engines/direct/answer.js";
import { copiesOf, messagesOf, wronglyTaken, type Message } from "../engines/direct/messages.js";
import { violationsOf } from "../explain/describe-violation.js";
import { validateQueueOperation } from "../models/queue.js";

const maxShown = 5;

/** `nodes` must all find each queue empty. Default: those that were asked after the last enqueue. */
export function checkDelivery(
  operations: Sequence<Operation>,
  initial: JsonValue,
  nodes?: readonly string[],
): CheckerResult {
  const odd = firstRefused(operations, validateDeliveryOperation);
  const problem = odd && validateDeliveryOperation(odd);
  if (problem) return resultOf("delivery", [], undefined, [{ code: "malformed", message: problem }]);
  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  const keys: KeyResult[] = [];
  const counts = { acknowledged: 0, undelivered: 0, redelivered: 0, recovered: 0, phantom: 0 };
  for (const { key, operations: own } of keysIn(operations)) {
    const beganMs = performance.now();
    const messages = messagesOf(own, initial);
    const phantoms = [...wronglyTaken(messages, own)].filter(({ kind }) => kind === "phantom");
    counts.phantom += phantoms.length;
    for (const message of messages) {
      const acknowledged = acknowledgementOf(message);
      const put = copiesOf(message);
      const by = message.takes;
      if (acknowledged !== null) counts.acknowledged += 1;
      if (acknowledged !== null && by.length === 0) counts.undelivered += 1;
      if (acknowledged === null && put > 0 && by.length > 0) counts.recovered += 1;
      if (by.length > 1) counts.redelivered += 1;
    }
    const found = phantoms.slice(0, maxShown);
    const loss = lossOf(messages, own, nodes);
    const unknownReasons: UnknownReason[] = [];
    const queue = key === null ? "the queue" : `queue ${show(key)}`;
    if (loss !== null && "code" in loss) unknownReasons.push({ ...loss, message: `${queue} ${loss.message}` });
    else if (loss !== null) found.push(loss);
    const proved = violationsOf("delivery", found, own);
    violations.push(...proved);
    unknown.push(...unknownReasons);
    const { valid } = resultOf("delivery", proved, undefined, unknownReasons);
    const reason = (proved[0] ?? unknownReasons[0])?.message ?? null;
    const durationMs = performance.now() - beganMs;
    keys.push({ key, valid, operations: own.length, engine: "delivery", durationMs, linearization: null, reason });
  }
  const message = `Messages: ${counts.acknowledged} acknowledged, ${counts.undelivered} of them never delivered; ${counts.redelivered} redelivered; ${counts.recovered} delivered after an indeterminate enqueue.`;
  return { ...resultOf("delivery", violations, counts, unknown), message, keys };
}

const acknowledgementOf = ({ puts }: Message): Operation | null =>
  puts.find(({ endNs }) => endNs < Infinity)?.operation ?? null;

const isEndOfDrain = ({ function: name, input, output }: Operation): boolean =>
  name === "dequeue" && input !== null && output === null;

const isProofOfEmptiness = (one: Operation): boolean =>
  one.outcome === "ok" && (one.function === "is-empty" ? one.output === true : isEndOfDrain(one));

/** What is wrong with the shape of an operation, or null. */
export function validateDeliveryOperation(operation: Operation): string | null {
  if (operation.function !== "is-empty") return validateQueueOperation(operation);
  return operation.outcome !== "ok" || typeof operation.output === "boolean" ? null : "is-empty returns true or false";
}

/** The loss in one queue, or why it cannot be judged. Null if nothing is lost. */
function lossOf(
  messages: Sequence<Message>,
  operations: Sequence<Operation>,
  nodes: readonly string[] | undefined,
): Found | UnknownReason | null {
  let lastNs = -Infinity;
  const missing: Operation[] = [];
  for (const message of messages) {
    if (copiesOf(message) > 1) {
      const twice = `got ${show(message.value)} twice, so a redelivery could hide a loss`;
      return { code: "not-applicable", message: twice, advice: "give each message a value of its own" };
    }
    const acknowledged = acknowledgementOf(message);
    lastNs = Math.max(lastNs, acknowledged?.returnNs ?? lastNs);
    if (acknowledged !== null && message.takes.length === 0) missing.push(acknowledged);
  }
  if (lastNs === -Infinity) return unknownReason("no-observation", "acknowledged no message", "vacuous");
  const undelivered = `acknowledged messages that were never delivered: ${missing.length}`;

  const later = [...filter(operations, ({ callNs }) => callNs > lastNs)];
  const proofs = later.filter(isProofOfEmptiness);
  const asked = new Set(nodes ?? (proofs.some(isEndOfDrain) ? [] : later.flatMap(({ node }) => node ?? [])));
  const silent = [...asked].filter((node) => !proofs.some((proof) => proof.node === node));
  const empty = proofs.at(-1);
  if (empty === undefined || silent.length > 0) {
    const through = silent.length === 0 ? "" : ` through ${silent.join(", ")}`;
    return unknownReason("final-reads-missing", `was not drained: it was not seen empty${through}; ${undelivered}`);
  }

  const [first] = missing;
  if (first === undefined) {
    const initial = find(messages, ({ initially, takes }) => initially.length > 0 && takes.length === 0);
    if (initial === undefined) return null;
    const message = `never delivered ${show(initial.value)}: it is lost, or the initial value is wrong`;
    return { code: "not-applicable", message };
  }
  const unknown = selected(operations, (name, outcome) => name === "dequeue" && outcome === "info").length;
  const mayBeTaken = `may have given messages to indeterminate dequeues (${unknown}); ${undelivered}`;
  if (missing.length <= unknown) return unknownReason("unknown-outcomes", mayBeTaken);
  return {
    kind: "lost",
    name: "lost write",
    operations: [...missing.slice(0, maxShown), empty],
    claims: [{ says: "never delivered", operation: empty.index, since: first.index, count: missing.length, unknown }],
  };
}
