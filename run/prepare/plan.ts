// A plan is everything that decides a run, with all defaults filled in and all faults drawn. It is stored as JSON.
// Most of its fields come from the table of options in options/table.ts. The folders below run/ do not know this type.
// Each of them declares the fields that it reads, such as `ClusterPlan` and `ReportPlan`.
import type { Requirements } from "../../checker/index.js";
import type { Bound, JsonValue } from "../../history/index.js";
import type { StoredSchedule } from "../../nemesis/index.js";
import type { PlanOptions } from "./options/options.js";

export interface Plan extends PlanOptions {
  readonly version: 2;
  /** Content hash of the system's build. */
  readonly build: string | null;
  readonly workload: { readonly name: string; readonly options: { readonly [name: string]: JsonValue } };
  readonly nemesis: StoredSchedule;
  /** The test-strength requirements: the minimums and limits, such as a number of operations, of a valid run. */
  readonly requirements: Requirements;
  /**
   * The default requirements that this run is not held to, by name. Each value is the reason, which the verdict quotes.
   */
  readonly requirements_not_asked?: { readonly [requirement: string]: string };
  /**
   * Equal to `recovery_bound_ms` if that is only a default of Minos, and nobody has promised it. What misses
   * such a bound is a suspect, and no violation.
   */
  readonly assumed_recovery_bound_ms?: number;
  /** The user's own extensions that were installed. Without their checks, the plan would be a different test. */
  readonly extensions?: readonly string[];
  /** What the run is to do for each kind of experiment (checker/common/experiment.ts), by its name. Only that kind reads its value. */
  readonly experiments?: { readonly [kind: string]: JsonValue };
  /** The limits of time and memory for checking the history. */
  readonly checker: { readonly time_ms: number; readonly memory_mb: number };
}

/** The recovery bound of a plan, in the form in which the history records a wait for it. */
export const boundOf = (plan: Pick<Plan, "recovery_bound_ms" | "assumed_recovery_bound_ms">): Bound => ({
  bound_ms: plan.recovery_bound_ms,
  ...(plan.assumed_recovery_bound_ms === plan.recovery_bound_ms && { is_bound_assumed: true }),
});
