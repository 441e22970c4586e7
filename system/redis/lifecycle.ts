// The workloads `lifecycle` and `queue` on Redis. The fields of a hash cannot expire before 7.4, so each entry of a
// bucket is a key of its own, and the bucket is the set of their names. A queue is a list.
//
// Each script begins with `#!lua`, which makes a replica refuse it even if it only reads.
import type { Redis } from "ioredis";
import { storedValue } from "../../cluster/index.js";
import { expiringEntryIn, handOver, type FunctionTable } from "../common/lifecycle.js";

interface Site {
  readonly redis: Redis;
  readonly key: string;
  readonly signal: AbortSignal;
}

/** Stores the entry ARGV[1], for ARGV[2] ms if that is given. */
const put = `#!lua
local entry = KEYS[1] .. "/" .. ARGV[1]
redis.call("SADD", KEYS[1], ARGV[1])
redis.call("SET", entry, ARGV[1], "NX")
if ARGV[2] then redis.call("PEXPIRE", entry, ARGV[2]) else redis.call("PERSIST", entry) end`;

const list = `#!lua
local names = {}
for _, name in ipairs(redis.call("SMEMBERS", KEYS[1])) do
  if redis.call("EXISTS", KEYS[1] .. "/" .. name) == 1 then table.insert(names, name) end
end
return names`;

/** A clear keeps the names, so that a listing still finds an entry whose key comes back. */
const clear = `#!lua
for _, name in ipairs(redis.call("SMEMBERS", KEYS[1])) do redis.call("UNLINK", KEYS[1] .. "/" .. name) end`;

const drop = `${clear}
redis.call("UNLINK", KEYS[1])`;

const queueLength = `#!lua
return redis.call("LLEN", KEYS[1])`;

const write = ({ redis, key }: Site, script: string, ...args: readonly number[]): Promise<null> =>
  redis.eval(script, 1, key, ...args).then(() => null);

export const lifecycleFunctions: FunctionTable<Site> = {
  "bucket-put": (site, entry) => write(site, put, Number(entry)),
  "bucket-put-expiring"(site, input) {
    const { entry, ttlMs } = expiringEntryIn(input);
    return write(site, put, entry, ttlMs);
  },
  "bucket-remove": ({ redis, key }, entry) => redis.del(`${key}/${Number(entry)}`).then(() => null),
  "bucket-list": async ({ redis, key }) =>
    ((await redis.eval(list, 1, key)) as string[]).map((name) => storedValue(name)),
  "bucket-clear": (site) => write(site, clear),
  "bucket-drop": (site) => write(site, drop),

  enqueue: ({ redis, key }, message) => redis.rpush(key, JSON.stringify(message)).then(() => null),
  async dequeue({ redis, key, signal }) {
    // The message moves to the end of the list, and stays there until it is acknowledged.
    const text = (await redis.lmove(key, key, "LEFT", "RIGHT")) as string | null;
    return text === null ? null : handOver(storedValue(text), signal, () => redis.lrem(key, -1, text));
  },
  "is-empty": async ({ redis, key }) => (await redis.eval(queueLength, 1, key)) === 0,
};
