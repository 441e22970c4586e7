// Counters: every answer lies between the certain sum and the possible sum of additions. This
// follows Jepsen's counter checker, and also handles negative additions and adds that return the
// new value.
import { countWhile, type Operation } from "../../../history/index.js";
import type { Found } from "./answer.js";

export const showsTotal = ({ function: name, outcome, output }: Operation): boolean =>
  outcome === "ok" && typeof output === "number" && (name === "get" || name === "add");

/** The answers on one key that are out of their bounds. */
export function* outOfBounds(operations: readonly Operation[], start: number): Generator<Found> {
  const bounds = new Bounds(operations, start);
  for (const one of operations) {
    if (!showsTotal(one)) continue;
    const { min, max } = bounds.around(one);
    const [total, operation] = [Number(one.output), one.index];
    if (total < min)
      yield {
        kind: "below",
        name: "lost write",
        operations: [one],
        claims: [{ says: "too little", operation, least: min }],
      };
    if (total > max)
      yield {
        kind: "above",
        name: "resurrected write",
        operations: [one],
        claims: [{ says: "too much", operation, most: max }],
      };
  }
}

/** Sums of additions up to a time, by two sorted lists with running sums. */
class Bounds {
  readonly #gains: Sums;
  readonly #sureGains: Sums;
  readonly #losses: Sums;
  readonly #sureLosses: Sums;
  constructor(
    operations: readonly Operation[],
    readonly start: number,
  ) {
    const adds = operations.flatMap(({ function: name, input, outcome, callNs, returnNs }) =>
      name === "add" && outcome !== "fail" && typeof input === "number"
        ? [{ amount: input, callNs, returnNs: returnNs ?? Infinity }]
        : [],
    );
    const isDone = ({ returnNs }: { readonly returnNs: number }): boolean => returnNs < Infinity;
    const gains = adds.filter(({ amount }) => amount > 0);
    const losses = adds.filter(({ amount }) => amount < 0);
    this.#gains = new Sums(gains.map(({ amount, callNs }) => [callNs, amount]));
    this.#sureGains = new Sums(gains.filter(isDone).map(({ amount, returnNs }) => [returnNs, amount]));
    this.#losses = new Sums(losses.map(({ amount, callNs }) => [callNs, amount]));
    this.#sureLosses = new Sums(losses.filter(isDone).map(({ amount, returnNs }) => [returnNs, amount]));
  }

  /** The range of legal answers. Intervals are closed, so touching operations are concurrent. */
  around({ function: name, input, callNs, returnNs }: Operation): { readonly min: number; readonly max: number } {
    const end = returnNs ?? Infinity;
    // An add's answer includes its own amount. The possible sums count it; the certain sums do not.
    const own = name === "add" && typeof input === "number" ? input : 0;
    const min = this.start + this.#sureGains.before(callNs) + this.#losses.upTo(end);
    const max = this.start + this.#gains.upTo(end) + this.#sureLosses.before(callNs);
    return { min: min + Math.max(0, own), max: max + Math.min(0, own) };
  }
}

class Sums {
  readonly #times: readonly number[];
  readonly #sums: readonly number[];
  constructor(entries: readonly (readonly [time: number, amount: number])[]) {
    const sorted = entries.toSorted(([left], [right]) => left - right);
    let sum = 0;
    this.#times = sorted.map(([time]) => time);
    this.#sums = sorted.map(([, amount]) => (sum += amount));
  }
  before(limit: number): number {
    return this.#sums[countWhile(this.#times.length, (place) => (this.#times[place] ?? Infinity) < limit) - 1] ?? 0;
  }
  upTo(limit: number): number {
    return this.#sums[countWhile(this.#times.length, (place) => (this.#times[place] ?? Infinity) <= limit) - 1] ?? 0;
  }
}
