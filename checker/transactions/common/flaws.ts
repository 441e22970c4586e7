// Flaws are the anomalies that show in single reads and writes, without a cycle of dependencies: for example, a read
// of a value that nobody wrote. facts.ts finds them. This file says which isolation levels each one breaks.
import { isolationLevels, type AnomalyClass, type IsolationLevel } from "../../common/isolation.js";

interface FlawRule {
  readonly class: AnomalyClass;
  /** The flaw breaks these levels, and every level that implies one of them. */
  readonly breaks: readonly IsolationLevel[];
}

/** The flaws by their common names, the worst first. The comment on each says what `Flaw.steps` holds for it. */
export const flawRules = {
  /** The read. */
  "value from nowhere": { class: "garbage", breaks: isolationLevels },
  /** The read, the append. */
  "duplicate append": { class: "duplicate", breaks: isolationLevels },
  /** Two reads, the appends of the first elements in which they differ. */
  "incompatible orders": { class: "incompatible orders", breaks: isolationLevels },
  /** The read, the own write, and the write that shows in its place, if any. */
  "own write unseen": { class: "internal", breaks: isolationLevels },
  /** The read, the later own write. */
  "future read": { class: "internal", breaks: isolationLevels },
  /** The read, the append that it shows, the earlier append of the same transaction. */
  "appends out of order": { class: "internal", breaks: isolationLevels },
  /** The read, the write. */
  "aborted read": { class: "G1a", breaks: ["read-committed"] },
  /** As "appends out of order", where the outcome of the appends is unknown. */
  "appends out of order or aborted": { class: "internal", breaks: ["read-committed"] },
  /** The read, the write, the next write of the same transaction. */
  "intermediate read": { class: "G1b", breaks: ["read-committed"] },
  /** The read and the write of one transaction, then those of the other. */
  "lost update": { class: "lost update", breaks: ["snapshot-isolation", "parallel-snapshot-isolation"] },
  /** Two reads, a write that only one of them shows. */
  "non-repeatable read": { class: "internal", breaks: ["read-atomic"] },
} as const satisfies Record<string, FlawRule>;

export type FlawName = keyof typeof flawRules;

export interface Flaw {
  readonly name: FlawName;
  /** The steps that prove the flaw, in the order that `flawRules` gives. */
  readonly steps: readonly number[];
}
