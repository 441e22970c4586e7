// One counter per key, changed by cas. Totals recur (5 → 6 → 5), so a cas that runs twice, or that
// two nodes grant, finds the value it expects. Only the sum reveals it.
import { checkCounter, countsOf, sequencesOf, type CheckerResult, type Recorded } from "../checker/index.js";
import type { Operation } from "../history/index.js";
import { derivedOf, judgeDerived } from "./derived.js";
import { objectText, swap, transitionsOf, type Change } from "./objects.js";
import { nativeCounter } from "./native/collections.js";
import { objectWorkload } from "./object-workload.js";
import { share, wholeNumber } from "./options.js";
import type { Workload } from "./workload.js";

const totalOf = (text: string): number | null => (/^-?\d+$/.test(text) ? Number(text) : null);

/** Derives the counters' history of `add` and `get`. Omits each cas that certainly failed. */
export function counterHistory(operations: Iterable<Operation>, countIn = totalOf): readonly Operation[] {
  return transitionsOf(operations, countIn).flatMap((one) => {
    const call = one.isRead ? { function: "get", input: null } : { function: "add", input: one.to - one.from };
    return one.effect === "none" ? [] : derivedOf([one], { ...call, output: one.to });
  });
}

function check(run: Recorded): CheckerResult {
  const derived = counterHistory(sequencesOf(run).operations);
  const { ok, info } = countsOf(derived.filter((operation) => operation.function === "add"));
  const counter = checkCounter(derived, 0);
  const message = `${ok} additions to counters were acknowledged and ${info} are indeterminate; ${derived.length - ok - info} times a total was seen.`;
  const details = { adds_ok: ok, adds_unknown: info, counter: counter.details ?? null };
  return judgeDerived("counter", [counter], { done: ok, what: "addition to a counter", message, details });
}

export const counter: Workload = objectWorkload({
  name: "counter",
  description:
    "Each key holds a total. To add or subtract, a client reads it and replaces it by cas. The same totals return often, so a cas that runs twice finds the value that it expects.",
  native: nativeCounter,
  readShare: 0.35,
  options: [
    share("subtract_share", 0.4, "share of changes that subtract"),
    wholeNumber("max_amount", 2, [1, 1000], "the largest amount of one change"),
  ],
  empty: () => "0",
  checker: { name: "counter", question: "whether each total fits the additions so far", check },
  writer({ random, own }) {
    return (key, known) => {
      const sign = random.chance(own("subtract_share")) ? -1 : 1;
      const amount = sign * random.integer(1, own("max_amount"));
      const add: Change = ({ made, rest }) => {
        const total = totalOf(rest);
        return total === null ? null : objectText(made, `${total + amount}`);
      };
      return swap(key, add, random.chance(0.5) ? known : null);
    };
  },
});
