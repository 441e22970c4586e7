// A register's operations as objects, for the search (sweep.ts) and for the explanation of a violation. As in
// columns.ts, each operation has one of four kinds (read, not, write, cas), and values are numbered, with 0 for the
// initial value.
//
// `tighten` simplifies them before a search. An indeterminate write whose value was seen must have happened, so it
// becomes `required`. One whose effect nothing can observe is dropped.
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
  /** The operation's index in the list that was normalised. */
  readonly position: number;
  readonly kind: RegisterKind;
  /** The number of the value that a cas expects, or -1 for the other kinds. */
  readonly expected: number;
  /** The number of the value that the operation read or wrote, or that a `not` excludes. */
  readonly value: number;
  readonly call: number;
  /** The time of the return. Infinity if the operation may have happened at any time after its call, or never. */
  readonly return: number;
  /** Whether the operation certainly happened. */
  readonly required: boolean;
}

export function isWrite({ kind }: RegisterOperation): boolean {
  return kind === "write" || kind === "cas";
}

/** The value that a read returned or a cas expects. Null for the other kinds. */
export function observedValue({ kind, value, expected }: RegisterOperation): number | null {
  if (kind === "read") return value;
  return kind === "cas" ? expected : null;
}

export interface NormalisedRegister {
  readonly operations: readonly RegisterOperation[];
  /** The canonical JSON of each value, by number. The initial value is number 0. */
  readonly values: readonly string[];
}

/** A register as the search needs it: it knows how many values there are, but not what they are. */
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

/** One object for each row of the columns. */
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
 * Simplifies a register before a search. If a required operation observed a value that has only one writer, then that
 * write happened before the observer returned. So the write becomes required, and its return is moved to the observer's
 * return if that is earlier. This is repeated until nothing changes. Returns a contradiction if an observed value,
 * other than the initial one, has no writer in time.
 */
export function tighten({ operations: loose, values }: NumberedRegister): NumberedRegister | Contradiction {
  const operations = [...loose];
  const facts = new ValueFacts(values.length);
  for (let index = 0; index < operations.length; index++) {
    const operation = operations[index];
    if (operation === undefined) continue;
    facts.take(operation, index);
    facts.observe(operation, index);
  }

  // Each round moves a return earlier or makes an operation required. Both can happen only a limited number of times.
  for (let round = 0; round <= operations.length; round++) {
    let changed = false;
    for (let value = 1; value < values.length; value++) {
      const observer = operations[facts.observer[value] ?? -1];
      if (observer === undefined) continue;
      const writerIndex = facts.writer[value] ?? noOperation;
      if (writerIndex === noOperation) return { operations: [observer.position] };
      const writer = operations[writerIndex];
      if (writer === undefined) continue;
      if (observer.return < writer.call) return { operations: [writer.position, observer.position] };
      if (writer.required && writer.return <= observer.return) continue;

      const tighter = { ...writer, required: true, return: Math.min(writer.return, observer.return) };
      operations[writerIndex] = tighter;
      facts.observe(tighter, writerIndex);
      changed = true;
    }
    if (!changed) break;
  }

  return { operations: operations.filter((operation) => operation.required || facts.canMatter(operation)), values };
}

const noOperation = -1;
const severalWriters = -2;

/** What is known of each value, by its number. Operations are given by their index in the list. */
class ValueFacts {
  /** The value's writer, or `noOperation` or `severalWriters`. */
  readonly writer: Int32Array;
  /** The required observer that returns first, or `noOperation`, and the time of that return. */
  readonly observer: Int32Array;
  readonly #observerReturn: Float64Array;
  /** 1 if some operation, required or not, reads or expects the value. */
  readonly #isObserved: Uint8Array;
  /** Whether any operation has the kind `not`: a refused cas that does not report the value that it found. */
  #hasNot = false;

  constructor(values: number) {
    this.writer = new Int32Array(values).fill(noOperation);
    this.observer = new Int32Array(values).fill(noOperation);
    this.#observerReturn = new Float64Array(values);
    this.#isObserved = new Uint8Array(values);
  }

  /** Notes what an operation writes, reads or expects. */
  take({ kind, expected, value }: RegisterOperation, index: number): void {
    if (kind === "read") this.#isObserved[value] = 1;
    else if (kind === "not") this.#hasNot = true;
    else {
      this.writer[value] = this.writer[value] === noOperation ? index : severalWriters;
      if (kind === "cas") this.#isObserved[expected] = 1;
    }
  }

  /** Notes a required read or cas as the observer of its value, if it returns before the one that is known. */
  observe({ kind, required, expected, value, return: returned }: RegisterOperation, index: number): void {
    if (!required || kind === "write" || kind === "not") return;
    const seen = kind === "cas" ? expected : value;
    if (this.observer[seen] !== noOperation && returned >= (this.#observerReturn[seen] ?? 0)) return;
    this.observer[seen] = index;
    this.#observerReturn[seen] = returned;
  }

  /**
   * Whether an operation that is not required can make an observable difference. A cas that expects a value which the
   * register never holds cannot. Nor can a write of a value that nothing reads or expects, unless there is an operation
   * of the kind `not`, which any change of the value may explain.
   */
  canMatter({ kind, expected, value }: RegisterOperation): boolean {
    if (kind === "read" || kind === "not") return true;
    if (kind === "cas" && expected !== 0 && this.writer[expected] === noOperation) return false;
    return this.#hasNot || value === 0 || this.#isObserved[value] === 1;
  }
}
