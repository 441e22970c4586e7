// Reports the answers of a counter that are out of their bounds.
import { pickWhere, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import { keysIn } from "../common/keys.js";
import { resultOf, type CheckerResult, type Violation } from "../common/verdict.js";
import { outOfBounds, showsTotal } from "../engines/direct/counter-bounds.js";
import { violationsOf } from "../explain/describe-violation.js";

const maxShown = 5;

/**
 * Reports at most five violations per key. The counter starts at `initial`, or at 0.
 * `linearizable("counter")` proves more.
 */
export function checkCounter(operations: Sequence<Operation>, initial: JsonValue): CheckerResult {
  const violations: Violation[] = [];
  let wrong = 0;
  for (const { operations: own } of keysIn(operations)) {
    const found = [...outOfBounds(own, typeof initial === "number" ? initial : 0)];
    wrong += found.length;
    violations.push(...violationsOf("counter", found.slice(0, maxShown), own));
  }
  return resultOf("counter", violations, { answers: pickWhere(operations, showsTotal).length, wrong });
}
