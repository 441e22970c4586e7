// Says which keys an operation reads and writes, and which values it writes or observes.
//
// Most operations have one key, in their field `key`. A transaction has its keys in its steps, such as
// `[["r", "x", null], ["append", "y", 1]]`. The functions here hide that difference from the checkers.
import { itemAt, lazyList, ListView, transactionFunction, logTransaction } from "../../history/index.js";
import type { History, JsonValue, Operation, ReadonlyList } from "../../history/index.js";
import { ByValue } from "./by-value.js";
import type { KeyHistory } from "./keys.js";
import { canonical, fieldOf, arrayOrEmpty } from "./values.js";

/** The part of an operation that is known when it is called. */
export type Request = Pick<Operation, "function" | "key" | "input">;

export const isTransaction = ({ function: name }: Pick<Request, "function">): boolean => name === transactionFunction;

export interface TransactionStep {
  readonly isWrite: boolean;
  readonly key: JsonValue;
  /** The value that is written, or the answer of a read. */
  readonly value: JsonValue;
}

/** The steps (Elle's micro-operations) in a transaction's input or output. Each is `[action, key, value]`. */
export function stepsIn(steps: JsonValue): TransactionStep[] {
  return arrayOrEmpty(steps).map((step) => {
    const [action, key = null, value = null] = arrayOrEmpty(step);
    return { isWrite: action !== "r", key, value };
  });
}

/** Each key that a request touches, once. */
export function keysOf(request: Request): readonly JsonValue[] {
  // In a transaction on a Kafka-style log, the second item of a step is its key. A poll step has no key there, which
  // gives null, so null is left out.
  if (request.function === logTransaction) {
    const keys = arrayOrEmpty(request.input).map((step) => arrayOrEmpty(step)[1] ?? null);
    return keys.filter((key, index) => key !== null && keys.indexOf(key) === index);
  }
  if (!isTransaction(request)) return [request.key];

  const distinctKeys = new Map(stepsIn(request.input).map(({ key }) => [canonical(key), key]));
  return [...distinctKeys.values()];
}

/** The keys into which a request can bring a new value. `reads` are the functions that change nothing. */
export function keysWritten(request: Request, reads: readonly string[] = ["get", "is-empty"]): readonly JsonValue[] {
  if (isTransaction(request)) {
    const writeSteps = stepsIn(request.input).filter(({ isWrite }) => isWrite);
    return writeSteps.map(({ key }) => key);
  }
  return reads.includes(request.function) || request.function === "dequeue" ? [] : [request.key];
}

/** The value that a put, an enqueue or a cas writes if it succeeds. */
export function valueWritten({ function: name, input }: Pick<Request, "function" | "input">): JsonValue | undefined {
  if (name === "put" || name === "enqueue") return input;
  return name === "cas" ? fieldOf(input, "new") : undefined;
}

/** The value that an operation on a register found there. Undefined if its answer does not reveal that. */
export function valueObserved({ function: name, input, output, outcome }: Operation): JsonValue | undefined {
  if (outcome !== "ok") return undefined;
  if (name === "get") return output;
  if (name !== "cas") return fieldOf(output, "previous");
  return fieldOf(output, "status") === "ok" ? fieldOf(input, "expected") : fieldOf(output, "observed");
}

/** A cas that answers `mismatch` or `not-found` has written nothing. */
export const isRefusedCas = ({ function: name, output }: Pick<Operation, "function" | "output">): boolean =>
  name === "cas" && (fieldOf(output, "status") ?? "ok") !== "ok";

/** The keys whose content a request asks for. */
export function keysRead(request: Request): readonly JsonValue[] {
  if (isTransaction(request)) {
    const readSteps = stepsIn(request.input).filter(({ isWrite }) => !isWrite);
    return readSteps.map(({ key }) => key);
  }
  return ["get", "dequeue"].includes(request.function) ? [request.key] : [];
}

/** Whether a list holds the key, compared by content. */
export const hasKey = (keys: readonly JsonValue[], key: JsonValue): boolean =>
  keys.some((candidate) => candidate === key || canonical(candidate) === canonical(key));

type OperationsByKey = readonly KeyHistory<ListView<Operation>>[];

/**
 * Caches the answer of `touchedKeys`. Several checkers call that function, and each call would otherwise decode the
 * inputs of all transactions. A history only grows, so its length tells whether the cached answer is still right.
 */
const touchedKeysCache = new WeakMap<History, { readonly length: number; readonly keys: OperationsByKey }>();

/** The operations on each key. A transaction is listed under each of its keys. */
export function touchedKeys(history: History): OperationsByKey {
  if (!history.hasFunction(transactionFunction) && !history.hasFunction(logTransaction)) return history.byKey();
  const cached = touchedKeysCache.get(history);
  if (cached?.length === history.length) return cached.keys;

  const requestAt = (index: number): Request => ({
    function: history.function(index),
    key: history.keys[history.keyNumber(index)] ?? null,
    input: history.input(index),
  });
  const keys = indicesByKey(lazyList(history.length, requestAt)).map(([key, indices]) => ({
    key,
    operations: new ListView(history, Int32Array.from(indices)),
  }));
  touchedKeysCache.set(history, { length: history.length, keys });
  return keys;
}

type KeyWithIndices = readonly [key: JsonValue, indices: number[]];

/** For each key, the indices of the requests that touch it. The keys are in the order of their first use. */
export function indicesByKey(requests: ReadonlyList<Request>): KeyWithIndices[] {
  const entries: KeyWithIndices[] = [];
  const indicesOfKey = new ByValue<number[]>();
  for (let index = 0; index < requests.length; index++) {
    for (const key of keysOf(itemAt(requests, index))) {
      const indices = indicesOfKey.get(key);
      if (indices === undefined) entries.push([key, indicesOfKey.set(key, [index])]);
      else indices.push(index);
    }
  }
  return entries;
}
