// The canary of a campaign: one run for each lie that applies.
import { workloadNamed } from "../../plan/names.js";
import type { CanaryOutcome } from "../../lies/canary.js";
import { lieNames, whyNotApplicable, type LieName } from "../../lies/lies.js";
import { exitCodes, type ExitCode } from "../../run/exit-code.js";
import type { PreparedRun } from "../../plan/prepare.js";
import { summariseCanary, type CanaryResult, type CanarySummary, type NotApplicable } from "./canary-summary.js";
import { runCells, type CellResult, type RunCellsOptions } from "./runs.js";

/** Plans one run per lie, rotating through the campaign's plans that allow the lie. */
export function planCanary<Cell>(cells: readonly Cell[], usedBy: (cell: Cell) => readonly string[]) {
  const runs: { lie: LieName; cell: Cell }[] = [];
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

/** Runs the canary. Skips lies that are finished in `before`, an earlier session's summary. */
export async function runCanary(
  options: RunCellsOptions,
  { plan, system }: Pick<PreparedRun, "plan" | "system">,
  before: CanarySummary | null = null,
): Promise<CanarySummary> {
  const { runs, notApplicable } = planCanary(
    options.cells,
    ({ workload: name }) => workloadNamed(name ?? plan.workload.name, system).functions,
  );
  // Keep the seed, so that a canary run differs from the campaign's run only by the lie.
  const cells = runs.map(({ lie, cell }) => ({ ...cell, seed: cell.seed ?? plan.seed, canary: lie }));
  const ended = (before?.lies ?? []).filter(({ lie }) => before?.not_finished.includes(lie) === false);
  const open = cells.filter((cell) => !ended.some(({ lie }) => lie === cell.canary));
  const results = await runCells({ ...options, cells: open });
  const lies = runs.map(({ lie }) => {
    const result = results.find(({ cell }) => cell.canary === lie);
    return ended.find((one) => one.lie === lie) ?? canaryResult(lie, result);
  });
  return summariseCanary(lies, notApplicable);
}

/** Reasons for an unknown verdict that are unrelated to the lie. */
const unrelatedCodes: ReadonlySet<string> = new Set(["interrupted", "infrastructure", "starved"]);

/** The result of one lie. `result` is undefined if its run never started. */
export function canaryResult(lie: LieName, result: Omit<CellResult, "cell"> | undefined): CanaryResult {
  const document = result?.document ?? null;
  const outcome = (document?.["canary"] ?? null) as CanaryOutcome | null;
  const code = result?.exitCode ?? exitCodes.unknown;
  const broken = whyBroken(result, code);
  return {
    lie,
    outcome,
    ...(broken === null ? {} : { broken }),
    exit_code: code,
    report: document?.report ?? null,
  };
}

function whyBroken(result: Omit<CellResult, "cell"> | undefined, code: ExitCode): string | null {
  if (result === undefined) return "its run was not begun";
  if (code === exitCodes.crash || code === exitCodes.usage) return `its run crashed (exit code ${code})`;
  const reason = result.document?.unknown?.find((one) => unrelatedCodes.has(one.code));
  return reason === undefined ? null : `its run was disturbed: ${reason.sentence}`;
}
