// A client of one server, with the official library. Registers (register.ts) and watches (watch.ts) use a bucket of
// the key-value store. Logs (stream.ts) use a plain stream.
import { jetstream, JetStreamApiCodes, JetStreamApiError, type StreamAPI } from "@nats-io/jetstream";
import { Kvm, type KV } from "@nats-io/kv";
import { connect, type NatsConnection } from "@nats-io/transport-node";
import {
  libraryClient,
  storedValue,
  watchReads,
  withWatches,
  type Address,
  type Client,
  type Connection,
  type JsonValue,
} from "../../cluster/index.js";
import { password } from "../common/password.js";
import { retry } from "../common/retry.js";
import { errors } from "./errors.js";
import { perform, type Key } from "./register.js";
import type { Reads } from "./settings.js";
import { createStream, logFunctions, performOnLog, tokenOf } from "./stream.js";
import { bucketDirectories } from "./watch.js";

export const user = "minos";
/** The user of the system account, which may remove servers and depose the meta leader. */
export const operator = "operator";
const bucketName = "minos";
/** A run has one stream. It is the bucket's own, or a stream for logs that is given the same name. */
export const streamName = `KV_${bucketName}`;
/** Longer than any time limit of an operation, so that Minos ends a wait before the library does. */
const libraryTimeoutMs = 120_000;
const connectTimeoutMs = 5_000;

export const dial = ({ host, port }: Address, userName = user): Promise<NatsConnection> =>
  connect({
    servers: `${host}:${port}`,
    user: userName,
    pass: password,
    reconnect: false,
    ignoreClusterUpdates: true,
    noAsyncTraces: true,
    timeout: connectTimeoutMs,
  });

export const hangUp = (connection: NatsConnection): void => void connection.close().catch(() => undefined);

/** `paddedBytes` is the length to which each message of a log is padded. */
export function natsClient(address: Address, reads: Reads, paddedBytes: number): Client {
  return libraryClient({
    errors,
    reads: ["get", "poll", ...watchReads],
    async open() {
      const connection = await dial(address);
      const client = jetstream(connection, { timeout: libraryTimeoutMs });
      const { streams } = await client.jetstreamManager(false);
      const bucket = await new Kvm(client).open(bucketName, { allow_direct: reads === "replica" });

      const stream = { name: streamName, connection, client, timeoutMs: libraryTimeoutMs, paddedBytes };
      const withoutWatches: Connection = {
        perform: (request, signal) =>
          logFunctions.includes(request.function)
            ? performOnLog(stream, request)
            : perform(keyOf(bucket, streams, request.key), request, reads, signal),
        isOpen: () => !connection.isClosed(),
        close: () => hangUp(connection),
      };
      return withWatches(withoutWatches, bucketDirectories(connection, client, bucketName));
    },
  });
}

const wrongRevisionCodes: readonly number[] = [
  JetStreamApiCodes.StreamWrongLastSequence,
  JetStreamApiCodes.StreamWrongLastSequenceUnknown,
];

function keyOf(bucket: KV, streams: StreamAPI, key: JsonValue): Key {
  const name = tokenOf(key);
  return {
    async get() {
      const entry = await bucket.get(name);
      return { value: storedValue(entry?.string() ?? "null"), revision: entry?.revision ?? 0 };
    },
    put: (value) => bucket.put(name, JSON.stringify(value)),
    async update(value, revision) {
      try {
        // This does what the library's `update` does, but that would refuse the revision 0.
        await bucket.put(name, JSON.stringify(value), { previousSeq: revision });
        return true;
      } catch (error) {
        if (error instanceof JetStreamApiError && wrongRevisionCodes.includes(error.code)) return false;
        throw error;
      }
    },
    async successorOf(revision) {
      const query = { seq: revision + 1, next_by_subj: `$KV.${bucketName}.${name}` };
      const message = await streams.getMessage(streamName, query);
      // NATS drops the oldest revisions of a key. If it has dropped `revision`, it may have dropped the true successor
      // too, and the message that was found proves nothing. So `revision` must still exist.
      if (message === null || (await streams.getMessage(streamName, { seq: revision })) === null) return null;
      return { value: storedValue(message.string()), revision: message.seq };
    },
  };
}

/** Creates the stream that these functions need, and waits until a write through each server succeeds. */
export async function setUp(
  servers: readonly Address[],
  signal: AbortSignal,
  functions: readonly string[] = [],
): Promise<void> {
  const hasLogs = functions.some((name) => logFunctions.includes(name));
  if (hasLogs && !functions.every((name) => logFunctions.includes(name)))
    throw new Error("a run of NATS has either logs or a bucket; use send and poll in a workload of their own");

  // `successorOf` needs the old revisions of a key, so the bucket keeps as many as NATS allows.
  const options = { replicas: servers.length, history: 64 };
  for (const server of servers) {
    const connection = await dial(server);
    const client = jetstream(connection, { timeout: 1_000 });
    const write = async () =>
      hasLogs
        ? createStream(client, streamName, servers.length)
        : (await new Kvm(client).create(bucketName, options)).put("set-up", "");
    await retry("NATS did not create the stream", signal, write).finally(() => hangUp(connection));
  }
}
