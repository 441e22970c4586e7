// The database's version numbers of values. Those of hybrid clocks have more digits than a double.
import { exactNumber } from "../exact-number.js";
import { MalformedHistory } from "../malformed.js";
import { grown } from "./column.js";
import { digitsOf, type Version } from "./micro-operation.js";
import type { TransactionHistory } from "./transaction-history.js";

export class Versions {
  /** By value: the nearest double of its version, or NaN. */
  #rounded: Float64Array | null = null;
  /** By value: the digits of a version that is no double. */
  readonly #digits: (string | undefined)[] = [];

  /** Throws MalformedHistory, without a place, if the value has another version. */
  set(value: number, version: Version): void {
    const digits = typeof version === "number" ? undefined : exactNumber(digitsOf(version) ?? "");
    const rounded = this.#upTo(value);
    const known = rounded[value] ?? NaN;
    if (!Number.isNaN(known) && (known !== version || this.#digits[value] !== undefined)) {
      const one = this.#exactly(value);
      const other = digits ?? exactNumber(JSON.stringify(version));
      if (one !== other) throw new MalformedHistory(`one value of a key has two versions, ${one} and ${other}`);
      return;
    }
    rounded[value] = Number(digits ?? version);
    if (digits !== undefined) this.#digits[value] = digits;
  }

  finish(valueCount: number): Pick<TransactionHistory, "version" | "versionAt"> {
    if (this.#rounded === null) return { version: null, versionAt: () => null };
    const rounded = this.#upTo(valueCount).subarray(0, valueCount);
    return {
      version: this.#digits.length === 0 ? rounded : this.#ranks(rounded),
      versionAt: (value) => {
        const [edn, number = NaN] = [this.#digits[value], rounded[value]];
        return edn === undefined ? (Number.isNaN(number) ? null : number) : { edn };
      },
    };
  }

  /** Rounding keeps the order, so only versions with the same double need their digits. */
  #ranks(rounded: Float64Array): Float64Array {
    const compare = (one: number, other: number): number =>
      (rounded[one] ?? 0) - (rounded[other] ?? 0) || compareNear(this.#exactly(one), this.#exactly(other));
    const numbered = [...rounded.keys()].filter((value) => !Number.isNaN(rounded[value])).sort(compare);
    const ranks = new Float64Array(rounded.length).fill(NaN);
    for (const [at, value] of numbered.entries()) {
      const before = numbered[at - 1];
      ranks[value] = before !== undefined && compare(before, value) === 0 ? (ranks[before] ?? 0) : at;
    }
    return ranks;
  }

  #exactly(value: number): string {
    return this.#digits[value] ?? exactNumber(String(this.#rounded?.[value]));
  }

  #upTo(value: number): Float64Array {
    let rounded = this.#rounded ?? new Float64Array(8).fill(NaN);
    while (rounded.length <= value) rounded = grown(rounded).fill(NaN, rounded.length);
    return (this.#rounded = rounded);
  }
}

/** Compares two results of `exactNumber` that have the same sign. */
function compareNear(one: string, other: string): number {
  const wholeDigits = (text: string): number => `${text}.`.indexOf(".");
  const bySize = wholeDigits(one) - wholeDigits(other) || Number(one > other) - Number(one < other);
  return one.startsWith("-") ? -bySize : bySize;
}
