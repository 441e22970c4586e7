// One id sequence per key. A client that increments it by cas owns the new id. Nearly every
// operation is a contended cas, and an id granted twice is an obvious violation.
import { describeAnswers, getOrCreate, sequencesOf, violationAt } from "../checker/index.js";
import type { Recorded, Violation } from "../checker/index.js";
import { judgeDerived } from "./derived.js";
import { numberIn, objectText, swap, swapsThat, transitionsOf, type Change, type Transition } from "./objects.js";
import { nativeIds } from "./native/collections.js";
import { objectWorkload } from "./object-workload.js";
import { checkRising } from "./rising.js";
import type { Workload } from "./workload.js";

const maxShown = 5;

type Id = Transition<number>;

function check(run: Recorded) {
  const ids = transitionsOf(sequencesOf(run).operations, numberIn);
  const granted = swapsThat(ids, "done");
  const unknown = swapsThat(ids, "unknown").length;
  const rising = checkRising("unique-ids", "stale read", "from", [...granted, ...ids.filter(({ isRead }) => isRead)]);
  const twice = grantedTwice(granted);
  const message = `${granted.length} ids were handed out, ${new Set(granted.map(nameOf)).size} of them different; ${unknown} tries are indeterminate.`;
  const details = { ids: granted.length, unknown, compared: rising.compared };
  return judgeDerived("unique-ids", [twice, rising], { done: granted.length, what: "id", message, details });
}

const nameOf = ({ object, to }: Id): string => JSON.stringify([object, to]);

function grantedTwice(granted: readonly Id[]): { readonly violations: readonly Violation[] } {
  const owners = new Map<string, Id>();
  const violations: Violation[] = [];
  for (const id of granted) {
    const first = getOrCreate(owners, nameOf(id), () => id);
    if (first === id || violations.length >= maxShown) continue;
    const message = `Id ${id.to} was handed out twice: ${describeAnswers(first.operation, id.operation).join(", and ")}.`;
    violations.push(violationAt("forked CAS", ["unique-ids", "twice"], [first.operation, id.operation], message));
  }
  return { violations };
}

export const uniqueIds: Workload = objectWorkload({
  name: "unique-ids",
  description:
    "Each key holds the last id of a sequence. A client that raises it by one with cas owns the new id. Clients that lose try again at once, so almost all operations are cas on contended keys.",
  native: nativeIds,
  readShare: 0.15,
  options: [],
  empty: () => "0",
  prefers: { keys: 4 },
  isContended: true,
  checker: {
    name: "unique-ids",
    question: "whether each id was given out only once, and later ids are greater",
    check,
  },
  writer({ random }) {
    const raise: Change = ({ made, rest }) => {
      const last = numberIn(rest);
      return last === null ? null : objectText(made, `${last + 1}`);
    };
    return (key, known) => swap(key, raise, random.chance(0.8) ? known : null);
  },
});
