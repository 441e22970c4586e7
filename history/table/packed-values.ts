// Stores JSON values as 32-bit integers in typed arrays, which the garbage collector need not visit. The value
// `{ expected: 3, new: 9 }` takes 20 bytes. Only leaves stay JavaScript values: strings, booleans, and those numbers
// that are negative, large or no integers.
import type { JsonValue } from "../operation.js";
import { IntList } from "./int-list.js";

/**
 * A JSON value as a 32-bit integer. Integers from 0 to below 2^31 stand for themselves. Any other value is negative.
 * The lowest bit of its bitwise complement is 1 for a list or an object, and 0 for a leaf. The other bits are its index
 * in `#cells` (for a list or an object) or in `#leaves` of the `PackedValues` that packed it.
 */
export type Packed = number;
export const packedNull: Packed = ~0;

/**
 * The most strings that share their leaf with equal ones. Further strings probably never repeat, and are not looked up.
 */
const maxSharedLeaves = 2 ** 16;
/** The most cells that a table may have. The index of a further cell would not fit into a `Packed`. */
const maxCells = 2 ** 30;

/** Turns a name such as "7" into its number, by which V8 sets a field much faster. 57 is the code of the digit 9. */
export const asIndex = (name: string): string | number =>
  name.charCodeAt(0) <= 57 && String(Number(name) >>> 0) === name ? Number(name) : name;

/** A table that packs values, and unpacks them again. A `Packed` means something only to the table that made it. */
export class PackedValues {
  readonly #leaves: JsonValue[] = [null];
  /** The packed form of the strings and booleans so far, so that equal ones share a leaf. */
  readonly #shared = new Map<string | boolean, Packed>();
  /**
   * The lists and objects, as integers that are called cells. Each begins with a head: twice the number of its further
   * cells, plus 1 for an object. Then a list has its packed items, and an object its packed names and values in turn.
   */
  readonly #cells = new IntList();

  /**
   * Stores a copy of a value, as JSON would: without undefined fields, and with 0 for -0.
   * Throws RangeError when the table is full.
   */
  pack(value: JsonValue): Packed {
    if (value === null) return packedNull;
    if (typeof value === "number") return (value & 0x7fffffff) === value ? value | 0 : this.#packLeaf(value);
    if (typeof value === "object") return this.#packComposite(value);
    const known = this.#shared.get(value);
    if (known !== undefined) return known;
    const packed = this.#packLeaf(value);
    if (this.#shared.size < maxSharedLeaves) this.#shared.set(value, packed);
    return packed;
  }

  /** The value that was packed. Each call makes new lists and objects. */
  unpack(packed: Packed): JsonValue {
    if (packed >= 0) return packed;
    const index = ~packed >> 1;
    return (~packed & 1) === 0 ? (this.#leaves[index] ?? null) : this.#compositeAt(index);
  }

  #packLeaf(value: JsonValue): Packed {
    return ~(2 * (this.#leaves.push(value) - 1));
  }

  #packComposite(value: Extract<JsonValue, object>): Packed {
    const isList = Array.isArray(value);
    const fields = value as { readonly [name: string]: JsonValue | undefined };
    const items: JsonValue[] = isList ? value : [];
    if (!isList)
      for (const name of Object.keys(fields)) {
        const item = fields[name];
        if (item !== undefined) items.push(asIndex(name), item);
      }

    const cells = this.#cells;
    if (cells.length + items.length >= maxCells) throw new RangeError("the values of a history exceed 4 GiB");
    const start = cells.reserve(1 + items.length);
    cells.set(start, 2 * items.length + (isList ? 0 : 1));
    for (let index = 0; index < items.length; index++) cells.set(start + 1 + index, this.pack(items[index] ?? null));
    return ~(2 * start + 1);
  }

  #compositeAt(start: number): JsonValue {
    const cells = this.#cells;
    const head = cells.get(start);
    const end = start + 1 + (head >> 1);
    if ((head & 1) === 0) {
      // oxlint-disable-next-line unicorn/no-new-array -- a list that grows reserves room for 17 items; most have two
      const list = new Array<JsonValue>(head >> 1);
      for (let index = 0; index < list.length; index++) list[index] = this.unpack(cells.get(start + 1 + index));
      return list;
    }

    let object: Record<string, JsonValue> = {};
    for (let index = start + 1; index < end; index += 2) {
      const name = this.unpack(cells.get(index)) as string;
      const item = this.unpack(cells.get(index + 1));
      if (setCommonField(object, name, item)) continue;
      // Assigning to `__proto__` would set the prototype, so this one field is added by a literal instead.
      if (name === "__proto__") object = { ...object, [name]: item };
      else object[name] = item;
    }
    return object;
  }
}

/**
 * Sets one of the fields that are common in the operations on registers, and returns false for any other name. V8 sets
 * a field much faster if the code spells its name.
 */
function setCommonField(object: Record<string, JsonValue>, name: string, item: JsonValue): boolean {
  if (name === "status") object["status"] = item;
  else if (name === "observed") object["observed"] = item;
  else if (name === "expected") object["expected"] = item;
  else if (name === "new") object["new"] = item;
  else if (name === "previous") object["previous"] = item;
  else return false;
  return true;
}
