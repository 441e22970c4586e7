// Finds cycles of writes to registers, the anomaly G0, at the isolation level read uncommitted.
//
// By itself, that level lets the writes to each register have any order, so no history could violate it. Maelstrom
// assumes that a write follows the value that its transaction has read from the same key, and this check does the same.
// Two transactions then form a cycle if each has read and overwritten a value of the other.
import { filter, type JsonValue, type Operation } from "../../../history/index.js";
import {
  canonical,
  resultOf,
  listsOf,
  show,
  stepsIn,
  type CheckerResult,
  type Recorded,
  type Violation,
} from "../../../checker/index.js";
import { endOf, keylessViolation, nodeOf } from "./common.js";

/** `later` read the value that `earlier` left in a key, and then wrote that key. */
interface Overwrite {
  readonly earlier: Operation;
  readonly later: Operation;
  readonly key: JsonValue;
  readonly value: JsonValue;
}

/**
 * Returns the reads whose value the transaction overwrote. Such a read is the transaction's first step on a key, and a
 * later step writes that key.
 */
export function overwrittenReadsOf({ output }: Operation) {
  const steps = stepsIn(output);
  return steps.filter((step) => {
    if (step.isWrite) return false;
    const isFirstOfKey = steps.find(({ key }) => key === step.key) === step;
    return isFirstOfKey && steps.some(({ key, isWrite }) => isWrite && key === step.key);
  });
}

/** Returns the edges of a cycle, or an empty list. */
function cycleIn(operations: Iterable<Operation>): readonly Overwrite[] {
  const committed = [...filter(operations, ({ outcome }) => outcome === "ok")];

  // By [key, value]: the transaction that left this value in the key.
  const writers = new Map<string, Operation>();
  for (const transaction of committed) {
    const writes = stepsIn(transaction.output).filter(({ isWrite }) => isWrite);
    const lastValueByKey = new Map(writes.map(({ key, value }) => [key, value]));
    for (const keyAndValue of lastValueByKey) writers.set(canonical(keyAndValue), transaction);
  }

  const edgesTo = (later: Operation): Overwrite[] => {
    const edges: Overwrite[] = [];
    for (const { key, value } of overwrittenReadsOf(later)) {
      const earlier = writers.get(canonical([key, value]));
      if (earlier !== undefined && earlier !== later) edges.push({ earlier, later, key, value });
    }
    return edges;
  };

  // A depth-first search that follows the edges backwards. Each transaction on the path keeps the edges that are left
  // to try, and the last of them leads to the next transaction on the path.
  const states = new Map<Operation, "on the path" | "done">();
  for (const start of committed) {
    if (states.has(start)) continue;

    const path = [{ transaction: start, edges: edgesTo(start) }];
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const next = top.edges.at(-1)?.earlier;
      states.set(top.transaction, next === undefined ? "done" : "on the path");

      if (next === undefined) path.pop();
      else if (states.get(next) === "done") top.edges.pop();
      else if (!states.has(next)) path.push({ transaction: next, edges: edgesTo(next) });
      else {
        const cycleStart = path.findIndex(({ transaction }) => transaction === next);
        return path.slice(cycleStart).flatMap(({ edges }) => edges.slice(-1));
      }
    }
  }
  return [];
}

const describeClient = (transaction: Operation): string =>
  `client ${transaction.process} (${nodeOf(transaction)}, ${endOf(transaction)})`;

function violationOf(cycle: readonly Overwrite[]): Violation {
  const steps = cycle.map(
    ({ earlier, later, key, value }) =>
      `${describeClient(later)} read and overwrote the ${show(value)} that ${describeClient(earlier)} wrote to key ${show(key)}`,
  );
  const message = `A cycle of writes: ${steps.join("; ")}. So the keys disagree on which transaction came first, if a write follows what its transaction has read, as Maelstrom assumes. The writes of two transactions must not interleave.`;
  const transactions = cycle.map(({ later }) => later);
  return keylessViolation(["write-cycles", "overwritten"], "G0", transactions, message);
}

/**
 * Looks for a cycle only if the run requires read uncommitted. Each edge of such a cycle is also a write-read
 * dependency, so at any stronger level the checker of isolation already finds it.
 */
export function checkWriteCycles(run: Recorded): CheckerResult {
  const cycle = run.consistency === "read-uncommitted" ? cycleIn(listsOf(run).operations) : [];
  return resultOf("write-cycles", cycle.length === 0 ? [] : [violationOf(cycle)]);
}
