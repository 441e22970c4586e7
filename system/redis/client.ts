// ioredis on one node. Like a client of Sentinel, it takes answers only from a primary.
import { Redis } from "ioredis";
import {
  libraryClient,
  unlessAborted,
  type Address,
  type Client,
  type ClientRequest,
  type JsonValue,
} from "../../cluster/index.js";
import { password } from "../common/password.js";
import { errors } from "./errors.js";

/** Opens a connection that never repeats or queues a command. By default, ioredis does both. */
export async function openRedis(address: Address, signal: AbortSignal): Promise<Redis> {
  const redis = new Redis({
    ...address,
    lazyConnect: true,
    retryStrategy: () => null,
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    disconnectTimeout: 0,
    // Without a handshake, requests also reach a server that is paused or loading.
    protocol: 2,
    enableReadyCheck: false,
    disableClientInfo: true,
  });
  // `connect` only says that the connection is closed. The event says why.
  const failed = new Promise<never>((_, reject) => redis.on("error", reject));
  try {
    await unlessAborted(signal, Promise.race([failed, redis.connect()]));
    // Nothing waits for this answer either. If the login fails, so do all later commands.
    redis.auth(password).catch(() => undefined);
    return redis;
  } catch (error) {
    redis.disconnect();
    throw error;
  }
}

/** `waitFor`: how many replicas must have a write before it counts as done. */
export function redisClient(address: Address, waitFor: number): Client {
  return libraryClient({
    errors,
    async open(signal) {
      const redis = await openRedis(address, signal);
      return {
        perform: (request) => perform(redis, request, waitFor),
        isOpen: () => redis.status === "ready" && redis.stream.writable,
        close: () => redis.disconnect(),
      };
    },
  });
}

/** The first line makes a replica refuse the whole script. Else it would report old mismatches. */
const compareAndSet = `#!lua
local observed = redis.call("GET", KEYS[1])
if observed == ARGV[1] then redis.call("SET", KEYS[1], ARGV[2]) end
return observed`;

async function perform(redis: Redis, request: ClientRequest, waitFor: number): Promise<JsonValue> {
  const key = JSON.stringify(request.key);
  if (request.function === "get") return readAtPrimary(redis, key);
  if (request.function === "put") {
    await redis.set(key, JSON.stringify(request.input));
    await replicate(redis, waitFor);
    return null;
  }
  const input = request.input as Readonly<Record<"expected" | "new", JsonValue>>;
  const expected = JSON.stringify(input.expected);
  const found = await redis.eval(compareAndSet, 1, key, expected, JSON.stringify(input.new));
  if (found !== expected) return { status: found === null ? "not-found" : "mismatch", observed: valueOf(found) };
  await replicate(redis, waitFor);
  return { status: "ok", observed: input.expected };
}

/** One transaction reads the role and the value, so the role cannot change in between. */
async function readAtPrimary(redis: Redis, key: string): Promise<JsonValue> {
  const [role, value] = ((await redis.multi().role().get(key).exec()) ?? []).map(([error, result]) => {
    if (error !== null) throw error;
    return result;
  });
  if (!Array.isArray(role) || role[0] !== "master")
    throw new Error("READONLY The client does not read from a replica.");
  return valueOf(value);
}

/** The primary has the write already, so no error here may pass for a refusal. */
async function replicate(redis: Redis, replicas: number): Promise<void> {
  if (replicas === 0) return;
  const reached = await redis.wait(replicas, 0).catch((cause: unknown) => {
    throw new Error("WAIT failed", { cause });
  });
  if (reached < replicas) throw new Error(`WAIT failed: it reached ${reached} replicas`);
}

const valueOf = (text: unknown): JsonValue => (typeof text === "string" ? (JSON.parse(text) as JsonValue) : null);
