// Counters: every answer lies between the certain sum and the possible sum of additions. This
// follows Jepsen's counter checker, and also handles negative additions and adds that return the
// new value. It needs no search, so it works for histories of any length.
import { countWhile, type JsonValue, type Operation } from "../../history/index.js";
import { wrongAnswer } from "../explain/in-words.js";
import { splitByKey } from "../common/keys.js";
import { resultOf, type CheckerResult, type Violation } from "../common/verdict.js";

const shownAtMost = 5;

/** Reports at most five violations per key. The counter starts at `initial`, or at 0. */
export function checkCounter(operations: readonly Operation[], initial: JsonValue): CheckerResult {
  const start = typeof initial === "number" ? initial : 0;
  const violations: Violation[] = [];
  let answers = 0;
  let wrong = 0;
  for (const { operations: own } of splitByKey(operations)) {
    const bounds = new Bounds(own, start);
    let shown = 0;
    for (const operation of own) {
      const { function: name, outcome, output } = operation;
      if (outcome !== "ok" || typeof output !== "number" || (name !== "get" && name !== "add")) continue;
      answers += 1;
      const { least, most } = bounds.around(operation);
      if (output >= least && output <= most) continue;
      wrong += 1;
      if (shown++ < shownAtMost) violations.push(outOf(operation, output, least, most));
    }
  }
  return resultOf("counter", violations, { answers, wrong });
}

function outOf(operation: Operation, output: number, least: number, most: number): Violation {
  const { index } = operation;
  return output < least
    ? wrongAnswer("lost write", ["counter", "below"], [operation], [{ says: "too little", operation: index, least }])
    : wrongAnswer(
        "resurrected write",
        ["counter", "above"],
        [operation],
        [{ says: "too much", operation: index, most }],
      );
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
  around({ function: name, input, callNs, returnNs }: Operation): { readonly least: number; readonly most: number } {
    const end = returnNs ?? Infinity;
    // An add's answer includes its own amount. The possible sums count it; the certain sums do not.
    const own = name === "add" && typeof input === "number" ? input : 0;
    const least = this.start + this.#sureGains.before(callNs) + this.#losses.upTo(end);
    const most = this.start + this.#gains.upTo(end) + this.#sureLosses.before(callNs);
    return { least: least + Math.max(0, own), most: most + Math.min(0, own) };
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
