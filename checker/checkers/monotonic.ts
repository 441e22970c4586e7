// Monotonic reads for grow-only counters and sets: a process never sees less than it saw before.
// This needs no search and no clock, only the order within each process. For registers, see the
// session guarantees.
import { some, refusedAnswer, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import { wrongAnswer } from "../explain/describe-violation.js";
import { inOrderOfCall, keysIn, splitByKey, type KeySequence } from "../common/keys.js";
import { canonical, numberIn } from "../common/values.js";
import { resultOf, type CheckerResult, type Violation } from "../common/verdict.js";

const maxShown = 5;

/** Skips keys whose values may shrink. Reports at most five violations per key. */
export function checkMonotonic(operations: readonly Operation[]): CheckerResult {
  const isGrowing = (own: readonly Operation[]): boolean =>
    own.some(({ function: name }) => name === "add") && !own.some(shrinks);
  return compare(splitByKey(operations).filter((key) => isGrowing(key.operations)));
}

/** The same for a history that `validateMonotonicOperation` accepts. It is unknown if no answers could be compared. */
export function checkMonotonicReads(operations: Sequence<Operation>): CheckerResult {
  // A counter or a set does not exist before its first add.
  const nothing = some(operations, ({ output }) => Array.isArray(output)) ? [] : 0;
  const filled = (one: Operation) => (one.function === "get" ? { ...one, output: one.output ?? nothing } : one);
  const result = compare(keysIn(operations), filled);
  const compared = numberIn(result.details ?? null, "compared");
  if (compared !== 0)
    return { ...result, message: "No process saw less than it had seen before. Nothing else was judged." };
  const message = "no process read a key again after it had seen a write, so none could see less than before";
  return resultOf("monotonic", [], undefined, [{ code: "nothing-to-judge", message }]);
}

/** What is wrong with the shape of an operation, or null. */
export function validateMonotonicOperation(operation: Operation): string | null {
  const { function: name, outcome, output } = operation;
  if (!["add", "inc", "increment", "get"].includes(name)) return `function "${name}" is not one of add, inc, get`;
  if (shrinks(operation)) return "the value must only grow, but this operation subtracts";
  if (outcome !== "ok" || output === null || sizeOf(output) !== null) return null;
  return name === "get" ? "a get answers a number or a list" : refusedAnswer(operation);
}

function compare(keys: readonly KeySequence[], filled = (one: Operation) => one): CheckerResult {
  const violations: Violation[] = [];
  let compared = 0;
  for (const { operations: own } of keys) {
    const last = new Map<number, Operation>();
    let shown = 0;
    for (const given of Array.isArray(own) ? inOrderOfCall(own) : own) {
      const operation = filled(given);
      if (operation.outcome !== "ok" || sizeOf(operation.output) === null) continue;
      const before = last.get(operation.process);
      last.set(operation.process, operation);
      // Two operations that touch may take effect in either order.
      if (before === undefined || (before.returnNs ?? Infinity) >= operation.callNs) continue;
      // No answer is less than nothing.
      compared += Number(sizeOf(before.output) !== 0);
      if (!isLess(operation.output, before.output) || shown++ >= maxShown) continue;
      const why = { says: "less than before", operation: operation.index, before: before.index } as const;
      violations.push(wrongAnswer("stale read", ["monotonic", "less"], [before, operation], [why]));
    }
  }
  return resultOf("monotonic", violations, { compared });
}

function shrinks({ function: name, input, outcome }: Operation): boolean {
  if (outcome === "fail") return false;
  return name === "remove" || (name === "add" && typeof input === "number" && input < 0);
}

/** The count or length in an answer, or null if it has none. */
function sizeOf(output: JsonValue): number | null {
  if (typeof output === "number") return output;
  return Array.isArray(output) ? output.length : null;
}

/** Something that was there is not there now. */
function isLess(now: JsonValue, before: JsonValue): boolean {
  if (typeof now === "number" && typeof before === "number") return now < before;
  if (!Array.isArray(now) || !Array.isArray(before)) return false;
  const strings = new Set((now as readonly JsonValue[]).map((value) => canonical(value)));
  return (before as readonly JsonValue[]).some((value) => !strings.has(canonical(value)));
}
