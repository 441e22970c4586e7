// Turns a simulated run into a plan for real clusters. Faults of triggers get the times at which they
// were injected. Messages interleave differently there, so only some runs may reproduce the violation.
import type { HistoryEvent } from "../../history/index.js";
import { builtInKinds } from "../../nemesis/index.js";
import type { Plan } from "../../run/index.js";
import { injectedFaults } from "./injected-faults.js";

/** The plan for a real cluster, with the faults of the simulated run's `events`. A null rate keeps the plan's. */
export function realPlan(
  plan: Plan,
  events: readonly HistoryEvent[],
  { on, ratePerS }: { readonly on: string; readonly ratePerS: Plan["rate_per_s"] | null },
): Plan {
  const load = events.find((event) => event.type === "phase" && event.phase === "load");
  const originNs = load !== undefined && "time" in load ? load.time : 0;
  const faults = injectedFaults(events, builtInKinds).map(({ fault, startNs }) => ({
    ...fault,
    at_ms: Math.max(0, Math.round((startNs - originNs) / 1e6)),
    glitch: true,
  }));
  const rate_per_s = ratePerS ?? plan.rate_per_s;
  return { ...plan, name: "replay", on, rate_per_s, nemesis: { name: "schedule", options: {}, faults } };
}
