// The anomalies that break isolation levels, and the small histories that show them. The names are those of Elle and of
// Adya's thesis "Weak Consistency" (1999).
import type { CounterexampleOutline, Violation } from "../../checker/index.js";
import type { JsonValue, MicroOperation, Outcome } from "../../history/index.js";

/**
 * The first four are reads that no order of transactions explains: of a value that nobody wrote, of an element twice,
 * of lists that are not prefixes of each other, or against the transaction's own steps. G1a is a read of an aborted
 * write, and G1b of an intermediate one. The other G classes are cycles of dependencies, and their suffix says that
 * the cycle needs the order of a client's transactions, or that of real time.
 */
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
  /** The `index` of the transaction's operation in the history. */
  readonly index: number;
  readonly process: number;
  /** Where the transaction stands in its file, such as "line 12" or ":index 7". */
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
  /** `ww`: `to` overwrote a write of `from`. `wr`: `to` read one. `rw`: `to` overwrote what `from` had read. */
  readonly kind: "ww" | "wr" | "rw" | "process" | "realtime";
  readonly key: JsonValue;
  /** The positions of the two steps that conflict. Null for `process` and `realtime`. */
  readonly fromStep: number | null;
  readonly toStep: number | null;
  /** What `from` did, such as "read y before client 3 appended 7". */
  readonly reason: string;
}

/** A small history that breaks a level on its own. */
export interface Counterexample extends CounterexampleOutline {
  readonly class: AnomalyClass;
  /** A description that begins with what a client saw, and then says why that cannot be. */
  readonly message: string;
  /** The transactions of the cycle come first, in its order. Any others show in which order a key's writes happened. */
  readonly transactions: readonly ShownTransaction[];
  /** The cycle. An anomaly without a cycle has at most the edge from a writer to its reader. */
  readonly edges: readonly Dependency[];
}

const isOfTransactions = (outline: CounterexampleOutline): outline is Counterexample => "class" in outline;

/** The counterexample of a violation with all its details, of which a `Verdict` knows only the outline. */
export const counterexampleOf = ({ counterexample }: Violation): Counterexample | undefined =>
  counterexample !== undefined && isOfTransactions(counterexample) ? counterexample : undefined;
