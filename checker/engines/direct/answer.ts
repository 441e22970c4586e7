// What the direct checks of sets, counters and queues share: their answer, and their view of an operation.
import { itemAt, type JsonValue, type Operation, type Sequence } from "../../../history/index.js";
import { grouped } from "../../common/values.js";
import type { ViolationClass } from "../../common/verdict.js";
import type { Claim } from "../../explain/claims.js";

/** A violation before it has a message. */
export interface Found {
  /** Tells the violations of one model apart. */
  readonly kind: string;
  readonly name: ViolationClass;
  /** A few operations that show it. The last one gave the answer that is wrong. */
  readonly operations: readonly Operation[];
  readonly claims: readonly Claim[];
}

export type DirectAnswer =
  /** `order` holds positions in the input. */
  | { readonly kind: "linearizable"; readonly order: readonly number[] | Int32Array }
  /** At least one finding. */
  | { readonly kind: "violation"; readonly found: readonly Found[] }
  /** `proved` is less than linearizability. It is a sentence without a full stop. */
  | { readonly kind: "undecided"; readonly proved: string };

/** An operation that may have happened. */
export interface Step {
  readonly operation: Operation;
  readonly position: number;
  readonly callNs: number;
  /** Infinity if it is indeterminate. */
  readonly endNs: number;
}

export function stepAt(operations: Sequence<Operation>, position: number): Step {
  const operation = itemAt(operations, position);
  return { operation, position, callNs: operation.callNs, endNs: operation.returnNs ?? Infinity };
}

/** A step that is kept for long. It makes its operation on demand. */
export class SmallStep implements Step {
  readonly callNs: number;
  readonly endNs: number;

  constructor(
    private readonly operations: Sequence<Operation>,
    readonly position: number,
  ) {
    ({ callNs: this.callNs, endNs: this.endNs } = stepAt(operations, position));
  }

  get operation(): Operation {
    return itemAt(this.operations, this.position);
  }
}

/** Compares times, which may be infinite. */
export const earlier = (one: number, other: number): number => (one < other ? -1 : one > other ? 1 : 0);
export const byCall = (one: Step, other: Step): number => one.callNs - other.callNs;
export const byEnd = (one: Step, other: Step): number => earlier(one.endNs, other.endNs);

/** A counterexample lists at most so many operations. */
export const maxShown = 10;

/** A finding without a simple reason. Of the `involved` operations, the last answer is blamed. */
export function unexplained(involved: readonly (Step | null | undefined)[]): Found {
  const operations = [...new Map(involved.flatMap((step) => (step ? [[step.position, step.operation]] : []))).values()]
    .sort((one, other) => earlier(one.returnNs ?? -Infinity, other.returnNs ?? -Infinity))
    .slice(-maxShown);
  return { kind: "order", name: "wrong answer", operations, claims: [{ says: "no place" }] };
}

/** The earliest finding of each class, in order of time. One mistake repeats all through a history. */
export function refuted(findings: readonly Found[]): DirectAnswer | null {
  const endOf = ({ operations }: Found): number => operations.at(-1)?.returnNs ?? Infinity;
  const sorted = findings.toSorted((one, other) => earlier(endOf(one), endOf(other)));
  const found = [...grouped(sorted, ({ name }) => name).values()].flatMap((own) => own.slice(0, 1));
  // A finding without a reason adds nothing to one that has a reason.
  const explained = found.filter(({ kind }) => kind !== "order");
  return found.length === 0 ? null : { kind: "violation", found: explained.length > 0 ? explained : found };
}

/** An answer shows a value before any operation that can have put it there began. `denied` tried, and failed. */
export function phantom(value: JsonValue, seen: Operation, denied: Operation | null, late: Operation | null): Found {
  const kind = "phantom";
  const seenBy = seen.index;
  if (denied !== null && denied.callNs <= (seen.returnNs ?? Infinity)) {
    const claim: Claim = { says: "denied", value, seenBy, operation: denied.index };
    return { kind, name: "read of a failed write", operations: [denied, seen], claims: [claim] };
  }
  const operations = late === null ? [seen] : [late, seen];
  return { kind, name: "value from nowhere", operations, claims: [{ says: "from nowhere", value, seenBy }] };
}
