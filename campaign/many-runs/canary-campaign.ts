// The canary of a campaign: one run for each lie that applies.
import { workloadNamed, type PreparedRun } from "../../plan/index.js";
import { lieNames, whyNotApplicable, type LieName } from "../../run/canary/index.js";
import type { NotApplicable } from "../record/canary-summary.js";
import type { Cell } from "../record/header.js";
import { formOf } from "../../workloads/index.js";

/** Plans one run per lie, rotating through the campaign's plans that allow the lie. */
export function planCanary<C>(cells: readonly C[], usedBy: (cell: C) => readonly string[]) {
  const runs: { lie: LieName; cell: C }[] = [];
  const notApplicable: NotApplicable[] = [];
  for (const [place, lie] of lieNames.entries()) {
    const order = cells.map((_, offset) => cells[(place + offset) % cells.length]);
    const cell = order.find((one) => one !== undefined && whyNotApplicable(lie, usedBy(one)) === null);
    const [first] = order;
    if (cell !== undefined) runs.push({ lie, cell });
    else if (first !== undefined) {
      const why = whyNotApplicable(lie, usedBy(first)) ?? "";
      notApplicable.push({ lie, why: cells.length === 1 ? why : `${why} in any of the workloads` });
    }
  }
  return { runs, notApplicable };
}

/** The runs of the canary. Each differs from a run of the campaign only by its lie. */
export function canaryOfCells(cells: readonly Cell[], { plan, system }: Pick<PreparedRun, "plan" | "system">) {
  const { runs, notApplicable } = planCanary(
    cells,
    ({ workload: name }) =>
      formOf(workloadNamed(name ?? plan.workload.name, system), system, plan.workload.options).functions,
  );
  return { cells: runs.map(({ lie, cell }): Cell => ({ ...cell, canary: lie })), notApplicable };
}
