// Gives each distinct value of a register a number, from 0 on, so that the engines compare small integers and not JSON.
// Most histories write small integers, so those are looked up in an array. All other values go into maps.
import type { JsonValue } from "../../../history/index.js";
import type { Scratch } from "../../common/scratch.js";
import { canonical } from "../../common/values.js";

/** A Map of V8 holds at most 2^24 entries, so a further map is begun at this size. */
const maxMapSize = 2 ** 23;

/** How many entries of `#smallIntegers` are zeroed at once. */
const clearAhead = 1024;

export class ValueNumbers {
  #size = 0;
  /** Indexed by a small non-negative integer: the number of that value + 1, or 0 if it has none yet. */
  readonly #smallIntegers: Int32Array;
  /**
   * How many entries at the start of `#smallIntegers` are zeroed. The array lies in reused memory that may hold old
   * data. Zeroing only as far as needed saves a pass over all of it.
   */
  #cleared = 0;
  /** Strings, booleans, null and the other numbers. New values go into the last map. */
  readonly #primitives: Map<JsonValue, number>[] = [];
  /** Lists and objects, by canonical text. */
  readonly #composites = new Map<string, number>();

  /**
   * `initial`, if given, gets the number 0. `operations` is the number of operations on the key, which sizes the array.
   * That array is allocated in `scratch`, so this object is valid only while that memory is.
   */
  constructor(initial: JsonValue | undefined, operations: number, scratch: Pick<Scratch, "int32">) {
    this.#smallIntegers = scratch.int32(2 * operations + 16);
    if (initial !== undefined) this.numberOf(initial);
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the number of a value. A new value gets the next number. */
  numberOf(value: JsonValue): number {
    if (typeof value === "number") {
      const integer = value | 0;
      if (integer !== value || integer < 0 || integer >= this.#smallIntegers.length)
        return this.#primitive(Number.isFinite(value) ? value : null);

      if (integer >= this.#cleared) this.#clearUpTo(integer);
      const known = this.#smallIntegers[integer] ?? 0;
      if (known !== 0) return known - 1;
      this.#size += 1;
      this.#smallIntegers[integer] = this.#size;
      return this.#size - 1;
    }
    return value === null || typeof value !== "object" ? this.#primitive(value) : this.#composite(value);
  }

  /** The canonical JSON of each value, by number. */
  strings(): string[] {
    const strings = Array.from({ length: this.#size }, () => "");
    for (const [value, numberPlusOne] of this.#smallIntegers.subarray(0, this.#cleared).entries())
      if (numberPlusOne !== 0) strings[numberPlusOne - 1] = canonical(value);
    for (const map of this.#primitives) for (const [value, number] of map) strings[number] = canonical(value);
    for (const [text, number] of this.#composites) strings[number] = text;
    return strings;
  }

  #clearUpTo(integer: number): void {
    const end = Math.min(integer + clearAhead, this.#smallIntegers.length);
    this.#smallIntegers.fill(0, this.#cleared, end);
    this.#cleared = end;
  }

  #primitive(value: JsonValue): number {
    for (const map of this.#primitives) {
      const known = map.get(value);
      if (known !== undefined) return known;
    }

    let newest = this.#primitives.at(-1);
    if (newest === undefined || newest.size >= maxMapSize) {
      newest = new Map();
      this.#primitives.push(newest);
    }
    newest.set(value, this.#size);
    return this.#size++;
  }

  #composite(value: JsonValue): number {
    const text = canonical(value);
    const known = this.#composites.get(text);
    if (known !== undefined) return known;
    this.#composites.set(text, this.#size);
    return this.#size++;
  }
}
