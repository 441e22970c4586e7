// An operation of a live history, and its translation into a register operation.
import type { InvokeEvent, JsonValue, Operation, Outcome } from "../../history/index.js";
import { canonical, fieldOf } from "../common/values.js";
import type { Generation } from "./zones.js";

/** A map key that is equal for equal JSON values. It needs no table that would outlive the map. */
export type ValueKey = string | number | boolean | null;

/**
 * What an operation means for a register.
 * - `read`: the value is `value`.
 * - `not`: at some moment the value is not `expected`.
 * - `write`: sets `value`.
 * - `cas`: changes `expected` to `value`.
 * - `replace`: changes anything but `expected` to `value`.
 * - `nothing`: adds no constraint.
 * - `contradiction`: contradicts itself.
 */
export type RegisterWord = "read" | "not" | "write" | "cas" | "replace" | "nothing" | "contradiction";

/** `declare` avoids initialising fields twice. Hundreds of thousands are created per second. */
export class LiveOperation implements Operation {
  declare readonly index: number;
  declare readonly process: number;
  declare readonly function: string;
  declare readonly key: JsonValue;
  declare readonly input: JsonValue;
  declare output: JsonValue;
  declare outcome: Outcome;
  declare error: string | null;
  declare readonly callNs: number;
  declare returnNs: number | null;
  declare readonly node: string | null;
  declare readonly callEvent: number;
  declare returnEvent: number | null;
  /** Its outcome is known, and all events before its end have arrived. */
  declare settled: boolean;
  /** Its call was processed. */
  declare swept: boolean;
  /** Registers only, once it is settled. */
  declare word: RegisterWord;
  declare expected: ValueKey;
  declare value: ValueKey;
  /** For zones: what it observes and writes, and its index in the list of open operations. */
  declare observed: Generation | null;
  declare written: Generation | null;
  declare openAt: number;

  constructor(index: number, { process, function: name, key, input, time, node }: InvokeEvent, callEvent: number) {
    this.index = index;
    this.process = process;
    this.function = name;
    this.key = key;
    this.input = input;
    this.output = null;
    this.outcome = "info";
    this.error = null;
    this.callNs = time;
    this.returnNs = null;
    this.node = node;
    this.callEvent = callEvent;
    this.returnEvent = null;
    this.settled = false;
    this.swept = false;
    this.word = "nothing";
    this.expected = null;
    this.value = null;
    this.observed = null;
    this.written = null;
    this.openAt = -1;
  }

  /** A plain value that nothing can change any more. */
  copy(): Operation {
    const { index, process, function: name, key, input, output, outcome, error } = this;
    const { callNs, returnNs, node, callEvent, returnEvent } = this;
    const reported = { index, process, function: name, key, input, output, outcome, error };
    return { ...reported, callNs, returnNs, node, callEvent, returnEvent };
  }
}

/** The prefix of keys for lists and objects. */
const mark = "\u0001";

export function valueKey(value: JsonValue): ValueKey {
  if (typeof value === "string") return value.startsWith(mark) ? mark + canonical(value) : value;
  if (value === null || typeof value !== "object") return value;
  return mark + canonical(value);
}

/** The value that an operation would write, if any. It is known from the call alone. */
export function writtenBy({ function: name, input }: Operation): ValueKey | undefined {
  if (name === "put") return valueKey(input);
  if (name === "cas") return valueKey(fieldOf(input, "new") ?? null);
  return name === "delete" ? null : undefined;
}

/** Translates a settled, validated get, put, cas or delete into a register operation. */
export function translateToRegister(operation: LiveOperation): void {
  const known = operation.outcome === "ok";
  switch (operation.function) {
    case "get":
      if (known) assign(operation, "read", valueKey(operation.output));
      return;
    case "put":
      return translatePut(operation, valueKey(operation.input), known);
    case "delete":
      return translateDelete(operation, known);
    default:
      translateCas(operation, known);
  }
}

function assign(operation: LiveOperation, word: RegisterWord, value: ValueKey, expected: ValueKey = null): void {
  operation.word = word;
  operation.value = value;
  operation.expected = expected;
}

function translatePut(operation: LiveOperation, value: ValueKey, known: boolean): void {
  const previous = known ? fieldOf(operation.output, "previous") : undefined;
  if (previous === undefined) return assign(operation, "write", value);
  translateSwap(operation, valueKey(previous), value);
}

function translateDelete(operation: LiveOperation, known: boolean): void {
  const status = known ? fieldOf(operation.output, "status") : undefined;
  if (status === undefined) return translatePut(operation, null, known);
  const reported = fieldOf(operation.output, "previous");
  const previous = reported === undefined ? undefined : valueKey(reported);
  if (status === "not-found") {
    if (previous !== undefined && previous !== null) operation.word = "contradiction";
    else assign(operation, "read", null);
  } else if (previous === undefined) assign(operation, "replace", null, null);
  else if (previous === null) operation.word = "contradiction";
  else assign(operation, "cas", null, previous);
}

function translateSwap(operation: LiveOperation, expected: ValueKey, value: ValueKey): void {
  if (expected === value) assign(operation, "read", value);
  else assign(operation, "cas", value, expected);
}

function translateCas(operation: LiveOperation, known: boolean): void {
  const { input, output } = operation;
  const expected = valueKey(fieldOf(input, "expected") ?? null);
  const value = valueKey(fieldOf(input, "new") ?? null);
  if (!known) {
    if (expected !== value) assign(operation, "cas", value, expected);
    return;
  }
  const status = fieldOf(output, "status");
  const reported = fieldOf(output, "observed");
  const observed = reported === undefined ? undefined : valueKey(reported);
  if (status === "ok") {
    if (observed !== undefined && observed !== expected) operation.word = "contradiction";
    else translateSwap(operation, expected, value);
  } else if (status === "not-found") {
    if (observed !== undefined && observed !== null) operation.word = "contradiction";
    else assign(operation, "read", null);
  } else if (observed === undefined) assign(operation, "not", null, expected);
  else if (observed === expected) operation.word = "contradiction";
  else assign(operation, "read", observed);
}
