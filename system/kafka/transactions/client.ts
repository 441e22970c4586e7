// The client for the workload `log-transactions`. It is an application that consumes, produces and commits its offsets
// in one transaction, and follows the rules of docs/models.md#transactions-on-logs.
//
// Only a commit makes a transaction take effect. So the outcome is `fail` after any error that comes before the client
// has asked for the commit, even after a time-out. From then on, every error gives `info`: an earlier attempt of the
// request may have succeeded, and even "fenced" says only that another producer has come since.
import {
  errorText,
  timedOut,
  type Address,
  type Client,
  type ClientAnswer,
  type ClientHooks,
  type ClientInvocation,
  type JsonValue,
} from "../../../cluster/index.js";
import { withLimit } from "../../../common/index.js";
import { transactFunction, type TransactInput } from "../../../history/index.js";
import { openBroker } from "../wire.js";
import { consume } from "./consumer.js";
import { Producer } from "./producer.js";
import { offsetCommit, offsetFetch, type Protocol } from "./requests.js";
import { Router, type Limits } from "./router.js";
import {
  committedOffsetFunction,
  outputValueOf,
  type IsolatedPoll,
  type TransactOutput,
} from "../../../extensions/streams/index.js";

/** With the default number of keys, each log has a partition of its own. */
export const partitionCount = 8;

/** Logs with consecutive names, such as `k0` and `k1`, get consecutive partitions, and `k0` gets the first. */
const partitionOf = (log: string): number => Number(/\d{1,9}$/.exec(log)?.[0] ?? 0) % partitionCount;

/** The history keeps every record that a poll returns. */
const maxPolledRecords = 100;
/** An operation has time for this many attempts that get no answer. */
const attemptsPerOperation = 4;

/** A producer, together with the offset from which its next transaction consumes. */
interface Processor {
  readonly producer: Producer;
  /** Null until a transaction has consumed. */
  position: number | null;
}

/** `brokers` has the addresses of all brokers in the order of their ids. The client asks the one at `first` first. */
export function transactionalClient(first: Address, brokers: readonly Address[], protocol: Protocol): Client {
  async function open(id: number, signal: AbortSignal) {
    const address = brokers[id - 1];
    if (address === undefined) throw new Error(`Kafka named the unknown broker ${id}`);
    return openBroker(address, signal);
  }
  const firstId = Math.max(0, brokers.indexOf(first)) + 1;
  return new TransactionalClient(new Router({ count: brokers.length, open }, firstId), protocol);
}

export class TransactionalClient implements Client {
  /** The processor of each input log, until one of its transactions has an error. */
  readonly #processors = new Map<string, Processor>();
  readonly #closed = new AbortController();
  /** Whether the operation that is under way has asked for a commit. */
  #hasAskedToCommit = false;

  constructor(
    private readonly router: Router,
    private readonly protocol: Protocol,
  ) {}

  async invoke(invocation: ClientInvocation, hooks: ClientHooks): Promise<ClientAnswer> {
    const { timeoutMs } = invocation;
    const requestTimeoutMs = Math.ceil(timeoutMs / attemptsPerOperation);
    this.#hasAskedToCommit = false;

    hooks.called();
    try {
      const perform = (signal: AbortSignal) => this.#perform(invocation, { signal, requestTimeoutMs });
      const output = await withLimit(this.#closed.signal, timeoutMs, perform);
      hooks.returned();
      return { outcome: "ok", output };
    } catch (error) {
      const isTimeout = error instanceof DOMException && error.name === "TimeoutError";
      return { outcome: this.#hasAskedToCommit ? "info" : "fail", error: isTimeout ? timedOut : errorText(error) };
    }
  }

  close(): void {
    this.#closed.abort(new Error("the client was closed"));
    this.router.close();
  }

  async #perform({ function: name, key, input }: ClientInvocation, limits: Limits): Promise<JsonValue> {
    const log = key as string;
    switch (name) {
      case transactFunction:
        return this.#transact(log, input as TransactInput, limits);
      case committedOffsetFunction:
        return this.router.send({ kind: "group", name: log }, offsetFetch(log, partitionOf(log)), limits);
      case "poll": {
        const wanted = { ...(input as IsolatedPoll), log, partition: partitionOf(log), max: maxPolledRecords };
        return consume(this.router, wanted, limits);
      }
      default:
        throw new Error(`Kafka's transactional client has no function ${name}`);
    }
  }

  /** The name of an input log is also its transactional id, and the name of its consumer group. */
  async #transact(log: string, input: TransactInput, limits: Limits): Promise<TransactOutput> {
    const processor = this.#processors.get(log) ?? {
      producer: await Producer.initialize(this.router, this.protocol, log, limits),
      position: null,
    };
    const { producer } = processor;
    // The processor is put back only when its transaction has ended, so that an error discards it.
    this.#processors.delete(log);

    const consumed = await this.#consumeInput(log, processor, input, limits);

    const offsets: number[] = [];
    for (const [to, value] of input.sends) offsets.push(...(await sendTo(producer, to, [value], limits)));

    const [lastConsumed] = consumed.at(-1) ?? [];
    if (input.consume !== null && lastConsumed !== undefined) {
      const outputs = consumed.map(([offset, value]) => outputValueOf(input.id, offset, value));
      offsets.push(...(await sendTo(producer, input.consume.to, outputs, limits)));
      await producer.sendOffset({ group: log, partition: partitionOf(log), offset: lastConsumed + 1 }, limits);
    }

    this.#hasAskedToCommit = input.end === "commit";
    await producer.end(input.end, limits);

    if (input.end === "commit" && lastConsumed !== undefined) processor.position = lastConsumed + 1;
    this.#processors.set(log, processor);
    return { consumed, offsets };
  }

  async #consumeInput(log: string, processor: Processor, input: TransactInput, limits: Limits) {
    if (input.consume === null) return [];

    // The offset is read only after the producer has fenced its predecessors, which could otherwise still move it.
    processor.position ??= (await this.#currentOffset(log, limits)) ?? 0;
    const { isolation } = input;
    const wanted = { log, partition: partitionOf(log), from: processor.position, isolation, max: input.consume.max };
    return consume(this.router, wanted, limits);
  }

  /**
   * Reads the committed offset from a coordinator that has just shown that it is still in charge. A deposed coordinator
   * that is cut off from the others keeps answering with its old offset, and the records after that one would be
   * processed twice. Only a write needs the other replicas. A consumer that subscribes makes such a write when it joins
   * its group. This one commits an offset for a partition that its group never reads.
   */
  #currentOffset(log: string, limits: Limits): Promise<number | null> {
    const partition = partitionOf(log);
    const write = offsetCommit({ group: log, partition: (partition + 1) % partitionCount, offset: 0 });
    return this.router.send({ kind: "group", name: log }, offsetFetch(log, partition), limits, write);
  }
}

/** Sends values to a log in one batch, and returns their offsets. */
async function sendTo(producer: Producer, log: string, values: readonly string[], limits: Limits): Promise<number[]> {
  const records = values.map((value) => ({ key: log, value: JSON.stringify(value) }));
  const firstOffset = await producer.send(partitionOf(log), records, limits);
  return values.map((_, index) => firstOffset + index);
}
