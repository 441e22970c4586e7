// Gives numbers to the keys and values of transactions, so that a history fits into typed arrays.
//
// That takes two stages. `Atoms` turns any JSON value into an integer, its atom, so that equal values have equal atoms.
// `Numbering` then gives the atoms that occur the numbers 0, 1, 2 and so on, so that they can serve as indices.
import { canonical, withMoreCapacity, type JsonValue } from "../../../history/index.js";

/**
 * A JSON value as a 32-bit integer. Integers from 0 to below 2^31 stand for themselves, and other values are negative.
 */
export type Atom = number;
export const nullAtom: Atom = -1;

export class Atoms {
  readonly #values: JsonValue[] = [null];
  readonly #primitives = new Map<JsonValue, Atom>([[null, nullAtom]]);
  /** The atoms of lists and objects, by their canonical JSON. */
  readonly #objects = new Map<JsonValue, Atom>();

  /** The atom of a value. A new value that is no small integer gets the next negative number. */
  of(value: JsonValue): Atom {
    if (typeof value === "number" && (value & 0x7fffffff) === value) return value | 0;
    const isObject = typeof value === "object" && value !== null;
    const known = isObject ? this.#objects : this.#primitives;
    const name = isObject ? canonical(value) : value;
    let atom = known.get(name);
    if (atom === undefined) {
      atom = -this.#values.push(value);
      known.set(name, atom);
    }
    return atom;
  }

  ofList(items: readonly Atom[]): Atom {
    return this.of(items.map((atom) => this.valueAt(atom)));
  }

  valueAt(atom: Atom): JsonValue {
    return atom >= 0 ? atom : (this.#values[-atom - 1] ?? null);
  }
}

/**
 * Numbers pairs of a group and an atom from 0, in the order of their first use. The group of a value is its key, so
 * that equal values of different keys get different numbers. This is a hash table with chaining, in typed arrays.
 */
export class Numbering {
  count = 0;
  /** By number: its atom. */
  atom = new Int32Array(16);
  #group = new Int32Array(16);
  /** `#buckets` and `#next` link the numbers of a bucket. Each link is a number plus 1, so that 0 ends the chain. */
  #next = new Int32Array(16);
  #buckets = new Int32Array(16);

  /** The number of an atom in a group. A new pair gets the next number. */
  of(group: number, atom: Atom): number {
    let number = (this.#buckets[this.#bucketOf(group, atom)] ?? 0) - 1;
    while (number >= 0) {
      if (this.atom[number] === atom && this.#group[number] === group) return number;
      number = (this.#next[number] ?? 0) - 1;
    }
    return this.#add(group, atom);
  }

  /**
   * The hash function. Values and names are often consecutive integers, so neighbouring atoms get neighbouring buckets,
   * which makes the lookups read memory in order. Only the group and the atom's upper bits are mixed.
   */
  #bucketOf(group: number, atom: Atom): number {
    const mixed = Math.imul(group ^ Math.imul(atom >> 10, 0x2c1b3c6d), 0x297a2d39);
    return ((mixed ^ (mixed >>> 15)) + (atom & 1023)) & (this.#buckets.length - 1);
  }

  #add(group: number, atom: Atom): number {
    if (this.count === this.atom.length) {
      this.atom = withMoreCapacity(this.atom);
      this.#group = withMoreCapacity(this.#group);
      this.#next = new Int32Array(this.atom.length);
      this.#buckets = new Int32Array(this.atom.length);
      for (let number = 0; number < this.count; number++) this.#link(number);
    }
    this.atom[this.count] = atom;
    this.#group[this.count] = group;
    this.#link(this.count);
    return this.count++;
  }

  #link(number: number): void {
    const bucket = this.#bucketOf(this.#group[number] ?? 0, this.atom[number] ?? 0);
    this.#next[number] = this.#buckets[bucket] ?? 0;
    this.#buckets[bucket] = number + 1;
  }
}
