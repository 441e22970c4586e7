// An index from each element of a set, or message of a queue, to the operations that mention it. The lists of all
// values are linked lists in one typed array, so a mention takes 8 bytes and no object.
import { withMoreCapacity, type JsonValue } from "../../../history/index.js";
import { ValueNumbers } from "../../../checker/index.js";

/**
 * Keeps a list of mentions for each distinct value. A mention is any integer that the caller chooses, usually the
 * position of an operation. The values are numbered from 0, in the order of their first use.
 */
export class MentionsByValue {
  /** The distinct values, by number. */
  readonly values: JsonValue[] = [];
  readonly #numbers: ValueNumbers;
  /** For each value number, the offset in `#links` just past its newest link, or 0 if its list is empty. */
  #last = new Int32Array(16);
  /** A link is two array entries: a mention, and the offset just past the previous link of the same list. */
  #links = new Int32Array(16);
  /** How many entries of `#links` are in use. */
  #used = 0;

  /** `operations` is the number of operations on the key, which sizes the lookup table. */
  constructor(operations: number) {
    this.#numbers = new ValueNumbers(undefined, operations, { int32: (length) => new Int32Array(length) });
  }

  /** The number of a value. A new value gets the next number. */
  numberOf(value: JsonValue): number {
    const number = this.#numbers.numberOf(value);
    if (number === this.values.length) {
      this.values.push(value);
      if (this.values.length > this.#last.length) this.#last = withMoreCapacity(this.#last);
    }
    return number;
  }

  /** Appends a mention to the list of a value. Returns false, and adds nothing, if the list already ends with it. */
  add(value: JsonValue, mention: number): boolean {
    const number = this.numberOf(value);
    const before = this.#last[number] ?? 0;
    if (before > 0 && this.#links[before - 2] === mention) return false;

    if (this.#used === this.#links.length) this.#links = withMoreCapacity(this.#links);
    this.#links[this.#used++] = mention;
    this.#links[this.#used++] = before;
    this.#last[number] = this.#used;
    return true;
  }

  /** The mentions of the value with this number, in the order in which they were added. */
  mentionsOf(number: number): readonly number[] {
    const mentions: number[] = [];
    for (let end = this.#last[number] ?? 0; end > 0; end = this.#links[end - 1] ?? 0)
      mentions.push(this.#links[end - 2] ?? 0);
    return mentions.reverse();
  }
}
