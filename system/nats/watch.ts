// Watches of the bucket. A directory is a prefix of subjects, and a revision is a sequence number of the stream.
// Each watcher is a consumer like that of the library's `watch`. It never resumes, so a gap is the server's.
import { AckPolicy, DeliverPolicy, type JetStreamClient } from "@nats-io/jetstream";
import { createInbox, headers, nanos, type Msg, type NatsConnection } from "@nats-io/transport-node";
import { eventOf, type Directories, type EventSink, type JsonValue } from "../../cluster/index.js";
import { tokenOf } from "./stream.js";

const heartbeatMs = 1_000;
/** A consumer lives on one server, and NATS does not report its end. */
const silenceMs = 3 * heartbeatMs;
const operationHeader = "KV-Operation";

export function bucketDirectories(connection: NatsConnection, client: JetStreamClient, bucket: string): Directories {
  const prefixOf = (key: JsonValue): string => `$KV.${bucket}.${tokenOf(key)}.`;
  return {
    // The library's `delete` sends the same message, but drops its revision.
    async change(key, { name, value }) {
      const marks = headers();
      if (value === undefined) marks.set(operationHeader, "DEL");
      const body = value === undefined ? "" : JSON.stringify(value);
      return (await client.publish(prefixOf(key) + name, body, { headers: marks })).seq;
    },
    async watch(key, from, sink) {
      const prefix = prefixOf(key);
      const inbox = createInbox();
      const receive = receiver(prefix, from, sink);
      const silence = setTimeout(() => sink.end(new Error("the consumer is silent")), silenceMs).unref();
      const subscription = connection.subscribe(inbox, {
        callback(error, message) {
          silence.refresh();
          if (error === null) receive(message);
          else sink.end(error);
        },
      });
      sink.closed.addEventListener("abort", () => {
        clearTimeout(silence);
        subscription.unsubscribe();
      });
      const { consumers } = await client.jetstreamManager(false);
      await consumers.add(`KV_${bucket}`, {
        deliver_subject: inbox,
        filter_subject: `${prefix}>`,
        deliver_policy: DeliverPolicy.StartSequence,
        opt_start_seq: from,
        ack_policy: AckPolicy.None,
        num_replicas: 1,
        mem_storage: true,
        idle_heartbeat: nanos(heartbeatMs),
        inactive_threshold: nanos(silenceMs),
      });
    },
  };
}

/** NATS may lose a message on its way, and promises only that the consumer's own numbers show this. */
export function receiver(prefix: string, from: number, sink: Pick<EventSink, "event" | "end">) {
  let received = 0;
  let hasBegun = false;
  return (message: Pick<Msg, "headers" | "reply" | "subject" | "string">): void => {
    const lose = (): void => sink.end(new Error("a message of the consumer was lost or repeated"));
    if ((message.headers?.code ?? 0) !== 0)
      return message.headers?.get("Nats-Last-Consumer") === String(received) ? undefined : lose();
    // $JS.ACK.[domain.account.]stream.consumer.deliveries.revision.number.time.pending
    const tokens = (message.reply ?? "").split(".");
    const [revision = NaN, number] = tokens.slice(tokens.length === 9 ? 5 : 7).map(Number);
    if (number !== (received += 1)) return lose();
    // By design, older servers move a future start back to the end of their replica.
    hasBegun ||= revision >= from;
    const isDelete = message.headers?.get(operationHeader) === "DEL";
    if (hasBegun) sink.event(eventOf(revision, message.subject, prefix, isDelete ? null : message.string()));
  };
}
