// The answer of the engine without a search (index.ts) for one key. A "position" is an index into the key's list of
// operations, and a "row" is an index into its columns (../register/columns.ts).
import type { RegisterColumns } from "../register/columns.js";

/**
 * Why operations conflict.
 * - `nowhere`: a value was seen but never written.
 * - `fork`: two cas replaced the same value.
 * - `cycle`: each cas needs the value that the next one wrote.
 * - `order`: within one chain of values (chains.ts), an operation returned before one that must precede it began.
 * - `zones`: each of two chains must come before the other.
 * - `not`: a cas was refused although its expected value was current throughout.
 */
export type ConflictReason = "nowhere" | "fork" | "cycle" | "order" | "zones" | "not";

export interface Conflict {
  readonly reason: ConflictReason;
  /**
   * Positions of at most four operations that returned, or of all members of a cycle. They have no linearization, even
   * if every other write may happen anywhere in its own interval, or not at all.
   */
  readonly operations: readonly number[];
  /** Positions of the indeterminate writes involved. They happened, because one of `operations` depends on each. */
  readonly unknown: readonly number[];
}

export type NoSearchAnswer =
  /** `order` is a linearization, as positions. */
  | { readonly kind: "linearizable"; readonly order: Int32Array }
  | { readonly kind: "violation"; readonly conflict: Conflict }
  /** `reason` says why the history needs a search. */
  | { readonly kind: "not-applicable"; readonly reason: string };

/**
 * The answer that these rows conflict. The row -1 stands for the write of the initial value, and is left out.
 * An indeterminate row is replaced by the row that saw its value, which `evidence` gives (see `Writers.evidence`).
 */
export function violation(
  columns: RegisterColumns,
  evidence: ReadonlyMap<number, number>,
  reason: ConflictReason,
  rows: readonly number[],
): NoSearchAnswer {
  const operations = new Set<number>();
  const unknown = new Set<number>();
  for (const row of rows) {
    if (row === -1) continue;
    const proof = evidence.get(row);
    if (proof !== undefined) unknown.add(columns.position[row] ?? -1);
    operations.add(columns.position[proof ?? row] ?? -1);
  }
  return { kind: "violation", conflict: { reason, operations: [...operations], unknown: [...unknown] } };
}
