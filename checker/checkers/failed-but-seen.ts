// Failed but seen: a client saw a value that only failed operations would have written. A system
// that reports a failure but keeps the write breaks every client that retries.
//
// The linearizability checker finds this too. This checker needs no search, so it also works when
// the budget runs out, and it names the problem directly.
import { toArray, type JsonValue, type Operation } from "../../history/index.js";
import { denial, type Claim } from "../explain/claims.js";
import { wrongAnswer } from "../explain/describe-violation.js";
import { valueWritten } from "../common/access.js";
import type { KeySequence } from "../common/keys.js";
import { canonical, fieldOf, arrayOrEmpty } from "../common/values.js";
import { resultOf, type CheckerResult, type Violation } from "../common/verdict.js";

/** Checks registers, key-value stores and queues. Reports at most one violation per key. */
export function checkFailedButSeen(keys: readonly KeySequence[], initial: JsonValue): CheckerResult {
  const violations: Violation[] = [];
  for (const { operations } of keys) {
    const own = toArray(operations);
    const failed = new Map<string, Operation>();
    // A queue's initial value is the list of its elements.
    const possible = new Set([initial, null, ...arrayOrEmpty(initial)].map((value) => canonical(value)));
    for (const operation of own) {
      const value = valueWritten(operation);
      if (value === undefined) continue;
      const text = canonical(value);
      const known = failed.get(text);
      if (!certainlyNot(operation)) possible.add(text);
      else if (known === undefined || operation.callNs < known.callNs) failed.set(text, operation);
    }
    for (const text of possible) failed.delete(text);
    const violation = firstSeen(own, failed);
    if (violation !== null) violations.push(violation);
  }
  return resultOf("failed-but-seen", violations);
}

/** Finds the first read of a failed write. Ignores writes that began after the read ended. */
function firstSeen(operations: readonly Operation[], failed: ReadonlyMap<string, Operation>): Violation | null {
  if (failed.size === 0) return null;
  for (const operation of operations)
    for (const value of seenValues(operation)) {
      const writer = failed.get(canonical(value));
      if (writer === undefined || writer.callNs > (operation.returnNs ?? Infinity)) continue;
      const { index } = operation;
      const name = writer === operation ? "resurrected write" : "read of a failed write";
      const why: readonly Claim[] =
        writer === operation ? [{ says: "saw itself", value, operation: index }] : denial(value, index, writer);
      return wrongAnswer(name, ["failed-but-seen", writer.function], [writer, operation], why, operations);
    }
  return null;
}

/** Whether the operation failed, or its comparison did. */
function certainlyNot({ function: name, outcome, output }: Operation): boolean {
  return outcome === "fail" || (name === "cas" && outcome === "ok" && fieldOf(output, "status") !== "ok");
}

function seenValues({ function: name, outcome, output }: Operation): readonly JsonValue[] {
  if (outcome !== "ok") return [];
  if (name === "get" || name === "dequeue") return [output];
  return [fieldOf(output, "observed"), fieldOf(output, "previous")].filter((value) => value !== undefined);
}
