// One id sequence per key. A client that increments it by cas owns the new id. Nearly every
// operation is a contended cas, and an id granted twice is an obvious violation.
import { describeAnswers, violationAt, type CheckerResult, type Recorded, type Violation } from "../checker/index.js";
import type { Operation } from "../history/index.js";
import { judgeDerived, objectKey } from "./derived.js";
import { numberIn, objectText, sightings, swapOf, swapTask, type Change } from "./objects.js";
import { objectWorkload } from "./object-workload.js";
import { checkRising, type Observation } from "./rising.js";
import type { Workload } from "./workload.js";

const shownAtMost = 5;

/** Collects granted ids and observations. `unknown` counts cas with an unknown outcome. */
function idsOf(operations: readonly Operation[]): {
  readonly granted: readonly Observation[];
  readonly seen: readonly Observation[];
  readonly unknown: number;
} {
  const granted: Observation[] = [];
  const seen: Observation[] = [];
  let unknown = 0;
  for (const operation of operations) {
    const { key } = operation;
    for (const { made, rest } of sightings(operation)) {
      const last = numberIn(rest);
      if (last !== null) seen.push({ operation, object: objectKey(key, made), position: 0, low: last, high: last });
    }
    const swap = swapOf(operation);
    const [low, high] = swap === null ? [null, null] : [numberIn(swap.from), numberIn(swap.to)];
    if (swap === null || low === null || high === null) continue;
    if (swap.effect === "unknown") unknown += 1;
    if (swap.effect === "done") granted.push({ operation, object: objectKey(key, swap.made), position: 0, low, high });
  }
  return { granted, seen, unknown };
}

function check({ operations }: Recorded): CheckerResult {
  const { granted, seen, unknown } = idsOf(operations);
  const rising = checkRising("unique-ids", "stale read", "from", [...granted, ...seen]);
  const twice = grantedTwice(granted);
  const sentence = `${granted.length} ids were handed out, ${new Set(granted.map(nameOf)).size} of them different; ${unknown} tries are of unknown outcome.`;
  const details = { ids: granted.length, unknown, compared: rising.compared };
  return judgeDerived("unique-ids", [twice, rising], { done: granted.length, what: "id", sentence, details });
}

const nameOf = ({ object, high }: Observation): string => JSON.stringify([object, high]);

function grantedTwice(granted: readonly Observation[]): { readonly violations: readonly Violation[] } {
  const owners = new Map<string, Observation>();
  const violations: Violation[] = [];
  for (const id of granted) {
    const first = owners.get(nameOf(id));
    if (first === undefined) {
      owners.set(nameOf(id), id);
      continue;
    }
    if (violations.length >= shownAtMost) continue;
    const sentence = `Id ${id.high} was handed out twice: ${describeAnswers(first.operation, id.operation).join(", and ")}.`;
    violations.push(violationAt("forked CAS", ["unique-ids", "twice"], [first.operation, id.operation], sentence));
  }
  return { violations };
}

export const uniqueIds: Workload = objectWorkload({
  name: "unique-ids",
  description:
    "Each key holds the last id of a sequence. A client that raises it by one with cas owns the new id. Clients that lose try again at once, so almost all operations are cas on contended keys.",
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
    return (key, known) => swapTask(key, raise, random.chance(0.8) ? known : null);
  },
});
