// A client of one node, for the workload `queue`. An enqueue is `ok` once the node has confirmed the message (a
// publisher confirm). A dequeue first gets a message, and then sends RabbitMQ an `ack`, which removes it from the
// queue.
import { randomUUID } from "node:crypto";
import { connect, type ConfirmChannel } from "amqplib";
import {
  libraryClient,
  NotSent,
  storedValue,
  password,
  type Address,
  type Client,
  type ClientInvocation,
  type Connection,
  type JsonValue,
} from "../../cluster/index.js";
import { errors } from "./errors.js";

/** The name of the only queue, which is also the first key of a workload. */
export const queueName = "k0";

export function rabbitMqClient(address: Address): Client {
  // A dequeue is listed as a read, so that any error during a dequeue gives the outcome `fail`. That is right because a
  // dequeue with an error has sent no `ack`, so RabbitMQ must put its message back into the queue.
  return libraryClient({ open: (signal) => open(address, signal), errors, reads: ["dequeue", "is-empty"] });
}

export async function declareQueue(address: Address, replicas: number, signal: AbortSignal): Promise<void> {
  const connection = await open(address, signal);
  const { version } = connection.channel.connection.serverProperties;
  const settings = { "x-queue-type": "quorum", "x-quorum-initial-group-size": replicas, ...noDeliveryLimit(version) };
  await connection.channel
    .assertQueue(queueName, { durable: true, arguments: settings })
    .finally(() => connection.close());
}

/**
 * Since 4.0, a quorum queue drops a message after 20 deliveries without an `ack`, which a run would call a loss. Earlier
 * releases have no such limit, and refuse the value that turns it off.
 * See https://www.rabbitmq.com/docs/quorum-queues#poison-message-handling.
 */
const noDeliveryLimit = (version: string) => (Number.parseInt(version, 10) >= 4 ? { "x-delivery-limit": -1 } : {});

export const loginAt = ({ host, port }: Address) => ({ hostname: host, port, username: "guest", password });

async function open(address: Address, signal: AbortSignal): Promise<QueueConnection> {
  // The library's own `close` waits for the node. Aborting this controller destroys the socket at once.
  const socket = new AbortController();
  const close = (): void => socket.abort();
  signal.addEventListener("abort", close);
  try {
    const options = { noDelay: true, signal: socket.signal };
    const connection = await connect(loginAt(address), options);
    connection.on("error", close);
    const channel = await connection.createConfirmChannel();
    channel.on("error", close).on("close", close);
    return new QueueConnection(channel, socket);
  } catch (error) {
    close();
    throw error;
  } finally {
    signal.removeEventListener("abort", close);
  }
}

class QueueConnection implements Connection {
  /** Whether the node has sent the last published message back, because no queue took it. */
  #wasReturned = false;

  constructor(
    readonly channel: ConfirmChannel,
    private readonly socket: AbortController,
  ) {
    channel.on("return", () => {
      this.#wasReturned = true;
    });
  }

  async perform({ function: name, key, input }: ClientInvocation, signal: AbortSignal): Promise<JsonValue> {
    if (key !== queueName)
      throw new NotSent(new Error(`RabbitMQ's client has only the queue ${queueName}: use --keys 1`));
    if (name === "enqueue") return this.#publish(input);
    if (name === "dequeue") return this.#dequeue(signal);
    if (name === "is-empty") return this.#isEmpty();
    throw new NotSent(new Error(`RabbitMQ's client has no function ${name}`));
  }

  isOpen(): boolean {
    return !this.socket.signal.aborted;
  }

  close(): void {
    this.socket.abort();
  }

  #publish(message: JsonValue, messageId = randomUUID()): Promise<null> {
    this.#wasReturned = false;
    // A node also confirms a message that has reached no queue. With `mandatory`, it first sends such a message back.
    const options = { persistent: true, mandatory: true, messageId };
    return new Promise((resolve, reject) => {
      this.channel.sendToQueue(queueName, Buffer.from(JSON.stringify(message)), options, (error: Error | null) => {
        if (error !== null) reject(error);
        else if (this.#wasReturned) reject(new Error("message returned"));
        else resolve(null);
      });
    });
  }

  async #dequeue(signal: AbortSignal): Promise<JsonValue> {
    const message = await this.channel.get(queueName, { noAck: false });
    if (message === false) return null;
    const value = storedValue(message.content.toString());
    // After the time limit, the history will not show this message. So it gets no `ack`, and returns to the queue.
    signal.throwIfAborted();
    this.channel.ack(message);
    return value;
  }

  /**
   * Whether the queue is certainly empty. RabbitMQ counts the ready messages of a queue, and its consumers. A client
   * counts as a consumer while it holds a message for which it has sent no `ack`, so that count shows held messages.
   * But two zeros prove nothing: a node also reports them if the queue does not answer, or if it has asked a stale
   * replica.
   *
   * So the client sends a probe message through the queue, and requires the counts to follow it: first one ready
   * message, and then one held. If the probe is left behind, a dequeue may get it. That does no harm, because its value
   * is null, which is also a dequeue's output for an empty queue.
   */
  async #isEmpty(): Promise<boolean> {
    if (!(await this.#hasCounts({ ready: 0, held: 0 }))) return false;

    const probe = randomUUID();
    await this.#publish(null, probe);
    if (!(await this.#hasCounts({ ready: 1, held: 0 }))) return false;

    const message = await this.channel.get(queueName, { noAck: false });
    if (message === false) return false;
    if (message.properties.messageId !== probe) {
      this.channel.nack(message);
      return false;
    }
    const isAlone = await this.#hasCounts({ ready: 0, held: 1 });
    this.channel.ack(message);
    return isAlone;
  }

  async #hasCounts({ ready, held }: { readonly ready: number; readonly held: number }): Promise<boolean> {
    const { messageCount, consumerCount } = await this.channel.checkQueue(queueName);
    return messageCount === ready && consumerCount === held;
  }
}
