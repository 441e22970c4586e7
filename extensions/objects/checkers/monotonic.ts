// Checks monotonic reads on grow-only counters and sets: a process never sees less than it saw before.
// This needs no search, only the order of each process's own operations. For registers, extensions/weaker-models/checker/ judges
// the session guarantee of the same name.
import {
  sessionOf,
  some,
  whyAnswerIsSuspect,
  type JsonValue,
  type Operation,
  type ReadonlyList,
} from "../../../history/index.js";
import {
  canonical,
  inOrderOfCall,
  keysIn,
  listsOf,
  numberIn,
  resultOf,
  splitByKey,
  unknownUnlessSessionsKnown,
  withModel,
  wrongAnswer,
  type CheckerResult,
  type KeySequence,
  type Violation,
} from "../../../checker/index.js";

const maxViolationsPerKey = 5;

/** Judges those keys of a history whose values only grow. Other keys are skipped, so any history may be passed. */
export function checkMonotonic(operations: readonly Operation[]): CheckerResult {
  const onlyGrows = (operationsOnKey: readonly Operation[]): boolean =>
    operationsOnKey.some(({ function: name }) => name === "add") && !operationsOnKey.some(shrinks);
  return compareAnswers(
    splitByKey(operations).filter((key) => onlyGrows(key.operations)),
    "real time",
  );
}

/** Judges all keys of a history that `validateMonotonicOperation` accepts. Unknown if no answers could be compared. */
export function checkMonotonicReads(operations: ReadonlyList<Operation>): CheckerResult {
  // A counter or a set does not exist before its first add, so a read of null means 0 or the empty set.
  const isSet = some(operations, ({ output }) => Array.isArray(output));
  const emptyValue = isSet ? [] : 0;
  const normalise = (operation: Operation): Operation =>
    operation.function === "get" ? { ...operation, output: operation.output ?? emptyValue } : operation;

  const result = compareAnswers(keysIn(operations), "session", normalise);
  if (numberIn(result.details ?? null, "compared") !== 0)
    return unknownUnlessSessionsKnown(
      { ...result, message: "No process saw less than it had seen before. Nothing else was judged." },
      operations,
    );

  const message = "no process read a key again after it had seen a write, so none could see less than before";
  return unknownUnlessSessionsKnown(
    resultOf("monotonic", [], undefined, [{ code: "nothing-to-judge", message }]),
    operations,
  );
}

/** What is wrong with the shape of an operation, or null. */
export function validateMonotonicOperation(operation: Operation): string | null {
  const { function: name, outcome, output } = operation;
  if (!["add", "inc", "increment", "get"].includes(name)) return `function "${name}" is not one of add, inc, get`;
  if (shrinks(operation)) return "the value must only grow, but this operation subtracts";
  if (outcome !== "ok" || output === null || sizeOf(output) !== null) return null;
  return name === "get" ? "a get answers a number or a list" : whyAnswerIsSuspect(operation);
}

/**
 * Compares each answer with the previous one that its session got for the same key. If one operation returns at the
 * very time at which the next is called, the order of the session relates the two, but real time does not.
 */
function compareAnswers(
  keys: readonly KeySequence[],
  order: "session" | "real time",
  normalise = (operation: Operation) => operation,
): CheckerResult {
  const violations: Violation[] = [];
  let compared = 0;

  for (const { operations } of keys) {
    const lastAnswerOf = new Map<number, Operation>();
    let reported = 0;
    // An operation list that is no array is a view of a `History`, which is already in the order of the calls.
    for (const recorded of Array.isArray(operations) ? inOrderOfCall(operations) : operations) {
      const operation = normalise(recorded);
      if (operation.outcome !== "ok" || sizeOf(operation.output) === null) continue;
      const before = lastAnswerOf.get(sessionOf(operation));
      lastAnswerOf.set(sessionOf(operation), operation);
      if (before === undefined || (order === "real time" && before.returnNs === operation.callNs)) continue;

      // A comparison with an empty answer cannot fail, so it does not count as evidence.
      if (sizeOf(before.output) !== 0) compared += 1;
      if (!isLess(operation.output, before.output) || reported >= maxViolationsPerKey) continue;

      reported += 1;
      const claim = { says: "less than before", operation: operation.index, before: before.index } as const;
      violations.push(wrongAnswer("stale read", ["monotonic", "less"], [before, operation], [claim]));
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

/** Whether a counter has fallen, or a set lacks an element that it had before. */
function isLess(now: JsonValue, before: JsonValue): boolean {
  if (typeof now === "number" && typeof before === "number") return now < before;
  if (!Array.isArray(now) || !Array.isArray(before)) return false;
  const present = new Set((now as readonly JsonValue[]).map((value) => canonical(value)));
  return (before as readonly JsonValue[]).some((value) => !present.has(canonical(value)));
}

/** Checks that no process sees less of a growing counter or set than it saw before. */
export const monotonicReads = withModel("monotonic", {
  name: "monotonic",
  question: "whether no process sees less than it saw before",
  check: (run) => checkMonotonicReads(listsOf(run).operations),
  traits: { options: ["writeAnswer"] },
});
