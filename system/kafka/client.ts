// A client of one broker, for the workload `log`: `send` appends a record, and `poll` reads records from an offset on.
import { libraryClient, NotSent, type Address, type Client, type Connection } from "../../cluster/index.js";
import { errors } from "./errors.js";
import type { KafkaSettings } from "./index.js";
import { leaseProducer, type ProducerLease } from "./kafkajs-producer.js";
import { endOffset, produce, recordsOf, type Send } from "./partition.js";
import { openBroker } from "./wire.js";

export const kafkaClient = (address: Address, settings: KafkaSettings): Client =>
  libraryClient({ errors, reads: ["poll"], open: (signal) => open(address, settings, signal) });

async function open(address: Address, { acks, producer }: KafkaSettings, opening: AbortSignal): Promise<Connection> {
  const { socket, query } = await openBroker(address, opening);
  /**
   * This client's hold on a producer of kafkajs, which the clients of a broker share. It is taken at the first send.
   */
  let lease: ProducerLease | null = null;
  let isKnownLeader = false;

  /**
   * Asks for the offset at which the log ends. Only the leader answers, so this also shows whether this broker leads.
   */
  async function askForEndOffset(): Promise<number> {
    isKnownLeader = false;
    const end = await endOffset(query).catch((error: unknown) => Promise.reject(new NotSent(error)));
    isKnownLeader = true;
    return end;
  }

  return {
    async perform({ function: name, key, input, timeoutMs }, signal) {
      if (name === "poll") return recordsOf(query, JSON.stringify(key), input as number, await askForEndOffset());
      if (name !== "send") throw new Error(`Kafka's client has no function ${name}`);

      // A follower refuses a send with the same error as a deposed leader that has already appended the record, so that
      // error must count as `info`. The client therefore first checks with a read that this broker leads. At a follower
      // the read fails, nothing is sent, and the operation is a definite `fail`.
      if (!isKnownLeader) await askForEndOffset();
      signal.throwIfAborted();
      const send: Send = {
        // Kafka's protocol writes "all" as -1.
        acks: acks === "all" ? -1 : 1,
        timeout: Math.ceil(timeoutMs / 2),
        messages: [{ key: JSON.stringify(key), value: JSON.stringify(input) }],
      };
      // The producer "lean" is Minos' own, which sends a single request on this connection.
      if (producer === "lean") return produce(query, send);
      lease ??= leaseProducer(address, producer === "kafkajs-idempotent");
      return lease.send(send);
    },
    isOpen: () => socket.writable,
    close() {
      socket.destroy();
      lease?.release();
    },
  };
}
