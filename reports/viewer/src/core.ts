// The core of a violation is the few operations that contradict each other. The checker only names them. To show why
// no order explains them, this file derives the constraints, or edges, between them:
//
// - `precedes`: one operation ended before another was called, so it comes first.
// - `reads`: one operation saw the value that another wrote, so it comes later.
//
// In a stale read, for example, `put 1` precedes `put 2`, which precedes a `get` that still reads from `put 1`.
import { outcomeFail, outcomeInfo, outcomeOk, outcomeOpen } from "../../encoding/columns.js";
import type { Violation } from "../../../checker/index.js";
import type { Span } from "./faults.js";
import { duration } from "./format.js";
import { describeOperation, jsonField } from "./describe-operation.js";
import { coreOf, type Run } from "./run.js";

export interface CoreOperation {
  /** The operation's row, which is its index in order of call. */
  readonly operation: number;
  /** The number with which the pictures label the operation, from 1. */
  readonly number: number;
  readonly callNs: number;
  /** Infinity if the outcome is indeterminate. */
  readonly endNs: number;
}

export interface Edge {
  /** `may read` is like `reads`, but the value may also have come from another write. */
  readonly kind: "precedes" | "reads" | "may read";
  readonly from: CoreOperation;
  readonly to: CoreOperation;
}

export function coreOperations(run: Run, violation: Violation): readonly CoreOperation[] {
  return coreOf(violation)
    .map((operation, index) => ({ operation, number: index + 1, ...intervalOf(run, operation) }))
    .filter(({ operation }) => operation < run.operations.count);
}

/**
 * When an operation was called and ended. The times are exact for the operations of a violation, and otherwise rounded
 * to microseconds. An operation with an indeterminate outcome ends at Infinity.
 */
export function intervalOf(run: Run, operation: number): { readonly callNs: number; readonly endNs: number } {
  const { operations } = run;
  const exact = run.payload.exact.find((times) => times.operation === operation);
  const outcome = operations.outcome[operation] ?? 0;
  const isIndeterminate = outcome === outcomeInfo || outcome === outcomeOpen;
  return {
    callNs: exact?.callNs ?? operations.callNs[operation] ?? 0,
    endNs: isIndeterminate
      ? Number.POSITIVE_INFINITY
      : (exact?.endNs ?? operations.endNs[operation] ?? Number.POSITIVE_INFINITY),
  };
}

const functionOf = ({ functions, function: indices }: Run["operations"], row: number): string =>
  functions[indices[row] ?? 0] ?? "";
export const isRead = (name: string): boolean => name === "get" || name === "read";

/** The JSON of the value that an operation may have written, or null if it wrote nothing. */
export function written({ operations }: Run, operation: number): string | null {
  const name = functionOf(operations, operation);
  const outcome = operations.outcome[operation] ?? outcomeFail;
  if (outcome === outcomeFail || isRead(name)) return null;

  if (name !== "cas") return operations.input(operation);
  // A cas wrote its new value unless its answer has a status other than "ok". The status is JSON text, with quotes.
  const status = outcome === outcomeOk ? jsonField(operations.output(operation), "status") : null;
  return status === null || status === '"ok"' ? jsonField(operations.input(operation), "new") : null;
}

/** The JSON of the value that an operation observed, or null if it observed none. */
export function observed({ operations }: Run, operation: number): string | null {
  const name = functionOf(operations, operation);
  if (operations.outcome[operation] !== outcomeOk) return null;
  // A refused cas reports the value that it observed. A successful one has seen the value that it expected.
  if (name === "cas")
    return jsonField(operations.output(operation), "observed") ?? jsonField(operations.input(operation), "expected");
  return isRead(name) ? operations.output(operation) : null;
}

/** How many earlier operations are searched for another write of the same value. */
const maxSearchedOperations = 2000;

/**
 * Whether `writer` is the only operation from which `reader` can have got `value`. That is so if `writer` succeeded,
 * and no other operation on the key that was called no later than `reader` may have written `value`. If there are too
 * many operations to search, the answer is false.
 */
function isOnlyWriter(run: Run, writer: number, reader: number, value: string): boolean {
  const { operations } = run;
  if (operations.outcome[writer] !== outcomeOk) return false;

  let remaining = maxSearchedOperations;
  for (let row = reader; row >= 0; row--) {
    if (operations.key[row] !== operations.key[reader] || row === writer) continue;
    if (remaining-- === 0) return false;
    if (written(run, row) === value) return false;
  }
  return true;
}

/** The edges between the operations of a core. A `precedes` edge is left out if it follows from two others. */
export function edgesOf(run: Run, core: readonly CoreOperation[]): readonly Edge[] {
  const precedes = (a: CoreOperation, b: CoreOperation): boolean => a.endNs < b.callNs;
  const edges: Edge[] = [];
  for (const from of core)
    for (const to of core)
      if (
        from !== to &&
        precedes(from, to) &&
        !core.some((between) => precedes(from, between) && precedes(between, to))
      )
        edges.push({ kind: "precedes", from, to });

  for (const to of core) {
    const value = observed(run, to.operation);
    // Reading the JSON value null means that the key was empty, which needs no write.
    if (value === null || value === "null") continue;
    // A core may span keys, and another key may hold an equal value.
    const onSameKey = core.filter(
      ({ operation }) => run.operations.key[operation] === run.operations.key[to.operation],
    );
    const from = onSameKey.findLast(
      (writer) => writer !== to && writer.callNs < to.endNs && written(run, writer.operation) === value,
    );
    if (from === undefined) continue;
    const isCertain = isOnlyWriter(run, from.operation, to.operation, value);
    edges.push({ kind: isCertain ? "reads" : "may read", from, to });
  }
  return edges;
}

/** An operation in a sentence: `put 17`, `get (returned 15)`, `cas 3 → 5 (mismatch: saw 4)`. */
export function operationPhrase(run: Run, operation: number): string {
  const { asked, answered, refusal, isDone } = describeOperation(run, operation);
  const outcome = run.operations.outcome[operation] ?? 0;
  // `info` and `open` are the last two outcomes, and both are indeterminate.
  if (outcome >= outcomeInfo) return `${asked} (indeterminate)`;
  if (outcome === outcomeFail) return `${asked} (failed)`;
  if (isRead(functionOf(run.operations, operation))) return `${asked} (returned ${answered})`;
  if (isDone) return asked;
  return refusal === null ? `${asked} (returned ${answered})` : `${asked} (${refusal})`;
}

/** A sentence that says why an edge orders its two operations. */
export function describeEdge(run: Run, { kind, from, to }: Edge): string {
  const earlier = operationPhrase(run, from.operation);
  if (kind === "precedes")
    return `${earlier} had ended ${duration(to.callNs - from.endNs)} before ${operationPhrase(run, to.operation)} began, so it comes first.`;

  const verb = isRead(functionOf(run.operations, to.operation)) ? "returned" : "found";
  const saw = `${describeOperation(run, to.operation).asked} ${verb} ${observed(run, to.operation)}`;
  return kind === "reads"
    ? `${saw}, which ${earlier} had written, so it comes after it.`
    : `${saw}, which ${earlier} may have written.`;
}

/** The time span of the core. An operation without an end counts only with its call. */
export function coreSpan(core: readonly CoreOperation[]): Span {
  const ends = core.map(({ callNs, endNs }) => (Number.isFinite(endNs) ? endNs : callNs));
  return { fromNs: Math.min(...core.map(({ callNs }) => callNs)), toNs: Math.max(...ends) };
}
