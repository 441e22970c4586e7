// What a seed of a hunt leaves behind, as one hash: history, trace, decided logs and statuses.
import { createHash } from "node:crypto";
import { Trace } from "../../cluster/index.js";
import { simulateAndJudge } from "../simulate-and-judge.js";
import { huntPlan } from "../../hunt/hunt-plan.js";
import { systemNamed } from "../../../../plan/systems.js";
import { jsonLines } from "../../../../run/stored-runs/results-folder.js";
import { deterministicOf } from "../../systems.js";
import "../../../../system/extension.js";

export interface SeedBytes {
  readonly seed: number;
  readonly bytes: number;
  readonly history: string;
  readonly trace: string;
  readonly valid: boolean | "unknown";
}

export async function bytesOfSeeds(seeds: readonly number[], timeLimitMs: number): Promise<readonly SeedBytes[]> {
  const system = await systemNamed("store");
  const deterministic = await deterministicOf(system);
  const all: SeedBytes[] = [];
  for (const seed of seeds) {
    const plan = huntPlan(seed, { system, deterministic, timeLimitMs, ratePerS: 40 });
    const trace = new Trace(deterministic);
    const { run, verdict } = await simulateAndJudge(plan, system, deterministic, trace);
    const history = jsonLines(run.events);
    const rest = JSON.stringify([run.samples, run.decisions, run.counts, run.worldSettings]);
    all.push({
      seed,
      bytes: history.length,
      history: createHash("sha256").update(history).update(rest).digest("hex"),
      trace: createHash("sha256").update(trace.text()).digest("hex"),
      valid: verdict.valid,
    });
  }
  return all;
}
