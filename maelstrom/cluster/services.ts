// The services that nodes can use: three key-value stores and a source of timestamps. Each shows the
// anomalies that its name allows. Source: doc/services.md of Maelstrom.
import type { Random } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import { errorCodes, exactText, exactValue, identityOf, type Body, type ErrorName } from "./protocol.js";

/** Answers the request of one node. */
export type Service = (from: string, request: Body) => Body;

/** A value as JSON, which takes less memory than its objects. Undefined: the key does not exist. */
type Stored = string | undefined;

/** How much all stores hold together. */
export interface Memory {
  bytes: number;
}

/** An estimate for an entry of a Map and the headers of its two strings. */
const entryBytes = 100;
const bytesOf = (key: string, value: Stored): number =>
  value === undefined ? 0 : entryBytes + Buffer.byteLength(key) + Buffer.byteLength(value);

const isSame = (one: Stored, other: Stored): boolean =>
  one === other ||
  (one?.length === other?.length && identityOf(exactValue(one ?? "")) === identityOf(exactValue(other ?? "")));

const error = (name: ErrorName, text: string): Body => ({ type: "error", code: errorCodes[name], text });

/** The reply to a request, and the key's next value. */
function apply(request: Body, value: Stored): readonly [reply: Body, next: Stored] {
  const { type, from, to, create_if_not_exists: creates } = request;
  const missing = [error("key-does-not-exist", "key does not exist"), value] as const;
  if (type === "read")
    return value === undefined ? missing : [{ type: "read_ok", value: exactValue(value) as JsonValue }, value];
  if (type === "write") return [{ type: "write_ok" }, exactText(request["value"])];
  if (type !== "cas") return [error("not-supported", "this service knows read, write and cas"), value];
  if (value === undefined) return creates === true ? [{ type: "cas_ok" }, exactText(to)] : missing;
  if (isSame(value, exactText(from))) return [{ type: "cas_ok" }, exactText(to)];
  return [error("precondition-failed", `current value ${value} is not ${exactText(from)}`), value];
}

/**
 * A store with one order of writes. A request that changes nothing may see any of the last `window`
 * states, but none before the last that its node saw. A window of 1 is linearizable.
 */
function orderedStore(window: number, random: Random, memory: Memory): Service {
  const values = new Map<string, Stored>();
  /** The latest changes, each with the value that it replaced. */
  const changes: { readonly key: string; readonly before: Stored }[] = [];
  const seenBy = new Map<string, number>();
  let version = 0;
  return (from, request) => {
    const key = identityOf(request["key"]);
    const seen = random.integer(Math.max(seenBy.get(from) ?? 0, version - changes.length), version);
    const later = changes.slice(changes.length - (version - seen)).find((change) => change.key === key);
    const old = later === undefined ? values.get(key) : later.before;
    const [oldReply, afterOld] = apply(request, old);
    if (isSame(old, afterOld)) {
      seenBy.set(from, seen);
      return oldReply;
    }
    const before = values.get(key);
    const [reply, next] = later === undefined ? [oldReply, afterOld] : apply(request, before);
    values.set(key, next);
    const forgotten = changes.push({ key, before }) >= window ? changes.shift() : undefined;
    memory.bytes += bytesOf(key, next) - bytesOf(forgotten?.key ?? "", forgotten?.before);
    version += 1;
    seenBy.set(from, version);
    return reply;
  };
}

/** Two replicas. Each request goes to either, and they merge now and then: the later write wins. */
function lastWriteWins(random: Random, memory: Memory): Service {
  const merged = new Map<string, Stored>();
  const unmerged: { readonly replica: number; readonly key: string; readonly value: Stored }[] = [];
  return (_, request) => {
    for (const { key, value } of random.chance(0.25) ? unmerged.splice(0) : []) {
      memory.bytes -= bytesOf(key, merged.get(key));
      merged.set(key, value);
    }
    const replica = random.integer(0, 1);
    const key = identityOf(request["key"]);
    const own = unmerged.findLast((write) => write.replica === replica && write.key === key);
    // Maelstrom's lww-kv ignores this field.
    const plain = { ...request, create_if_not_exists: false };
    const [reply, value] = apply(plain, own === undefined ? merged.get(key) : own.value);
    if (reply["type"] !== "write_ok" && reply["type"] !== "cas_ok") return reply;
    unmerged.push({ replica, key, value });
    memory.bytes += bytesOf(key, value);
    return reply;
  };
}

function timestamps(): Service {
  let next = 0;
  return (_, { type }) => (type === "ts" ? { type: "ts_ok", ts: next++ } : error("not-supported", "ask for ts"));
}

/** New services, by the names that nodes send to. */
export const createServices = (random: Random, memory: Memory): ReadonlyMap<string, Service> =>
  new Map([
    ["lin-kv", orderedStore(1, random, memory)],
    ["seq-kv", orderedStore(32, random, memory)],
    ["lww-kv", lastWriteWins(random, memory)],
    ["lin-tso", timestamps()],
  ]);
