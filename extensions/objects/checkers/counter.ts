// Like Jepsen's counter checker: each total that a client sees must lie between the lowest and the highest value that
// the adds so far allow. extensions/objects/engines/counter-bounds.ts computes those bounds.
import { pickWhere, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import { keysIn, resultOf, violationsOf, type CheckerResult, type Violation } from "../../../checker/index.js";
import { outOfBounds, showsTotal } from "../engines/counter-bounds.js";

const maxViolationsPerKey = 5;

/**
 * Reports at most five violations per key. The counter starts at `initial`, or at 0.
 * `linearizable("counter")` proves more.
 */
export function checkCounter(operations: ReadonlyList<Operation>, initial: JsonValue): CheckerResult {
  const violations: Violation[] = [];
  let wrongAnswers = 0;
  for (const { operations: operationsOnKey } of keysIn(operations)) {
    const mistakes = [...outOfBounds(operationsOnKey, typeof initial === "number" ? initial : 0)];
    wrongAnswers += mistakes.length;
    violations.push(...violationsOf("counter", mistakes.slice(0, maxViolationsPerKey), operationsOnKey));
  }
  return resultOf("counter", violations, { answers: pickWhere(operations, showsTotal).length, wrong: wrongAnswers });
}
