// Cycles of writes to registers (G0). Read uncommitted alone lets each key's writes have any order.
// Maelstrom assumes that a write follows what its transaction has read from that key, and so do we.
import { filter, type JsonValue, type Operation } from "../../history/index.js";
import {
  canonical,
  resultOf,
  sequencesOf,
  show,
  stepsIn,
  type CheckerResult,
  type Recorded,
  type Violation,
} from "../../checker/index.js";
import { endOf, mistake, nodeOf } from "./common.js";

/** `later` read the value that `earlier` left in a key, and then wrote that key. */
interface Overwrite {
  readonly earlier: Operation;
  readonly later: Operation;
  readonly key: JsonValue;
  readonly value: JsonValue;
}

/** The values that a transaction read before it wrote their keys. */
export function overwrittenBy({ output }: Operation) {
  const steps = stepsIn(output);
  return steps.filter(
    (step) =>
      !step.isWrite &&
      steps.find(({ key }) => key === step.key) === step &&
      steps.some(({ key, isWrite }) => isWrite && key === step.key),
  );
}

function cycleIn(operations: Iterable<Operation>): readonly Overwrite[] {
  const committed = [...filter(operations, ({ outcome }) => outcome === "ok")];
  const writers = new Map<string, Operation>();
  for (const one of committed) {
    const last = new Map(stepsIn(one.output).flatMap(({ isWrite, key, value }) => (isWrite ? [[key, value]] : [])));
    for (const write of last) writers.set(canonical(write), one);
  }
  const edgesTo = (later: Operation): Overwrite[] =>
    overwrittenBy(later).flatMap(({ key, value }) => {
      const earlier = writers.get(canonical([key, value]));
      return earlier === undefined || earlier === later ? [] : [{ earlier, later, key, value }];
    });
  // A search in depth, backwards. The last edge of each transaction on the path is the one that it follows.
  const states = new Map<Operation, "on the path" | "done">();
  for (const start of committed) {
    const path = states.has(start) ? [] : [{ at: start, edges: edgesTo(start) }];
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const next = top.edges.at(-1)?.earlier;
      states.set(top.at, next === undefined ? "done" : "on the path");
      if (next === undefined) path.pop();
      else if (states.get(next) === "done") top.edges.pop();
      else if (!states.has(next)) path.push({ at: next, edges: edgesTo(next) });
      else return path.slice(path.findIndex(({ at }) => at === next)).flatMap(({ edges }) => edges.slice(-1));
    }
  }
  return [];
}

function violationOf(cycle: readonly Overwrite[]): Violation {
  const who = (one: Operation): string => `client ${one.process} (${nodeOf(one)}, ${endOf(one)})`;
  const steps = cycle.map(
    ({ earlier, later, key, value }) =>
      `${who(later)} read and overwrote the ${show(value)} that ${who(earlier)} wrote to key ${show(key)}`,
  );
  const message = `A cycle of writes: ${steps.join("; ")}. So the keys disagree on which transaction came first, if a write follows what its transaction has read, as Maelstrom assumes. The writes of two transactions must not interleave.`;
  const transactions = cycle.map(({ later }) => later);
  return mistake(["write-cycles", "overwritten"], "G0", transactions, message);
}

/** From read committed upwards, the checker of isolation finds such a cycle itself, as one of reads. */
export function checkWriteCycles(run: Recorded): CheckerResult {
  const cycle = run.consistency === "read-uncommitted" ? cycleIn(sequencesOf(run).operations) : [];
  return resultOf("write-cycles", cycle.length === 0 ? [] : [violationOf(cycle)]);
}
