// A simulated run and its verdict in memory: nothing is kept.
import type { Verdict } from "../checker/index.js";
import type { DeterministicSystem, System } from "../cluster/index.js";
import type { Trace } from "../simulation/index.js";
import { storedTest } from "./prepare.js";
import { demandAgreement, jsonLines, simulate, verdictOf, type Plan, type SimulatedRun } from "../run/index.js";

export interface JudgedSimulation {
  readonly plan: Plan;
  readonly run: SimulatedRun;
  readonly verdict: Verdict;
}

/** Judges a simulated run. Throws CheckersDisagree if only the live checker finds a violation. */
export function judgeSimulated(run: SimulatedRun, plan: Plan, system: System): Verdict {
  const verdict = verdictOf(run, storedTest(plan, system), run.events, { corruptions: { count: 0 } });
  demandAgreement(run, verdict);
  return verdict;
}

/** Runs a plan on the simulated cluster and judges it. */
export async function simulateAndJudge(
  plan: Plan,
  system: System,
  deterministic: DeterministicSystem,
  trace?: Trace,
): Promise<JudgedSimulation> {
  const run = await simulate({
    ...storedTest(plan, system),
    deterministic,
    ...(trace === undefined ? {} : { trace }),
  });
  return { plan, run, verdict: judgeSimulated(run, plan, system) };
}

/** The history as a file would hold it. */
export function historyText(run: SimulatedRun): string {
  return jsonLines(run.events);
}
