// Finds the values that registers may have held before a history began, from all reads of that history.
//
// The first read of a key (first-reads.ts) need not be the one that shows its initial value. Under a model that allows
// stale reads, a replica that lags may return that value long after another one has returned a write.
import { canonical, type JsonValue, type Operation } from "../../history/index.js";
import { isTransaction, stepsIn, valueObserved, valueWritten, type TransactionStep } from "../common/access.js";

export interface UnwrittenValues {
  /** The distinct values that were read before any operation began to write them. Each key has at most one of them. */
  readonly values: readonly JsonValue[];
  /** Whether such a read began after its key was overwritten, so that it is at least stale. */
  readonly isAnyStale: boolean;
  readonly areAllStale: boolean;
}

interface KeyAccesses {
  /** When the first write of each value began. */
  readonly writtenNs: Map<string, number>;
  /** When the first acknowledged write returned. */
  overwrittenNs: number;
  /** The first read of each value. */
  readonly reads: Map<string, { readonly value: JsonValue; readonly callNs: number; readonly endNs: number }>;
}

function stepsOf(operation: Operation): readonly TransactionStep[] {
  const { key, input, output, outcome } = operation;
  if (isTransaction(operation))
    return outcome === "ok" ? stepsIn(output) : stepsIn(input).filter(({ isWrite }) => isWrite);

  const read = valueObserved(operation);
  const written = operation.function === "delete" ? null : valueWritten(operation);
  return [
    ...(read === undefined ? [] : [{ isWrite: false, key, value: read }]),
    ...(written === undefined ? [] : [{ isWrite: true, key, value: written }]),
  ];
}

/**
 * Returns null if no initial values can explain the reads: none has returned an unwritten value, one key has shown two of
 * them, or some key was absent, which confirms that keys begin so. The operations must be in the order of their calls.
 */
export function unwrittenValuesIn(operations: Iterable<Operation>): UnwrittenValues | null {
  const keys = new Map<string, KeyAccesses>();
  const noAccesses = (): KeyAccesses => ({ writtenNs: new Map(), overwrittenNs: Infinity, reads: new Map() });
  for (const operation of operations) {
    const { outcome, callNs, returnNs } = operation;
    const surelyWrites = outcome === "ok" && operation.function !== "cas";

    for (const { isWrite, key, value } of stepsOf(operation)) {
      const accesses = keys.getOrInsertComputed(canonical(key), noAccesses);
      if (isWrite) accesses.writtenNs.getOrInsert(canonical(value), callNs);
      else accesses.reads.getOrInsertComputed(canonical(value), () => ({ value, callNs, endNs: returnNs ?? Infinity }));
      if (isWrite && surelyWrites) accesses.overwrittenNs = Math.min(accesses.overwrittenNs, returnNs ?? Infinity);
    }
  }

  const values = new Map<string, JsonValue>();
  let isAnyStale = false;
  let areAllStale = true;
  for (const { writtenNs, overwrittenNs, reads } of keys.values()) {
    const [read, another] = [...reads.values()].filter(
      ({ value, endNs }) => endNs < (writtenNs.get(canonical(value)) ?? Infinity),
    );
    if (read === undefined) continue;
    if (another !== undefined || read.value === null) return null;

    values.set(canonical(read.value), read.value);
    isAnyStale ||= overwrittenNs < read.callNs;
    areAllStale &&= overwrittenNs < read.callNs;
  }
  return values.size === 0 ? null : { values: [...values.values()], isAnyStale, areAllStale };
}
