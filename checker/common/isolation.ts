// Isolation levels, and the anomalies that break them. The names are those of Elle and of Adya's
// thesis "Weak Consistency" (1999).
import type { JsonValue, MicroOperation, Outcome } from "../../history/index.js";

export const isolationLevels = [
  "read-uncommitted",
  "read-committed",
  "monotonic-atomic-view",
  "read-atomic",
  "causal",
  "parallel-snapshot-isolation",
  "repeatable-read",
  "snapshot-isolation",
  "strong-session-snapshot-isolation",
  "strong-snapshot-isolation",
  "serializable",
  "strong-session-serializable",
  "strict-serializable",
  "read-your-writes",
  "monotonic-reads",
  "monotonic-writes",
  "writes-follow-reads",
] as const;
export type IsolationLevel = (typeof isolationLevels)[number];

/** The level of a verdict if neither the user nor the system names one. */
export const defaultIsolation = "strict-serializable" satisfies IsolationLevel;

export type AnomalyClass =
  | "garbage"
  | "duplicate"
  | "incompatible orders"
  | "internal"
  | "G1a"
  | "G1b"
  | "lost update"
  | `${"G0" | "G1c" | "G-single" | "G-nonadjacent" | "G2-item"}${"" | "-process" | "-realtime"}`;

/** A transaction of a counterexample, with only the steps that matter. */
export interface ShownTransaction {
  /** Its `Operation.index`. */
  readonly index: number;
  readonly process: number;
  /** Where it stands in its file, such as "line 12" or ":index 7". */
  readonly place?: string;
  readonly outcome: Outcome;
  /** Null if the history has no clock. */
  readonly callNs: number | null;
  readonly returnNs: number | null;
  readonly steps: readonly MicroOperation[];
  readonly omittedSteps: number;
}

/** `from` must come before `to`. Both are positions in the counterexample's transactions. */
export interface Dependency {
  readonly from: number;
  readonly to: number;
  readonly kind: "ww" | "wr" | "rw" | "process" | "realtime";
  readonly key: JsonValue;
  /** The positions of the two steps that conflict. Null for `process` and `realtime`. */
  readonly fromStep: number | null;
  readonly toStep: number | null;
  /** What `from` did, such as "read y before client 3 appended 7". */
  readonly reason: string;
}

/** A small history that breaks a level on its own. */
export interface Counterexample {
  readonly class: AnomalyClass;
  /** Its common name, such as "write skew". */
  readonly name: string;
  /** Names the effect before its cause. */
  readonly message: string;
  /** Those of the cycle come first, in its order. The others prove an order of versions. */
  readonly transactions: readonly ShownTransaction[];
  /** The cycle. An anomaly without a cycle has at most the edge from a writer to its reader. */
  readonly edges: readonly Dependency[];
  /** Whether the verifier confirmed it. False if the verifier did not finish. */
  readonly verified: boolean;
}
