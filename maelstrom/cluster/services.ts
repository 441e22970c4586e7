// The services that nodes can use: three key-value stores and a source of timestamps. Each shows the
// anomalies that its name allows. Source: doc/services.md of Maelstrom.
import type { JsonValue, Random } from "../../history/index.js";
import { errorCodes, exactText, identityOf, type Body, type ErrorName } from "./protocol.js";

/** Answers the request of one node. */
export type Service = (from: string, request: Body) => Body;

/** Undefined: the key does not exist. */
type Stored = JsonValue | undefined;

const error = (name: ErrorName, text: string): Body => ({ type: "error", code: errorCodes[name], text });

/** The reply to a request, and the key's next value. */
function apply(request: Body, value: Stored): readonly [reply: Body, next: Stored] {
  const { type, from, to = null } = request;
  const missing = [error("key-does-not-exist", "key does not exist"), value] as const;
  if (type === "read") return value === undefined ? missing : [{ type: "read_ok", value }, value];
  if (type === "write") return [{ type: "write_ok" }, request["value"] ?? null];
  if (type !== "cas") return [error("not-supported", "this service knows read, write and cas"), value];
  if (value === undefined) return request["create_if_not_exists"] === true ? [{ type: "cas_ok" }, to] : missing;
  if (identityOf(value) === identityOf(from)) return [{ type: "cas_ok" }, to];
  return [error("precondition-failed", `current value ${exactText(value)} is not ${exactText(from)}`), value];
}

const isSame = (one: Stored, other: Stored): boolean =>
  one === other || (one !== undefined && other !== undefined && identityOf(one) === identityOf(other));

/**
 * A store with one order of writes. A request that changes nothing may see any of the last `window`
 * states, but none before the last that its node saw. A window of 1 is linearizable.
 */
function orderedStore(window: number, random: Random): Service {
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
    if (changes.push({ key, before }) >= window) changes.shift();
    version += 1;
    seenBy.set(from, version);
    return reply;
  };
}

/** Two replicas. Each request goes to either, and they merge now and then: the later write wins. */
function lastWriteWins(random: Random): Service {
  const merged = new Map<string, Stored>();
  const unmerged: { readonly replica: number; readonly key: string; readonly value: Stored }[] = [];
  return (_, request) => {
    if (random.chance(0.25)) for (const { key, value } of unmerged.splice(0)) merged.set(key, value);
    const [replica, key] = [random.integer(0, 1), identityOf(request["key"])];
    const own = unmerged.findLast((write) => write.replica === replica && write.key === key);
    const [reply, value] = apply(request, own === undefined ? merged.get(key) : own.value);
    if (reply["type"] === "write_ok" || reply["type"] === "cas_ok") unmerged.push({ replica, key, value });
    return reply;
  };
}

function timestamps(): Service {
  let next = 0;
  return (_, { type }) => (type === "ts" ? { type: "ts_ok", ts: next++ } : error("not-supported", "ask for ts"));
}

/** New services, by the names that nodes send to. */
export const createServices = (random: Random): ReadonlyMap<string, Service> =>
  new Map([
    ["lin-kv", orderedStore(1, random)],
    ["seq-kv", orderedStore(32, random)],
    ["lww-kv", lastWriteWins(random)],
    ["lin-tso", timestamps()],
  ]);
