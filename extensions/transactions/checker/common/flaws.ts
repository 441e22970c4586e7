// Flaws are the anomalies that show in single reads and writes, without a cycle of dependencies: for example, a read
// of a value that nobody wrote. facts.ts finds them. This file says which isolation levels each one breaks.
// A step is one read or write of a transaction, and an "own write" is a write of the reader's own transaction.
import { isolationLevels, type IsolationLevel } from "../../../../checker/index.js";
import type { AnomalyClass } from "../../counterexample.js";

interface FlawRule {
  readonly class: AnomalyClass;
  /** The flaw breaks these levels, and every level that implies one of them. */
  readonly breaks: readonly IsolationLevel[];
}

/** The flaws by their common names, the worst first. The comment on each says what `Flaw.steps` holds for it. */
export const flawRules = {
  /** The read of a value that no step writes. */
  "value from nowhere": { class: "garbage", breaks: isolationLevels },
  /** The read of a list that has an element twice, and the append of that element. */
  "duplicate append": { class: "duplicate", breaks: isolationLevels },
  /** Two reads of a list, and then for each the append of its element at the first position where they differ. */
  "incompatible orders": { class: "incompatible orders", breaks: isolationLevels },
  /** The read, the earlier own write that it misses, and the write that it shows instead, if any. */
  "own write unseen": { class: "internal", breaks: isolationLevels },
  /** The read, and the later own write that it shows. */
  "future read": { class: "internal", breaks: isolationLevels },
  /** The read, an append that it shows, and an earlier append of the same writer that it does not show before that. */
  "appends out of order": { class: "internal", breaks: isolationLevels },
  /** The read, and the write of a failed transaction that it shows. */
  "aborted read": { class: "G1a", breaks: ["read-committed"] },
  /**
   * The same steps as for "appends out of order". Here the writer's outcome is indeterminate, so the anomaly may also
   * be an aborted read.
   */
  "appends out of order or aborted": { class: "internal", breaks: ["read-committed"] },
  /** The read, the write that it shows, and the writer's next write of the key, which it does not show. */
  "intermediate read": { class: "G1b", breaks: ["read-committed"] },
  /** The read and the write of one transaction, then those of the other. */
  "lost update": { class: "lost update", breaks: ["snapshot-isolation", "parallel-snapshot-isolation"] },
  /** Two reads of a key in one transaction, and a write that only one of them shows. */
  "non-repeatable read": { class: "internal", breaks: ["read-atomic"] },
} as const satisfies Record<string, FlawRule>;

export type FlawName = keyof typeof flawRules;

export interface Flaw {
  readonly name: FlawName;
  /** The steps that prove the flaw, in the order that `flawRules` gives. */
  readonly steps: readonly number[];
}
