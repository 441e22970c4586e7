// The canaries of a campaign: one run for each that applies.
import { workloadNamed, type PreparedRun } from "../../plan/index.js";
import { canaryNames, whyNotApplicable, type CanaryName } from "../../run/canary/index.js";
import type { NotApplicable } from "../record/canary-summary.js";
import type { Cell } from "../record/header.js";
import { formOf } from "../../workloads/index.js";

/** Plans one run per canary, rotating through the campaign's plans that allow it. */
export function planCanary<C>(cells: readonly C[], usedBy: (cell: C) => readonly string[], model?: string) {
  const runs: { canary: CanaryName; cell: C }[] = [];
  const notApplicable: NotApplicable[] = [];
  for (const [place, canary] of canaryNames.entries()) {
    const order = cells.map((_, offset) => cells[(place + offset) % cells.length]);
    const cell = order.find((one) => one !== undefined && whyNotApplicable(canary, usedBy(one), model) === null);
    const [first] = order;
    if (cell !== undefined) runs.push({ canary, cell });
    else if (first !== undefined) {
      const why = whyNotApplicable(canary, usedBy(first), model) ?? "";
      notApplicable.push({ canary, why: cells.length === 1 ? why : `${why} in any of the workloads` });
    }
  }
  return { runs, notApplicable };
}

/** The runs of the canaries. Each differs from a run of the campaign only by its canary. */
export function canaryOfCells(cells: readonly Cell[], { plan, system }: Pick<PreparedRun, "plan" | "system">) {
  const { runs, notApplicable } = planCanary(
    cells,
    ({ workload: name }) =>
      formOf(workloadNamed(name ?? plan.workload.name, system), system, plan.workload.options).functions,
    plan.consistency,
  );
  return { cells: runs.map(({ canary, cell }): Cell => ({ ...cell, canary })), notApplicable };
}
