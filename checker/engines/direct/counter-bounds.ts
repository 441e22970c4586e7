// Counters: every answer lies between the certain sum and the possible sum of additions. This
// follows Jepsen's counter checker, and also handles negative additions and adds that return the
// new value.
import { countWhile } from "../../../common/index.js";
import { type Operation, type Sequence } from "../../../history/index.js";
import type { Claim } from "../../explain/claims.js";
import type { Found } from "./answer.js";

export const showsTotal = ({ function: name, outcome, output }: Operation): boolean =>
  outcome === "ok" && typeof output === "number" && (name === "get" || name === "add");

/** The answers on one key that are out of their bounds. */
export function* outOfBounds(operations: Sequence<Operation>, start: number): Generator<Found> {
  const bounds = new Bounds(operations, start);
  for (const one of operations) {
    if (!showsTotal(one)) continue;
    const { min, max } = bounds.around(one);
    const total = Number(one.output);
    const operation = one.index;
    if (total >= min && total <= max) continue;
    const found = (kind: string, name: string, claim: Claim) => ({ kind, name, operations: [one], claims: [claim] });
    if (total < min) yield found("below", "lost write", { says: "too little", operation, least: min });
    if (total > max) yield found("above", "resurrected write", { says: "too much", operation, most: max });
  }
}

/** Sums of additions up to a time, by two sorted lists with running sums. */
class Bounds {
  readonly #gains = new Sums();
  readonly #sureGains = new Sums();
  readonly #losses = new Sums();
  readonly #sureLosses = new Sums();
  constructor(
    operations: Sequence<Operation>,
    readonly start: number,
  ) {
    for (const { function: name, input, outcome, callNs, returnNs } of operations) {
      if (name !== "add" || outcome === "fail" || typeof input !== "number" || input === 0) continue;
      (input > 0 ? this.#gains : this.#losses).add(callNs, input);
      if (returnNs !== null) (input > 0 ? this.#sureGains : this.#sureLosses).add(returnNs, input);
    }
    for (const one of [this.#gains, this.#sureGains, this.#losses, this.#sureLosses]) one.finish();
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
  #times: number[] = [];
  /** The single amounts, until `finish`. */
  #sums: number[] = [];
  add(time: number, amount: number): void {
    this.#sums[this.#times.push(time) - 1] = amount;
  }
  finish(): void {
    const times = this.#times;
    const amounts = this.#sums;
    const order = times.map((_, at) => at).sort((left, right) => (times[left] ?? 0) - (times[right] ?? 0));
    let sum = 0;
    this.#times = order.map((at) => times[at] ?? 0);
    this.#sums = order.map((at) => (sum += amounts[at] ?? 0));
  }
  before(limit: number): number {
    return this.#sums[countWhile(this.#times.length, (place) => (this.#times[place] ?? Infinity) < limit) - 1] ?? 0;
  }
  upTo(limit: number): number {
    return this.#sums[countWhile(this.#times.length, (place) => (this.#times[place] ?? Infinity) <= limit) - 1] ?? 0;
  }
}
