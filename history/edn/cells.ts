// Parsed EDN as an array of 32-bit integers, called cells, so that a long file needs no object for each value.
// As in Clojure, a "form" is one EDN value, such as a keyword or a whole map.
//
// A cell from 0 to below 10^9 is that integer itself. Any other cell is negative. The lowest three bits of its bitwise
// complement are its kind (see kinds.ts), and the other bits are a number. For a leaf, which is a form without parts
// such as a string or a keyword, that number is its index in `Leaves`. For any other form, it counts the cells that
// follow and belong to the form. So `[:x 7]` takes three cells:
//
//   (vector, 2 more cells)   (leaf, the index of :x)   7
import * as kinds from "./kinds.js";
import { numberIn } from "./tokens.js";

/** A form as an object. `Leaves.formAt` makes one from cells where a reader needs it. */
export type Edn =
  | { readonly kind: "nil" }
  | { readonly kind: "boolean"; readonly value: boolean }
  /**
   * `spelling` is the number as the file writes it. A plain integer has no `spelling`, since `value` says it all.
   * `value` is null for fractions like 1/3, and wherever a double would be inexact.
   */
  | { readonly kind: "number"; readonly spelling?: string; readonly value: number | null }
  | { readonly kind: "string"; readonly value: string }
  /** `text` is as written. A `printed` form is a regular expression, a var, or an unreadable object (`#<…>`). */
  | { readonly kind: "char" | "printed"; readonly text: string }
  | { readonly kind: "keyword" | "symbol"; readonly name: string }
  /** A long collection of small integers also has them in `integers`, which is faster to read than `items`. */
  | { readonly kind: "list" | "vector" | "set"; readonly items: readonly Edn[]; readonly integers?: Int32Array }
  | { readonly kind: "map"; readonly entries: readonly (readonly [Edn, Edn])[] }
  | { readonly kind: "tagged"; readonly tag: string; readonly value: Edn };

export const nil: Edn = { kind: "nil" };

/** Makes the negative cell for a kind (see kinds.ts) and its number: a leaf's index, or a count of further cells. */
export const cellOf = (kind: number, number: number): number => ~((number << 3) | kind);
/** The cell of nil, which is the first leaf of every table. Its value is -1. */
export const nilCell = cellOf(kinds.leaf, 0);
/** The first cell of a vector of two forms that have one cell each, such as `[3 nil]`. */
export const pairCell = cellOf(kinds.vector, 2);

/** One of the kinds in kinds.ts. */
export const kindOf = (cell = 0): number => (cell >= 0 ? kinds.integer : ~cell & 7);
/** Whether the cell begins a vector `[…]` or a list `(…)`. */
export const isList = (cell = 0): boolean => kindOf(cell) === kinds.vector || kindOf(cell) === kinds.list;

/** The index of the first cell after the form that begins at `index`. */
export function endOf(cells: Int32Array, index: number): number {
  const cell = cells[index] ?? 0;
  return cell >= 0 || (~cell & 7) === kinds.leaf ? index + 1 : index + 1 + (~cell >> 3);
}

/**
 * Skips the tags, such as `#uuid`, of the form that begins at `from`. Returns the index of the tagged value. Each tag
 * takes two cells.
 */
export function untagged(cells: Int32Array, from: number): number {
  let index = from;
  while (kindOf(cells[index]) === kinds.tagged) index += 2;
  return index;
}

/** The table of all leaves of a file: the forms without parts, to which cells refer by index. */
export class Leaves {
  /** A string is stored without an `Edn` object around it, because a file may have millions. */
  readonly list: (Edn | string)[] = [nil];

  /** Adds a leaf, and returns the cell that refers to it. */
  add(leaf: Edn | string): number {
    return cellOf(kinds.leaf, this.list.push(leaf) - 1);
  }

  /** The leaf to which a cell refers, or null if the cell is no leaf. */
  at(cell: number): Edn | string | null {
    return kindOf(cell) === kinds.leaf ? (this.list[~cell >> 3] ?? null) : null;
  }

  /** Makes an object of the form that begins at `cells[index]`. */
  formAt(cells: Int32Array, index: number): Edn {
    const cell = cells[index] ?? 0;
    if (cell >= 0) return { kind: "number", value: cell };

    const kind = ~cell & 7;
    if (kind === kinds.leaf) {
      const leaf = this.list[~cell >> 3] ?? nil;
      return typeof leaf === "string" ? { kind: "string", value: leaf } : leaf;
    }
    if (kind === kinds.long) return longInteger(cells[index + 1] ?? 0, cells[index + 2] ?? 0);
    if (kind === kinds.tagged)
      return { kind: "tagged", tag: this.at(cells[index + 1] ?? 0) as string, value: this.formAt(cells, index + 2) };

    const end = endOf(cells, index);
    if (kind === kinds.map) {
      // `key` is the index of a key's first cell. The key's value begins where the key ends.
      const entries: [Edn, Edn][] = [];
      for (let key = index + 1; key < end; key = endOf(cells, endOf(cells, key)))
        entries.push([this.formAt(cells, key), this.formAt(cells, endOf(cells, key))]);
      return { kind: "map", entries };
    }

    const name = collectionNameOf(kind);
    if (end - index > longListCells && cells.subarray(index + 1, end).every((item) => item >= 0))
      return listOfIntegers(name, cells.slice(index + 1, end));

    // In V8, an array that grows by `push` reserves room for 17 items, and most lists have only two. So the array for
    // two items is written as a literal, which has no spare room.
    // `second` is the index of the cell at which the second item would begin.
    const second = endOf(cells, index + 1);
    const isPair = second < end && endOf(cells, second) === end;
    const items = isPair ? [this.formAt(cells, index + 1), this.formAt(cells, second)] : [];
    for (let item = isPair ? end : index + 1; item < end; item = endOf(cells, item))
      items.push(this.formAt(cells, item));
    return { kind: name, items };
  }
}

/** A collection of integers with more cells than this gets its items only on demand. */
const longListCells = 1024;

function collectionNameOf(kind: number): "vector" | "list" | "set" {
  if (kind === kinds.vector) return "vector";
  return kind === kinds.list ? "list" : "set";
}

/** A read of a set may have a million items, so their forms are made only on demand. */
function listOfIntegers(kind: "list" | "vector" | "set", integers: Int32Array): Edn {
  let items: readonly Edn[] | undefined;
  const get = () => {
    items ??= Array.from(integers, (value): Edn => ({ kind: "number", value }));
    return items;
  };
  return Object.defineProperty({ kind, integers, items: [] }, "items", { get });
}

/** The form of the integer `billions * 10^9 + rest`. */
function longInteger(billions: number, rest: number): Edn {
  // Below 10^15 a double is exact. A larger integer is parsed from its digits, which keeps them as its `spelling`.
  if (Math.abs(billions) < 1e6) return { kind: "number", value: billions * 1e9 + rest };
  return numberIn(`${billions}${String(Math.abs(rest)).padStart(9, "0")}`) ?? nil;
}
