// Many operations of a history have the same key, function or node. These tables store each only once, so that the row
// of an operation (see rows.ts) needs only a number for it.
import { canonical } from "../canonical.js";
import type { Phase } from "../event.js";
import type { JsonValue } from "../operation.js";

/** Keys, in the order of their first use. Equal JSON values are one key. */
export class Keys {
  readonly list: JsonValue[] = [];
  /** The numbers of the keys that are neither lists nor objects. */
  readonly #scalars = new Map<JsonValue, number>();
  /** The numbers of the keys that are lists or objects, by their canonical JSON. */
  readonly #others = new Map<JsonValue, number>();

  /** The index of a key in `list`. A new key is added. */
  numberOf(key: JsonValue): number {
    const isScalar = typeof key !== "object" || key === null;
    const numbers = isScalar ? this.#scalars : this.#others;
    const name = isScalar ? key : canonical(key);
    const known = numbers.get(name);
    if (known !== undefined) return known;

    // A copy is stored, because the caller may change its object later. The copy lacks undefined fields, so it may
    // equal a known key even though the original does not.
    const copy = typeof key === "string" ? key : (JSON.parse(JSON.stringify(key)) as JsonValue);
    const number = (isScalar ? copy : canonical(copy)) === name ? this.list.push(copy) - 1 : this.numberOf(copy);
    numbers.set(name, number);
    return number;
  }
}

/** The parts of a call that take only a few different values, and are therefore stored together as one number. */
export interface CallKind {
  readonly function: string;
  readonly node: string | null;
  readonly phase: Phase | undefined;
}

/** The combinations of function, node and phase, in the order of their first use. */
export class CallKinds {
  readonly list: CallKind[] = [];
  /** By function and then by node: the indices in `list` of their combinations, one for each phase. */
  readonly #byFunction = new Map<string, Map<string | null, number[]>>();

  /** The index in `list` of the combination of a function's name, a node and a phase. A new one is added. */
  numberOf(name: string, node: string | null, phase: Phase | undefined): number {
    let byNode = this.#byFunction.get(name);
    if (byNode === undefined) {
      byNode = new Map();
      this.#byFunction.set(name, byNode);
    }
    let numbers = byNode.get(node);
    if (numbers === undefined) {
      numbers = [];
      byNode.set(node, numbers);
    }

    for (const number of numbers) if (this.list[number]?.phase === phase) return number;
    numbers.push(this.list.length);
    return this.list.push({ function: name, node, phase }) - 1;
  }

  /** Whether some call has the function with this name. */
  has(name: string): boolean {
    return this.#byFunction.has(name);
  }
}
