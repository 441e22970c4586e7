// What the direct checks of sets, counters and queues share: their view of an operation, and
// helpers that build findings. A "position" is an index into the key's list of operations.
import { itemAt, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import type { Claim, DirectAnswer, Found } from "../../../checker/index.js";

/** An operation that may have happened, with its position and its interval. */
export interface OperationInterval {
  readonly operation: Operation;
  readonly position: number;
  readonly callNs: number;
  /** The time of the return, or Infinity if the operation is indeterminate. */
  readonly endNs: number;
}

export function stepAt(operations: ReadonlyList<Operation>, position: number): OperationInterval {
  const operation = itemAt(operations, position);
  return { operation, position, callNs: operation.callNs, endNs: operation.returnNs ?? Infinity };
}

/** A step that builds its `Operation` only on demand, so that a long history can keep many steps in little memory. */
export class LazyInterval implements OperationInterval {
  readonly callNs: number;
  readonly endNs: number;

  constructor(
    private readonly operations: ReadonlyList<Operation>,
    readonly position: number,
  ) {
    const step = stepAt(operations, position);
    this.callNs = step.callNs;
    this.endNs = step.endNs;
  }

  get operation(): Operation {
    return itemAt(this.operations, this.position);
  }
}

/** A comparator for times. Subtraction would not do, because two infinite times would give NaN. */
export function compareTimes(one: number, other: number): number {
  if (one < other) return -1;
  return one > other ? 1 : 0;
}

export const byCall = (one: OperationInterval, other: OperationInterval): number => one.callNs - other.callNs;
export const byEnd = (one: OperationInterval, other: OperationInterval): number => compareTimes(one.endNs, other.endNs);

/** A counterexample lists at most this many operations. */
export const maxShown = 10;

/**
 * A finding for operations that cannot be linearized, where no simple rule explains why. It blames the operation that
 * returned last. Missing entries of `involved` are skipped.
 */
export function findingWithoutReason(involved: readonly (OperationInterval | null | undefined)[]): Found {
  const byPosition = new Map<number, Operation>();
  for (const step of involved) if (step) byPosition.set(step.position, step.operation);

  const operations = [...byPosition.values()]
    .sort((one, other) => compareTimes(one.returnNs ?? -Infinity, other.returnNs ?? -Infinity))
    .slice(-maxShown);
  return { kind: "order", name: "wrong answer", operations, claims: [{ says: "no place" }] };
}

/**
 * Turns findings into an answer, or returns null if there are none. Only the earliest finding of each class is kept,
 * because one mistake tends to repeat all through a history.
 */
export function violationFrom(findings: readonly Found[]): DirectAnswer | null {
  const endOf = ({ operations }: Found): number => operations.at(-1)?.returnNs ?? Infinity;
  const sorted = findings.toSorted((one, other) => compareTimes(endOf(one), endOf(other)));
  const found = [...Map.groupBy(sorted, ({ name }) => name).values()].flatMap((ofClass) => ofClass.slice(0, 1));

  // The kind "order" comes from `findingWithoutReason`. Such a finding is reported only if no other explains more.
  const explained = found.filter(({ kind }) => kind !== "order");
  return found.length === 0 ? null : { kind: "violation", found: explained.length > 0 ? explained : found };
}

/**
 * The finding that the operation `seen` returned `value` before any write that can have put it there began.
 * `denied` is a write of that value with the outcome `fail`, and `lateWrite` is one that began after `seen` returned.
 * Each is null if there is no such write.
 */
export function phantom(
  value: JsonValue,
  seen: Operation,
  denied: Operation | null,
  lateWrite: Operation | null,
): Found {
  const kind = "phantom";
  const seenBy = seen.index;
  if (denied !== null && denied.callNs <= (seen.returnNs ?? Infinity)) {
    const claim: Claim = { says: "denied", value, seenBy, operation: denied.index };
    return { kind, name: "read of a failed write", operations: [denied, seen], claims: [claim] };
  }

  const operations = lateWrite === null ? [seen] : [lateWrite, seen];
  return { kind, name: "value from nowhere", operations, claims: [{ says: "from nowhere", value, seenBy }] };
}
