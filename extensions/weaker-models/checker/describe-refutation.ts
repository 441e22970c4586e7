// Puts a violation that spans keys into words. The message names each operation by its index, says why each operation
// of the cycle must precede the next, and then lists what the operations were:
//
//   No order of all operations satisfies sequential: [0] precedes [2] in their session, [2] misses [1], [1] precedes
//   [3] in their session, and [3] misses [0]. [0] on key "x": put 1 by process 0 was answered, 0.010 s to 0.020 s; …
import { indexInFile, isSameJson, itemAt, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  isSessionModel,
  line,
  show,
  violationAt,
  withMoments,
  type Clock,
  type Violation,
  type WeakerModel,
} from "../../../checker/index.js";
import type { Precedes, Refutation } from "./ask-engine.js";
import { checkerName } from "./judge-key.js";

/** A message lists at most this many operations. The field `operations` of the violation has all. */
const maxListed = 12;

const reasons: Readonly<Record<Precedes["kind"], (earlier: string, later: string) => string>> = {
  process: (earlier, later) => `${earlier} precedes ${later} in their session`,
  realtime: (earlier, later) => `${earlier} ended before the write ${later} began`,
  wr: (earlier, later) => `${earlier} is seen by ${later}`,
  ww: (earlier, later) => `${earlier} is overwritten by ${later}`,
  rw: (earlier, later) => `${earlier} misses ${later}`,
};

/**
 * The rows of the refutation are positions in `operations`. `needsFinalReads` says that the operations would have an
 * order if the final reads did not have to come last.
 */
export function describeRefutation(
  refutation: Refutation,
  operations: ReadonlyList<Operation>,
  context: { readonly promise: WeakerModel; readonly clock: Clock | undefined; readonly needsFinalReads: boolean },
): Violation {
  const { promise, clock, needsFinalReads } = context;
  const core = refutation.rows.map((row) => itemAt(operations, row));
  const ending = needsFinalReads ? " that ends with the final values" : "";
  const ordered = isSessionModel(promise) ? "the writes" : "all operations";
  const claim = `No order of ${ordered}${ending} satisfies ${promise}${describeCycle(refutation, operations)}.`;
  const message = `${claim} ${describeOperations(core, operations, clock)}.`;

  // The culprit is the last read that has missed a write, if there is one.
  const staleRows = refutation.cycle.filter(({ kind }) => kind === "rw").map(({ from }) => from);
  const staleRead = staleRows.length === 0 ? undefined : itemAt(operations, Math.max(...staleRows));
  const name = refutation.class ?? classOf(staleRead, needsFinalReads);
  const violation = violationAt(name, [checkerName, promise], core, message);
  const hasOneKey = core.every(({ key }) => isSameJson(key, violation.key));
  return { ...violation, ...(!hasOneKey && { key: null }), ...(staleRead && { culprit: staleRead.index }) };
}

function classOf(staleRead: Operation | undefined, needsFinalReads: boolean): string {
  if (staleRead !== undefined) return "stale read";
  return needsFinalReads ? "lost write" : "wrong answer";
}

/** The rest of the first sentence of the message. Empty if no cycle is known. */
function describeCycle({ cycle, assumesOrder }: Refutation, operations: ReadonlyList<Operation>): string {
  if (cycle.length === 0) return "";

  const named = (row: number): string => `[${indexInFile(operations, itemAt(operations, row).index)}]`;
  const first = cycle.reduce((best, edge, index) => (edge.from < (cycle[best]?.from ?? 0) ? index : best), 0);
  const clauses = [...cycle.slice(first), ...cycle.slice(0, first)].map(({ from, to, kind }) =>
    reasons[kind](named(from), named(to)),
  );
  const listed = `${clauses.slice(0, -1).join(", ")}, and ${clauses.at(-1)}`;
  return assumesOrder ? `. Each order of the writes leads to a cycle, such as this one: ${listed}` : `: ${listed}`;
}

function describeOperations(
  core: readonly Operation[],
  operations: ReadonlyList<Operation>,
  clock: Clock | undefined,
): string {
  const listed = core.slice(-maxListed);
  const onKey = ({ key }: Operation): string => (key === null ? "" : ` on key ${show(key)}:`);
  const lines = withMoments(
    (moments) =>
      listed.map(
        (operation) => `[${indexInFile(operations, operation.index)}]${onKey(operation)} ${line(operation, moments)}`,
      ),
    clock,
  );
  const heading = listed.length < core.length ? `The last ${listed.length} of ${core.length} operations are ` : "";
  return `${heading}${lines.join("; ")}`;
}
