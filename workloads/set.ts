// One grow-only set per key, changed by cas. A lost cas, a stale read, and a cas that two nodes
// granted each show as a missing element.
import { checkMonotonic, checkSet, countsOf, grouped, sequencesOf, type Recorded } from "../checker/index.js";
import type { Operation } from "../history/index.js";
import { derivedOf, judgeDerived } from "./derived.js";
import { objectText, swap, transitionsOf, type Change } from "./objects.js";
import { wholeNumber } from "./options.js";
import { nativeSet } from "./native/collections.js";
import { objectWorkload } from "./object-workload.js";
import type { Workload } from "./workload.js";

const elementsOf = (text: string): readonly number[] => (text === "" ? [] : text.split(",").map(Number));

/** The element that a swap adds; null if it is not an addition. */
function addedBy(from: string, to: string): number | null {
  const before = from === "" ? "" : `${from},`;
  if (!to.startsWith(before)) return null;
  const element = Number(to.slice(before.length));
  return to.length > before.length && Number.isSafeInteger(element) ? element : null;
}

/** The history of the sets: `add` of an element, and `get` of all. */
export function setHistory(operations: Iterable<Operation>): readonly Operation[] {
  const all = transitionsOf(operations, String);
  const reads = all.flatMap((one) =>
    one.isRead ? derivedOf([one], { function: "get", input: null, output: elementsOf(one.to) }) : [],
  );
  const tries = all.map((one) => ({ ...one, added: addedBy(one.from, one.to) })).filter(({ added }) => added !== null);
  const adds = [...grouped(tries, ({ object, added }) => JSON.stringify([object, added])).values()].map((own) =>
    derivedOf(own, { function: "add", input: own[0]?.added ?? null, output: null }),
  );
  return [...reads, ...adds];
}

function check(run: Recorded) {
  const derived = setHistory(sequencesOf(run).operations);
  const { ok, info, fail } = countsOf(derived.filter((operation) => operation.function === "add"));
  const set = checkSet(derived, null);
  const sets = new Set(derived.map(({ key }) => JSON.stringify(key))).size;
  const message = `${ok} additions to ${sets} sets were acknowledged, ${info} are indeterminate and ${fail} were refused; ${derived.length - ok - info - fail} times a set was seen.`;
  const details = { adds_ok: ok, adds_unknown: info, adds_refused: fail, sets, set: set.details ?? null };
  const counts = { done: ok, what: "addition to a set", message, details };
  return judgeDerived("set", [set, checkMonotonic(derived)], counts);
}

export const set: Workload = objectWorkload({
  name: "set",
  description:
    "Each key holds a set that only grows, stored as text. To add an element, a client reads the set and replaces it by cas.",
  native: nativeSet,
  readShare: 0.4,
  options: [
    wholeNumber("max_elements", 60, [1, 1000], "number of elements after which a new set replaces the old one"),
  ],
  empty: () => "",
  checker: { name: "set", question: "whether an element is lost, stale or from nowhere", check },
  writer({ random, objects, own }) {
    let lastElement = 0;
    return (key, known) => {
      const element = (lastElement += 1);
      const grow: Change = (object) => {
        const elements = elementsOf(object.rest);
        if (elements.length >= own("max_elements")) return objectText(objects.nextNumber(), "");
        return objectText(object.made, [...elements, element].join(","));
      };
      return swap(key, grow, random.chance(0.5) ? known : null);
    };
  },
});
