// A history of transactions as the checker takes it: in columns, which are typed arrays with one number for each
// transaction, step or value. As objects, a million transactions would need gigabytes.
import type { JsonValue, TransactionModel, Version } from "../../../history/index.js";

/** The numbers in the column `outcome`. Each is also the index of its outcome in `outcomes`. */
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
  /** The number of transactions. */
  readonly count: number;
  /**
   * By transaction: its client, which is the session of history/session.ts. A client runs one transaction after another. But a transaction with the outcome `info`
   * may take effect even after later transactions of the same client.
   */
  readonly process: Float64Array;
  /** Whether the session of some transaction is not known. Such a transaction has a client of its own. */
  readonly hasUnknownSessions?: boolean;
  /** By transaction: one of `outcomeCodes`. */
  readonly outcome: Uint8Array;
  /**
   * What `callNs` and `returnNs` mean. With `order`, they only order the events. With `none`, they say nothing about
   * the order of different clients' transactions.
   */
  readonly time: "nanoseconds" | "order" | "none";
  readonly callNs: Float64Array;
  /** Infinity for `info`. */
  readonly returnNs: Float64Array;
  readonly firstStep: Int32Array;

  /** By step: 1 for a write or an append, 0 for a read. */
  readonly isWrite: Uint8Array;
  /** By step: the number of its key. */
  readonly key: Int32Array;
  readonly firstValue: Int32Array;
  readonly values: Int32Array;

  readonly keyCount: number;
  readonly valueCount: number;
  /**
   * By value: a number that is larger for a value with a later version in the database, or NaN for a value without a
   * version. Null if the history has no versions at all.
   */
  readonly version: Float64Array | null;
  /** The transactions that the history marks as final reads, each with the node that it went through, if that is known. */
  readonly finalReads?: ReadonlyMap<number, { readonly node: string | null }>;
  /** What a register holds before its first write. */
  readonly initial: JsonValue;
  /** The key that has this number. */
  keyAt(key: number): JsonValue;
  /** The value that has this number. */
  valueAt(value: number): JsonValue;
  /** The version of a value as the history records it, or null if it has none. */
  versionAt(value: number): Version | null;
  /** Where a transaction stands in its file, such as "line 12" or ":index 7". Null without a file. */
  readonly placeOf: ((transaction: number) => string) | null;
}
