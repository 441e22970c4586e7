// Runs a plan in the simulation and judges it, all in memory. Searching for a failing plan and shrinking it take
// thousands of such runs, so no folder and no report is written.
import { createHash } from "node:crypto";
import { maskedEvent, type HistoryEvent } from "../../../history/index.js";
import type { Verdict } from "../../../checker/index.js";
import type { DeterministicSystem } from "../../../cluster/index.js";
import type { Trace } from "../cluster/index.js";
import type { SystemWithFaults } from "../../../nemesis/index.js";
import { storedTest } from "../../../plan/index.js";
import { jsonLines, verdictOf, type Plan } from "../../../run/index.js";
import { simulate, type SimulatedRun } from "./simulate.js";

export interface JudgedSimulation {
  readonly plan: Plan;
  readonly run: SimulatedRun;
  readonly verdict: Verdict;
}

/**
 * Runs a plan on the simulated cluster and judges it. If `deterministic` is given, its simulated nodes are used in
 * place of the system's own. `trace` observes the simulation while it runs.
 */
export async function simulateAndJudge(
  plan: Plan,
  system: SystemWithFaults,
  deterministic?: DeterministicSystem,
  trace?: Trace,
): Promise<JudgedSimulation> {
  const test = storedTest(plan, system);
  const run = await simulate({ ...test, deterministic, trace });
  // A normal run also judges copies of its history with planted errors, to measure test strength. That is turned off
  // here to save time.
  const verdict = verdictOf(run, test, run.history, { corruptions: { count: 0 } });
  return { plan, run, verdict };
}

/**
 * A hash of a history. If a replay gives the same hash, it has repeated the run exactly. The results of the checkers,
 * which the last event holds as `findings`, are left out, and so are the names of the extensions. The events are masked, so a stored history has the same hash.
 */
export function historyHash(events: readonly HistoryEvent[]): string {
  const withoutFindings = events
    .map(maskedEvent)
    .map((event) => (event.type === "header" ? { ...event, extensions: undefined } : event))
    .map((event) => (event.type === "phase" ? { ...event, findings: undefined } : event));
  return createHash("sha256").update(jsonLines(withoutFindings)).digest("hex");
}
