// The workload `counter`, for a store that has only get, put and cas. Each key holds a total. To add an amount, a
// client reads the total and replaces it by cas. objects.ts explains how the total is stored.
//
// Clients also subtract, so totals recur (5 → 6 → 5). A cas that runs twice, or that two nodes grant, is therefore
// likely to find the value that it expects. Such a bug shows as a total that the sum of the additions cannot explain.
import { checkCounter } from "../checkers/counter.js";
import { countsOf, listsOf, type CheckerResult, type Recorded } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { Operation } from "../../../history/index.js";
import { derivedOf, judgeDerived } from "./derived.js";
import { objectText, swap, transitionsOf, type Change } from "./objects.js";
import { nativeCounter } from "./native/collections.js";
import { objectWorkload } from "./object-workload.js";
import { share, wholeNumber, type Workload } from "../../../workloads/index.js";

const wholeNumberPattern = /^-?\d+$/;

const parseTotal = (text: string): number | null => (wholeNumberPattern.test(text) ? Number(text) : null);

/**
 * Derives a history of `add` and `get` from the operations on the store. A cas that certainly changed nothing gives no
 * `add`. `parseCount` finds the count in the content of an object, and returns null if the object is no counter.
 */
export function counterHistory(operations: Iterable<Operation>, parseCount = parseTotal): readonly Operation[] {
  return transitionsOf(operations, parseCount)
    .filter(({ effect }) => effect !== "none")
    .map((transition) => {
      const { isRead, from, to } = transition;
      const call = isRead ? { function: "get", input: null } : { function: "add", input: to - from };
      return derivedOf([transition], { ...call, output: to });
    });
}

function check(run: Recorded): CheckerResult {
  const derived = counterHistory(listsOf(run).operations);
  const counter = checkCounter(derived, 0);

  const { ok, info } = countsOf(derived.filter((operation) => operation.function === "add"));
  const reads = derived.length - ok - info;
  const message = `${ok} additions to counters were acknowledged and ${info} are indeterminate; a total was seen ${plural(reads, "time")}.`;
  const details = { adds_ok: ok, adds_unknown: info, counter: counter.details ?? null };
  return judgeDerived("counter", [counter], {
    acknowledged: ok,
    changeName: "addition to a counter",
    message,
    details,
  });
}

export const counter: Workload = objectWorkload({
  name: "counter",
  listing: { place: 50 },
  description:
    "Each key holds a total. To add or subtract, a client reads the total, and writes the new one with `cas`. " +
    "The same totals come back often, so a `cas` that runs twice is likely to succeed twice, which makes the " +
    "total wrong.",
  native: nativeCounter,
  readShare: 0.35,
  options: [
    share("subtract_share", 0.4, "share of changes that subtract"),
    wholeNumber("max_amount", 2, [1, 1000], "the largest amount of one change"),
  ],
  initialContent: () => "0",
  checker: { name: "counter", question: "whether each total fits the additions so far", check },
  writer({ random, numberOption }) {
    return (key, known) => {
      const sign = random.chance(numberOption("subtract_share")) ? -1 : 1;
      const amount = sign * random.integer(1, numberOption("max_amount"));
      const add: Change = ({ objectId, content }) => {
        const total = parseTotal(content);
        return total === null ? null : objectText(objectId, `${total + amount}`);
      };

      // Half of the tasks skip the read: their first cas expects the value in `known`, the last answer for this key.
      return swap(key, add, random.chance(0.5) ? known : null);
    };
  },
});
