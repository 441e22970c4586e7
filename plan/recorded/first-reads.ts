// Infers the initial value of a recorded history from its first reads.
import { grouped } from "../../checker/index.js";
import { canonical, fieldOf, type JsonValue, type Operation } from "../../history/index.js";

/** Models whose reads show one written value. */
const showsOneValue: readonly string[] = ["register", "cas-register", "kv"];
/** Models whose reads accumulate all writes, with their default initial values. */
const showsWhole: Readonly<Record<string, JsonValue>> = { counter: 0, set: [], "kv-append": "" };

const same = (one: JsonValue, other: JsonValue): boolean => canonical(one) === canonical(other);

/** The value that an operation observed, if any. */
function observed({ function: name, input, output, outcome }: Operation): JsonValue | undefined {
  if (outcome !== "ok") return undefined;
  if (name === "get") return output;
  if (name !== "cas") return fieldOf(output, "previous");
  return fieldOf(output, "status") === "ok" ? fieldOf(input, "expected") : fieldOf(output, "observed");
}

function mayHaveLeft({ function: name, input }: Operation, value: JsonValue, model: string): boolean {
  if (name === "get" || name === "contains") return false;
  if (!showsOneValue.includes(model)) return true;
  if (name === "cas") return same(fieldOf(input, "new") ?? null, value);
  return same(name === "delete" ? null : input, value);
}

/** The reads of one key that end before its first write, and differ from most such reads. */
function outvoted(own: readonly Operation[]): readonly Operation[] {
  const writeNs = own.find(({ function: name }) => name !== "get")?.callNs ?? Infinity;
  const early = own.filter(({ outcome, returnNs }) => outcome === "ok" && (returnNs ?? Infinity) < writeNs);
  const votes = [...grouped(early, ({ output }) => canonical(output)).values()];
  const [, ...minorities] = votes.sort((one, other) => other.length - one.length);
  return minorities.flat();
}

/**
 * The initial value, if the first read of every key shows the same one and no write can explain it;
 * else undefined. Failed writes count. One of these reads must begin before its key is overwritten,
 * because no initial value explains a later one.
 */
export function valueBefore(
  operations: readonly Operation[],
  model: string,
  assumed: JsonValue,
): JsonValue | undefined {
  const nothing = showsOneValue.includes(model) ? null : showsWhole[model];
  if (nothing === undefined) return undefined;
  const odd = new Set([...grouped(operations, ({ key }) => canonical(key)).values()].flatMap(outvoted));
  const first = new Map<string, { readonly value: JsonValue; readonly callNs: number; readonly endNs: number }>();
  for (const operation of operations) {
    const value = observed(operation);
    const key = JSON.stringify(operation.key);
    const endNs = operation.returnNs;
    if (value === undefined || endNs === null || odd.has(operation) || (first.get(key)?.endNs ?? Infinity) <= endNs)
      continue;
    first.set(key, { value, callNs: operation.callNs, endNs });
  }
  const overwritten = new Set<string>();
  for (const operation of operations) {
    const key = JSON.stringify(operation.key);
    const read = first.get(key);
    if (read !== undefined && operation.callNs <= read.endNs && mayHaveLeft(operation, read.value, model))
      first.delete(key);
    const overwrites = operation.outcome === "ok" && (operation.function === "put" || operation.function === "delete");
    if (read !== undefined && overwrites && (operation.returnNs ?? Infinity) < read.callNs) overwritten.add(key);
  }
  if ([...first.keys()].every((key) => overwritten.has(key))) return undefined;
  const [shown, ...others] = [...first.values()].map(({ value }) => value);
  if (shown === undefined || same(shown, assumed ?? nothing) || others.some((other) => !same(other, shown)))
    return undefined;
  return shown;
}
