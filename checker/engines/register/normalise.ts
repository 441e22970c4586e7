// Turns one key's operations into objects of four kinds, and simplifies them without a search. An
// unknown write whose value was seen becomes required. One that cannot be observed is dropped.
import type { JsonValue, Operation } from "../../../history/index.js";
import { withScratch } from "../../common/scratch.js";
import {
  bytesPerOperation,
  columnsOf,
  kindNames,
  type Contradiction,
  type RegisterColumns,
  type RegisterKind,
} from "./columns.js";

export type { RegisterKind } from "./columns.js";

export interface RegisterOperation {
  /** Position in the list of operations given. */
  readonly position: number;
  readonly kind: RegisterKind;
  /** cas only; -1 otherwise. */
  readonly expected: number;
  readonly value: number;
  readonly call: number;
  /** Infinity: it may have happened at any later time, or never. */
  readonly return: number;
  /** It certainly happened. Other operations may have happened, within their intervals. */
  readonly required: boolean;
}

export function isWrite({ kind }: RegisterOperation): boolean {
  return kind === "write" || kind === "cas";
}

/** The value that an operation says was there, or null. */
export function observedValue({ kind, value, expected }: RegisterOperation): number | null {
  if (kind === "read") return value;
  return kind === "cas" ? expected : null;
}

export interface NormalisedRegister {
  readonly operations: readonly RegisterOperation[];
  /** The canonical JSON of each value, by number. The initial value is number 0. */
  readonly values: readonly string[];
}

/** A register as the search needs it, with only the number of values. */
export interface NumberedRegister {
  readonly operations: readonly RegisterOperation[];
  readonly values: { readonly length: number };
}

/** Normalises validated operations, and drops those that failed. */
export function normaliseRegister(
  operations: readonly Operation[],
  initial: JsonValue,
): NormalisedRegister | Contradiction {
  return withScratch(bytesPerOperation * operations.length, (scratch) => {
    const columns = columnsOf(operations, initial, scratch);
    return "operations" in columns ? columns : { operations: objectsOf(columns), values: columns.values.strings() };
  });
}

export function objectsOf(columns: RegisterColumns): RegisterOperation[] {
  const operations: RegisterOperation[] = [];
  for (let row = 0; row < columns.count; row++) {
    const returned = columns.return[row] ?? Infinity;
    operations.push({
      position: columns.position[row] ?? -1,
      kind: kindNames[columns.kind[row] ?? 0] ?? "read",
      expected: columns.expected[row] ?? -1,
      value: columns.value[row] ?? -1,
      call: columns.call[row] ?? 0,
      return: returned,
      required: returned !== Infinity,
    });
  }
  return operations;
}

/**
 * Tightens intervals to a fixpoint.
 * If a required operation observed a value with one writer, that write happened before the observer
 * returned. The initial value needs no writer.
 */
export function tighten({ operations: given, values }: NumberedRegister): NumberedRegister | Contradiction {
  const operations = [...given];
  const facts = new ValueFacts(values.length);
  for (let place = 0; place < operations.length; place++) {
    const operation = operations[place];
    if (operation === undefined) continue;
    facts.take(operation, place);
    facts.observe(operation, place);
  }
  // Each turn moves a return earlier or makes an operation required. Both are bounded.
  for (let turn = 0; turn <= operations.length; turn++) {
    let changed = false;
    for (let value = 1; value < values.length; value++) {
      const observer = operations[facts.observer[value] ?? -1];
      if (observer === undefined) continue;
      const only = facts.writer[value] ?? none;
      if (only === none) return { operations: [observer.position] };
      const writer = operations[only];
      if (writer === undefined) continue;
      if (observer.return < writer.call) return { operations: [writer.position, observer.position] };
      if (writer.required && writer.return <= observer.return) continue;
      const tighter = { ...writer, required: true, return: Math.min(writer.return, observer.return) };
      operations[only] = tighter;
      facts.observe(tighter, only);
      changed = true;
    }
    if (!changed) break;
  }
  return { operations: operations.filter((operation) => operation.required || facts.canMatter(operation)), values };
}

const none = -1;
const several = -2;

/** What is known of each value; places are those in the list of operations. */
class ValueFacts {
  /** The value's writer, or `none` or `several`. */
  readonly writer: Int32Array;
  /** The required observer that returns first, or `none`. `#observed` is its return time. */
  readonly observer: Int32Array;
  readonly #observed: Float64Array;
  /** 1: some operation, required or not, reads or expects it. */
  readonly #isObserved: Uint8Array;
  #hasNot = false;

  constructor(values: number) {
    this.writer = new Int32Array(values).fill(none);
    this.observer = new Int32Array(values).fill(none);
    this.#observed = new Float64Array(values);
    this.#isObserved = new Uint8Array(values);
  }

  take({ kind, expected, value }: RegisterOperation, place: number): void {
    if (kind === "read") this.#isObserved[value] = 1;
    else if (kind === "not") this.#hasNot = true;
    else {
      this.writer[value] = this.writer[value] === none ? place : several;
      if (kind === "cas") this.#isObserved[expected] = 1;
    }
  }

  observe({ kind, required, expected, value, return: returned }: RegisterOperation, place: number): void {
    if (!required || kind === "write" || kind === "not") return;
    const seen = kind === "cas" ? expected : value;
    if (this.observer[seen] !== none && returned >= (this.#observed[seen] ?? 0)) return;
    this.observer[seen] = place;
    this.#observed[seen] = returned;
  }

  /**
   * Whether an optional operation can make an observable difference.
   * A cas from a value that never existed cannot. Nor can a write of a new value that nothing reads
   * or expects, unless the history has a "not".
   */
  canMatter({ kind, expected, value }: RegisterOperation): boolean {
    if (kind === "read" || kind === "not") return true;
    if (kind === "cas" && expected !== 0 && this.writer[expected] === none) return false;
    return this.#hasNot || value === 0 || this.#isObserved[value] === 1;
  }
}
