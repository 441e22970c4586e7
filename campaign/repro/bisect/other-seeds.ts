// Varies a recorded run: redraws what its seed decided, and keeps what the user specified.
import { isDeepStrictEqual } from "node:util";
import { huntPlan, loadOf, defaultLoad } from "../../hunt/hunt-plan.js";
import { huntNemesisName } from "../../../nemesis/index.js";
import { noFloors, scheduleLimits, type Plan } from "../../../run/index.js";
import type { System } from "../../../cluster/index.js";
import { backendNamed, deterministicOf, isSimulated, nemesisNamed, withKnownBad } from "../../../plan/index.js";

/** Runs on busy machines count despite their lag. */
export const lenientFloors: Plan["floors"] = { ...noFloors, max_runner_lag_ms: 600_000 };

/**
 * Gives the plan of a seed on this system, or for null the recorded plan itself, without a mutant.
 * Rejects if the system cannot run the recorded plan.
 */
export async function plansLike(plan: Plan, system: System): Promise<(seed: number | null) => Plan> {
  const problem = system.refuses(plan.nodes, plan.replication);
  if (problem !== null) throw new Error(problem);
  const { floors_not_asked: _, ...rest } = withKnownBad(plan, null);
  const same = { ...rest, system: system.name, build: system.buildHash, floors: lenientFloors };
  const deterministic = isSimulated(plan) ? await deterministicOf(system) : null;
  if (deterministic !== null && plan.nemesis.name === huntNemesisName && plan.rate_per_s !== "max") {
    // A replay file was shrunk, so other seeds use full hunt plans again.
    const timeLimitMs = Math.max(defaultLoad.timeLimitMs, plan.time_limit_ms);
    const base = { system, deterministic, timeLimitMs, ratePerS: plan.rate_per_s, ...loadOf(plan) };
    return (seed) => (seed === null ? same : huntPlan(seed, base));
  }
  const limits = await scheduleLimits({ plan, system, on: backendNamed(plan.on, system) });
  const { faults, name } = plan.nemesis;
  /** Redraws the schedule if the old seed generated it. Keeps a schedule that the user wrote. */
  const faultsOf = (seed: number): typeof faults => {
    try {
      const nemesis = nemesisNamed(name, system);
      return isDeepStrictEqual(plain(nemesis.draw(plan.seed, limits).faults), plain(faults))
        ? nemesis.draw(seed, limits).faults
        : faults;
    } catch {
      // The name draws nothing here, so the schedule was written.
      return faults;
    }
  };
  return (seed) => (seed === null ? same : { ...same, seed, nemesis: { ...plan.nemesis, faults: faultsOf(seed) } });
}

const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));
