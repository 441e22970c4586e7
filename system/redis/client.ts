// A client of one node, with the npm package ioredis. A replica would answer reads from its own copy, but an
// application that uses Sentinel talks only to the primary. So this client accepts answers only from a server that is a
// primary.
import { Redis, type ChainableCommander } from "ioredis";
import { unlessAborted } from "../../common/index.js";
import {
  libraryClient,
  storedValue,
  password,
  type Address,
  type Client,
  type ClientRequest,
  type DigestSite,
  type JsonValue,
} from "../../cluster/index.js";
import { harmlessFunctions } from "../common/lifecycle.js";
import { errors } from "./errors.js";
import { lifecycleFunctions } from "./lifecycle.js";
import { nativeWrites } from "./native.js";

const reads = ["get", "set-get", "counter-get"];
export const functions = [
  ...reads,
  "put",
  "cas",
  "delete",
  ...Object.keys(nativeWrites),
  ...Object.keys(lifecycleFunctions),
];

/** Opens a connection that never repeats or queues a command. By default, ioredis does both. */
export async function openRedis(address: Address, signal: AbortSignal): Promise<Redis> {
  const redis = new Redis({
    ...address,
    lazyConnect: true,
    retryStrategy: () => null,
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    disconnectTimeout: 0,
    // The next three options switch off the library's handshake, so that requests also reach a server that is paused or
    // still loading its data.
    protocol: 2,
    enableReadyCheck: false,
    disableClientInfo: true,
  });

  // If `connect` fails, its error only says that the connection is closed. The event "error" has the real cause, so the
  // promise of that event takes part in the race below.
  const failed = new Promise<never>((_, reject) => redis.on("error", reject));
  try {
    await unlessAborted(signal, Promise.race([failed, redis.connect()]));
    // The login is not awaited, because a paused server would not answer it. If it fails, so do all later commands.
    redis.auth(password).catch(() => undefined);
    return redis;
  } catch (error) {
    redis.disconnect();
    throw error;
  }
}

/** A write is `ok` only once `replicasToWaitFor` replicas have it. */
export function redisClient(address: Address, replicasToWaitFor: number): Client {
  return libraryClient({
    errors,
    reads: [...reads, ...harmlessFunctions],
    async open(signal) {
      const redis = await openRedis(address, signal);
      return {
        perform: (request, limit) => perform(redis, request, replicasToWaitFor, limit),
        isOpen: () => redis.status === "ready" && redis.stream.writable,
        close: () => redis.disconnect(),
      };
    },
  });
}

/**
 * The script of a cas. Its line `#!lua` makes a replica refuse the whole script. Without that line, a replica would
 * refuse only the SET, and so could report a mismatch from stale data.
 */
const compareAndSet = `#!lua
local observed = redis.call("GET", KEYS[1])
if observed == ARGV[1] then redis.call("SET", KEYS[1], ARGV[2]) end
return observed`;

const put = (redis: Redis, key: string, value: JsonValue) => redis.set(key, JSON.stringify(value)).then(() => null);
const remove = (redis: Redis, key: string) => redis.del(key).then(() => null);
const plainWrites: typeof nativeWrites = { put, delete: remove };

async function perform(
  redis: Redis,
  request: ClientRequest,
  replicasToWaitFor: number,
  signal: AbortSignal,
): Promise<JsonValue> {
  const key = JSON.stringify(request.key);
  if (request.function === "set-get")
    return ((await readAtPrimary(redis.multi().smembers(key))) as readonly string[]).map(valueOf);
  if (reads.includes(request.function)) return valueOf(await readAtPrimary(redis.multi().get(key)));

  const ofLifecycle = lifecycleFunctions[request.function];
  if (ofLifecycle !== undefined) {
    const output = await ofLifecycle({ redis, key, signal }, request.input);
    if (!harmlessFunctions.includes(request.function)) await waitForReplicas(redis, replicasToWaitFor);
    return output;
  }

  const write = plainWrites[request.function] ?? nativeWrites[request.function];
  if (write !== undefined) {
    const output = await write(redis, key, request.input);
    await waitForReplicas(redis, replicasToWaitFor);
    return output;
  }

  // What remains is `cas`.
  const input = request.input as { readonly expected: JsonValue; readonly new: JsonValue };
  const expected = JSON.stringify(input.expected);
  const found = await redis.eval(compareAndSet, 1, key, expected, JSON.stringify(input.new));
  if (found !== expected) return { status: found === null ? "not-found" : "mismatch", observed: valueOf(found) };
  await waitForReplicas(redis, replicasToWaitFor);
  return { status: "ok", observed: input.expected };
}

/**
 * Runs a read that has been queued in a MULTI, and rejects unless the server is a primary. The same transaction asks
 * for the server's role, so the role cannot change between the check and the read.
 */
async function readAtPrimary(read: ChainableCommander): Promise<unknown> {
  const [value, role] = ((await read.role().exec()) ?? []).map(([error, result]) => {
    if (error !== null) throw error;
    return result;
  });
  if (!Array.isArray(role) || role[0] !== "master")
    throw new Error("READONLY The client does not read from a replica.");
  return value;
}

/**
 * A script that returns all keys without an expiry, with their values. Keys that expire are left out, because each
 * server hides an expired key by its own clock, so correct replicas may differ in them.
 */
const readLastingKeys = `#!lua flags=no-writes
local data = {}
for _, key in ipairs(redis.call("KEYS", "*")) do
  if redis.call("PTTL", key) == -1 then
    data[key] = redis.call("TYPE", key).ok ~= "string" and redis.call("SORT_RO", key, "ALPHA") or redis.call("GET", key)
  end
end
return cjson.encode(data)`;

/**
 * Reads a server's own data, so that the replicas can be compared. The position is the replication id and offset, which
 * by Redis' manual identify one version of the data.
 */
export async function digest({ client, signal }: DigestSite) {
  const redis = await openRedis(client, signal);
  const answers = Promise.all([redis.info("replication"), redis.eval(readLastingKeys, 0)]);
  const [info, data] = await unlessAborted(signal, answers).finally(() => redis.disconnect());
  const position = info.match(/(?<=^master_repl(?:id|_offset):)\w+/gm)?.join(":");
  return { position, data: JSON.parse(String(data)) as Record<string, JsonValue> };
}

/**
 * Waits until this many replicas have the last write. The primary already has that write, so an error here must not be
 * taken for a definite refusal such as READONLY. Each error is therefore wrapped as "WAIT failed".
 */
async function waitForReplicas(redis: Redis, replicas: number): Promise<void> {
  if (replicas === 0) return;
  const reached = await redis.wait(replicas, 0).catch((cause: unknown) => {
    throw new Error("WAIT failed", { cause });
  });
  if (reached < replicas) throw new Error(`WAIT failed: it reached ${reached} replicas`);
}

const valueOf = (text: unknown): JsonValue => (typeof text === "string" ? storedValue(text) : null);
