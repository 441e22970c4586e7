// Asks the engine for transactions on registers whether the operations of all keys satisfy an isolation level, and
// translates its answer back into operations. as-transactions.ts makes the transactions. A "row" is the position of an
// operation in operation-columns.ts.
import { BudgetExhausted, implies, type Budget, type IsolationLevel } from "../../../checker/index.js";
import { joinSessions } from "../../transactions/checker/common/cycles.js";
import { factsOf } from "../../transactions/checker/common/facts.js";
import { flawRules } from "../../transactions/checker/common/flaws.js";
import { levelRules } from "../../transactions/checker/common/levels.js";
import { accessesOf, type Accesses } from "../../transactions/checker/registers/accesses.js";
import { cycleOfCore } from "../../transactions/checker/registers/core.js";
import { decide } from "../../transactions/checker/registers/decide.js";
import type { AsTransactions } from "./as-transactions.js";
import type { Dependency } from "../../transactions/counterexample.js";

/** The operation in the row `from` must precede that in the row `to`. */
export type Precedes = Pick<Dependency, "from" | "to" | "kind">;

/** A few operations that have no order. */
export interface Refutation {
  /** The rows of the operations, ascending. */
  readonly rows: readonly number[];
  /** A cycle among them, if one is known. */
  readonly cycle: readonly Precedes[];
  /** Whether the cycle assumes one of several orders of the writes. Each other order has some cycle too. */
  readonly assumesOrder: boolean;
  /** The class of the violation, if the cycle does not tell it. */
  readonly class?: string;
}

export type OrderAnswer =
  /** `order` lists rows. */
  | { readonly holds: true; readonly order: Int32Array }
  /** `refutation` limits its own work. It is a function because a caller may need only the verdict. */
  | { readonly holds: false; readonly refutation: () => Refutation }
  /** `reason` is a clause, such as "the search gave up". */
  | { readonly holds: "unknown"; readonly reason: string };

/** The answer is about the transactions, which may lack some answers of the operations (`uncertainRow`). */
export function askEngine(converted: AsTransactions, level: IsolationLevel, budget: Budget): OrderAnswer {
  const facts = factsOf(converted.history);
  const rowOf = (transaction: number): number => converted.rowOf[transaction] ?? 0;
  const rowsOfSteps = (steps: readonly number[]): readonly number[] =>
    withProofs(
      steps.map((step) => rowOf(facts.transactionOf[step] ?? 0)),
      converted,
    );

  const accesses = accessesOf(facts);
  const withSources = (steps: readonly number[]): readonly number[] =>
    steps
      .flatMap((step) => (facts.history.isWrite[step] === 1 ? step : [step, accesses.shownWrite[step] ?? -1]))
      .filter((step) => step >= 0);

  // A flaw is an anomaly that needs no cycle. The engine requires that the level forbids none of the history's flaws.
  const flaw = facts.flaws.find(({ name }) => flawRules[name].breaks.some((broken) => implies(level, broken)));
  if (flaw !== undefined) {
    const name = flaw.name === "lost update" ? "forked CAS" : "value from nowhere";
    const rows = rowsOfSteps(withSources(flaw.steps));
    return { holds: false, refutation: () => ({ rows, cycle: [], assumesOrder: false, class: name }) };
  }

  try {
    const decision = decide(accesses, levelRules[level], budget);
    if (decision.holds === "unknown") return decision;
    if (decision.holds) return { holds: true, order: (decision.order ?? new Int32Array()).map(rowOf) };

    const refutation = (): Refutation => {
      const core = withWritesBeforeReads(decision.core(), accesses, level);
      const [cycle] = cycleOfCore(withTimeOnlyIfCounted(accesses, level), level, core);
      const edges = joinSessions(cycle?.edges ?? [], "process");
      return {
        rows: rowsOfSteps(withSources(cycle?.support ?? core)),
        cycle: edges.map(({ from, to, kind }) => ({ from: rowOf(from), to: rowOf(to), kind })),
        assumesOrder: cycle?.assumesOrder === true,
      };
    };
    return { holds: false, refutation };
  } catch (error) {
    if (!(error instanceof BudgetExhausted)) throw error;
    return { holds: "unknown", reason: `the check gave up (${error.message})` };
  }
}

/**
 * The engine's core leaves out the transactions that a path of sessions and real time only passes through. But if only
 * writes follow real time, a read follows it by way of the latest write of its session. So the core needs that write.
 */
function withWritesBeforeReads(core: readonly number[], accesses: Accesses, level: IsolationLevel): readonly number[] {
  if (levelRules[level].precedence !== "realtime") return core;

  const { history, transactionOf, previousInSession } = accesses;
  const lastStepOf = (transaction: number): number => (history.firstStep[transaction + 1] ?? 0) - 1;
  const writes = core.flatMap((step) => {
    let transaction = transactionOf[step] ?? -1;
    while (transaction >= 0 && history.isWrite[lastStepOf(transaction)] === 0)
      transaction = previousInSession[transaction] ?? -1;
    return transaction < 0 ? [] : lastStepOf(transaction);
  });
  return [...core, ...writes];
}

/** An explanation must not take the order of two writes from real time if the level ignores real time. */
function withTimeOnlyIfCounted(accesses: Accesses, level: IsolationLevel): Accesses {
  if (levelRules[level].precedence === "realtime") return accesses;
  return { ...accesses, history: { ...accesses.history, time: "none" } };
}

/** Adds, for each indeterminate write, the operation that proves that it happened. Returns ascending rows. */
function withProofs(rows: readonly number[], { provedBy }: AsTransactions): readonly number[] {
  const all = new Set(rows);
  // The loop also visits the rows that it adds, because the proof may itself be an indeterminate cas.
  for (const row of all) all.add(provedBy.get(row) ?? row);
  return [...all].sort((one, other) => one - other);
}
