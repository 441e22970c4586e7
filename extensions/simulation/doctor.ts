// The check of `minos doctor` that simulations are deterministic on this machine.
import type { Finding, Show } from "../../cli/index.js";
import { namedSystems, type NamedSystem } from "../../plan/index.js";
import { jsonLines } from "../../run/index.js";
import { huntPlan } from "./hunt/hunt-plan.js";
import { simulateAndJudge } from "./run/simulate-and-judge.js";

/** Checks each system whose code is part of Minos, such as the store. */
export async function checkIncludedSystems(show: Show): Promise<void> {
  for (const named of namedSystems().values()) if (named.isIncluded) show([await findingOf(named)]);
}

/** Simulates one seed twice. Both runs must give the same history, without a violation. */
async function findingOf(named: NamedSystem): Promise<Finding> {
  const what = named.name;
  const system = await named.load({});
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined) return { what, works: false, detail: "it cannot be simulated", optional: false };

  const plan = huntPlan(1, { system, deterministic, timeLimitMs: 2_000, ratePerS: 50 });
  const first = await simulateAndJudge(plan, system, deterministic);
  const second = await simulateAndJudge(plan, system, deterministic);

  const isSameHistory = jsonLines(first.run.events) === jsonLines(second.run.events);
  const works = isSameHistory && first.verdict.valid !== false;
  const problem = isSameHistory ? first.verdict.summary : "two simulations of the same seed gave different histories";
  const detail = works ? "simulated seed 1 twice, with the same history" : problem;
  return { what, works, detail, optional: false };
}
