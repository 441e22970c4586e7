// A history of transactions in typed columns. A million transactions as objects need gigabytes.
import type { JsonValue } from "../operation.js";
import type { TransactionModel, Version } from "./micro-operation.js";

export const outcomeCodes = { ok: 0, fail: 1, info: 2 } as const;

/**
 * Transactions are numbered in the order of their calls, like `Operation.index`.
 *
 * Transaction t has the steps (micro-operations) from `firstStep[t]` to before `firstStep[t + 1]`.
 * Only `ok` transactions keep their reads.
 *
 * Step s has the values from `values[firstValue[s]]` to before `values[firstValue[s + 1]]`. A write
 * has one. A read of a list has its elements. A read of a register has one, or none if it saw the
 * initial value.
 *
 * Keys and values are numbered from 0. Equal values of different keys have different numbers.
 */
export interface TransactionHistory {
  readonly model: TransactionModel;
  readonly count: number;
  /** The client. Its transactions are in session order, but an `info` may take effect after its later ones. */
  readonly process: Float64Array;
  /** One of `outcomeCodes`. */
  readonly outcome: Uint8Array;
  /** `order`: the times only order the events. `none`: they say nothing about different clients. */
  readonly time: "nanoseconds" | "order" | "none";
  readonly callNs: Float64Array;
  /** Infinity for `info`. */
  readonly returnNs: Float64Array;
  readonly firstStep: Int32Array;

  /** 1 for a write or an append, 0 for a read. */
  readonly isWrite: Uint8Array;
  readonly key: Int32Array;
  readonly firstValue: Int32Array;
  readonly values: Int32Array;

  readonly keyCount: number;
  readonly valueCount: number;
  /** By value: a number in the order of the database's versions, or NaN. Null without versions. */
  readonly version: Float64Array | null;
  /** What a register holds before its first write. */
  readonly initial: JsonValue;
  keyAt(key: number): JsonValue;
  valueAt(value: number): JsonValue;
  /** The version as the history has it. */
  versionAt(value: number): Version | null;
  /** Where a transaction stands in its file, such as "line 12" or ":index 7". Null without a file. */
  readonly placeOf: ((transaction: number) => string) | null;
}
