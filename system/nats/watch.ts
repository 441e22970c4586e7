// The workload `watch` on the bucket (extensions/streams/watch/watching.ts). A directory is a prefix of subjects, and a revision
// is a sequence number of the stream. Each watcher is a JetStream consumer, as in the library's own `watch`. Unlike the
// library, this file never resumes a watcher after a break, so any gap in its events is the server's doing.
import { AckPolicy, DeliverPolicy, type JetStreamClient } from "@nats-io/jetstream";
import { createInbox, headers, nanos, type Msg, type NatsConnection } from "@nats-io/transport-node";
import type { JsonValue } from "../../cluster/index.js";
import { tokenOf } from "./stream.js";
import { eventOf, type EventSink, type Directories } from "../../extensions/streams/index.js";

const heartbeatMs = 1_000;
/**
 * A watcher ends if neither an event nor a heartbeat arrives for this long. Its consumer lives on one server, and NATS
 * does not report the loss of that server.
 */
const silenceMs = 3 * heartbeatMs;
const operationHeader = "KV-Operation";

export function bucketDirectories(connection: NatsConnection, client: JetStreamClient, bucket: string): Directories {
  const prefixOf = (key: JsonValue): string => `$KV.${bucket}.${tokenOf(key)}.`;
  return {
    // This publishes the messages itself, because the library's `delete` does not return the revision.
    async change(key, { name, value }) {
      const messageHeaders = headers();
      if (value === undefined) messageHeaders.set(operationHeader, "DEL");
      const body = value === undefined ? "" : JSON.stringify(value);
      return (await client.publish(prefixOf(key) + name, body, { headers: messageHeaders })).seq;
    },
    async watch(key, from, sink) {
      const prefix = prefixOf(key);
      const inbox = createInbox();
      const receive = receiver(prefix, from, sink);
      const silence = setTimeout(
        () => sink.end(new Error("the NATS consumer of this watcher has stopped sending")),
        silenceMs,
      ).unref();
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

/**
 * Returns the function that turns a consumer's messages into events. NATS may lose a message on its way, and promises
 * only that the consumer's own numbering shows the gap. The watcher then ends, so that the gap is no violation.
 */
export function receiver(prefix: string, from: number, sink: Pick<EventSink, "event" | "end">) {
  /** How many messages of the consumer have arrived, not counting heartbeats. */
  let received = 0;
  /** Whether an event at or after the revision `from` has arrived. */
  let hasBegun = false;
  return (message: Pick<Msg, "headers" | "reply" | "subject" | "string">): void => {
    const endWithLoss = (): void => sink.end(new Error("a message of the consumer was lost or repeated"));
    // A message with a status code is a heartbeat. It carries the number of the last message that was sent.
    if ((message.headers?.code ?? 0) !== 0) {
      if (message.headers?.get("Nats-Last-Consumer") !== String(received)) endWithLoss();
      return;
    }

    // The reply subject is $JS.ACK.[domain.account.]stream.consumer.deliveries.revision.number.time.pending
    // Here `number` counts the messages of this consumer from 1. The domain and the account are optional.
    const tokens = (message.reply ?? "").split(".");
    const hasDomain = tokens.length !== 9;
    const [revision = NaN, number] = tokens.slice(hasDomain ? 7 : 5).map(Number);
    received += 1;
    if (number !== received) return endWithLoss();

    // If `from` lies beyond the last message of the consumer's replica, an older server by design begins at the end of
    // that replica, and so before `from`. Such early events are skipped.
    hasBegun ||= revision >= from;
    const isDelete = message.headers?.get(operationHeader) === "DEL";
    if (hasBegun) sink.event(eventOf(revision, message.subject, prefix, isDelete ? null : message.string()));
  };
}
