// Carries the faults of a simulated run over to real nodes, for `minos replay --on local`.
import { injectedFaults } from "../../../campaign/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { builtInKinds, stepOf, trialsOfList } from "../../../nemesis/index.js";
import type { Plan } from "../../../run/index.js";

/**
 * Turns a simulated run into a plan for the real backend `on`, with the faults that its `events` show at the same
 * times. `ratePerS` replaces the plan's rate, unless it is null. Messages interleave differently on real nodes, so only
 * some runs of the plan may reproduce the violation.
 */
export function realPlan(
  plan: Plan,
  events: readonly HistoryEvent[],
  { on, ratePerS }: { readonly on: string; readonly ratePerS: Plan["rate_per_s"] | null },
): Plan {
  const load = events.find((event) => event.type === "phase" && event.phase === "load");
  // The times of a plan's faults count from the start of the load.
  const originNs = load !== undefined && "time" in load ? load.time : 0;
  const faults = injectedFaults(events, builtInKinds()).map(({ fault, startNs }) => ({
    ...stepOf(fault),
    at_ms: Math.max(0, Math.round((startNs - originNs) / 1e6)),
  }));

  const rate_per_s = ratePerS ?? plan.rate_per_s;
  return {
    ...plan,
    name: "replay",
    on,
    rate_per_s,
    nemesis: { name: "schedule", type: "trials", options: {}, trials: trialsOfList(faults) },
  };
}
