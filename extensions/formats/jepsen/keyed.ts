// Detects whether a history has keys, and separates them from the values.
//
// Jepsen's independent tests write `:value [key value]`, but a register that holds pairs looks the same. The calls
// tell them apart: a read that is called with `[3 nil]` has a key, and one that is called with `nil` has none. If the
// calls give no sign, or both signs, the result is "unclear", and the user must say. Only calls count, because a
// completion may hold anything, such as :timed-out.
import { MalformedHistory, nilCell, pairCell, type Edn, type Reading } from "../../../history/index.js";
import type { Entries } from "./entries.js";
import { itemsIn, pairOf, excerptOf, untag, type Entry, type Shape } from "./entry.js";

export interface Keyed {
  readonly keyed: Reading["keyed"];
  /** The entries with key and value separated. */
  readonly entries: Entries;
  readonly warnings: readonly string[];
}

/**
 * Separates keys from values. `requested` is the user's choice, if any, and `isLog` says that the history is one of
 * Kafka-style logs (see log.ts). If the history has keys, then `at` of the returned entries throws MalformedHistory for
 * a call that lacks one.
 */
export function separateKeys(entries: Entries, requested: boolean | undefined, isLog: boolean): Keyed {
  const hasKey = (index: number): boolean => {
    const { key, steps } = entries.at(index);
    return steps !== null || (key !== null && key.kind !== "nil");
  };
  if (entries.some((shape) => shape.hasKey || isLog, hasKey)) return { keyed: "yes", entries, warnings: [] };

  const keyed = requested === undefined ? detectKeys(entries) : keyedAsRequested(requested);
  if (keyed !== "yes") return { keyed, entries, warnings: [] };

  const separated = entries.withEdit(splitKey);
  if (!isVersioned(separated)) return { keyed, entries: separated, warnings: [] };
  return {
    keyed,
    entries: separated.withEdit(dropVersion),
    warnings: ["each value has a version in front of it, which is not judged"],
  };
}

const keyedAsRequested = (requested: boolean): Reading["keyed"] => (requested ? "yes" : "no");

/** Replaces the value `[version v]` by `v`. */
function dropVersion(entry: Entry): void {
  entry.value = pairOf(entry.value)?.[1] ?? entry.value;
}

/** The functions that can be judged per key. For other functions, Minos cannot tell what a pair as the value means. */
const judgedByKey =
  /^(?:get|put|put-entry|change-entries|cas|append|delete|add|remove|contains|enqueue|dequeue|drain|acquire|release|inc|incr|increment)$/;

/**
 * Matches the functions of sets, counters and the like, whose own input is never a pair. If such a function has a pair as
 * its input, the pair must be `[key value]`.
 */
const neverTakePairs = /^(?:(?:set|counter)-(?:add|get)|generate|lease-acquire|balances|bucket-[a-z-]+)$/;

/** Returns a test for the shape of a call whose function matches `names`. */
const callsOf = (names: RegExp) => (shape: Shape) => shape.type === "invoke" && names.test(shape.function);

/** Works out from the calls whether their values are `[key value]` pairs. */
function detectKeys(entries: Entries): Reading["keyed"] {
  if (entries.some(callsOf(neverTakePairs), (index) => pairOf(entries.at(index).value) !== null)) return "yes";

  // Which results of `signOf` have occurred.
  const signs = { keyed: false, plain: false, either: false };

  // Making an entry for each call would be slow. So the loop first looks at the integers into which the value was
  // parsed (its cells; see edn/cells.ts). Most values are simple: an integer, nil, or a pair that ends in an integer or
  // nil.
  //
  // For a call with a simple value, one number combines its shape, whether the value is a pair, and whether it ends in
  // nil. Calls with the same combination give the same sign, so only the first of them is examined. `seen` marks the
  // combinations so far. The callback always returns false, so that `some` visits all calls.
  const seen: (true | undefined)[] = [];
  entries.some(callsOf(judgedByKey), (index) => {
    const first = entries.cell(index, 0);
    const last = first === pairCell && entries.isAtom(entries.cell(index, 1)) ? entries.cell(index, 2) : first;
    const combination = 4 * entries.shape(index).number + (first === pairCell ? 2 : 0) + (last === nilCell ? 1 : 0);
    if (last >= 0 || last === nilCell) {
      if (seen[combination]) return false;
      seen[combination] = true;
    }
    const sign = signOf(entries.at(index));
    if (!signs[sign]) signs[sign] = true;
    return false;
  });

  if (!signs.keyed && !entries.some((shape) => shape.hasValue && callsOf(judgedByKey)(shape))) return "no";
  if (signs.plain) return signs.keyed ? "unclear" : "no";
  return signs.keyed ? "yes" : "unclear";
}

/** Moves the key out of an entry's value, which is `[k v]`, or `[k from to]` for a cas, or a bare key for a read. */
function splitKey(entry: Entry): void {
  const { type, process, function: name, value, place } = entry;
  const pair = pairOf(value) ?? (name === "cas" ? keyAndPairIn(value) : null);
  // A completion may hold anything in place of its value, such as :timed-out.
  if (process === null || (pair === null && type !== "invoke")) return;
  if (pair === null && (name !== "get" || value === null || value.kind === "nil"))
    throw new MalformedHistory(`a keyed value must be [key value], found ${excerptOf(value)}`, place);
  entry.key = pair === null ? value : pair[0];
  entry.value = pair === null ? null : pair[1];
}

/** Whether each value has a version in front of it. etcd's tests write `[k [nil v]]` and read `[k [version v]]`. */
function isVersioned(entries: Entries): boolean {
  const isNil = (index: number, part: 0 | 1): boolean => pairOf(entries.at(index).value)?.[part].kind === "nil";
  const isCall = (shape: Shape): boolean => shape.type === "invoke";
  const allCallsLackVersion = !entries.some(isCall, (index) => !isNil(index, 0));
  return allCallsLackVersion && entries.some(callsOf(/^get$/), (index) => isNil(index, 1));
}

/**
 * What one call suggests about keys: `keyed` that the history has keys, and `plain` that it has none. `either` means
 * that the call's value may be a key with a value, or a value that is a pair.
 */
function signOf({ function: name, value }: Entry): "keyed" | "plain" | "either" {
  const pair = isTransaction(value) ? null : pairOf(value);
  if (name === "cas") {
    if (keyAndPairIn(value) !== null) return "keyed";
    return pair !== null && pairOf(pair[1]) !== null ? "keyed" : "plain";
  }
  // If a read is called with anything but nil, that may be its key. If it has no :value at all, the key may be lost.
  if (pair === null) return name === "get" && value?.kind !== "nil" ? "either" : "plain";
  // The input of these functions is a map, so a pair must be a key with such a map.
  if (name === "put-entry" || name === "change-entries") return "keyed";
  // Only a key explains why a function other than a write is called with `[3 nil]` or `[3 [nil nil]]`.
  const isEmpty = pair[1].kind === "nil" || pairOf(pair[1])?.every(({ kind }) => kind === "nil") === true;
  return name !== "put" && isEmpty ? "keyed" : "either";
}

/** Turns `[key from to]`, as some tests write a cas, into `[key [from to]]`. Returns null for any other form. */
function keyAndPairIn(form: Edn | null): readonly [Edn, Edn] | null {
  const items = itemsIn(form, "vector");
  return items?.[0] === undefined || items.length !== 3 ? null : [items[0], { kind: "vector", items: items.slice(1) }];
}

const stepNames = ["r", "w", "append", "read", "write"];

/** Whether a value looks like the steps of a transaction, such as `[[:r 61 nil] [:w 62 1]]`. */
export function isTransaction(form: Edn | null): boolean {
  const plain = form === null ? null : untag(form);
  return (plain?.kind === "vector" || plain?.kind === "list") && plain.items.length > 0 && plain.items.every(isStep);
}

function isStep(form: Edn): boolean {
  const plain = untag(form);
  if (plain.kind !== "vector" || (plain.items.length !== 2 && plain.items.length !== 3)) return false;
  const [first] = plain.items;
  return first?.kind === "keyword" || (first?.kind === "string" && stepNames.includes(first.value.replace(/^:/, "")));
}
