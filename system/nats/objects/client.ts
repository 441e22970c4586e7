// Performs the operations of the models. The key of an object is the name of its stream, and begins each of its subjects.
import { createInbox, headers, nanos, type Msg } from "@nats-io/transport-node";
import { libraryClient, type Address, type Client, type JsonValue } from "../../../cluster/index.js";
import { unlessAborted } from "../../../common/index.js";
import { objectsAccount, operator } from "../client.js";
import { errors } from "../errors.js";
import { answerFor, ApiError, ask, bodyOf, errorCodes, fromLeader, messageIn, parsed } from "./api.js";
import { progressIn, summaryIn, type ConsumerInfo, type StreamInfo, type StreamSite } from "./api.js";
import { shareConnection } from "./connections.js";
import type { Acknowledgement, ConsumerSettings, Named } from "./consumers.js";
import { localMessages, localStream } from "./local-reads.js";
import { refused, type Deletion, type Publication, type Purge, type Query } from "./messages.js";
import type { Delivery, StreamSettings } from "./state.js";

/** No run lasts this long, so a consumer has no reason to deliver a message twice. */
const ackWaitMs = 7 * 24 * 60 * 60 * 1_000;
const maxBatch = 10_000;
const statusesWithoutMessage: readonly number[] = [404, 408];

/** The full form of a model's subject. Null stands for all subjects. */
const subjectIn = ({ stream }: StreamSite, subject: string | null): string => `${stream}.${subject ?? ">"}`;

/** Sends a request whose answer says only that it has succeeded. */
const order = (...request: Parameters<typeof ask>): Promise<null> => ask(...request).then(() => null);

/** Resolves with the next message at a subject, or rejects when the signal aborts. */
async function nextMessage({ connection }: StreamSite, subject: string, signal: AbortSignal): Promise<Msg> {
  const subscription = connection.subscribe(subject);
  try {
    const next = await unlessAborted(signal, subscription[Symbol.asyncIterator]().next());
    if (next.done === true) throw new Error("connection closed");
    return next.value;
  } finally {
    subscription.unsubscribe();
  }
}

/** A group without a leader mostly gives no answer. So this also asks as soon as a new leader announces itself. */
async function streamInfo(site: StreamSite): Promise<JsonValue> {
  const askLeader = async () => summaryIn(fromLeader(await ask<StreamInfo>(site, "STREAM.INFO"), site));
  const answered = new AbortController();
  const elected = nextMessage(site, `$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED.${site.stream}`, answered.signal);

  return Promise.race([askLeader(), elected.then(askLeader)])
    .catch(answerFor(errorCodes.streamNotFound, null))
    .finally(() => answered.abort());
}

async function publish(site: StreamSite, publication: Publication & { readonly ttl?: string | null }) {
  const { subject, after, rollsUp, ttl = null } = publication;
  const fields = headers();
  if (after !== undefined) fields.set("Nats-Expected-Last-Subject-Sequence", String(after));
  if (rollsUp === true) fields.set("Nats-Rollup", "sub");
  if (ttl !== null) fields.set("Nats-TTL", ttl);

  const options = { timeout: site.timeoutMs, ...(fields.keys().length > 0 && { headers: fields }) };
  const answer = await site.connection.request(subjectIn(site, subject), bodyOf(publication), options);
  return (parsed(answer.string()) as { readonly seq: number }).seq;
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
  const reply = createInbox();
  const answered = nextMessage(site, reply, signal);
  const pull = async (): Promise<void> =>
    connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${name}`, '{"batch":1,"no_wait":true}', { reply });

  const [{ reply: ackSubject = "", headers: fields }] = await Promise.all([answered, pull()]);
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
  "message-delete": deleteMessage,
  purge: (site, { subject, ...extent }: Purge) =>
    order(site, "STREAM.PURGE", subject === null ? extent : { filter: subjectIn(site, subject), ...extent }),
  "consumer-create": createConsumer,
  "consumer-delete": (site, { name }: Named) =>
    order(site, "CONSUMER.DELETE", undefined, name).catch(answerFor(errorCodes.consumerNotFound, null)),
  "consumer-step-down": (site, { name }: Named) => order(site, "CONSUMER.LEADER.STEPDOWN", undefined, name),
  fetch: fetchMessage,
  acknowledge: ({ connection, timeoutMs }, { ackSubject }: Acknowledgement) =>
    connection.request(ackSubject, "+ACK", { timeout: timeoutMs }).then(() => null),
};

const reads: Functions = {
  "stream-info": streamInfo,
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
        isOpen: () => !ofUser.connection.isClosed() && !ofOperator.connection.isClosed(),
        close() {
          ofUser.release();
          ofOperator.release();
        },
      };
    },
  });
}
