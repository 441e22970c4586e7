// Reads all keys of an object at one moment, which needs a script because the command for each depends on its type.
import { groupName } from "./commands/streams.js";
import { pairsOf } from "./commands/rule.js";
import { deadlineOf, placeOf } from "./state.js";
import type { Contents, Entry, Keys, KeyType, StreamEntry } from "./state.js";

/** The keys of all objects begin with this character. */
export const prefixStart = "~";

/**
 * The arguments are the object's prefix, the size of a page, and the databases. The script also returns each key that
 * belongs to no object, because that is a write of the workload in the wrong database.
 */
export const readAllKeys = `#!lua flags=no-writes
local prefix, pageSize = ARGV[1], ARGV[2]

local function scan(...)
  local found, cursor = {}, "0"
  repeat
    local call = {...}
    for _, word in ipairs({cursor, "COUNT", pageSize}) do table.insert(call, word) end
    local page = redis.call(unpack(call))
    for _, word in ipairs(page[2]) do table.insert(found, word) end
    cursor = page[1]
  until cursor == "0"
  return found
end

local function readStream(key)
  local groups = redis.call("XINFO", "GROUPS", key)
  local pending = #groups > 0 and redis.call("XPENDING", key, "${groupName}", "-", "+", 1000) or {}
  return {redis.call("XRANGE", key, "-", "+"), redis.call("XINFO", "STREAM", key), groups, pending}
end

local scans = {hash = "HSCAN", set = "SSCAN", zset = "ZSCAN"}
local function read(key, kind)
  if pageSize ~= "0" and scans[kind] then return scan(scans[kind], key) end
  if kind == "string" then return redis.call("GET", key) end
  if kind == "hash" then return redis.call("HGETALL", key) end
  if kind == "list" then return redis.call("LRANGE", key, 0, -1) end
  if kind == "set" then return redis.call("SMEMBERS", key) end
  if kind == "zset" then return redis.call("ZRANGE", key, 0, -1, "WITHSCORES") end
  return readStream(key)
end

local rows = {}
for index = 3, #ARGV do
  redis.call("SELECT", ARGV[index])
  for _, key in ipairs(pageSize == "0" and redis.call("KEYS", "*") or scan("SCAN")) do
    if key:sub(1, #prefix) == prefix or key:sub(1, 1) ~= "${prefixStart}" then
      local kind = redis.call("TYPE", key).ok
      table.insert(rows, {tonumber(ARGV[index]), key, kind, redis.call("PEXPIRETIME", key), read(key, kind)})
    end
  end
end
return rows`;

/** Names and values take turns. */
type Fields = readonly string[];
type StreamParts = readonly [
  readonly StreamEntry[],
  info: Fields,
  groups: readonly Fields[],
  pending: readonly Fields[],
];
export type Row = readonly [database: number, key: string, type: KeyType, expireTimeMs: number, content: unknown];

const fieldOf = (fields: Fields, name: string): string => fields[fields.indexOf(name) + 1] ?? "";

function streamOf([entries, info, [group], pending]: StreamParts): Contents["stream"] {
  const lastId = fieldOf(info, "last-generated-id");
  if (group === undefined) return { entries, lastId, group: null };

  const pendingIds = pending.map(([id = ""]) => id);
  return { entries, lastId, group: { deliveredId: fieldOf(group, "last-delivered-id"), pendingIds } };
}

/** A scan may return an element twice, and in any order. */
function contentOf(type: KeyType, content: unknown): Entry["content"] {
  switch (type) {
    case "hash":
      return Object.fromEntries(pairsOf(content as Fields));
    case "set":
      return [...new Set(content as Fields)].toSorted();
    case "zset":
      return Object.fromEntries(pairsOf(content as Fields).map(([member, score]) => [member, Number(score)]));
    case "stream":
      return streamOf(content as StreamParts);
    case "string":
    case "list":
      return content as Contents["string" | "list"];
  }
}

export function keysOf(rows: readonly Row[]): Keys {
  const entries = rows.map(([database, key, type, expireTimeMs, content]): [string, Entry] => [
    placeOf(database, key),
    { type, content: contentOf(type, content), deadline: deadlineOf(expireTimeMs, Date.now()) },
  ]);
  return Object.fromEntries(entries);
}
