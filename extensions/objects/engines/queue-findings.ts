// Turns the two violations of order that queue.ts can detect into findings that a user can read: a dequeue found the
// queue empty although it cannot have been, or a value overtook an older one. A "stay" is one value's time in the
// queue, from its enqueue to its dequeue (queue-order.ts).
import { drainPlaceOf, type Operation } from "../../../history/index.js";
import type { Claim, Found } from "../../../checker/index.js";
import { byEnd, maxShown, findingWithoutReason, type OperationInterval } from "./answer.js";
import type { Stay } from "./queue-order.js";

/** What queue.ts knows about the whole queue. */
interface Queue {
  readonly stays: readonly Stay[];
  /** The indeterminate dequeues. */
  readonly unknown: readonly OperationInterval[];
}

/** The dequeue that returned a stay's value, or null if there is none or it is indeterminate. */
const answeredDequeue = ({ take }: Stay): Operation | null =>
  take?.operation.outcome === "ok" ? take.operation : null;

/** The enqueues that were acknowledged before `timeNs`, and whose values no dequeue ever returned. */
function missingBefore(timeNs: number, { stays }: Queue): readonly Operation[] {
  return stays
    .filter((stay) => answeredDequeue(stay) === null)
    .map(({ put }) => put)
    .filter((put): put is OperationInterval => put !== null && put.endNs < timeNs)
    .sort(byEnd)
    .map(({ operation }) => operation);
}

/** How many indeterminate dequeues had begun by a time. */
const unknownBy = (timeNs: number, { unknown }: Queue): number =>
  unknown.filter(({ callNs }) => callNs <= timeNs).length;

/**
 * Explains why a dequeue cannot have found the queue empty: some value was inside throughout its interval.
 * `emptyStay` is the `Stay` that stands for that dequeue (see `Stay.isEmpty`).
 */
export function explainEmptyDequeue(emptyStay: Stay | undefined, queue: Queue): readonly Found[] {
  if (emptyStay?.take == null) return [];
  const { operation: empty, callNs, endNs } = emptyStay.take;
  const operation = empty.index;

  // The values are lost if more are missing than indeterminate dequeues can have taken.
  const missing = missingBefore(callNs, queue);
  const [oldest] = missing;
  const count = missing.length;
  const unknown = unknownBy(endNs, queue);
  if (oldest !== undefined && count > unknown) {
    const claims: readonly Claim[] = [{ says: "never delivered", operation, since: oldest.index, count, unknown }];
    return [{ kind: "lost", name: "lost write", operations: [...missing.slice(0, maxShown - 1), empty], claims }];
  }

  // The dequeue is stale if a value that was inside came out afterwards.
  for (const stay of queue.stays) {
    const put = stay.put?.operation;
    const later = answeredDequeue(stay);
    if (put === undefined || later === null) continue;
    if ((put.returnNs ?? Infinity) >= callNs || later.callNs <= endNs) continue;
    const claims: readonly Claim[] = [
      { says: "left in", operation, value: put.input, since: put.index },
      { says: "shown again", operation: later.index, value: put.input },
    ];
    return [{ kind: "stale", name: "stale read", operations: [put, empty], claims }];
  }

  // Neither rule applies, so just show the enqueues of the values that were inside during the dequeue.
  const inside = queue.stays.filter((stay) => stay.inByNs < Math.min(endNs, stay.outFromNs) && stay.outFromNs > callNs);
  const { operations, ...found } = findingWithoutReason(inside.flatMap(({ put }) => put ?? []).slice(0, maxShown - 1));
  return [{ ...found, operations: [...operations, empty] }];
}

/** Explains that the value of `behind` came out while that of `ahead`, which is older, was still inside. */
export function explainOvertaking(ahead: Stay, behind: Stay, queue: Queue): Found {
  const older = ahead.put;
  const newer = behind.put;
  const wrong = answeredDequeue(behind);
  const later = answeredDequeue(ahead);
  const fallback = findingWithoutReason([older, newer, behind.take, later === null ? null : ahead.take]);
  if (older === null || newer === null || wrong === null || older.endNs >= newer.callNs) return fallback;

  const endNs = wrong.returnNs ?? Infinity;
  const operation = wrong.index;
  const since = older.operation.index;
  const overtook: Claim = { says: "overtook", operation, since, later: newer.operation.index };
  const found = { kind: "overtaken", name: "wrong answer", operations: [older.operation, newer.operation, wrong] };

  // The older value never came out. That is wrong only if the indeterminate dequeues cannot have taken all such values.
  if (later === null) {
    const count = missingBefore(newer.callNs, queue).length;
    const unknown = unknownBy(endNs, queue);
    const neverOut: Claim = { says: "never out", operation, later: newer.operation.index, count, unknown };
    return count > unknown ? { ...found, claims: [overtook, neverOut] } : fallback;
  }

  // The older value did come out. That is wrong if it certainly came out after the newer one: its dequeue began later,
  // or one drain (a request that empties the queue, see queue.ts) returned both values, and the older one second.
  const isLaterInDrain = (ahead.turn ?? -1) > (behind.turn ?? Infinity) && sameDrain(later, wrong);
  const isLater = later.callNs > endNs || isLaterInDrain;
  return isLater
    ? { ...found, claims: [overtook, { says: "out later", operation: later.index, after: operation }] }
    : fallback;
}

const sameDrain = (left: Operation, right: Operation): boolean =>
  drainPlaceOf(left.input)?.drain === drainPlaceOf(right.input)?.drain;
