// What the clients of NATS do beside the workload, in a run with thresholds (../common/housekeeping.ts).
//
// They force snapshots, for which NATS has no setting. And they purge, delete, expire and consume messages in the very
// streams that hold the workload's data. The subjects of these scratch messages lie outside of the bucket.
import { AckPolicy, DeliverPolicy, type JetStreamClient } from "@nats-io/jetstream";
import { headers, nanos, type NatsConnection } from "@nats-io/transport-node";
import type { Thresholds } from "../../cluster/index.js";
import { Housekeeping, housekeepingThreshold, type Task } from "../common/housekeeping.js";
import { bucketNameOf, streamNameOf } from "./groups.js";

/** The threshold that counts the operations in the first group between two snapshots of its stream. */
export const snapshotThreshold = "snapshot-every";

/**
 * Whether tasks remove messages from the stream of this group. A removal has no sequence number, so two correct
 * replicas with the same last message may then hold different numbers of messages. Half of the groups are spared, so
 * that their digests can compare these numbers (digest.ts).
 */
export const hasRemovals = (group: number): boolean => group % 2 === 1;

export const scratchPrefixOf = (group: number): string => `scratch.${bucketNameOf(group)}`;

/** The stream of a group, as one client reaches it. */
export interface StreamSite {
  readonly group: number;
  readonly connection: NatsConnection;
  readonly client: JetStreamClient;
}

/** Publishes a scratch message with these headers, and returns its sequence number. */
async function publish({ group, client }: StreamSite, name: string, fields: Readonly<Record<string, string>> = {}) {
  const messageHeaders = headers();
  for (const [field, value] of Object.entries(fields)) messageHeaders.set(field, value);
  return (await client.publish(`${scratchPrefixOf(group)}.${name}`, name, { headers: messageHeaders })).seq;
}

/**
 * Makes all replicas take a snapshot and drop their Raft logs. NATS does that only after 8 MB or two minutes, or when
 * it refuses a conditional write that has entered the log. This write expects that the stream ends at its first
 * message, which is long past. Newer servers refuse the write before the log, so it has no effect there.
 */
const forceSnapshot: Task<StreamSite> = (site) => publish(site, "refused", { "Nats-Expected-Last-Sequence": "1" });

const purge: Task<StreamSite> = async (site, serial) => {
  await Promise.all([publish(site, "purged.a"), publish(site, "purged.b"), publish(site, "purged.b")]);
  const { streams } = await site.client.jetstreamManager(false);
  await streams.purge(streamNameOf(site.group), {
    filter: `${scratchPrefixOf(site.group)}.purged.*`,
    keep: serial % 2,
  });
};

const deleteMessage: Task<StreamSite> = async (site, serial) => {
  const sequence = await publish(site, "deleted");
  const { streams } = await site.client.jetstreamManager(false);
  const overwritesBytes = serial % 2 === 0;
  await streams.deleteMessage(streamNameOf(site.group), sequence, overwritesBytes);
};

/** A rollup replaces all earlier messages of its subject. The `purge` of a bucket's key works in this way. */
const rollUp: Task<StreamSite> = async (site) => {
  await publish(site, "rolled-up");
  await publish(site, "rolled-up", { "Nats-Rollup": "sub" });
};

/** Servers before 2.11 ignore this header. */
const expire: Task<StreamSite> = (site) => publish(site, "expiring", { "Nats-TTL": "2s" });

const consumerName = "replicated";
const pullWithinMs = 1_000;

/** Reads some messages through a durable consumer, which is a Raft group of its own, and acknowledges most of them. */
const consume: Task<StreamSite> = async ({ group, client }) => {
  const name = streamNameOf(group);
  const { consumers } = await client.jetstreamManager(false);
  // Adding a consumer that exists with the same options changes nothing.
  const info = await consumers.add(name, {
    durable_name: consumerName,
    deliver_policy: DeliverPolicy.All,
    ack_policy: AckPolicy.Explicit,
    ack_wait: nanos(pullWithinMs),
  });

  const messages = await client.consumers.getConsumerFromInfo(info).fetch({ max_messages: 32, expires: pullWithinMs });
  for await (const message of messages) {
    const shallBeRedelivered = message.seq % 8 === 0 && !message.redelivered;
    if (!shallBeRedelivered) message.ack();
  }
};

const deposeConsumerLeader: Task<StreamSite> = ({ group, connection }) =>
  connection.request(`$JS.API.CONSUMER.LEADER.STEPDOWN.${streamNameOf(group)}.${consumerName}`);

const tasks = [consume, purge, expire, deleteMessage, consume, rollUp, deposeConsumerLeader];

/** Returns the function that all clients call after each successful operation on a stream. */
export function createHousekeeper(): (site: StreamSite, thresholds: Thresholds) => void {
  const byGroup = new Map<number, Readonly<Record<"snapshots" | "removals", Housekeeping<StreamSite>>>>();

  return (site, { [snapshotThreshold]: snapshotEvery, [housekeepingThreshold]: taskEvery }) => {
    const { group } = site;
    const ofGroup = byGroup.get(group) ?? {
      snapshots: new Housekeeping([forceSnapshot]),
      removals: new Housekeeping(tasks),
    };
    byGroup.set(group, ofGroup);

    // Later groups take fewer snapshots. A server that returns then catches up with some groups from a snapshot, and
    // with others from their logs.
    if (snapshotEvery !== undefined) ofGroup.snapshots.countOperation(site, snapshotEvery * (group + 1));
    if (hasRemovals(group)) ofGroup.removals.countOperation(site, taskEvery);
  };
}
