// The tasks that add scratch messages to a stream, and remove them in each way that NATS has.
import { randomUUID } from "node:crypto";
import { headersOf, managerOf, publish, publishMany, type StreamTask } from "./site.js";

/**
 * Makes all replicas take a snapshot and drop their Raft logs. NATS does that only after 8 MB or two minutes, or when
 * it refuses a conditional write that has entered the log. This write expects that the stream ends at its first
 * message, which is long past. Newer servers refuse the write before the log, so it has no effect there.
 */
export const forceSnapshot: StreamTask = (site) => publish(site, "refused", { "Nats-Expected-Last-Sequence": "1" });

const purge: StreamTask = async (site) => {
  await Promise.all([publish(site, "purged.a"), publishMany(site, "purged.b", 3), publish(site, "kept")]);
  const { streams } = await managerOf(site);
  await streams.purge(site.stream, { filter: `${site.scratchPrefix}.purged.*`, keep: site.random.integer(0, 1) });
};

/** Deletes the oldest, a middle or the newest of three messages, and writes to their subject again. */
const deleteMessage: StreamTask = async (site) => {
  const sequences = await publishMany(site, "deleted", 3);
  const { streams } = await managerOf(site);
  const overwritesBytes = site.random.chance(0.5);
  await streams.deleteMessage(site.stream, site.random.pick(sequences), overwritesBytes);
  await publish(site, "deleted");
};

/** A rollup replaces all earlier messages of its subject. The `purge` of a bucket's key works in this way. */
const rollUp: StreamTask = async (site) => {
  await publish(site, "rolled-up");
  await publish(site, "rolled-up", { "Nats-Rollup": "sub" });
};

/** Servers before 2.11 ignore this header. */
const expire: StreamTask = (site) => publish(site, "expiring", { "Nats-TTL": "2s" });

/**
 * Publishes messages that must be stored together or not at all. Servers before 2.12 store them one by one.
 * Source: https://github.com/nats-io/nats-architecture-and-design/blob/main/adr/ADR-50.md
 */
const publishBatch: StreamTask = (site) => {
  const id = randomUUID();
  const count = site.random.integer(2, 5);
  const fieldsAt = (position: number) => ({ "Nats-Batch-Id": id, "Nats-Batch-Sequence": String(position) });

  for (let position = 1; position < count; position += 1)
    site.connection.publish(`${site.scratchPrefix}.batch`, "", { headers: headersOf(fieldsAt(position)) });
  return publish(site, "batch", { ...fieldsAt(count), "Nats-Batch-Commit": "1" });
};

export const messageTasks: readonly StreamTask[] = [purge, expire, deleteMessage, publishBatch, rollUp];
