// Varies a recorded run: redraws what its seed decided, and keeps what the user specified.
import { isDeepStrictEqual } from "node:util";
import { huntPlan, loadOf, usualLoad } from "../hunt/hunt-plan.js";
import { swarmName } from "../../run/simulated/swarm.js";
import { noFloors, type Plan } from "../../run/plan.js";
import type { System } from "../../cluster/index.js";
import { backendNamed } from "../../plan/names.js";
import { withKnownBad } from "../../plan/planted-bugs.js";
import { nemesisNamed } from "../../plan/nemeses.js";
import { scheduleLimits } from "../../run/prepare.js";
import { deterministicOf } from "../../plan/systems.js";

/** Runs on busy machines count despite their lag. */
const floors: Plan["floors"] = { ...noFloors, max_runner_lag_ms: 600_000 };

/** The recorded plan for the given system, without a planted bug. */
export function sameSeed(plan: Plan, system: System): Plan {
  const { floors_not_asked: _, ...rest } = withKnownBad(plan, null);
  return { ...rest, system: system.name, build: system.buildHash, floors };
}

export async function otherSeed(plan: Plan, seed: number, system: System): Promise<Plan> {
  const same = sameSeed(plan, system);
  if (plan.nemesis.name !== swarmName)
    return { ...same, seed, nemesis: { ...plan.nemesis, faults: await scheduleOf(plan, seed, system) } };
  // A replay file was shrunk, so other seeds use full hunt plans again.
  const deterministic = await deterministicOf(system);
  const timeLimitMs = Math.max(usualLoad.timeLimitMs, plan.time_limit_ms);
  return huntPlan(seed, {
    system,
    deterministic,
    timeLimitMs,
    ratePerS: plan.rate_per_s,
    ...loadOf(plan),
  });
}

/** Redraws the schedule if the old seed generated it. Keeps a schedule that the user wrote. */
async function scheduleOf(plan: Plan, seed: number, system: System): Promise<Plan["nemesis"]["faults"]> {
  const { faults, name } = plan.nemesis;
  const limits = await scheduleLimits({ plan, system, on: backendNamed(plan.on, system) });
  try {
    const nemesis = nemesisNamed(name, system);
    return isDeepStrictEqual(plain(nemesis.draw(plan.seed, limits)), plain(faults))
      ? nemesis.draw(seed, limits)
      : faults;
  } catch {
    // The name draws nothing here, so the schedule was written.
    return faults;
  }
}

const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));
