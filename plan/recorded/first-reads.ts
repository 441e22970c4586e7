// Infers the initial value of a recorded history from its first reads.
import { addTo, valueObserved } from "../../checker/index.js";
import {
  canonical,
  fieldOf,
  find,
  isSameJson,
  type History,
  type JsonValue,
  type Operation,
  type Sequence,
} from "../../history/index.js";

/** Models whose reads show one written value. */
const showsOneValue: readonly string[] = ["register", "cas-register", "kv"];
/** Models whose reads accumulate all writes, with their default initial values. */
const showsWhole: Readonly<Record<string, JsonValue>> = { counter: 0, set: [], "kv-append": "" };

function mayHaveLeft({ function: name, input }: Operation, value: JsonValue, model: string): boolean {
  if (name === "get" || name === "contains") return false;
  if (!showsOneValue.includes(model)) return true;
  if (name === "cas") return isSameJson(fieldOf(input, "new") ?? null, value);
  return isSameJson(name === "delete" ? null : input, value);
}

/** The indices of the reads of one key that end before its first write, and differ from most such reads. */
function outvoted(own: Sequence<Operation>): ReadonlySet<number> {
  const writeNs = find(own, ({ function: name }) => name !== "get")?.callNs ?? Infinity;
  const votes = new Map<string, number[]>();
  for (const { index, callNs, returnNs, outcome, output } of own) {
    if (callNs >= writeNs) break;
    if (outcome === "ok" && (returnNs ?? Infinity) < writeNs) addTo(votes, canonical(output), index);
  }
  const [, ...minorities] = [...votes.values()].sort((one, other) => other.length - one.length);
  return new Set(minorities.flat());
}

/** What the read of a key that ends first shows, unless a write explains it. */
function firstRead(own: Sequence<Operation>, model: string) {
  const odd = outvoted(own);
  let first: { readonly value: JsonValue; readonly callNs: number; readonly endNs: number } | undefined;
  for (const operation of own) {
    const value = valueObserved(operation);
    const { index, callNs, returnNs: endNs } = operation;
    if (callNs > (first?.endNs ?? Infinity)) break;
    if (value !== undefined && endNs !== null && !odd.has(index) && endNs < (first?.endNs ?? Infinity))
      first = { value, callNs, endNs };
  }
  if (first === undefined) return [];
  let isOverwritten = false;
  for (const operation of own) {
    if (operation.callNs > first.endNs) break;
    if (mayHaveLeft(operation, first.value, model)) return [];
    const overwrites = operation.outcome === "ok" && (operation.function === "put" || operation.function === "delete");
    isOverwritten ||= overwrites && (operation.returnNs ?? Infinity) < first.callNs;
  }
  return [{ value: first.value, isOverwritten }];
}

/**
 * The initial value, if the first read of every key shows the same one and no write can explain it;
 * else undefined. Failed writes count. One of these reads must begin before its key is overwritten,
 * because no initial value explains a later one.
 */
export function valueBefore(history: History, model: string, assumed: JsonValue): JsonValue | undefined {
  const nothing = showsOneValue.includes(model) ? null : showsWhole[model];
  if (nothing === undefined) return undefined;
  const first = history.byKey().flatMap(({ operations }) => firstRead(operations, model));
  if (first.every(({ isOverwritten }) => isOverwritten)) return undefined;
  const [shown, ...others] = first.map(({ value }) => value);
  if (shown === undefined || isSameJson(shown, assumed ?? nothing) || others.some((other) => !isSameJson(other, shown)))
    return undefined;
  return shown;
}
