// The check of the included store in `minos doctor`.
import type { Finding } from "../cli/findings.js";
import { huntPlan, simulateAndJudge } from "../extensions/simulation/index.js";
import { jsonLines } from "../run/index.js";
import { store } from "./store/index.js";

/** Simulates one seed of the included store twice. Both runs must give the same history, without a violation. */
export async function storeFinding(): Promise<Finding> {
  const system = await store();
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined)
    return { what: "store", works: false, detail: "it cannot be simulated", optional: false };

  const plan = huntPlan(1, { system, deterministic, timeLimitMs: 2_000, ratePerS: 50 });
  const first = await simulateAndJudge(plan, system, deterministic);
  const second = await simulateAndJudge(plan, system, deterministic);

  const isSameHistory = jsonLines(first.run.events) === jsonLines(second.run.events);
  const works = isSameHistory && first.verdict.valid !== false;
  const problem = isSameHistory ? first.verdict.summary : "two simulations of the same seed gave different histories";
  const detail = works ? "simulated seed 1 twice, with the same history" : problem;
  return { what: "store", works, detail, optional: false };
}
