// Infers the initial value of a history from its first reads. Many tests set all keys to 0 before the history begins,
// and some clients answer 0 or "" for an absent key. If Minos assumed that an absent key reads as null, the first read
// would return a value that nobody wrote, and a correct system would show a violation.
import {
  canonical,
  fieldOf,
  find,
  isSameJson,
  type History,
  type JsonValue,
  type Operation,
  type ReadonlyList,
} from "../../history/index.js";
import { valueObserved } from "../common/access.js";

/** The models whose reads show the value of one write. */
const singleValueModels: readonly string[] = ["register", "cas-register", "kv"];
/** The functions of these models. Minos cannot tell which values any other function writes. */
const registerFunctions: readonly string[] = ["get", "put", "cas", "delete"];
/** The models whose reads accumulate all writes, with their default initial values. */
const emptyValueOfModel: Readonly<Record<string, JsonValue>> = { counter: 0, set: [], "kv-append": "" };

/** The first read of a key, if no write explains its value. */
interface UnexplainedRead {
  readonly value: JsonValue;
  /** A write had replaced the initial value before the read began, so no initial value explains the read either. */
  readonly isOverwritten: boolean;
}

/**
 * Returns the initial value that the first reads of the keys suggest. Only first reads count whose value no write
 * explains, and even a failed write counts as an explanation. The result is undefined if these reads disagree, if they
 * show the `assumed` initial value, or if all of them began after their key was overwritten.
 */
export function inferInitialValue(history: History, model: string, assumed: JsonValue): JsonValue | undefined {
  const emptyValue = singleValueModels.includes(model) ? null : emptyValueOfModel[model];
  if (emptyValue === undefined) return undefined;

  const reads = history.byKey().flatMap(({ operations }) => unexplainedFirstRead(operations, model) ?? []);
  if (reads.every(({ isOverwritten }) => isOverwritten)) return undefined;

  const [candidate, ...otherValues] = reads.map(({ value }) => value);
  if (candidate === undefined || isSameJson(candidate, assumed ?? emptyValue)) return undefined;
  return otherValues.every((value) => isSameJson(value, candidate)) ? candidate : undefined;
}

/**
 * Returns what the client of a run seems to answer for an absent key, in place of null. The result is undefined if any
 * read has answered null, because that client knows how to say "absent", and another unwritten value is then an anomaly.
 */
export function answerForAbsentKey(history: History): JsonValue | undefined {
  for (const { function: name, outcome, output } of history.where(() => true)) {
    const isOfRegister = registerFunctions.includes(name);
    const readsNull = name === "get" && outcome === "ok" && output === null;
    if (!isOfRegister || readsNull) return undefined;
  }
  return inferInitialValue(history, "cas-register", null);
}

/** Finds the read of one key that ends first. Null if there is none, or if a write may have left its value. */
function unexplainedFirstRead(operations: ReadonlyList<Operation>, model: string): UnexplainedRead | null {
  const outvoted = outvotedReads(operations);
  let first: { readonly value: JsonValue; readonly callNs: number; readonly endNs: number } | undefined;
  for (const operation of operations) {
    const value = valueObserved(operation);
    const { index, callNs, returnNs: endNs } = operation;
    const firstEndNs = first?.endNs ?? Infinity;
    // The operations are in the order of their calls, so no later one can end earlier.
    if (callNs > firstEndNs) break;
    if (value === undefined || endNs === null || outvoted.has(index)) continue;
    if (endNs < firstEndNs) first = { value, callNs, endNs };
  }
  if (first === undefined) return null;

  let isOverwritten = false;
  for (const operation of operations) {
    if (operation.callNs > first.endNs) break;
    if (mayHaveWritten(operation, first.value, model)) return null;

    const overwrites = operation.outcome === "ok" && (operation.function === "put" || operation.function === "delete");
    if (overwrites && (operation.returnNs ?? Infinity) < first.callNs) isOverwritten = true;
  }
  return { value: first.value, isOverwritten };
}

/**
 * The indices of the reads of one key that end before its first write, and return another value than most such reads.
 * They are ignored, so that one wrong read is not taken for the initial value.
 */
function outvotedReads(operations: ReadonlyList<Operation>): ReadonlySet<number> {
  const firstWriteNs = find(operations, ({ function: name }) => name !== "get")?.callNs ?? Infinity;
  const readsByValue = new Map<string, number[]>();
  for (const { index, callNs, returnNs, outcome, output } of operations) {
    if (callNs >= firstWriteNs) break;
    if (outcome === "ok" && (returnNs ?? Infinity) < firstWriteNs)
      readsByValue.getOrInsert(canonical(output), []).push(index);
  }

  const largestFirst = [...readsByValue.values()].sort((one, other) => other.length - one.length);
  return new Set(largestFirst.slice(1).flat());
}

/** Whether an operation may be the reason why a read shows this value. Where reads accumulate, any write may be. */
function mayHaveWritten({ function: name, input }: Operation, value: JsonValue, model: string): boolean {
  if (name === "get" || name === "contains") return false;
  if (!singleValueModels.includes(model)) return true;
  if (name === "cas") return isSameJson(fieldOf(input, "new") ?? null, value);
  return isSameJson(name === "delete" ? null : input, value);
}
