// Performs the operations of the models. The key of an object is the name of its stream, and begins each of its subjects.
import { randomUUID } from "node:crypto";
import { createInbox, headers, nanos, type Msg, type MsgHdrs } from "@nats-io/transport-node";
import { libraryClient, type Address, type Client, type JsonValue } from "../../../cluster/index.js";
import { objectsAccount, operator } from "../client.js";
import { errors } from "../errors.js";
import { answerFor, ApiError, ask, bodyOf, errorCodes, fromLeader, messageIn, parsed } from "./api.js";
import { progressIn, summaryIn, type ConsumerInfo, type StreamSite } from "./api.js";
import { firstResultOf, shareConnection } from "./connections.js";
import type { Acknowledgement, ConsumerSettings, Named } from "./consumers.js";
import { leaderSummary } from "./leader-info.js";
import { localMessages, localStream } from "./local-reads.js";
import { refused, type Batch, type Deletion, type Publication, type Purge, type Query } from "./messages.js";
import type { Delivery, StreamSettings } from "./state.js";

/** No run lasts this long, so a consumer has no reason to deliver a message twice unless it was refused. */
const ackWaitMs = 7 * 24 * 60 * 60 * 1_000;
const maxBatch = 10_000;
const statusesWithoutMessage: readonly number[] = [404, 408];

/** The full form of a model's subject. Null stands for all subjects. */
const subjectIn = ({ stream }: StreamSite, subject: string | null): string => `${stream}.${subject ?? ">"}`;

/** Sends a request whose answer says only that it has succeeded. */
const order = (...request: Parameters<typeof ask>): Promise<null> => ask(...request).then(() => null);

function headersOf(fields: Readonly<Record<string, string | number | undefined>>): { readonly headers?: MsgHdrs } {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined);
  if (present.length === 0) return {};

  const messageHeaders = headers();
  for (const [name, value] of present) messageHeaders.set(name, String(value));
  return { headers: messageHeaders };
}

const seqIn = (answer: string): number => (parsed(answer) as { readonly seq: number }).seq;

async function publish(site: StreamSite, publication: Publication & { readonly ttl?: string | null }) {
  const { subject, after, rollsUp, ttl } = publication;
  const fields = headersOf({
    "Nats-Expected-Last-Subject-Sequence": after,
    "Nats-Rollup": rollsUp && "sub",
    "Nats-TTL": ttl ?? undefined,
  });

  const request = { subject: subjectIn(site, subject), body: bodyOf(publication), ...fields };
  return seqIn(await site.connection.request(request, site.signal));
}

/** Source: https://github.com/nats-io/nats-architecture-and-design/blob/main/adr/ADR-50.md */
async function publishBatch(site: StreamSite, batch: Batch): Promise<number> {
  const id = randomUUID();
  const requests = batch.map((publication, index) => ({
    subject: subjectIn(site, publication.subject),
    body: bodyOf(publication),
    ...headersOf({
      "Nats-Batch-Id": id,
      "Nats-Batch-Sequence": index + 1,
      "Nats-Batch-Commit": index === batch.length - 1 ? 1 : undefined,
    }),
  }));

  // The server answers each message before the last with an empty text, or with an error.
  let answer = "";
  for (const request of requests) {
    if (answer !== "") throw new Error(`a batch was refused: ${answer}`);
    answer = await site.connection.request(request, site.signal);
  }
  return seqIn(answer);
}

async function deleteMessage(site: StreamSite, { seq, erases }: Deletion): Promise<JsonValue> {
  try {
    return await order(site, "STREAM.MSG.DELETE", { seq, no_erase: !erases });
  } catch (error) {
    // The store's errors share one code, whether the message is absent or the disk has failed.
    const isOfStore = error instanceof ApiError && error.code === errorCodes.deletionFailed;
    if (isOfStore && /no message found|not found|stream store EOF/.test(error.description)) return refused;
    return answerFor(errorCodes.sequenceNotFound, refused)(error);
  }
}

async function getMessage(site: StreamSite, { subject, seq }: Query): Promise<JsonValue> {
  const field = seq === undefined ? "last_by_subj" : "next_by_subj";
  const query = subject === undefined ? { seq } : { seq, [field]: subjectIn(site, subject) };

  type Found = { readonly message: { readonly seq: number; readonly subject: string; readonly data?: string } };
  const { message } = await ask<Found>(site, "STREAM.MSG.GET", query);
  return messageIn(message.seq, message.subject, Buffer.from(message.data ?? "", "base64").toString());
}

function createConsumer(site: StreamSite, { name, subject, start }: ConsumerSettings): Promise<null> {
  const isByNumber = typeof start === "number";
  const config = {
    durable_name: name,
    filter_subject: subjectIn(site, subject),
    deliver_policy: isByNumber ? "by_start_sequence" : start,
    ...(isByNumber && { opt_start_seq: start }),
    ack_policy: "explicit",
    ack_wait: nanos(ackWaitMs),
    max_ack_pending: -1,
  };
  return order(site, "CONSUMER.CREATE", { stream_name: site.stream, config }, name);
}

async function fetchMessage(site: StreamSite, { name }: Named): Promise<Delivery | null> {
  const { connection, stream, signal } = site;

  // A delivery keeps the subject of its message, so only a subscription of its own tells which request it answers.
  const { reply: ackSubject = "", headers: fields } = await firstResultOf<Msg>((resolve, reject) => {
    const reply = createInbox();
    const subscription = connection.nats.subscribe(reply, {
      callback: (error, message) => (error === null ? resolve(message) : reject(error)),
    });

    connection.nats.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${name}`, '{"batch":1,"no_wait":true}', { reply });
    return () => subscription.unsubscribe();
  }, signal);
  if (statusesWithoutMessage.includes(fields?.code ?? 0)) return null;
  if (ackSubject === "") throw new Error(`a fetch failed: ${fields?.status}`);

  // After the consumer's name, the subject tells how often the message was delivered, and then both of its numbers.
  const tokens = ackSubject.split(".");
  const [seq = 0, number = 0] = tokens.slice(tokens.lastIndexOf(name) + 2).map(Number);
  return { seq, number, ackSubject };
}

async function readReplica(site: StreamSite, subject: string | null): Promise<JsonValue> {
  if ((await localStream(site)) === undefined) return null;

  const messages = await localMessages(site, { seq: 1, next_by_subj: subjectIn(site, subject), batch: maxBatch });
  const newest = await localMessages(site, { multi_last: [subjectIn(site, subject)] });
  return { messages, newest };
}

/** The type of each input is that of the model's operation with the same name. */
type Functions = Readonly<Record<string, (site: StreamSite, input: never) => Promise<JsonValue>>>;

const writes: Functions = {
  "stream-create"(site, { life, config }: StreamSettings) {
    const fixed = { subjects: [subjectIn(site, `${life}.*`)], allow_direct: true, allow_rollup_hdrs: true };
    return order(site, "STREAM.CREATE", { name: site.stream, ...fixed, ...config });
  },
  "stream-delete": (site) => order(site, "STREAM.DELETE").catch(answerFor(errorCodes.streamNotFound, null)),
  "stream-step-down": (site) => order(site, "STREAM.LEADER.STEPDOWN"),
  publish: (site, input: Publication) => publish(site, input).catch(answerFor(errorCodes.wrongLastSequence, refused)),
  "batch-publish": publishBatch,
  "message-delete": deleteMessage,
  purge: (site, { subject, ...extent }: Purge) =>
    order(site, "STREAM.PURGE", subject === null ? extent : { filter: subjectIn(site, subject), ...extent }),
  "consumer-create": createConsumer,
  "consumer-delete": (site, { name }: Named) =>
    order(site, "CONSUMER.DELETE", undefined, name).catch(answerFor(errorCodes.consumerNotFound, null)),
  "consumer-step-down": (site, { name }: Named) => order(site, "CONSUMER.LEADER.STEPDOWN", undefined, name),
  fetch: fetchMessage,
  acknowledge: ({ connection, signal }, { ackSubject }: Acknowledgement) =>
    connection.request({ subject: ackSubject, body: "+ACK" }, signal).then(() => null),
  refuse: ({ connection, signal }, { ackSubject }: Acknowledgement) =>
    connection.request({ subject: ackSubject, body: "-NAK" }, signal).then(() => null),
};

const reads: Functions = {
  "stream-info": leaderSummary,
  "message-get": (site, query: Query) => getMessage(site, query).catch(answerFor(errorCodes.noMessageFound, null)),
  async "consumer-names"(site) {
    const { consumers } = await ask<{ readonly consumers: readonly string[] | null }>(site, "CONSUMER.NAMES");
    return (consumers ?? []).toSorted();
  },
  async "consumer-info"(site, { name }: Named) {
    const info = fromLeader(await ask<ConsumerInfo>(site, "CONSUMER.INFO", undefined, name), site);
    return { ...progressIn(info), awaitedAcks: info.num_ack_pending };
  },
  async "replica-info"(site) {
    const replica = await localStream(site);
    return replica === undefined ? null : summaryIn(replica);
  },
  "replica-messages": readReplica,
  async "replica-consumer"(site, { name }: Named) {
    const ofStream = await localStream(site);
    if (ofStream === undefined) return null;

    const replica = ofStream.consumer_detail?.find((consumer) => consumer.name === name);
    if (replica === undefined) throw new Error("this server lacks its replica of the consumer");
    return { name, ...progressIn(replica) };
  },
};

export function objectClient(address: Address): Client {
  return libraryClient({
    errors,
    reads: Object.keys(reads),
    async open() {
      const ofUser = await shareConnection(address, objectsAccount);
      const ofOperator = await shareConnection(address, operator).catch((error: unknown) => {
        ofUser.release();
        throw error;
      });
      const connections = { connection: ofUser.connection, asOperator: ofOperator.connection };

      return {
        async perform({ function: name, key, input, timeoutMs }, signal) {
          const perform = writes[name] ?? reads[name];
          if (perform === undefined) throw new Error(`the client of NATS' objects has no function ${name}`);
          return perform({ stream: key as string, timeoutMs, signal, ...connections }, input as never);
        },
        isOpen: () => !ofUser.connection.nats.isClosed() && !ofOperator.connection.nats.isClosed(),
        close() {
          ofUser.release();
          ofOperator.release();
        },
      };
    },
  });
}
