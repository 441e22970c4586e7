// Adds the runs of the canaries to a campaign. A canary is a run in which Minos falsifies some answers, to show that
// the checkers notice. Each kind of canary gets one run. For that, Minos copies one of the
// campaign's runs (a cell of its matrix) whose workload has the operations that the canary falsifies.
import { workloadNamed, type PreparedRun } from "../../plan/index.js";
import { canaryNames, whyNotApplicable, type CanaryName } from "./kinds.js";
import type { Cell, NotApplicable } from "../../campaign/index.js";
import { formOf } from "../../workloads/index.js";

/**
 * Chooses a cell for each kind of canary, and lists the kinds that fit no cell. The search starts one cell later for
 * each kind, so that the canaries spread over the workloads. `functionsOf` gives the functions that a cell's workload
 * calls, such as `get` and `put`, and `model` is the consistency model.
 */
export function planCanary<C>(cells: readonly C[], functionsOf: (cell: C) => readonly string[], model?: string) {
  const runs: { canary: CanaryName; cell: C }[] = [];
  const notApplicable: NotApplicable[] = [];

  for (const [index, canary] of canaryNames.entries()) {
    const rotated = cells.map((_, offset) => cells[(index + offset) % cells.length]);
    const cell = rotated.find(
      (candidate) => candidate !== undefined && whyNotApplicable(canary, functionsOf(candidate), model) === null,
    );
    const [first] = rotated;
    if (cell !== undefined) runs.push({ canary, cell });
    else if (first !== undefined) {
      const why = whyNotApplicable(canary, functionsOf(first), model) ?? "";
      notApplicable.push({ canary, why: cells.length === 1 ? why : `${why} in any of the workloads` });
    }
  }
  return { runs, notApplicable };
}

/** The runs of the canaries. Each differs from a run of the campaign only by its canary. */
export function canaryCellsOf(cells: readonly Cell[], { plan, system }: Pick<PreparedRun, "plan" | "system">) {
  const { runs, notApplicable } = planCanary(
    cells,
    ({ workload: name }) =>
      formOf(workloadNamed(name ?? plan.workload.name, system), system, plan.workload.options).functions,
    plan.consistency,
  );
  return { cells: runs.map(({ canary, cell }): Cell => ({ ...cell, canary })), notApplicable };
}
