// An engine decides whether a history satisfies an isolation level. There are two: versions/engine.ts for histories
// that show the order of each key's writes, and registers/engine.ts for histories that do not. This file has the types
// of their answers. Transactions and steps (micro-operations) are named by their numbers in the `TransactionHistory`.
import type { Budget, IsolationLevel } from "../../../../checker/index.js";
import type { Facts } from "./facts.js";
import type { Precedence } from "./levels.js";
import type { Dependency } from "../../counterexample.js";

/** Transaction `from` must come before transaction `to`. */
export interface Edge {
  readonly from: number;
  readonly to: number;
  readonly kind: Dependency["kind"];
  /** The two steps that conflict. Both are -1 in an edge of the kind `process` or `realtime`. */
  readonly fromStep: number;
  readonly toStep: number;
}

/** The edge between the transactions of two steps. */
export function edgeOfSteps({ transactionOf }: Facts, kind: Edge["kind"], fromStep = 0, toStep = 0): Edge {
  return { from: transactionOf[fromStep] ?? 0, to: transactionOf[toStep] ?? 0, kind, fromStep, toStep };
}

/** The proof that a level is broken. */
export interface Cycle {
  /** Each edge begins where the one before it ends. */
  readonly edges: readonly Edge[];
  /**
   * Further steps that the proof needs besides those of the edges. Two kinds need not be listed, because
   * explain/counterexample.ts adds them: the write of each register value that is read, and for each indeterminate
   * transaction a read that shows that it committed.
   */
  readonly support: readonly number[];
  /** True if the cycle assumes one of several possible orders of writes. `support` shows that the others fail too. */
  readonly assumesOrder?: boolean;
  /**
   * What the assumed order of writes relies on: session order, real time, or neither. The cycle may need that even if
   * none of its edges is of that kind.
   */
  readonly precedence?: Precedence;
}

export type Answer =
  /**
   * The level holds. `order` lists the committed transactions, so that the independent verifier can replay them.
   * It may be null for a session guarantee, which needs no single order.
   */
  | { readonly holds: true; readonly order: Int32Array | null }
  /** The level is broken. `cycles` returns at least one cycle, limits its own work, and does not throw. */
  | { readonly holds: false; readonly cycles: () => readonly Cycle[] }
  /**
   * The engine cannot tell. `reason` is a clause, such as "the order of 12 pairs of writes stayed open". If `code` is
   * set, the history lacks what the level needs. Otherwise the budget ran out.
   */
  | { readonly holds: "unknown"; readonly reason: string; readonly code?: "not-applicable" };

/** Judges one level of one history, apart from the anomalies of flaws.ts. May throw BudgetExhausted. */
export type Engine = (level: IsolationLevel, budget: Budget) => Answer;
