// Runs and judges a workload as `minos run --workload NAME --on simulation` does.
import type { CheckerResult } from "../../checker/index.js";
import { simulateAndJudge, type JudgedSimulation } from "../../extensions/simulation/run/simulate-and-judge.js";
import { prepareRun } from "../../plan/prepare.js";
import type { OptionValues } from "../../run/index.js";
import { deterministicOf } from "../../extensions/simulation/index.js";
import "../../system/extension.js";

export interface WorkloadRunOfTest extends JudgedSimulation {
  /** What the workload's own judge says. */
  readonly own: CheckerResult | null;
}

export async function runWorkload(workload: string, flags: OptionValues): Promise<WorkloadRunOfTest> {
  const request = { flags: { ...flags, workload, on: "simulation" }, file: null };
  const { plan, system } = await prepareRun(request, { toxiproxy: null, baseImage: null });
  const deterministic = await deterministicOf(system);
  const judged = await simulateAndJudge(plan, system, deterministic);
  const own = judged.verdict.checkers.find(({ checker }) => checker === workload) ?? null;
  return { ...judged, own };
}
