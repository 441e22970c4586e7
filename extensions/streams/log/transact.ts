// The requests and answers of the workload `log-transactions`, in which clients run transactions as Kafka has them. A
// transaction consumes records of an input log, sends an output for each, sends further records, and commits the
// consumer's offset together with all these records.
//
//   transact "k0" { id: "t7", isolation: "read-committed", consume: { max: 5, to: "k4" },
//                   sends: [["k1", "m20"], ["k2", "m21"]], end: "commit" }
//        answers  { consumed: [[8, "m3"]], offsets: [31, 17, 12] }     and has sent "t7:8:m3" to k4
//
// A transaction that times out gives no answer, so Minos does not learn from its client what it consumed. Each output
// therefore names its transaction and its input, and the polls of the output log reveal the rest.
// history/transact.ts has the input of `transact`, and docs/models.md#transactions-on-logs says what a
// client must do.
import type { ConsumerIsolation, JsonValue } from "../../../history/index.js";

/** Reads the committed offset of the consumer group that its key names. The answer is null if there is none. */
export const committedOffsetFunction = "committed-offset";

/** The input of a `poll` among transactions. The workload `log` has none, and gives only the offset. */
export type IsolatedPoll = {
  /** The first offset wanted. */
  readonly from: number;
  readonly isolation: ConsumerIsolation;
};

/** The answer of a transaction that has ended as its input asked, also by an abort. */
export type TransactOutput = {
  /** The records of the input log, in the order received. */
  readonly consumed: readonly (readonly [offset: number, value: JsonValue])[];
  /** The offset of each of `sends`, and then of each output. Null where the client's library did not learn it. */
  readonly offsets: readonly (number | null)[];
};

/** The value of the output that the transaction `id` sends for the record that it consumed at `offset`. */
export function outputValueOf(id: string, offset: number, value: JsonValue): string {
  return `${id}:${offset}:${typeof value === "string" ? value : JSON.stringify(value)}`;
}

/** What the value of an output says: the transaction `id` consumed `value` at `offset`. */
export interface OutputOrigin {
  readonly id: string;
  readonly offset: number;
  readonly value: string;
}

/** The inverse of `outputValueOf`. Null if the value is not that of an output. */
export function originOfOutput(output: JsonValue): OutputOrigin | null {
  const match = typeof output === "string" ? /^([^:]+):(0|[1-9]\d{0,14}):(.*)$/s.exec(output) : null;
  if (match === null) return null;

  const [, id = "", offset, value = ""] = match;
  return { id, offset: Number(offset), value };
}
