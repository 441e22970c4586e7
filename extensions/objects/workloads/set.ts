// The workload `set`, for a store that has only get, put and cas. Each key holds a set that only grows, as a list of
// numbers with commas (objects.ts). To add an element, a client reads the set and replaces it by cas. A lost cas, a
// stale read, and a cas that two nodes granted each show as a missing element.
import { checkMonotonic } from "../checkers/monotonic.js";
import { judgeSet } from "../checkers/set.js";
import { countsOf, listsOf, type Recorded } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { Operation } from "../../../history/index.js";
import { derivedOf, judgeDerived } from "./derived.js";
import { objectText, swap, transitionsOf, type Change } from "./objects.js";
import { wholeNumber, type Workload } from "../../../workloads/index.js";
import { nativeSet } from "./native/collections.js";
import { objectWorkload } from "./object-workload.js";

const elementsOf = (text: string): readonly number[] => (text === "" ? [] : text.split(",").map(Number));

/** The element that a cas from one content to another adds; null if the cas is not an addition. */
function addedBy(from: string, to: string): number | null {
  const prefix = from === "" ? "" : `${from},`;
  if (!to.startsWith(prefix)) return null;

  const element = Number(to.slice(prefix.length));
  return to.length > prefix.length && Number.isSafeInteger(element) ? element : null;
}

/** Derives the history of the sets from the operations on the store: `add` of an element, and `get` of all elements. */
export function setHistory(operations: Iterable<Operation>): readonly Operation[] {
  const transitions = transitionsOf(operations, String);
  const reads = transitions
    .filter(({ isRead }) => isRead)
    .map((read) => derivedOf([read], { function: "get", input: null, output: elementsOf(read.to) }));

  // A client retries its cas after a mismatch, so several attempts may belong to the addition of one element.
  const attempts = transitions
    .map((transition) => ({ ...transition, added: addedBy(transition.from, transition.to) }))
    .filter(({ added }) => added !== null);
  const attemptsByElement = Map.groupBy(attempts, ({ object, added }) => JSON.stringify([object, added]));
  const adds = [...attemptsByElement.values()].map((ofElement) =>
    derivedOf(ofElement, { function: "add", input: ofElement[0]?.added ?? null, output: null }),
  );

  return [...reads, ...adds];
}

function check(run: Recorded) {
  const derived = setHistory(listsOf(run).operations);
  const set = judgeSet(derived, null);

  const { ok, info, fail } = countsOf(derived.filter((operation) => operation.function === "add"));
  const reads = derived.length - ok - info - fail;
  const sets = new Set(derived.map(({ key }) => JSON.stringify(key))).size;
  const message = `${ok} additions to ${plural(sets, "set")} were acknowledged, ${info} are indeterminate and ${fail} were refused; a set was seen ${plural(reads, "time")}.`;
  const details = { adds_ok: ok, adds_unknown: info, adds_refused: fail, sets, set: set.details ?? null };
  const counts = { acknowledged: ok, changeName: "addition to a set", message, details };
  return judgeDerived("set", [set, checkMonotonic(derived)], counts);
}

export const set: Workload = objectWorkload({
  name: "set",
  listing: { place: 40 },
  description:
    "Each key holds a set that only grows, stored as text. To add an element, a client reads the set, and " +
    "writes the larger set with `cas`. A lost write shows as a missing element.",
  native: nativeSet,
  readShare: 0.4,
  options: [
    wholeNumber("max_elements", 60, [1, 1000], "number of elements after which a new set replaces the old one"),
  ],
  initialContent: () => "",
  checker: { name: "set", question: "whether an element is lost, is stale, or was never added", check },
  writer({ random, objects, numberOption }) {
    let lastElement = 0;
    return (key, known) => {
      lastElement += 1;
      const element = lastElement;
      const grow: Change = (object) => {
        const elements = elementsOf(object.content);
        // A full set is replaced by a new, empty one, so that the values stay short.
        if (elements.length >= numberOption("max_elements")) return objectText(objects.nextObjectId(), "");
        return objectText(object.objectId, [...elements, element].join(","));
      };

      // Half of the tasks skip the read: their first cas expects the value in `known`, the last answer for this key.
      return swap(key, grow, random.chance(0.5) ? known : null);
    };
  },
});
