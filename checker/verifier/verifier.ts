// Checks the engines' answers from the operations alone. It shares no code with them, not even the
// register model. This file replays a linearization; verifier-core.ts checks a violation's core.
import type { JsonValue, Operation, Sequence } from "../../history/index.js";

/** A model whose `step` returns the next state, or undefined if the answer is illegal. */
export interface Specification<State> {
  readonly initial: State;
  readonly step: (state: State, operation: Operation) => State | undefined;
  readonly text: (state: State) => string;
}

export function text(value: JsonValue | undefined): string {
  if (Array.isArray(value)) return `[${value.map((item: JsonValue) => text(item)).join()}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value) ?? "undefined";
  const field = ([name, item]: [string, JsonValue]) => `${JSON.stringify(name)}:${text(item)}`;
  return `{${Object.entries(value).map(field).sort().join()}}`;
}

export function part(value: JsonValue, name: string): JsonValue | undefined {
  return value !== null && typeof value === "object" && !Array.isArray(value)
    ? (value as { readonly [name: string]: JsonValue })[name]
    : undefined;
}

function same(one: JsonValue | undefined, other: JsonValue): boolean {
  return one === other || (typeof other === "object" && text(one) === text(other));
}

function stepRegister(state: JsonValue, { function: name, input, output, outcome }: Operation): JsonValue | undefined {
  const answered = outcome === "ok";
  if (name === "get") return !answered || same(output, state) ? state : undefined;
  const seen = answered ? part(output, name === "put" ? "previous" : "observed") : undefined;
  if (seen !== undefined && !same(seen, state)) return undefined;
  if (name === "put") return input;
  const equal = same(part(input, "expected"), state);
  const status = answered ? part(output, "status") : "ok";
  if (status === "ok") return equal ? part(input, "new") : undefined;
  return (status === "not-found" ? state === null : !equal) ? state : undefined;
}

export const registerSpecification = (initial: JsonValue) => ({ initial, step: stepRegister, text });
const named = (index: number): string => `operation ${index}`; // called: a text in a loop is made ahead, every time

/** What is wrong with a claimed linearization, or null. `order` holds Operation.index. */
export function verifyLinearization<State>(
  { initial, step, text: show }: Specification<State>,
  operations: Sequence<Operation>,
  order: readonly number[] | Int32Array | Float64Array,
): string | null {
  const indices = new Float64Array(operations.length);
  const marks = new Uint8Array(operations.length);
  for (let place = 0; place < operations.length; place++) {
    const operation = operations.at(place);
    indices[place] = operation?.index ?? NaN;
    if (operation?.outcome === "ok") marks[place] = required;
  }
  const placeOf = finderIn(indices);
  let state = initial;
  let latestCallNs = -Infinity;
  for (let at = 0; at < order.length; at++) {
    const index = order[at] ?? -1;
    const place = placeOf(index);
    const operation = place < 0 ? undefined : operations.at(place);
    if (operation === undefined || marks[place] === placed) return `${named(index)} is unknown or stands twice`;
    marks[place] = placed;
    if (operation.outcome === "fail") return `${named(index)} did not happen`;
    latestCallNs = Math.max(latestCallNs, operation.callNs);
    if ((operation.returnNs ?? Infinity) < latestCallNs) return `${named(index)} stands too late`;
    const after = step(state, operation);
    if (after === undefined) return `${named(index)} cannot answer so in state ${show(state)}`;
    state = after;
  }
  const missing = indices[marks.indexOf(required)];
  return missing === undefined ? null : `${named(missing)} is missing`;
}

const required = 1;
const placed = 2;

/** Finds the place of an index, or -1. Indices nearly always ascend, and an order stays near its last one. */
function finderIn(indices: Float64Array): (index: number) => number {
  let places: Map<number, number> | null = null;
  let near = 0;
  return (index) => {
    for (let tries = 0; tries < 32 && indices[near] !== index; tries++)
      near += (indices[near] ?? Infinity) < index ? 1 : -1;
    for (let low = 0, high = indices.length; low < high && indices[near] !== index;) {
      near = (low + high) >> 1;
      if ((indices[near] ?? Infinity) < index) low = near + 1;
      else high = near;
    }
    if (indices[near] !== index)
      near = (places ??= new Map(Array.from(indices, (one, at) => [one, at]))).get(index) ?? -1;
    return near;
  };
}
