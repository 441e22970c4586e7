// Which keys an operation reads and writes. Only a transaction has more than one.
import {
  logTransaction,
  Picked,
  transactionFunction,
  type History,
  type JsonValue,
  type Operation,
} from "../../history/index.js";
import { splitByKey, type KeyHistory } from "./keys.js";
import { canonical, fieldOf, getOrCreate, listOf } from "./values.js";

export type Request = Pick<Operation, "function" | "key" | "input">;

export const isTransaction = ({ function: name }: Pick<Request, "function">): boolean => name === transactionFunction;

/** The micro-operations in a transaction's input or output. */
export function stepsIn(steps: JsonValue) {
  return listOf(steps).map((step) => {
    const [action, key = null, value = null] = listOf(step);
    return { isWrite: action !== "r", key, value };
  });
}

/** Each key that a request touches, once. */
export function keysOf(request: Request): readonly JsonValue[] {
  // A poll of Jepsen names no key.
  if (request.function === logTransaction) return [...new Set(stepsIn(request.input).flatMap(({ key }) => key ?? []))];
  if (!isTransaction(request)) return [request.key];
  return [...new Map(stepsIn(request.input).map(({ key }) => [canonical(key), key])).values()];
}

/** The keys into which a request can bring a new value. `reads` are the functions that change nothing. */
export function keysWritten(request: Request, reads: readonly string[] = ["get", "is-empty"]): readonly JsonValue[] {
  if (isTransaction(request)) return stepsIn(request.input).flatMap(({ isWrite, key }) => (isWrite ? [key] : []));
  return reads.includes(request.function) || request.function === "dequeue" ? [] : [request.key];
}

/** The value that a put, an enqueue or a cas writes if it succeeds. */
export function valueWritten({ function: name, input }: Pick<Request, "function" | "input">): JsonValue | undefined {
  if (name === "put" || name === "enqueue") return input;
  return name === "cas" ? fieldOf(input, "new") : undefined;
}

/** A cas that answers `mismatch` or `not-found` has written nothing. */
export const isRefusedCas = ({ function: name, output }: Pick<Operation, "function" | "output">): boolean =>
  name === "cas" && (fieldOf(output, "status") ?? "ok") !== "ok";

/** The keys whose content a request asks for. */
export function keysRead(request: Request): readonly JsonValue[] {
  if (isTransaction(request)) return stepsIn(request.input).flatMap(({ isWrite, key }) => (isWrite ? [] : [key]));
  return ["get", "dequeue"].includes(request.function) ? [request.key] : [];
}

export const hasKey = (keys: readonly JsonValue[], key: JsonValue): boolean =>
  keys.some((one) => one === key || canonical(one) === canonical(key));

/** The operations on each key. A transaction is listed under each of its keys. */
export function byTouchedKey(operations: readonly Operation[]): readonly KeyHistory[] {
  if (!operations.some(isTransaction)) return splitByKey(operations);
  return [...byKeyTouched(operations, (operation) => operation)].map(([key, own]) => ({ key, operations: own }));
}

/** Like `byTouchedKey`, for a packed history. */
export function touchedKeys(history: History): readonly KeyHistory<Picked<Operation>>[] {
  if (!history.hasFunction(transactionFunction) && !history.hasFunction(logTransaction)) return history.byKey();
  return [...byKeyTouched(history, ({ index }) => index)].map(([key, indices]) => ({
    key,
    operations: new Picked(history, Int32Array.from(indices)),
  }));
}

function byKeyTouched<Kept>(operations: Iterable<Operation>, keep: (operation: Operation) => Kept) {
  const parts = new Map<string, readonly [JsonValue, Kept[]]>();
  for (const operation of operations)
    for (const key of keysOf(operation))
      getOrCreate(parts, canonical(key), (): [JsonValue, Kept[]] => [key, []])[1].push(keep(operation));
  return parts.values();
}
