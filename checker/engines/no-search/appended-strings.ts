// Judges get, put and append on strings without a search, by translating them into the history of a register.
//
// A read shows the order of the appends that it contains. So an append that a read shows becomes a cas from the string
// before it to the string after it. For example, if a get returns "ab", then `append "b"` becomes `cas "a"→"ab"`. An
// append or put that no read shows becomes a write of a value of its own.
//
// For this, each read is split into written strings, from its start. If no written string is a prefix of another, the
// split is unique, and the register is linearizable exactly if the strings are. Otherwise a linearization is still
// valid, but a failure may come from a wrong split.
//
// If the only ambiguity is that some strings were written twice, the gets that show them are dropped. The rest splits
// uniquely, and a violation in it is a violation of the whole. All other cases need the general search.
import { countWhile } from "../../../common/index.js";
import { itemAt, type JsonValue, type Operation } from "../../../history/index.js";
import type { Budget } from "../../common/budget.js";
import { casKind, emptyColumns, firstRows, readKind, writeKind, type RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { judgeWithoutSearch } from "./index.js";

export type AppendedStringsAnswer =
  /** `order` holds indices into the list of operations. The array is in scratch memory. */
  | { readonly kind: "linearizable"; readonly order: Int32Array }
  /** `stuck` is the index of a get whose string cannot be split into writes, if that is the cause. */
  | { readonly kind: "violation"; readonly stuck: number | null }
  /** `reason` says why the history needs a search. */
  | { readonly kind: "not-applicable"; readonly reason: string };

/** Judges validated get, put and append operations on one key. Throws BudgetExhausted. */
export function judgeAppendedStrings(
  operations: readonly Operation[],
  initial: JsonValue,
  scratch: Scratch,
  budget?: Budget,
): AppendedStringsAnswer {
  if (initial !== "" && typeof initial === "string")
    return { kind: "not-applicable", reason: "the key already holds a text before the first operation" };

  const order = linearize(operations, scratch, budget);
  if (order instanceof Int32Array) return { kind: "linearizable", order };

  const repeatedStrings = writtenTwice(operations);
  if (repeatedStrings === null) return { kind: "not-applicable", reason: "one written text is a prefix of another" };
  if (repeatedStrings.length === 0) return { kind: "violation", stuck: order.stuck };

  const unambiguous = operations.filter((operation) => !showsAny(operation, repeatedStrings));
  const rest = linearize(unambiguous, scratch, budget);
  if (rest instanceof Int32Array)
    return { kind: "not-applicable", reason: "a read shows a text that two operations have written" };
  return { kind: "violation", stuck: rest.stuck === null ? null : operations.indexOf(itemAt(unambiguous, rest.stuck)) };
}

/** Returns a linearization, or else the get that could not be split, if that was the cause. */
function linearize(
  operations: readonly Operation[],
  scratch: Scratch,
  budget: Budget | undefined,
): Int32Array | { readonly stuck: number | null } {
  const reader = new AppendReader(operations, scratch);
  const stuck = reader.read();
  if (stuck !== null) return { stuck };
  const answer = judgeWithoutSearch(reader.columns(), scratch, budget);
  // This cannot happen: each value has its own writer, and nothing writes the initial value.
  if (answer.kind === "not-applicable") throw new Error(`invariant: ${answer.reason}`);
  return answer.kind === "linearizable" ? answer.order : { stuck: null };
}

/** The strings that are written more than once. Null if a written string is empty, or is a prefix of another. */
function writtenTwice(operations: readonly Operation[]): readonly string[] | null {
  const strings: string[] = [];
  for (const { function: name, input, outcome } of operations)
    if (name !== "get" && outcome !== "fail" && typeof input === "string") strings.push(input);
  // Sorting puts a prefix directly before the strings that start with it.
  strings.sort();

  const twice: string[] = [];
  for (let index = 0; index < strings.length; index++) {
    const text = strings[index] ?? "";
    const next = strings[index + 1];
    if (text === "") return null;
    if (next === text) twice.push(text);
    else if (next?.startsWith(text) === true) return null;
  }
  return twice;
}

function showsAny({ function: name, output }: Operation, strings: readonly string[]): boolean {
  return name === "get" && typeof output === "string" && strings.some((text) => output.includes(text));
}

/** A "growth" is a string that starts with one put, or with the initial value, and that appends have made longer. */
interface Growth {
  /** The longest version that was read. */
  text: string;
  /** For each of its writes, in order: the length of the string after that write, and the register value for it. */
  readonly lengths: number[];
  readonly values: number[];
}

/** How many recent growths, and how many of the earliest unseen writes, are tried before a lookup in a map. */
const maxTries = 8;

/**
 * Translates the operations into the columns of a register (../register/columns.ts), with one row for each operation.
 * The write in row r gets the register value r + 1, and the empty string is the value 0.
 */
class AppendReader {
  /** How many rows of `#rows` are filled. */
  #count = 0;
  readonly #rows: RegisterColumns;
  /**
   * A linked list of the rows of the writes that no read has shown yet. Its first row is at the index
   * `operations.length`, and -1 ends it. A row that has been shown is removed when a scan next meets it.
   */
  readonly #next: Int32Array;
  /** For each row, 1 if a read has shown its write. */
  readonly #seen: Uint8Array;
  /** The growths that were looked up last. */
  readonly #recent: Growth[] = [];
  /** The growths, by the row of their first write. Created on first use. */
  #growths: Map<number, Growth> | null = null;
  /** The row of each written string. Created on first use. */
  #byText: Map<string, number> | null = null;
  /** The distinct lengths of written strings. */
  #lengths: readonly number[] = [];
  /** The growth that starts with the empty string. */
  readonly #initial: Growth = { text: "", lengths: [0], values: [0] };

  constructor(
    readonly operations: readonly Operation[],
    scratch: Scratch,
  ) {
    const { length } = operations;
    this.#rows = emptyColumns(length, { size: length + 1, strings: () => [] }, scratch);
    this.#next = scratch.int32(length + 1);
    this.#seen = scratch.uint8(length).fill(0);
  }

  /** Fills the columns. Returns the position of a get that cannot be split, or null. */
  read(): number | null {
    const { operations } = this;
    const columns = this.#rows;
    let lastWriteRow = operations.length;
    for (let position = 0; position < operations.length; position++) {
      const operation = operations[position];
      if (operation === undefined || operation.outcome === "fail") continue;
      const isGet = operation.function === "get";
      if (isGet && operation.outcome === "info") continue;
      const row = this.#count++;
      columns.position[row] = position;
      columns.kind[row] = isGet ? readKind : writeKind;
      columns.value[row] = row + 1;
      columns.expected[row] = -1;
      columns.call[row] = operation.callNs;
      columns.return[row] = operation.returnNs ?? Infinity;
      if (isGet) continue;
      this.#next[lastWriteRow] = row;
      lastWriteRow = row;
    }
    this.#next[lastWriteRow] = -1;

    for (let row = 0; row < this.#count; row++) {
      if (columns.kind[row] !== readKind) continue;
      const position = columns.position[row] ?? 0;
      const output = operations[position]?.output;
      const value = typeof output === "string" ? this.#valueOf(output) : -1;
      if (value === -1) return position;
      columns.value[row] = value;
    }
    return null;
  }

  columns(): RegisterColumns {
    return firstRows(this.#rows, this.#count);
  }

  /** The register value for a string, or -1 if no split agrees with the earlier reads. */
  #valueOf(text: string): number {
    if (text === "") return 0;
    const growth = this.#recentOf(text) ?? this.#growthOf(text);
    if (growth === null) return -1;
    return text.length > growth.text.length ? this.#grow(growth, text) : valueAt(growth, text.length);
  }

  /** Finds a recent growth that is a prefix or an extension of the string. */
  #recentOf(text: string): Growth | null {
    const recent = this.#recent;
    for (let index = recent.length - 1; index >= 0; index--) {
      const growth = recent[index];
      if (growth === undefined) continue;
      if (arePrefixRelated(growth.text, text)) return growth;
    }
    return null;
  }

  /** Finds or creates the growth that begins with the same write. Null if none fits. */
  #growthOf(text: string): Growth | null {
    const row = this.#writeAt(text, 0);
    if (row === -1) return null;

    this.#growths ??= new Map();
    let growth = this.#growths.get(row);
    // A string that starts with the same write as an earlier one, but then diverges from it, has no explanation.
    if (growth !== undefined && !arePrefixRelated(growth.text, text)) return null;
    if (growth === undefined) {
      // This write was already seen in the middle of a string, so it cannot also start one.
      if (this.#seen[row] === 1) return null;
      const written = this.#textOf(row);
      const isPut = this.#operation(row).function === "put";
      // Only one append can be the first on the empty string.
      if (!isPut && this.#initial.values.length > 1) return null;
      growth = isPut ? { text: written, lengths: [written.length], values: [row + 1] } : this.#initial;
      this.#seen[row] = 1;
      if (!isPut) {
        this.#append(growth, row);
        growth.text = written;
      }
      this.#growths.set(row, growth);
      if (!arePrefixRelated(written, text)) return null;
    }

    this.#recent.push(growth);
    if (this.#recent.length > maxTries) this.#recent.shift();
    return growth;
  }

  /** Extends a growth to `text` by appends that were not seen yet. Returns the register value of `text`, or -1. */
  #grow(growth: Growth, text: string): number {
    for (let offset = growth.text.length; offset < text.length;) {
      const row = this.#writeAt(text, offset);
      if (row === -1 || this.#seen[row] === 1 || this.#operation(row).function !== "append") return -1;
      this.#seen[row] = 1;
      offset = this.#append(growth, row);
    }
    growth.text = text;
    return growth.values.at(-1) ?? -1;
  }

  /**
   * Records that a read shows this append at the end of a growth, and turns its row into a cas. Returns the new length.
   */
  #append({ lengths, values }: Growth, row: number): number {
    const length = (lengths.at(-1) ?? 0) + this.#textOf(row).length;
    this.#rows.kind[row] = casKind;
    this.#rows.expected[row] = values.at(-1) ?? 0;
    lengths.push(length);
    values.push(row + 1);
    return length;
  }

  /**
   * The row of a write whose string stands in `text` at `offset`, or -1. The earliest unseen writes are tried first.
   */
  #writeAt(text: string, offset: number): number {
    let before = this.operations.length;
    let row = this.#next[before] ?? -1;
    for (let tries = 0; row !== -1 && tries < maxTries; tries++) {
      while (row !== -1 && this.#seen[row] === 1) {
        row = this.#next[row] ?? -1;
        this.#next[before] = row;
      }
      if (row === -1) break;
      const written = this.#textOf(row);
      if (written !== "" && matchesAt(text, written, offset)) return row;
      before = row;
      row = this.#next[before] ?? -1;
    }
    return this.#lookUpWrite(text, offset);
  }

  /** Like `#writeAt`, but looks up each possible length in a map of all written strings. */
  #lookUpWrite(text: string, offset: number): number {
    if (this.#byText === null) {
      this.#byText = new Map();
      for (let row = 0; row < this.#count; row++)
        if (this.#rows.kind[row] !== readKind) this.#byText.set(this.#textOf(row), row);
      this.#lengths = [...new Set(Array.from(this.#byText.keys(), ({ length }) => length))];
    }

    for (const length of this.#lengths) {
      const row = length === 0 ? undefined : this.#byText.get(text.slice(offset, offset + length));
      if (row !== undefined) return row;
    }
    return -1;
  }

  #operation(row: number): Operation {
    const operation = this.operations[this.#rows.position[row] ?? -1];
    if (operation === undefined)
      throw new Error(`the checker expected an operation in row ${row} of the history, but found none`);
    return operation;
  }

  #textOf(row: number): string {
    const { input } = this.#operation(row);
    return typeof input === "string" ? input : "";
  }
}

/** Whether one of the strings begins with the other. */
function arePrefixRelated(left: string, right: string): boolean {
  return left.length < right.length ? matchesAt(right, left, 0) : matchesAt(left, right, 0);
}

/** Whether `part` stands in `text` at `offset`. Comparing a slice is much faster in V8 than `startsWith`. */
function matchesAt(text: string, part: string, offset: number): boolean {
  return (offset === 0 && text.length === part.length ? text : text.slice(offset, offset + part.length)) === part;
}

/** The register value for the prefix of this length, or -1 if no write ends there. */
function valueAt({ lengths, values }: Growth, length: number): number {
  const index = countWhile(lengths.length, (write) => (lengths[write] ?? 0) < length);
  return lengths[index] === length ? (values[index] ?? -1) : -1;
}
