// The producer of the npm package kafkajs, for `--set producer=kafkajs`. All clients of a broker share one producer, as
// the requests of an application do. Each client holds a lease on the producer, which is closed with the last lease.
import { connect, type Socket } from "node:net";
import kafkajs from "kafkajs";
import { NotSent, textOf, type Address } from "../../cluster/index.js";
import { topic, type Send } from "./partition.js";

export interface ProducerLease {
  /** Resolves with the record's offset. */
  send(send: Send): Promise<number>;
  /** Call this once. The producer is closed with its last lease. */
  release(): void;
}

interface SharedProducer extends Pick<ProducerLease, "send"> {
  /** How many clients hold a lease. */
  leases: number;
  close(): void;
}

const producers = new Map<string, SharedProducer>();

export function leaseProducer(address: Address, idempotent: boolean): ProducerLease {
  const name = `${textOf(address)} ${idempotent}`;
  const shared = producers.get(name) ?? openProducer(address, idempotent);
  producers.set(name, shared);
  shared.leases += 1;
  return {
    send: shared.send,
    release() {
      // A lease mostly ends because of an error, after which the producer may be stuck. So new clients get a new one.
      if (producers.get(name) === shared) producers.delete(name);
      shared.leases -= 1;
      if (shared.leases === 0) shared.close();
    },
  };
}

function openProducer(address: Address, idempotent: boolean): SharedProducer {
  const sockets = new Set<Socket>();
  /** Null while the producer is open. Afterwards, the error with which its requests and new connections fail. */
  let closed: Error | null = null;
  const kafka = new kafkajs.Kafka({
    brokers: [textOf(address)],
    logLevel: kafkajs.logLevel.NOTHING,
    // Retries are switched off, except for an idempotent producer, which requires them.
    ...(idempotent ? {} : { retry: { retries: 0 } }),
    // The history names one node for each operation. So every connection goes to this broker, whichever broker the
    // library wants to reach.
    socketFactory({ onConnect }) {
      if (closed !== null) throw closed;
      const socket = connect({ ...address, noDelay: true }, onConnect);
      sockets.add(socket.once("close", () => sockets.delete(socket)));
      return socket;
    },
  });
  // The topic has only the partition 0.
  const producer = kafka.producer({ idempotent, createPartitioner: () => () => 0 });
  let connected: Promise<void> | null = null;

  async function send(record: Send): Promise<number> {
    connected ??= producer.connect();
    await connected.catch((error: unknown) => Promise.reject(new NotSent(error)));

    const [answer] = await producer.send({ topic, ...record });
    if (answer?.baseOffset === undefined)
      throw new Error("kafkajs acknowledged the record, but returned no offset for it");
    return Number(answer.baseOffset);
  }

  // This does not call the library's `disconnect`, which would wait for open requests. Destroying the sockets with an
  // error ends those requests and their timers at once.
  function close(): void {
    closed = new Error("the producer was closed");
    for (const socket of sockets) socket.destroy(closed);
  }

  return { leases: 0, send, close };
}
