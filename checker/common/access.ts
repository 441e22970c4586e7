// Which keys an operation reads and writes. Only a transaction has more than one.
import { itemAt, logTransaction, lazySequence, SequenceView, transactionFunction } from "../../history/index.js";
import type { History, JsonValue, Operation, Sequence } from "../../history/index.js";
import { ByValue } from "./by-value.js";
import type { KeyHistory } from "./keys.js";
import { canonical, fieldOf, arrayOrEmpty } from "./values.js";

export type Request = Pick<Operation, "function" | "key" | "input">;

export const isTransaction = ({ function: name }: Pick<Request, "function">): boolean => name === transactionFunction;

/** The micro-operations in a transaction's input or output. */
export function stepsIn(steps: JsonValue) {
  return arrayOrEmpty(steps).map((step) => {
    const [action, key = null, value = null] = arrayOrEmpty(step);
    return { isWrite: action !== "r", key, value };
  });
}

/** Each key that a request touches, once. */
export function keysOf(request: Request): readonly JsonValue[] {
  // A poll of Jepsen names no key.
  if (request.function === logTransaction) {
    const keys = arrayOrEmpty(request.input).map((step) => arrayOrEmpty(step)[1] ?? null);
    return keys.filter((key, at) => key !== null && keys.indexOf(key) === at);
  }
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

/** The value that an operation on a register has found, if its answer tells. */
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
  if (isTransaction(request)) return stepsIn(request.input).flatMap(({ isWrite, key }) => (isWrite ? [] : [key]));
  return ["get", "dequeue"].includes(request.function) ? [request.key] : [];
}

export const hasKey = (keys: readonly JsonValue[], key: JsonValue): boolean =>
  keys.some((one) => one === key || canonical(one) === canonical(key));

/** Several checkers ask for them, and each answer unpacks all inputs. A history only grows. */
const touched = new WeakMap<History, { readonly length: number; readonly keys: ReturnType<History["byKey"]> }>();

/** The operations on each key. A transaction is listed under each of its keys. */
export function touchedKeys(history: History): readonly KeyHistory<SequenceView<Operation>>[] {
  if (!history.hasFunction(transactionFunction) && !history.hasFunction(logTransaction)) return history.byKey();
  const known = touched.get(history);
  if (known?.length === history.length) return known.keys;
  const requestAt = (index: number): Request => ({
    function: history.function(index),
    key: history.keys[history.keyNumber(index)] ?? null,
    input: history.input(index),
  });
  const keys = placesByKey(lazySequence(history.length, requestAt)).map(([key, places]) => ({
    key,
    operations: new SequenceView(history, Int32Array.from(places)),
  }));
  touched.set(history, { length: history.length, keys });
  return keys;
}

/** The places of the requests that touch each key, in the order of the keys' first use. */
export function placesByKey(requests: Sequence<Request>) {
  const parts = [] as (readonly [JsonValue, number[]])[];
  const byKey = new ByValue<number[]>();
  for (let place = 0; place < requests.length; place++)
    for (const key of keysOf(itemAt(requests, place)))
      if (byKey.get(key)?.push(place) === undefined) parts.push([key, byKey.set(key, [place])]);
  return parts;
}
