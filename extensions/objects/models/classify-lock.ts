// Explains a violation of the model `mutex` in the terms of a lock.
import type { JsonValue, Operation } from "../../../history/index.js";
import { numberIn, type Claim, type Classification } from "../../../checker/index.js";

/** Classifies a violation of a lock by counting acquires and releases, if possible. `last` is the blamed operation. */
export function classifyLock(
  last: Operation,
  operations: readonly Operation[],
  initial: JsonValue,
): Classification | null {
  const answer: Claim = { says: "answer", operation: last.index };
  const held = heldTwice(last, operations, initial);
  if (held !== null) return { name: "lock held twice", claims: [answer, held] };
  if (hasOldToken(last, operations)) return { name: "token not rising", claims: [answer] };
  const free = releasedWhileFree(last, operations, initial);
  return free === null ? null : { name: "wrong answer", claims: [answer, free] };
}

/** Claims that the answered acquire `last` made two holders. Null if counting cannot show it. */
function heldTwice(last: Operation, operations: readonly Operation[], initial: JsonValue): Claim | null {
  if (last.function !== "acquire" || last.returnNs === null) return null;
  const acquires = answeredBy(last.returnNs, "acquire", operations);
  const released = begunBy(last.returnNs, "release", operations);
  const heldAtFirst = isHeld(initial);
  const acquired = acquires.length;
  if ((heldAtFirst ? 1 : 0) + acquired - released < 2) return null;
  const other = acquires.findLast((operation) => operation !== last)?.index ?? null;
  return { says: "held twice", operation: last.index, other, acquired, released, heldAtFirst };
}

/** Claims that the answered release `last` found the lock free. Null if counting cannot show it. */
function releasedWhileFree(last: Operation, operations: readonly Operation[], initial: JsonValue): Claim | null {
  if (last.function !== "release" || last.returnNs === null) return null;
  const released = answeredBy(last.returnNs, "release", operations).length;
  const acquired = begunBy(last.returnNs, "acquire", operations);
  const heldAtFirst = isHeld(initial);
  if (released - acquired - (heldAtFirst ? 1 : 0) < 1) return null;
  return { says: "no process held it", operation: last.index, acquired, released, heldAtFirst };
}

/** Whether the fencing token of `last` is no greater than that of an acquire that had ended before `last` began. */
function hasOldToken(last: Operation, operations: readonly Operation[]): boolean {
  const token = numberIn(last.output, "token") ?? Infinity;
  return answeredBy(last.callNs - 1, "acquire", operations).some(
    (operation) => (numberIn(operation.output, "token") ?? -Infinity) >= token,
  );
}

const isHeld = (initial: JsonValue): boolean => initial !== null && initial !== false;

/** The operations with the function `name` that had succeeded by a time. */
function answeredBy(timeNs: number, name: string, operations: readonly Operation[]): readonly Operation[] {
  return operations.filter(
    (operation) =>
      operation.function === name && operation.outcome === "ok" && (operation.returnNs ?? Infinity) <= timeNs,
  );
}

/** How many operations with the function `name` had begun by a time, without those that failed. */
function begunBy(timeNs: number, name: string, operations: readonly Operation[]): number {
  return operations.filter(
    (operation) => operation.function === name && operation.outcome !== "fail" && operation.callNs <= timeNs,
  ).length;
}
