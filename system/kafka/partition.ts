// The one partition that holds all logs. The key of a record names its log.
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

interface Fetched {
  readonly offset: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Requests and answers list topics, and the partitions of each. */
type Listed<Fields> = readonly [{ readonly partitions: readonly [Fields] }];
const listed = (fields: object) => [{ topic, partitions: [{ partition: 0, ...fields }] }];

/** About 200 records. */
const fetchBytes = 16_384;

/** Resolves with the record's offset. */
export async function produce(query: Query, { messages, ...rest }: Send): Promise<number> {
  const request = exchangeOf("Produce", { ...rest, topicData: listed({ messages }) });
  const { topics } = (await query(request)) as { topics: Listed<{ baseOffset: string }> };
  return Number(topics[0].partitions[0].baseOffset);
}

/**
 * The offset behind the last committed record. A follower refuses this. So does a new leader, until
 * it knows what its predecessor has committed (KIP-207).
 */
export async function endOffset(query: Query): Promise<number> {
  const request = exchangeOf("ListOffsets", { topics: listed({ timestamp: -1 }) });
  const { responses } = (await query(request)) as { responses: Listed<{ offset: string }> };
  return Number(responses[0].partitions[0].offset);
}

/** The first records of one log from an offset on. It is empty only if the log has none below `end`. */
export async function recordsOf(query: Query, key: string, from: number, end: number): Promise<JsonValue> {
  for (let next = from; next < end;) {
    const topics = listed({ fetchOffset: String(next), maxBytes: fetchBytes });
    const request = withChecksums(exchangeOf("Fetch", { topics, maxWaitTime: 0, minBytes: 0, maxBytes: fetchBytes }));
    const { responses } = (await query(request)) as { responses: Listed<{ messages: readonly Fetched[] }> };
    const [{ messages }] = responses[0].partitions;
    const own = messages.filter((one) => String(one.key) === key);
    if (own.length > 0) return own.map(({ offset, value }) => [Number(offset), storedValue(String(value))]);
    const last = Number(messages.at(-1)?.offset ?? -1);
    if (last < next) throw new Error("a fetch below the end of the log brought no record");
    next = last + 1;
  }
  return [];
}

/** The records that this broker knows to be committed. A follower serves them from version 11 of the fetch on. */
export async function digestOf(query: Query): Promise<Digest> {
  const data: Record<string, string> = {};
  const maxBytes: number = 64 * fetchBytes;
  for (let position = 0; ;) {
    const topics = listed({ fetchOffset: String(position), maxBytes });
    const request = exchangeOf("Fetch", { topics, maxWaitTime: 0, minBytes: 0, maxBytes }, 11);
    const { responses } = (await query(request)) as { responses: Listed<{ messages: readonly Fetched[] }> };
    const [{ messages }] = responses[0].partitions;
    for (const { offset, key, value } of messages) data[`offset ${offset}`] = `${String(key)} ${String(value)}`;
    const next = Number(messages.at(-1)?.offset ?? -1) + 1;
    if (next <= position) return { position, data };
    position = next;
  }
}

/** The leader and the replicas, as this broker knows them. Null before the topic exists. */
export async function metadataOf(query: Query): Promise<PartitionMetadata | null> {
  const { request, response } = exchangeOf("Metadata", { topics: [topic], allowAutoTopicCreation: false });
  // `parse` would throw while there is no leader.
  const answer = (await query({ request, response: { decode: (body) => response.decode(body) } })) as BrokerMetadata;
  return answer.topicMetadata[0]?.partitionMetadata[0] ?? null;
}

export const createTopic = (query: Query, replicationFactor: number): Promise<unknown> =>
  query(exchangeOf("CreateTopics", { topics: [{ topic, numPartitions: 1, replicationFactor }] }));

/** Puts the replicas into this order, and asks the controller to elect the first. */
export async function electFirst(query: Query, replicas: readonly number[]): Promise<void> {
  const topics = [{ topic, partitionAssignment: [{ partition: 0, replicas }] }];
  await query(exchangeOf("AlterPartitionReassignments", { topics }));
  // kafkajs has no codec for ElectLeaders.
  const allTopics = -1;
  const timeoutMs = 5_000;
  const encode = async () => new Encoder().writeInt32(allTopics).writeInt32(timeoutMs);
  await query({ request: { apiKey: 43, apiVersion: 0, encode }, response: { decode: async () => null } });
}
