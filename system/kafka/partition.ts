// The requests that Minos sends to Kafka outside of transactions. A run has one topic. For the workload `log`, it has one
// partition, so that the cluster has one leader. All logs share that partition, and the key of a record says to which
// log it belongs. A run with transactions has several partitions, and the leader of the first counts as its leader.
import type { BrokerMetadata, PartitionMetadata } from "kafkajs";
import { storedValue, type Digest, type JsonValue } from "../../cluster/index.js";
import { Encoder, exchangeOf, withChecksums, type Query } from "./wire.js";

export const topic = "minos";

/** A send, in the terms of kafkajs. `timeout` is how many ms the leader waits for its followers. */
export interface Send {
  readonly acks: number;
  readonly timeout: number;
  readonly messages: [{ readonly key: string; readonly value: string }];
}

/** A record in the answer to a fetch. */
interface Fetched {
  readonly offset: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Requests and answers have a list of topics, each with a list of partitions. Here both lists have one element. */
type Listed<Fields> = readonly [{ readonly partitions: readonly [Fields] }];
const forThePartition = (fields: object) => [{ topic, partitions: [{ partition: 0, ...fields }] }];

/** The limit of one fetch, which is about 200 records. */
export const fetchBytes = 16_384;

/** Resolves with the record's offset. */
export async function produce(query: Query, { messages, ...rest }: Send): Promise<number> {
  const request = exchangeOf("Produce", { ...rest, topicData: forThePartition({ messages }) });
  const { topics } = (await query(request)) as { topics: Listed<{ baseOffset: string }> };
  return Number(topics[0].partitions[0].baseOffset);
}

/**
 * The offset after the last committed record. A follower refuses this request. So does a new leader, until it knows
 * what its predecessor has committed (KIP-207).
 */
export async function endOffset(query: Query): Promise<number> {
  // ListOffsets looks an offset up by time, and this special time asks for the end of the log.
  const latest = -1;
  const request = exchangeOf("ListOffsets", { topics: forThePartition({ timestamp: latest }) });
  const { responses } = (await query(request)) as { responses: Listed<{ offset: string }> };
  return Number(responses[0].partitions[0].offset);
}

/**
 * Returns the next records of the workload's log `key`, as pairs of offset and value. The result is empty only if that
 * log has no record from the offset `from` up to `end`.
 */
export async function recordsOf(query: Query, key: string, from: number, end: number): Promise<JsonValue> {
  for (let offset = from; offset < end;) {
    const topics = forThePartition({ fetchOffset: String(offset), maxBytes: fetchBytes });
    const request = withChecksums(exchangeOf("Fetch", { topics, maxWaitTime: 0, minBytes: 0, maxBytes: fetchBytes }));
    const { responses } = (await query(request)) as { responses: Listed<{ messages: readonly Fetched[] }> };
    const [{ messages }] = responses[0].partitions;

    const ofThisLog = messages.filter((record) => String(record.key) === key);
    if (ofThisLog.length > 0) return ofThisLog.map(({ offset, value }) => [Number(offset), storedValue(String(value))]);

    const last = Number(messages.at(-1)?.offset ?? -1);
    if (last < offset)
      throw new Error("Kafka returned no record, although the requested offset lies before the end of the log");
    offset = last + 1;
  }
  return [];
}

/**
 * Reads all records that this broker knows to be committed, so that the replicas can be compared. It uses version 11 of
 * Fetch, the first that a follower serves.
 */
export async function digestOf(query: Query, partitionCount: number): Promise<Digest> {
  const data: Record<string, string> = {};
  const ends: number[] = [];
  for (let partition = 0; partition < partitionCount; partition += 1) {
    const records = await committedRecordsOf(query, partition);
    const place = partitionCount === 1 ? "offset" : `partition ${partition}, offset`;
    for (const { offset, key, value } of records) data[`${place} ${offset}`] = `${String(key)} ${String(value)}`;
    ends.push(Number(records.at(-1)?.offset ?? -1) + 1);
  }
  return { position: partitionCount === 1 ? ends[0] : ends.join(), data };
}

async function committedRecordsOf(query: Query, partition: number): Promise<readonly Fetched[]> {
  const batches: (readonly Fetched[])[] = [];
  const maxBytes: number = 64 * fetchBytes;
  const readUncommitted = 0;
  for (let position = 0; ;) {
    const topics = forThePartition({ partition, fetchOffset: String(position), maxBytes });
    const request = exchangeOf(
      "Fetch",
      { topics, maxWaitTime: 0, minBytes: 0, maxBytes, isolationLevel: readUncommitted },
      11,
    );
    const { responses } = (await query(request)) as { responses: Listed<{ messages: readonly Fetched[] }> };
    const [{ messages }] = responses[0].partitions;

    batches.push(messages);
    const next = Number(messages.at(-1)?.offset ?? -1) + 1;
    if (next <= position) return batches.flat();
    position = next;
  }
}

/** The leader and the replicas of each partition, as this broker knows them. Empty before the topic exists. */
export async function partitionsOf(query: Query): Promise<readonly PartitionMetadata[]> {
  const { request, response } = exchangeOf("Metadata", { topics: [topic], allowAutoTopicCreation: false });
  // The response's `parse` is left out, because it would throw while there is no leader.
  const answer = (await query({ request, response: { decode: (body) => response.decode(body) } })) as BrokerMetadata;
  const partitions = answer.topicMetadata[0]?.partitionMetadata ?? [];
  return partitions.toSorted((one, other) => one.partitionId - other.partitionId);
}

export const createTopic = (query: Query, numPartitions: number, replicationFactor: number): Promise<unknown> =>
  query(exchangeOf("CreateTopics", { topics: [{ topic, numPartitions, replicationFactor }] }));

/** Puts the replicas of the first partition into this order, and asks the controller to elect the first. */
export async function electFirst(query: Query, replicas: readonly number[]): Promise<void> {
  const topics = [{ topic, partitionAssignment: [{ partition: 0, replicas }] }];
  await query(exchangeOf("AlterPartitionReassignments", { topics }));

  // kafkajs has no codec for the request ElectLeaders, so it is encoded here.
  const electLeadersApiKey = 43;
  const allTopics = -1;
  const timeoutMs = 5_000;
  const encode = async () => new Encoder().writeInt32(allTopics).writeInt32(timeoutMs);
  await query({
    request: { apiKey: electLeadersApiKey, apiVersion: 0, encode },
    response: { decode: async () => null },
  });
}
