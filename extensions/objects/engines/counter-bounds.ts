// The bounds of a counter: every answer must lie between the sum of the additions that certainly happened and the sum
// of those that may have happened. For example, after an acknowledged `add 2` and an indeterminate `add 3`, a read may
// return anything from 2 to 5. This follows Jepsen's counter checker, and also handles negative additions and adds that
// return the new value.
import { countWhile } from "../../../common/index.js";
import { type Operation, type ReadonlyList } from "../../../history/index.js";
import type { Claim, Found } from "../../../checker/index.js";

/** Whether an operation answered with the counter's value: a get, or an add that returns the new value. */
export const showsTotal = ({ function: name, outcome, output }: Operation): boolean =>
  outcome === "ok" && typeof output === "number" && (name === "get" || name === "add");

/** Yields a finding for each total that is out of its bounds. `start` is the counter's initial value. */
export function* outOfBounds(operations: ReadonlyList<Operation>, start: number): Generator<Found> {
  const bounds = new Bounds(operations, start);
  for (const answer of operations) {
    if (!showsTotal(answer)) continue;
    const { min, max } = bounds.around(answer);
    const total = Number(answer.output);
    const operation = answer.index;

    if (total >= min && total <= max) continue;
    const found = (kind: string, name: string, claim: Claim) => ({ kind, name, operations: [answer], claims: [claim] });
    if (total < min) yield found("below", "lost write", { says: "too little", operation, least: min });
    if (total > max) yield found("above", "resurrected write", { says: "too much", operation, most: max });
  }
}

/** The least and the greatest value that the counter can have had during an operation. */
class Bounds {
  /** The positive additions, each at the time of its call. From then on, it may have happened. */
  readonly #gains = new RunningSums();
  /** The acknowledged positive additions, each at the time of its return. From then on, it has certainly happened. */
  readonly #sureGains = new RunningSums();
  /** The negative additions, which are kept like `#gains` and `#sureGains`. */
  readonly #losses = new RunningSums();
  readonly #sureLosses = new RunningSums();

  constructor(
    operations: ReadonlyList<Operation>,
    readonly start: number,
  ) {
    for (const { function: name, input, outcome, callNs, returnNs } of operations) {
      if (name !== "add" || outcome === "fail" || typeof input !== "number" || input === 0) continue;
      (input > 0 ? this.#gains : this.#losses).add(callNs, input);
      if (returnNs !== null) (input > 0 ? this.#sureGains : this.#sureLosses).add(returnNs, input);
    }
    for (const sums of [this.#gains, this.#sureGains, this.#losses, this.#sureLosses]) sums.finish();
  }

  /** The range of legal answers. Intervals are closed, so touching operations are concurrent. */
  around({ function: name, input, callNs, returnNs }: Operation): { readonly min: number; readonly max: number } {
    const end = returnNs ?? Infinity;
    // The total that an add returns certainly includes its own amount, so both bounds must count that amount. The sums
    // count it only as an addition that may have happened: in `max` if it is positive, and in `min` if it is negative.
    // The `return` statement adds it to the other bound.
    const ownAmount = name === "add" && typeof input === "number" ? input : 0;
    const min = this.start + this.#sureGains.before(callNs) + this.#losses.upTo(end);
    const max = this.start + this.#gains.upTo(end) + this.#sureLosses.before(callNs);
    return { min: min + Math.max(0, ownAmount), max: max + Math.min(0, ownAmount) };
  }
}

/** Sums amounts up to a time. Call `add` for each amount, then `finish`, and then ask `before` or `upTo`. */
class RunningSums {
  #times: number[] = [];
  /** Holds the single amounts until `finish`, and their running sums afterwards. */
  #sums: number[] = [];

  add(time: number, amount: number): void {
    this.#times.push(time);
    this.#sums.push(amount);
  }

  finish(): void {
    const times = this.#times;
    const amounts = this.#sums;
    const order = times.map((_, index) => index).sort((left, right) => (times[left] ?? 0) - (times[right] ?? 0));
    let sum = 0;
    this.#times = order.map((index) => times[index] ?? 0);
    this.#sums = order.map((index) => {
      sum += amounts[index] ?? 0;
      return sum;
    });
  }

  /** The sum of the amounts whose time is less than `limit`. */
  before(limit: number): number {
    return this.#sums[countWhile(this.#times.length, (index) => (this.#times[index] ?? Infinity) < limit) - 1] ?? 0;
  }

  /** The sum of the amounts whose time is at most `limit`. */
  upTo(limit: number): number {
    return this.#sums[countWhile(this.#times.length, (index) => (this.#times[index] ?? Infinity) <= limit) - 1] ?? 0;
  }
}
