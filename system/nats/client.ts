// A client of one server, with the official library. Registers (register.ts) and watches (watch.ts) use the buckets of
// the key-value store (groups.ts). Logs (stream.ts) use the streams behind them. The workloads `lifecycle` and `queue`
// have streams of their own.
import { jetstream, JetStreamApiCodes, type StreamAPI } from "@nats-io/jetstream";
import { Kvm, type KV } from "@nats-io/kv";
import { connect, type NatsConnection } from "@nats-io/transport-node";
import {
  libraryClient,
  storedValue,
  password,
  type Address,
  type Client,
  type Connection,
  type JsonValue,
} from "../../cluster/index.js";
import { harmlessFunctions } from "../common/lifecycle.js";
import { errors, isRefusal } from "./errors.js";
import { bucketNameOf, groupOfKey, streamNameOf } from "./groups.js";
import { bucketFunctions } from "./lifecycle.js";
import { queueFunctions } from "./queue.js";
import { perform, type Key } from "./register.js";
import type { Reads } from "./settings.js";
import type { CountOperation } from "./snapshots.js";
import { hangUp, keepSpare, takeSpare } from "./spare-connections.js";
import { logFunctions, performOnLog, tokenOf } from "./stream.js";
import { bucketDirectories } from "./watch.js";
import { watchReads, withWatches, type Directories } from "../../extensions/streams/index.js";

export const user = "minos";
/** The user of the system account, which may remove servers and depose the meta leader. */
export const operator = "operator";
/** The account and the user of the modelled streams (objects/), which stay out of the workload's statuses. */
export const objectsAccount = "objects";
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

/** The functions that send nothing after their time-out, and leave no subscription. Any other must lose its connection then. */
const endsWithItsSignal: readonly string[] = [
  "get",
  "put",
  "cas",
  "delete",
  "generate",
  "send",
  "put-entry",
  "delete-entry",
];

interface ClientOptions {
  readonly reads: Reads;
  /** The length to which each message of a log is padded. */
  readonly paddedBytes: number;
  readonly groups: readonly number[];
  readonly onSuccess: CountOperation;
}

export function natsClient(address: Address, { reads, paddedBytes, groups, onSuccess }: ClientOptions): Client {
  return libraryClient({
    errors,
    reads: ["get", "poll", ...watchReads, ...harmlessFunctions],
    async open() {
      const connection = (await takeSpare(address)) ?? (await dial(address));
      const client = jetstream(connection, { timeout: libraryTimeoutMs });
      const manager = await client.jetstreamManager(false);

      /** The signal of the latest operation, unless something of that operation could outlast it. */
      let signalOfLatest: AbortSignal | null = null;
      const close = (): void => {
        const hasTimedOut = signalOfLatest?.reason instanceof DOMException;
        if (hasTimedOut) keepSpare(address, connection);
        else hangUp(connection);
      };

      const performInGroup: Connection["perform"] = async (request, signal) => {
        const onOwnStream = bucketFunctions[request.function] ?? queueFunctions[request.function];
        if (onOwnStream !== undefined)
          return onOwnStream({ connection, client, manager, token: tokenOf(request.key), signal }, request.input);

        const group = groupOfKey(request.key, groups);
        if (logFunctions.includes(request.function))
          return performOnLog({ group, connection, client, timeoutMs: libraryTimeoutMs, paddedBytes }, request);

        // Opening a bucket sends no request.
        const bucket = await new Kvm(client).open(bucketNameOf(group), { allow_direct: reads === "replica" });
        return perform(keyOf(group, bucket, manager.streams, request.key), request, reads, signal);
      };

      const directoriesOf = (key: JsonValue): Directories =>
        bucketDirectories(connection, client, bucketNameOf(groupOfKey(key, groups)));
      const withAllFunctions = withWatches(
        { perform: performInGroup, isOpen: () => !connection.isClosed(), close },
        {
          change: (key, ...rest) => directoriesOf(key).change(key, ...rest),
          watch: (key, ...rest) => directoriesOf(key).watch(key, ...rest),
        },
      );

      return {
        ...withAllFunctions,
        async perform(request, signal) {
          signalOfLatest = endsWithItsSignal.includes(request.function) ? signal : null;
          const output = await withAllFunctions.perform(request, signal);
          // The function `events` only fetches what has arrived, and so says nothing about the stream's progress.
          if (request.function !== "events") onSuccess(groupOfKey(request.key, groups), client);
          return output;
        },
      };
    },
  });
}

const wrongRevisionCodes: readonly number[] = [
  JetStreamApiCodes.StreamWrongLastSequence,
  JetStreamApiCodes.StreamWrongLastSequenceUnknown,
];

function keyOf(group: number, bucket: KV, streams: StreamAPI, key: JsonValue): Key {
  const streamName = streamNameOf(group);
  const name = tokenOf(key);
  return {
    async get() {
      const entry = await bucket.get(name);
      return { value: entry?.operation === "PUT" ? storedValue(entry.string()) : null, revision: entry?.revision ?? 0 };
    },
    delete: () => bucket.delete(name),
    put: (value) => bucket.put(name, JSON.stringify(value)),
    async update(value, revision) {
      try {
        // This does what the library's `update` does, but that would refuse the revision 0.
        await bucket.put(name, JSON.stringify(value), { previousSeq: revision });
        return true;
      } catch (error) {
        if (isRefusal(error, wrongRevisionCodes)) return false;
        throw error;
      }
    },
    async successorOf(revision) {
      const query = { seq: revision + 1, next_by_subj: `$KV.${bucketNameOf(group)}.${name}` };
      const message = await streams.getMessage(streamName, query);
      // NATS drops the oldest revisions of a key. If it has dropped `revision`, it may have dropped the true successor
      // too, and the message that was found proves nothing. So `revision` must still exist.
      if (message === null || (await streams.getMessage(streamName, { seq: revision })) === null) return null;
      const isDelete = message.header.has("KV-Operation");
      return { value: isDelete ? null : storedValue(message.string()), revision: message.seq };
    },
  };
}
