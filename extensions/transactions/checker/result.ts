// The options and the result of the checker of transactions.
import type { CheckerResult, IsolationLevel, Validity, Violation, WatchedLimits } from "../../../checker/index.js";
import type { AnomalyClass, Counterexample } from "../counterexample.js";

/** The name of this checker in results and in the fingerprints of violations. */
export const isolationChecker = "isolation";

export interface TransactionOptions {
  /** The level that `valid` is about. Default: strict-serializable. */
  readonly level?: IsolationLevel;
  /** Judge only `level`. The other levels are unknown, unless their verdicts follow from what was found on the way. */
  readonly onlyLevel?: boolean;
  /**
   * Limits time and memory for the whole check, and the steps of a search for each level.
   * A level that exceeds a limit is unknown.
   */
  readonly budget?: WatchedLimits;
}

export interface Anomaly extends Violation {
  readonly class: AnomalyClass;
  readonly counterexample: Counterexample;
}

export interface TransactionResult extends CheckerResult {
  /** The level that `valid` is about. */
  readonly level: IsolationLevel;
  /** The verdict on every level. */
  readonly levels: Readonly<Record<IsolationLevel, Validity>>;
  /** The anomalies that break `level`: the worst first, and at most one of each class, such as G1a. */
  readonly violations: readonly Anomaly[];
  /** If there are no violations: the anomalies that break other levels, the worst first. */
  readonly allowed: readonly Anomaly[];
  /** The class of the first of `violations` or `allowed`, or `unusable` if the history cannot be judged. */
  readonly class: AnomalyClass | "none" | "unusable";
  /**
   * If valid: the committed transactions in an order that the verifier replayed. At the levels
   * of snapshot isolation each appears twice, for its snapshot and its commit. It may be null for a
   * session guarantee, and is null if only the order of a stronger level was found.
   */
  readonly order: Int32Array | null;
  /** What the answer takes for granted, in sentences. */
  readonly assumed: readonly string[];
}
