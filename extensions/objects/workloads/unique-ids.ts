// The workload `unique-ids`, for a store that has only get, put and cas. Each key holds the last id of a sequence
// (objects.ts). A client that increments it by cas owns the new id. Nearly every operation is a contended cas, and an
// id that is granted twice is an obvious violation.
import { describeAnswers, listsOf, violationAt } from "../../../checker/index.js";
import type { Recorded, Violation } from "../../../checker/index.js";
import { judgeDerived } from "./derived.js";
import {
  parseNumber,
  objectText,
  swap,
  swapsWithEffect,
  transitionsOf,
  type Change,
  type Transition,
} from "./objects.js";
import { nativeIds } from "./native/collections.js";
import { objectWorkload } from "./object-workload.js";
import { checkRising } from "./rising.js";
import type { Workload } from "../../../workloads/index.js";

const maxViolations = 5;

/** A read of a sequence, or a cas that tried to take its next id. `to` is that id. */
type Id = Transition<number>;

function check(run: Recorded) {
  const ids = transitionsOf(listsOf(run).operations, parseNumber);
  const granted = swapsWithEffect(ids, "done");
  const unknown = swapsWithEffect(ids, "unknown").length;
  const reads = ids.filter(({ isRead }) => isRead);
  const rising = checkRising("unique-ids", "stale read", "from", [...granted, ...reads]);
  const twice = grantedTwice(granted);

  const different = new Set(granted.map(identityOf)).size;
  const message = `${granted.length} ids were handed out, ${different} of them different; ${unknown} tries are indeterminate.`;
  const details = { ids: granted.length, unknown, compared: rising.compared };
  const counts = { acknowledged: granted.length, changeName: "id", message, details };
  return judgeDerived("unique-ids", [twice, rising], counts);
}

/** Ids need only be unique within their sequence, so the sequence is a part of their identity. */
const identityOf = ({ object, to }: Id): string => JSON.stringify([object, to]);

function grantedTwice(granted: readonly Id[]): { readonly violations: readonly Violation[] } {
  const owners = new Map<string, Id>();
  const violations: Violation[] = [];
  for (const id of granted) {
    const first = owners.getOrInsert(identityOf(id), id);
    if (first === id || violations.length >= maxViolations) continue;

    const message = `Id ${id.to} was handed out twice: ${describeAnswers(first.operation, id.operation).join(", and ")}.`;
    violations.push(violationAt("forked CAS", ["unique-ids", "twice"], [first.operation, id.operation], message));
  }
  return { violations };
}

export const uniqueIds: Workload = objectWorkload({
  name: "unique-ids",
  listing: { place: 80 },
  description:
    "Each key holds the last id of a sequence. A client gets a new id by raising that number by one with `cas`. " +
    "A client that loses the race tries again at once, so almost all operations compete for a key.",
  native: nativeIds,
  readShare: 0.15,
  options: [],
  initialContent: () => "0",
  prefers: { keys: 4 },
  isContended: true,
  checker: {
    name: "unique-ids",
    question: "whether each id was given out only once, and later ids are greater",
    check,
  },
  writer({ random }) {
    const raise: Change = ({ objectId, content }) => {
      const last = parseNumber(content);
      return last === null ? null : objectText(objectId, `${last + 1}`);
    };

    // Most tasks skip the read: their first cas expects the value in `known`, the last answer for this key.
    return (key, known) => swap(key, raise, random.chance(0.8) ? known : null);
  },
});
