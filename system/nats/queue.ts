// The workload `queue` on NATS. Each queue is a subject with a durable consumer. A hash of its key puts it into one of
// two streams, which both delete a message once it is acknowledged: one is a work queue, and one retains by interest.
//
// Each replica of the second stream discards a message unless it knows a consumer for it. So such a queue gets its first
// message only when all replicas of its consumer have been seen to run.
import { crc32 } from "node:zlib";
import { AckPolicy, JetStreamApiCodes, RetentionPolicy, type ConsumerInfo } from "@nats-io/jetstream";
import { createInbox, nanos, type NatsConnection } from "@nats-io/transport-node";
import { NotSent, storedValue } from "../../cluster/index.js";
import { handOver, type FunctionTable } from "../common/lifecycle.js";
import { streamNameOf } from "./groups.js";
import { unlessRefused, type KeySite } from "./lifecycle.js";

const redeliverAfterMs = 2_000;
/** The statuses with which a consumer says that it has no message now. */
const noMessageCodes = [404, 408];
const noRespondersCode = 503;

const retentionOf = ({ token }: KeySite): RetentionPolicy =>
  crc32(token) % 2 === 0 ? RetentionPolicy.Workqueue : RetentionPolicy.Interest;
const streamOf = (site: KeySite): string => `queues-${retentionOf(site)}`;
const subjectOf = (site: KeySite): string => `${streamOf(site)}.${site.token}`;

/** Describes the queue's consumer, and first creates it if it is missing. */
async function consumerOf(site: KeySite): Promise<ConsumerInfo> {
  const { streams, consumers } = site.manager;
  const name = streamOf(site);
  const { StreamNotFound, ConsumerNotFound } = JetStreamApiCodes;
  const existing = await unlessRefused(consumers.info(name, site.token), StreamNotFound, ConsumerNotFound);
  if (existing !== null) return existing;

  // Adding a stream or a consumer that exists with the same options changes nothing.
  const { config } = await streams.info(streamNameOf(0));
  await streams.add({ name, subjects: [`${name}.*`], retention: retentionOf(site), num_replicas: config.num_replicas });
  return consumers.add(name, {
    durable_name: site.token,
    filter_subject: subjectOf(site),
    ack_policy: AckPolicy.Explicit,
    ack_wait: nanos(redeliverAfterMs),
  });
}

/** For each connection, the tokens of the queues that it has found ready for messages. */
const readyQueues = new WeakMap<NatsConnection, Set<string>>();

async function isReady(site: KeySite): Promise<boolean> {
  const ready = readyQueues.get(site.connection) ?? new Set();
  if (ready.has(site.token)) return true;

  const { cluster, delivered, num_pending: pending } = await consumerOf(site);
  const hasHadMessages = delivered.consumer_seq > 0 || pending > 0;
  // A server also describes a consumer that is only planned, and then says nothing of its replicas.
  const isAlone = site.connection.info?.cluster === undefined;
  const runsEverywhere =
    isAlone || (Boolean(cluster?.leader) && (cluster?.replicas ?? []).every(({ current }) => current));
  if (retentionOf(site) === RetentionPolicy.Interest && !hasHadMessages && !runsEverywhere) return false;

  readyQueues.set(site.connection, ready.add(site.token));
  return true;
}

export const queueFunctions: FunctionTable<KeySite> = {
  async enqueue(site, message) {
    const mayPublish = await isReady(site).catch((error: unknown) => Promise.reject(new NotSent(error)));
    if (!mayPublish) throw new NotSent(new Error("the queue's consumer does not run on all servers yet"));

    await site.client.publish(subjectOf(site), JSON.stringify(message));
    return null;
  },

  async dequeue(site) {
    const { connection, token, signal } = site;
    if (!(await isReady(site))) return null;

    // A message keeps its own subject, so the library's `request` would not take it for the answer.
    const reply = createInbox();
    const answers = connection.subscribe(reply, { max: 1 });
    const pull = JSON.stringify({ batch: 1, no_wait: true });
    connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${streamOf(site)}.${token}`, pull, { reply });

    for await (const answer of answers) {
      const code = answer.headers?.code ?? 0;
      if (code === 0) return handOver(storedValue(answer.string()), signal, () => answer.respond("+ACK"));
      if (noMessageCodes.includes(code)) return null;
      throw new Error(code === noRespondersCode ? "no responders" : `a pull failed: ${answer.headers?.status}`);
    }
    throw new Error("connection closed");
  },

  async "is-empty"(site) {
    const consumer = await consumerOf(site);
    if (consumer.num_pending > 0 || consumer.num_ack_pending > 0) return false;

    // The consumer counts the messages of its own server's replica, which may lag. So the stream's leader must agree.
    const newest = await site.manager.streams.getMessage(streamOf(site), { last_by_subj: subjectOf(site) });
    return newest === null || newest.seq <= consumer.delivered.stream_seq;
  },
};
