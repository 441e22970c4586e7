// Detects whether a history has keys. Jepsen's independent tests write `[key value]`, but so does a
// register of pairs. Only calls count, because completions may hold anything, such as :timed-out.
import type { Reading } from "../document.js";
import type { Edn } from "../edn/parse.js";
import { MalformedHistory } from "../malformed.js";
import { itemsIn, pairOf, short, untag, type Entry } from "./entry.js";

export interface Keyed {
  readonly keyed: Reading["keyed"];
  /** The entries with key and value separated. */
  readonly entries: readonly Entry[];
  readonly warnings: readonly string[];
}

/** Separates keys from values. Throws MalformedHistory if a keyed call has no key. */
export function keysApart(entries: readonly Entry[], requested: boolean | undefined): Keyed {
  const clients = entries.filter(({ process }) => process !== null);
  if (clients.some(({ key, steps }) => steps !== undefined || (key !== null && key.kind !== "nil")))
    return { keyed: "yes", entries, warnings: [] };
  const keyed = requested === undefined ? keyedBy(clients) : requested ? "yes" : "no";
  if (keyed !== "yes") return { keyed, entries, warnings: [] };
  const apart = entries.map((entry) => (entry.process === null ? entry : keyApart(entry)));
  if (!isVersioned(apart)) return { keyed, entries: apart, warnings: [] };
  return {
    keyed,
    entries: apart.map((entry) => ({ ...entry, value: pairOf(entry.value)?.[1] ?? entry.value })),
    warnings: ["each value has a version in front of it, which is not judged"],
  };
}

/** The functions that can be judged per key. For others, the meaning of a pair is unknown. */
const judgedByKey =
  /^(?:get|put|put-entry|change-entries|cas|append|delete|add|remove|contains|enqueue|dequeue|drain|acquire|release|inc|incr|increment)$/;

/** The functions of native objects never take a pair, so a pair has a key. */
const ofNativeObjects = /^(?:(?:set|counter)-(?:add|get)|generate|lease-acquire|balances)$/;

function keyedBy(clients: readonly Entry[]): Reading["keyed"] {
  const isKeyedNative = ({ type, function: name, value }: Entry): boolean =>
    type === "invoke" && ofNativeObjects.test(name) && pairOf(value) !== null;
  if (clients.some(isKeyedNative)) return "yes";
  const calls = clients.filter(({ type, function: name }) => type === "invoke" && judgedByKey.test(name));
  const signs = new Set(calls.map(signOf));
  if (signs.size === 0 || (!signs.has("keyed") && calls.every(({ value }) => value === null))) return "no";
  if (signs.has("plain")) return signs.has("keyed") ? "unclear" : "no";
  return signs.has("keyed") ? "yes" : "unclear";
}

/** Takes `[k v]` or `[k from to]` apart. */
function keyApart(entry: Entry): Entry {
  const { type, function: name, value, place } = entry;
  const plain = value === null ? null : untag(value);
  if (name === "cas" && isTriple(value) && plain?.kind === "vector") {
    const [key = null, ...rest] = plain.items;
    return { ...entry, key, value: { ...plain, items: rest } };
  }
  const pair = pairOf(value);
  if (pair !== null) return { ...entry, key: pair[0], value: pair[1] };
  // A completion may hold anything in place of its value, such as :timed-out.
  if (type !== "invoke") return entry;
  if (name === "get" && value !== null && value.kind !== "nil") return { ...entry, key: value, value: null };
  throw new MalformedHistory(`a keyed value must be [key value], found ${short(value)}`, place);
}

/** etcd's tests write `[k [nil v]]` and read `[k [version v]]`. */
function isVersioned(entries: readonly Entry[]): boolean {
  const calls = entries.filter(({ process, type }) => process !== null && type === "invoke");
  return (
    calls.some(({ function: name, value }) => name === "get" && pairOf(value)?.[1].kind === "nil") &&
    calls.every(({ value }) => pairOf(value)?.[0].kind === "nil")
  );
}

/** `either`: a key with its value, or a value that is a pair. */
function signOf({ function: name, value }: Entry): "keyed" | "plain" | "either" {
  const pair = isTransaction(value) ? null : pairOf(value);
  if (name === "cas") {
    if (isTriple(value)) return "keyed";
    return pair !== null && pairOf(pair[1]) !== null ? "keyed" : "plain";
  }
  // A read's argument can only be its key. A read without any :value may have lost it.
  if (pair === null) return name === "get" && value?.kind !== "nil" ? "either" : "plain";
  // Its own input is a map.
  if (name === "put-entry" || name === "change-entries") return "keyed";
  const isEmpty = pair[1].kind === "nil" || pairOf(pair[1])?.every(({ kind }) => kind === "nil") === true;
  return name !== "put" && isEmpty ? "keyed" : "either";
}

/** `[key from to]`, as some write a cas. */
const isTriple = (form: Edn | null): boolean => itemsIn(form, "vector")?.length === 3;

const stepNames = ["r", "w", "append", "read", "write"];

/** `[[:r 61 nil] [:w 62 1]]`: a list of steps on several keys. */
export function isTransaction(form: Edn | null): boolean {
  const items = itemsIn(form, "vector", "list") ?? [];
  return items.length > 0 && items.every(isStep);
}

function isStep(form: Edn): boolean {
  const [first, ...rest] = itemsIn(form, "vector") ?? [];
  if (rest.length !== 1 && rest.length !== 2) return false;
  return first?.kind === "keyword" || (first?.kind === "string" && stepNames.includes(first.value.replace(/^:/, "")));
}
