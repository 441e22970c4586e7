// Says why a queue with distinct values has no linearization.
import { drainPlaceOf, type Operation } from "../../../history/index.js";
import type { Claim } from "../../explain/claims.js";
import { byEnd, maxShown, unexplained, type Found, type Step } from "./answer.js";
import type { Stay } from "./queue-order.js";

interface Queue {
  readonly stays: readonly Stay[];
  /** The indeterminate dequeues. */
  readonly unknown: readonly Step[];
}

const returned = ({ take }: Stay): Operation | null => (take?.operation.outcome === "ok" ? take.operation : null);

/** The enqueues that were answered before a time, of values that no dequeue returned. */
function missingBefore(timeNs: number, { stays }: Queue): readonly Operation[] {
  return stays
    .flatMap((stay) => (returned(stay) === null && stay.put !== null && stay.put.endNs < timeNs ? stay.put : []))
    .sort(byEnd)
    .map(({ operation }) => operation);
}

const unknownBy = (timeNs: number, { unknown }: Queue): number =>
  unknown.filter(({ callNs }) => callNs <= timeNs).length;

/** A dequeue found nothing, though some value was inside at each of its moments. */
export function notEmpty(moment: Stay | undefined, queue: Queue): readonly Found[] {
  if (moment?.take == null) return [];
  const { operation: empty, callNs, endNs } = moment.take;
  const operation = empty.index;
  const missing = missingBefore(callNs, queue);
  const [since] = missing;
  const count = missing.length;
  const unknown = unknownBy(endNs, queue);
  if (since !== undefined && count > unknown) {
    const claims: readonly Claim[] = [{ says: "never delivered", operation, since: since.index, count, unknown }];
    return [{ kind: "lost", name: "lost write", operations: [...missing.slice(0, maxShown - 1), empty], claims }];
  }
  for (const stay of queue.stays) {
    const put = stay.put?.operation;
    const later = returned(stay);
    if (put === undefined || later === null || (put.returnNs ?? Infinity) >= callNs || later.callNs <= endNs) continue;
    const claims: readonly Claim[] = [
      { says: "left in", operation, value: put.input, since: put.index },
      { says: "shown again", operation: later.index, value: put.input },
    ];
    return [{ kind: "stale", name: "stale read", operations: [put, empty], claims }];
  }
  const inside = queue.stays.filter((one) => one.inByNs < Math.min(endNs, one.outFromNs) && one.outFromNs > callNs);
  const { operations, ...found } = unexplained(inside.flatMap(({ put }) => put ?? []).slice(0, maxShown - 1));
  return [{ ...found, operations: [...operations, empty] }];
}

/** The value of `behind` came out while that of `ahead`, which is older, was still inside. */
export function overtaking(ahead: Stay, behind: Stay, queue: Queue): Found {
  const older = ahead.put;
  const newer = behind.put;
  const wrong = returned(behind);
  const later = returned(ahead);
  const otherwise = unexplained([older, newer, behind.take, later === null ? null : ahead.take]);
  if (older === null || newer === null || wrong === null || older.endNs >= newer.callNs) return otherwise;
  const endNs = wrong.returnNs ?? Infinity;
  const operation = wrong.index;
  const since = older.operation.index;
  const overtook: Claim = { says: "overtook", operation, since, later: newer.operation.index };
  const found = { kind: "overtaken", name: "wrong answer", operations: [older.operation, newer.operation, wrong] };
  if (later === null) {
    const count = missingBefore(newer.callNs, queue).length;
    const unknown = unknownBy(endNs, queue);
    const never: Claim = { says: "never out", operation, later: newer.operation.index, count, unknown };
    return count > unknown ? { ...found, claims: [overtook, never] } : otherwise;
  }
  const isLater = later.callNs > endNs || ((ahead.turn ?? -1) > (behind.turn ?? Infinity) && sameDrain(later, wrong));
  return isLater
    ? { ...found, claims: [overtook, { says: "out later", operation: later.index, after: operation }] }
    : otherwise;
}

const sameDrain = (one: Operation, other: Operation): boolean =>
  drainPlaceOf(one.input)?.drain === drainPlaceOf(other.input)?.drain;
