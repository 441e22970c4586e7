// Collects the database's version numbers of values, for the `TransactionHistoryBuilder`.
//
// The checker only needs to compare versions, and wants them as doubles. But the timestamps of hybrid logical clocks
// have more digits than a double holds. If any version is that long, all versions are replaced by their ranks, that is,
// their positions in ascending order.
import { digitsOf, exactNumber, MalformedHistory, withMoreCapacity, type Version } from "../../../history/index.js";
import type { TransactionHistory } from "./transaction-history.js";

export class Versions {
  /** By value: the nearest double of its version, or NaN. */
  #rounded: Float64Array | null = null;
  /** By value: the digits of a version that is no double. */
  readonly #digits: (string | undefined)[] = [];

  /**
   * Gives a version to the value with this number. Throws MalformedHistory if the value already has another version.
   */
  set(value: number, version: Version): void {
    const digits = typeof version === "number" ? undefined : exactNumber(digitsOf(version) ?? "");
    const rounded = this.#roundedWithRoomFor(value);
    const known = rounded[value] ?? NaN;
    if (!Number.isNaN(known) && (known !== version || this.#digits[value] !== undefined)) {
      const oldDigits = this.#exactDigitsOf(value);
      const newDigits = digits ?? exactNumber(JSON.stringify(version));
      if (oldDigits !== newDigits)
        throw new MalformedHistory(`one value of a key has two versions, ${oldDigits} and ${newDigits}`);
      return;
    }
    rounded[value] = Number(digits ?? version);
    if (digits !== undefined) this.#digits[value] = digits;
  }

  finish(valueCount: number): Pick<TransactionHistory, "version" | "versionAt"> {
    if (this.#rounded === null) return { version: null, versionAt: () => null };
    const rounded = this.#roundedWithRoomFor(valueCount).subarray(0, valueCount);
    return {
      version: this.#digits.length === 0 ? rounded : this.#ranks(rounded),
      versionAt: (value) => {
        const edn = this.#digits[value];
        if (edn !== undefined) return { edn };
        const number = rounded[value] ?? NaN;
        return Number.isNaN(number) ? null : number;
      },
    };
  }

  /**
   * By value: the position of its version among all versions in ascending order. Equal versions get the same rank.
   * Rounding keeps the order, so the exact digits are compared only for versions that round to the same double.
   */
  #ranks(rounded: Float64Array): Float64Array {
    const compare = (one: number, other: number): number =>
      (rounded[one] ?? 0) - (rounded[other] ?? 0) ||
      compareDigits(this.#exactDigitsOf(one), this.#exactDigitsOf(other));
    const numbered = [...rounded.keys()].filter((value) => !Number.isNaN(rounded[value])).sort(compare);
    const ranks = new Float64Array(rounded.length).fill(NaN);
    for (const [index, value] of numbered.entries()) {
      const before = numbered[index - 1];
      ranks[value] = before !== undefined && compare(before, value) === 0 ? (ranks[before] ?? 0) : index;
    }
    return ranks;
  }

  #exactDigitsOf(value: number): string {
    return this.#digits[value] ?? exactNumber(String(this.#rounded?.[value]));
  }

  /** Returns `#rounded`, grown so that it has room for this value. */
  #roundedWithRoomFor(value: number): Float64Array {
    let rounded = this.#rounded ?? new Float64Array(8).fill(NaN);
    while (rounded.length <= value) rounded = withMoreCapacity(rounded).fill(NaN, rounded.length);
    this.#rounded = rounded;
    return rounded;
  }
}

/** Compares two results of `exactNumber` that have the same sign. */
function compareDigits(one: string, other: string): number {
  const wholeDigits = (text: string): number => `${text}.`.indexOf(".");
  const bySize = wholeDigits(one) - wholeDigits(other) || Number(one > other) - Number(one < other);
  return one.startsWith("-") ? -bySize : bySize;
}
