// The workload `log` on a stream. Each log is a prefix of subjects, and an offset is a sequence number of the stream. A
// poll uses direct gets, which read messages by sequence number without a consumer.
//
// Each message has a subject of its own. So a log can share its stream with a bucket, which keeps only the newest
// messages of each subject.
// Source of the direct gets: https://github.com/nats-io/nats-architecture-and-design/blob/main/adr/ADR-31.md
import { createHash } from "node:crypto";
import type { JetStreamClient } from "@nats-io/jetstream";
import type { Msg, NatsConnection } from "@nats-io/transport-node";
import { isOlder, storedValue, type ClientRequest, type JsonValue } from "../../cluster/index.js";
import { bucketNameOf, streamNameOf } from "./groups.js";

export const logFunctions: readonly string[] = ["send", "poll"];

/** One direct get returns at most this many messages. */
const batch = 64;
/** From this release on, Minos asks for batches of messages. It polls an older server message by message. */
const batchesSince = "2.15";
/** One poll sends at most this many direct gets. */
const maxRequests = 16;
// The status codes that end the answer to a direct get.
const notFound = 404;
const endOfBatch = 204;

export interface Stream {
  readonly group: number;
  readonly connection: NatsConnection;
  readonly client: JetStreamClient;
  readonly timeoutMs: number;
  /** Spaces fill a message up to this length. */
  readonly paddedBytes: number;
}

type Pair = readonly [sequence: number, value: JsonValue];

/** Encodes a value as base64url, because NATS allows only some characters in a subject, a key or a header. */
export const tokenOf = (value: JsonValue): string => Buffer.from(JSON.stringify(value)).toString("base64url");

/** A short id of a message. The messages of a log have different values, and so different ids. */
const idOf = (key: JsonValue, value: JsonValue): string =>
  createHash("shake128", { outputLength: 12 })
    .update(JSON.stringify([key, value]))
    .digest("base64url");

export async function performOnLog(stream: Stream, { function: name, key, input }: ClientRequest): Promise<JsonValue> {
  const prefix = `$KV.${bucketNameOf(stream.group)}.log.${tokenOf(key)}`;
  if (name === "poll") return poll(stream, `${prefix}.*`, Number(input));

  // While two servers both believe that they lead, each gets a copy of the message. NATS promises to store a message
  // only once if it has an id, so every message gets an id.
  const id = idOf(key, input);
  const body = JSON.stringify(input).padEnd(stream.paddedBytes);
  const { seq, duplicate } = await stream.client.publish(`${prefix}.${id}`, body, { msgID: id });
  if (duplicate) throw new Error("the server treated the message as a duplicate");
  return seq;
}

async function poll({ group, connection, timeoutMs }: Stream, subject: string, from: number): Promise<readonly Pair[]> {
  const lacksBatches = isOlder(connection.info?.version ?? "", batchesSince);
  const messages: Pair[] = [];
  for (let requests = 0; requests < maxRequests; requests++) {
    const last = messages.at(-1)?.[0];
    const query = {
      seq: last === undefined ? Math.max(from, 1) : last + 1,
      next_by_subj: subject,
      ...(!lacksBatches && { batch }),
    };
    const options = { strategy: "timer", maxWait: timeoutMs } as const;
    const { pairs, mayGoOn } = await pairsIn(
      await connection.requestMany(`$JS.API.DIRECT.GET.${streamNameOf(group)}`, JSON.stringify(query), options),
    );
    messages.push(...pairs);
    if (!mayGoOn) break;
  }
  return messages;
}

/**
 * Reads the answer to one direct get. `mayGoOn` says that a further get may find more messages.
 * Rejects if a message of the batch is missing, which can happen on the way between servers.
 */
export async function pairsIn(answer: AsyncIterable<Pick<Msg, "headers" | "string">>) {
  const pairs: Pair[] = [];
  for await (const message of answer) {
    const { headers } = message;
    if (headers?.code === notFound || headers?.code === endOfBatch) return { pairs, mayGoOn: false };
    if (headers?.has("Nats-Sequence") !== true) throw new Error(`a direct get failed: ${headers?.status}`);

    // Each message of a batch names the sequence number of the one before it, which reveals a missing message.
    const isBatch = headers.has("Nats-Num-Pending");
    if (isBatch && Number(headers.get("Nats-Last-Sequence")) !== (pairs.at(-1)?.[0] ?? 0)) break;
    pairs.push([Number(headers.get("Nats-Sequence")), storedValue(message.string())]);
    if (!isBatch) return { pairs, mayGoOn: true };
  }
  throw new Error("a part of the batch did not arrive");
}
