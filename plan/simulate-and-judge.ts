// A simulated run and its verdict in memory: nothing is kept.
import { createHash } from "node:crypto";
import type { HistoryEvent } from "../history/index.js";
import type { Verdict } from "../checker/index.js";
import type { DeterministicSystem, System } from "../cluster/index.js";
import type { Trace } from "../cluster/simulation/index.js";
import { storedTest } from "./prepare.js";
import { jsonLines, simulate, verdictOf, type Plan, type SimulatedRun } from "../run/index.js";

export interface JudgedSimulation {
  readonly plan: Plan;
  readonly run: SimulatedRun;
  readonly verdict: Verdict;
}

/** Runs a plan on the simulated cluster and judges it. `deterministic` replaces the system's own nodes. */
export async function simulateAndJudge(
  plan: Plan,
  system: System,
  deterministic?: DeterministicSystem,
  trace?: Trace,
): Promise<JudgedSimulation> {
  const test = storedTest(plan, system);
  const run = await simulate({ ...test, deterministic, trace });
  return { plan, run, verdict: verdictOf(run, test, run.history, { corruptions: { count: 0 } }) };
}

/** Covers what happened in a run, and not what its checkers have made of it. */
export function historyHash(events: readonly HistoryEvent[]): string {
  const happened = events.map((event) => (event.type === "phase" ? { ...event, findings: undefined } : event));
  return createHash("sha256").update(jsonLines(happened)).digest("hex");
}
