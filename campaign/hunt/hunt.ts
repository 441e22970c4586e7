// How a hunt makes its runs: each seed draws a plan, which a thread simulates.
import { deterministicOf } from "../../plan/index.js";
import { UsageError } from "../../run/index.js";
import { loadBuild } from "../batch/build.js";
import type { HuntWork } from "../record/header.js";
import type { Runner } from "../record/session.js";
import { huntPlan, usualLoad, type HuntBase } from "./hunt-plan.js";

/** Loads the system and draws one plan, so that a wrong name is reported before any thread starts. */
export async function huntBaseOf({ load, first_seed: seed }: Pick<HuntWork, "load" | "first_seed">): Promise<HuntBase> {
  const system = await loadBuild(load, "simulation");
  const base = { ...load, system, deterministic: await deterministicOf(system) };
  const { electionTimeoutMs } = system.timing;
  // Faults end one election before the load does.
  if (load.timeLimitMs <= electionTimeoutMs)
    throw new UsageError(
      `a load of ${load.timeLimitMs} ms has no room for a fault`,
      `raise --time-limit well above the election timeout of ${electionTimeoutMs} ms`,
    );
  huntPlan(seed, base);
  return base;
}

export function huntRunner({ load: { system, settings }, first_seed: firstSeed }: HuntWork, base: HuntBase): Runner {
  return {
    orderOf: (run) => ({ plan: huntPlan(firstSeed + run, base), build: { system, settings } }),
    // A seed gives the same run again.
    isFinal: () => true,
  };
}

/** The options of `minos hunt` for a load, without those that have their defaults. */
export function wordsOfLoad(load: HuntWork["load"], usualSystem: string): readonly string[] {
  const { system, workload, isolation, settings, ratePerS, timeLimitMs } = load;
  const isUsualTime = timeLimitMs === usualLoad.timeLimitMs;
  const options = {
    system: system === usualSystem ? null : system,
    workload,
    isolation,
    set: settings,
    rate: ratePerS === usualLoad.ratePerS ? null : ratePerS,
    "time-limit": isUsualTime ? null : `${timeLimitMs}ms`,
    "search-time": isUsualTime ? null : "1h",
  };
  return Object.entries(options).flatMap(([name, value]) => (value == null ? [] : [`--${name}`, String(value)]));
}
