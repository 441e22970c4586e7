// One grow-only set per key, changed by cas. A lost cas, a stale read, and a cas that two nodes
// granted each show as a missing element.
import { checkMonotonic, checkSet, countsOf, type CheckerResult, type Recorded } from "../checker/index.js";
import type { JsonValue, Operation } from "../history/index.js";
import { derivedOf, derivedRead, judgeDerived, objectKey, type Attempt } from "./derived.js";
import { objectText, sightings, swapOf, swapTask, type Change } from "./objects.js";
import { wholeNumber } from "./options.js";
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
export function setHistory(operations: readonly Operation[]): readonly Operation[] {
  const derived: Operation[] = [];
  const attempts = new Map<string, { readonly key: JsonValue; readonly element: number; readonly tries: Attempt[] }>();
  for (const operation of operations) {
    for (const { made, rest } of sightings(operation))
      derived.push(derivedRead(operation, objectKey(operation.key, made), elementsOf(rest)));
    const swap = swapOf(operation);
    const element = swap === null ? null : addedBy(swap.from, swap.to);
    if (swap === null || element === null) continue;
    const key = objectKey(operation.key, swap.made);
    const name = JSON.stringify([key, element]);
    const known = attempts.get(name) ?? { key, element, tries: [] };
    attempts.set(name, known);
    known.tries.push(swap);
  }
  for (const { key, element, tries } of attempts.values())
    derived.push(derivedOf(tries, { function: "add", key, input: element, output: null }));
  return derived;
}

function check({ operations }: Recorded): CheckerResult {
  const derived = setHistory(operations);
  const { ok, info, fail } = countsOf(derived.filter((operation) => operation.function === "add"));
  const set = checkSet(derived, null);
  const sets = new Set(derived.map(({ key }) => JSON.stringify(key))).size;
  const sentence = `${ok} additions to ${sets} sets were acknowledged, ${info} are of unknown outcome and ${fail} were refused; ${derived.length - ok - info - fail} times a set was seen.`;
  const details = { adds_ok: ok, adds_unknown: info, adds_refused: fail, sets, set: set.details ?? null };
  const counts = { done: ok, what: "addition to a set", sentence, details };
  return judgeDerived("set", [set, checkMonotonic(derived)], counts);
}

const maxElements = wholeNumber(
  "max_elements",
  60,
  [1, 1000],
  "number of elements after which a new set replaces the old one",
);

export const set: Workload = objectWorkload({
  name: "set",
  description:
    "Each key holds a set that only grows, stored as text. To add an element, a client reads the set and replaces it by cas.",
  readShare: 0.4,
  options: [maxElements],
  empty: () => "",
  checker: { name: "set", question: "whether an element is lost, stale or from nowhere", check },
  writer({ random, objects, own }) {
    let lastElement = 0;
    return (key, known) => {
      lastElement += 1;
      const element = lastElement;
      const grow: Change = (object) => {
        const elements = elementsOf(object.rest);
        if (elements.length >= own("max_elements")) return objectText(objects.nextNumber(), "");
        return objectText(object.made, [...elements, element].join(","));
      };
      return swapTask(key, grow, random.chance(0.5) ? known : null);
    };
  },
});
