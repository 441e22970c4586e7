import { countWhile, type History, type TimeNs } from "../../history/index.js";

/**
 * Counts how many of some operations overlap an interval.
 * An unknown operation is open until its client gives up. Without a completion it stays open.
 */
export class OpenOperations {
  readonly #calls: Float64Array;
  readonly #ends: Float64Array;

  /** `indices` are in order of call. */
  constructor(history: History, indices: ArrayLike<number>) {
    this.#calls = new Float64Array(indices.length);
    this.#ends = new Float64Array(indices.length);
    for (let place = 0; place < indices.length; place++) {
      const index = indices[place] ?? 0;
      this.#calls[place] = history.callNs(index);
      this.#ends[place] = history.completedNs(index);
    }
    this.#ends.sort();
  }

  countBetween(from: TimeNs, until: TimeNs): number {
    const called = countWhile(this.#calls.length, (place) => (this.#calls[place] ?? Infinity) <= until);
    return called - countWhile(this.#ends.length, (place) => (this.#ends[place] ?? Infinity) < from);
  }
}
