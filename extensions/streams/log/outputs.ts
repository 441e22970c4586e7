// The outputs of the transactions of the workload `log-transactions`: one message for each record that a transaction
// has consumed.
//
// The value of any other message is known when its send is called. The value of an output is not, because it depends on
// what the consumer gets, and a transaction that times out never tells. But the value names its transaction and its
// input, as in "t7:8:m3". So the `Send` of an output is created when an answer first shows that value.
import { transactInputOf } from "../../../history/index.js";
import type { JsonValue, Operation } from "../../../history/index.js";
import type { Log, Send } from "./log.js";
import { originOfOutput, type OutputOrigin } from "./transact.js";

/** An output that some answer has named. */
export interface Output {
  /** The key of the output log. */
  readonly key: JsonValue;
  readonly value: JsonValue;
  readonly origin: OutputOrigin;
  readonly send: Send;
}

/** A transaction that may have outputs. */
interface Source {
  readonly index: number;
  readonly callNs: number;
  /** The key of its output log, or null if the transaction consumes nothing. */
  readonly to: string | null;
  readonly outputs: Output[];
  /** Whether no poll may show its outputs. */
  isRefused: boolean;
}

export class Outputs {
  readonly #sourceById = new Map<string, Source>();
  readonly #sourceByIndex = new Map<number, Source>();

  /** Takes the call of a `transact`. Returns false if an earlier one had the same id. */
  expect(transaction: Operation): boolean {
    const { index, callNs } = transaction;
    const input = transactInputOf(transaction);
    if (input === null || this.#sourceById.has(input.id)) return false;

    const source = { index, callNs, to: input.consume?.to ?? null, outputs: [], isRefused: false };
    this.#sourceById.set(input.id, source);
    this.#sourceByIndex.set(index, source);
    return true;
  }

  /** Notes that no poll may show the outputs of the transaction with this index, including those not yet known. */
  refuse(index: number): void {
    const source = this.#sourceByIndex.get(index);
    if (source !== undefined) source.isRefused = true;
  }

  /** Adds the send of a new value to a log, if it can be the output of a known transaction. Otherwise undefined. */
  createSend(log: Log, value: JsonValue): Send | undefined {
    const origin = this.#sourceById.size === 0 ? null : originOfOutput(value);
    const source = origin === null ? undefined : this.#sourceById.get(origin.id);
    if (origin === null || source === undefined || source.to !== log.key) return undefined;

    const send = { index: source.index, callNs: source.callNs, isRefused: source.isRefused, seen: null };
    source.outputs.push({ key: log.key, value, origin, send });
    return log.sends.set(value, send);
  }

  /** The known outputs of the transaction with this index, in the order of their inputs. */
  of(index: number): readonly Output[] {
    const outputs = this.#sourceByIndex.get(index)?.outputs ?? [];
    return outputs.toSorted((one, other) => one.origin.offset - other.origin.offset);
  }
}
