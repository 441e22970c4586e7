// Maelstrom's services, which a node reaches by sending a message to their name. Each shows the anomalies that its
// consistency model allows, so that a program which assumes more will fail.
//
// - `lin-kv` is a linearizable key-value store.
// - `seq-kv` is sequentially consistent: a read may be stale, but one node never goes back in time.
// - `lww-kv` has two replicas that merge now and then, and the last write wins.
// - `lin-tso` gives out rising timestamps.
//
// Source: doc/services.md of Maelstrom.
import type { Random } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import { errorCodes, exactText, exactValue, identityOf, type Body, type ErrorName } from "./protocol.js";

/** Answers the request of one node. */
export type Service = (from: string, request: Body) => Body;

/** The value of a key as JSON text, which takes less memory than objects. Undefined if the key does not exist. */
type Stored = string | undefined;

/** How much all stores hold together. */
export interface Memory {
  bytes: number;
}

/** An estimate for an entry of a Map and the headers of its two strings. */
const entryBytes = 100;
const bytesOf = (key: string, value: Stored): number =>
  value === undefined ? 0 : entryBytes + Buffer.byteLength(key) + Buffer.byteLength(value);

/** Whether two values are equal, whatever the order of their fields. */
const isSame = (one: Stored, other: Stored): boolean =>
  one === other ||
  (one?.length === other?.length && identityOf(exactValue(one ?? "")) === identityOf(exactValue(other ?? "")));

const error = (name: ErrorName, text: string): Body => ({ type: "error", code: errorCodes[name], text });

/** Carries out a request on a key that has this value. Returns the reply, and the key's next value. */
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
 * A store in which all writes have one order. A request that changes nothing may see any of the last `window` states of
 * the store, but no older state than the last one that its node has seen. With a window of 1, the store is
 * linearizable.
 */
function orderedStore(window: number, random: Random, memory: Memory): Service {
  const values = new Map<string, Stored>();
  /** The latest changes, each with the value that it replaced. */
  const changes: { readonly key: string; readonly before: Stored }[] = [];
  /** For each node: the version of the store that its last request saw. */
  const lastVersionByNode = new Map<string, number>();
  /** The number of changes so far. */
  let version = 0;

  return (from, request) => {
    const key = identityOf(request["key"]);
    const oldestVersion = Math.max(lastVersionByNode.get(from) ?? 0, version - changes.length);
    const seenVersion = random.integer(oldestVersion, version);
    // In the drawn version, the key had the value that its first later change replaced, or else its present value.
    const laterChange = changes.slice(changes.length - (version - seenVersion)).find((change) => change.key === key);
    const seenValue = laterChange === undefined ? values.get(key) : laterChange.before;

    // First try the request on the drawn version. If it changes nothing there, that possibly stale reply is the answer.
    const [staleReply, staleNext] = apply(request, seenValue);
    if (isSame(seenValue, staleNext)) {
      lastVersionByNode.set(from, seenVersion);
      return staleReply;
    }

    // The request would change something, so it must run on the latest state.
    const before = values.get(key);
    const [reply, next] = laterChange === undefined ? [staleReply, staleNext] : apply(request, before);
    values.set(key, next);
    changes.push({ key, before });
    // A replaced value stays in `changes`, and so in memory, until its change leaves the window.
    const forgotten = changes.length >= window ? changes.shift() : undefined;
    memory.bytes += bytesOf(key, next) - bytesOf(forgotten?.key ?? "", forgotten?.before);
    version += 1;
    lastVersionByNode.set(from, version);
    return reply;
  };
}

/** The chance that the replicas of `lww-kv` merge before a request. */
const mergeChance = 0.25;

/** A store with two replicas. Each request goes to either, and they merge now and then: the later write wins. */
function lastWriteWins(random: Random, memory: Memory): Service {
  const merged = new Map<string, Stored>();
  /** The writes since the last merge, oldest first. Each is visible only on the replica that took it. */
  const unmerged: { readonly replica: number; readonly key: string; readonly value: Stored }[] = [];
  return (_, request) => {
    const writesToMerge = random.chance(mergeChance) ? unmerged.splice(0) : [];
    for (const { key, value } of writesToMerge) {
      memory.bytes -= bytesOf(key, merged.get(key));
      merged.set(key, value);
    }

    const replica = random.integer(0, 1);
    const key = identityOf(request["key"]);
    const writeOfReplica = unmerged.findLast((write) => write.replica === replica && write.key === key);
    // Maelstrom's lww-kv ignores the field `create_if_not_exists`, so this store turns it off.
    const withoutCreation = { ...request, create_if_not_exists: false };
    const [reply, value] = apply(
      withoutCreation,
      writeOfReplica === undefined ? merged.get(key) : writeOfReplica.value,
    );
    if (reply["type"] !== "write_ok" && reply["type"] !== "cas_ok") return reply;

    unmerged.push({ replica, key, value });
    memory.bytes += bytesOf(key, value);
    return reply;
  };
}

function timestamps(): Service {
  let next = 0;
  return (_, { type }) => {
    if (type !== "ts") return error("not-supported", "ask for ts");
    next += 1;
    return { type: "ts_ok", ts: next - 1 };
  };
}

/** Creates the services of a run, by the names that nodes send to. */
export const createServices = (random: Random, memory: Memory): ReadonlyMap<string, Service> =>
  new Map([
    ["lin-kv", orderedStore(1, random, memory)],
    ["seq-kv", orderedStore(32, random, memory)],
    ["lww-kv", lastWriteWins(random, memory)],
    ["lin-tso", timestamps()],
  ]);
