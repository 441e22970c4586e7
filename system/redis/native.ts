// The writes of the workloads for sets, counters, ids and locks, with the commands that Redis has for them.
// A lock follows https://redis.io/docs/latest/commands/set/#patterns, with a fencing token from INCR.
import type { Redis } from "ioredis";
import type { JsonValue } from "../../cluster/index.js";

/**
 * The script that takes the lock KEYS[1] for ARGV[1] ms, with a new token from the counter KEYS[2]. It returns the
 * token, or null if the lock is held. The line `#!lua` makes a replica refuse a script.
 */
const acquire = `#!lua
local token = redis.call("INCR", KEYS[2])
return redis.call("SET", KEYS[1], token, "NX", "PX", ARGV[1]) and token`;

/** A script that runs the command and returns 1 if the token in ARGV[1] holds the lock, and otherwise returns 0. */
const ifHeld = (command: string): string => `#!lua
if redis.call("GET", KEYS[1]) ~= ARGV[1] then return 0 end
redis.call(${command})
return 1`;

type Write = (redis: Redis, key: string, input: JsonValue) => Promise<JsonValue>;

export const nativeWrites: Readonly<Record<string, Write>> = {
  "set-add": (redis, key, element) => redis.sadd(key, JSON.stringify(element)).then(() => null),
  "counter-add": (redis, key, amount) => redis.incrby(key, Number(amount)),
  generate: (redis, key) => redis.incr(key),
  async "lease-acquire"(redis, key, input) {
    const { ttl_ms: ttlMs } = input as { readonly ttl_ms: number };
    return (await redis.eval(acquire, 2, key, `${key}/tokens`, ttlMs)) as number | null;
  },
  "fenced-write": async (redis, key, token) =>
    (await redis.eval(ifHeld('"SET", KEYS[2], ARGV[1]'), 2, key, `${key}/guarded`, Number(token))) === 1,
  async "lease-renew"(redis, key, input) {
    const { token, ttl_ms: ttlMs } = input as { readonly token: number; readonly ttl_ms: number };
    return (await redis.eval(ifHeld('"PEXPIRE", KEYS[1], ARGV[2]'), 1, key, token, ttlMs)) === 1;
  },
  "lease-release": (redis, key, token) => redis.eval(ifHeld('"DEL", KEYS[1]'), 1, key, Number(token)).then(() => null),
};
