// Finds a client that saw a value which only failed operations would have written. A system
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
  for (const key of keys) {
    const operations = toArray(key.operations);
    const violation = firstReadOfFailedWrite(operations, failedWritesByValue(operations, initial));
    if (violation !== null) violations.push(violation);
  }
  return resultOf("failed-but-seen", violations);
}

/**
 * For each value that only failed writes can explain, the earliest of those writes. The map's keys are the canonical
 * JSON texts of the values.
 */
function failedWritesByValue(operations: readonly Operation[], initial: JsonValue): ReadonlyMap<string, Operation> {
  const failedWrites = new Map<string, Operation>();
  // These values need no write. The initial value of a queue is a list, so its elements are among them.
  const explainedValues = new Set([initial, null, ...arrayOrEmpty(initial)].map((value) => canonical(value)));

  for (const operation of operations) {
    const value = valueWritten(operation);
    if (value === undefined) continue;

    const text = canonical(value);
    const earliest = failedWrites.get(text);
    if (!certainlyWroteNothing(operation)) explainedValues.add(text);
    else if (earliest === undefined || operation.callNs < earliest.callNs) failedWrites.set(text, operation);
  }

  for (const text of explainedValues) failedWrites.delete(text);
  return failedWrites;
}

/**
 * Finds the first operation that saw a value of `failedWrites`. A write that began after the read had ended cannot be
 * the source of its value, and is ignored.
 */
function firstReadOfFailedWrite(
  operations: readonly Operation[],
  failedWrites: ReadonlyMap<string, Operation>,
): Violation | null {
  if (failedWrites.size === 0) return null;

  for (const reader of operations) {
    for (const value of valuesSeenBy(reader)) {
      const writer = failedWrites.get(canonical(value));
      if (writer === undefined || writer.callNs > (reader.returnNs ?? Infinity)) continue;

      // A refused cas may report its own new value as the one that it found. It has then taken effect after all, for
      // example in an earlier attempt that the client retried.
      const sawItself = writer === reader;
      const name = sawItself ? "resurrected write" : "read of a failed write";
      const claims: readonly Claim[] = sawItself
        ? [{ says: "saw itself", value, operation: reader.index }]
        : denial(value, reader.index, writer);
      return wrongAnswer(name, ["failed-but-seen", writer.function], [writer, reader], claims, operations);
    }
  }
  return null;
}

/** Whether the operation has the outcome `fail`, or is a cas that was refused because its comparison did not match. */
function certainlyWroteNothing({ function: name, outcome, output }: Operation): boolean {
  return outcome === "fail" || (name === "cas" && outcome === "ok" && fieldOf(output, "status") !== "ok");
}

function valuesSeenBy({ function: name, outcome, output }: Operation): readonly JsonValue[] {
  if (outcome !== "ok") return [];
  if (name === "get" || name === "dequeue") return [output];
  return [fieldOf(output, "observed"), fieldOf(output, "previous")].filter((value) => value !== undefined);
}
