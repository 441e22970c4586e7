// The request `transact`, which runs a transaction on logs as Kafka has them. The extension `streams` sends and judges
// it. The base knows only its form, because its input names further keys, which need the prefix of a run too.
import type { Operation } from "./operation.js";

/** Runs one transaction. The operation's key names the input log, the consumer group and the transactional id. */
export const transactFunction = "transact";

/** The isolation levels that a consumer of a log can have. The first is the default. */
export const consumerIsolations = ["read-committed", "read-uncommitted"] as const;
export type ConsumerIsolation = (typeof consumerIsolations)[number];

export type TransactInput = {
  /** Unique in a history, and without a colon. This is not Kafka's transactional id, which is the operation's key. */
  readonly id: string;
  readonly isolation: ConsumerIsolation;
  /** The transaction consumes at most `max` records, and sends their outputs to the log `to`. Null: it consumes none. */
  readonly consume: { readonly max: number; readonly to: string } | null;
  /** The records that the transaction sends before its outputs, in this order. */
  readonly sends: readonly (readonly [log: string, value: string])[];
  readonly end: "commit" | "abort";
};

/** The input of a `transact`, which must be well-formed. Null for an operation of any other function. */
export function transactInputOf({
  function: name,
  input,
}: Pick<Operation, "function" | "input">): TransactInput | null {
  return name === transactFunction ? (input as TransactInput) : null;
}
