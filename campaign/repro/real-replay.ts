// Turns a simulated run into a plan for real clusters. Faults of triggers get the times at which
// they struck. Messages interleave differently there, so a violation may show in some tries only.
import type { FaultEvent, HistoryEvent, JsonValue } from "../../history/index.js";
import { builtInKinds, parseFaults, type Fault } from "../../nemesis/index.js";
import type { Verdict } from "../../checker/index.js";
import type { Plan } from "../../run/index.js";
import type { ReplayFile } from "./replay-file.js";

/** The injected faults with their actual start times, counted from the start of the load. */
export function faultsCarriedOut(events: readonly HistoryEvent[]): readonly Fault[] {
  const loadNs = events.find((event) => event.type === "phase" && event.phase === "load");
  const originNs = loadNs !== undefined && "time" in loadNs ? loadNs.time : 0;
  const requested = events.filter(
    (event): event is FaultEvent => event.type === "fault" && event.stage === "requested",
  );
  const specs = requested.map(({ spec, time }) => ({
    ...(spec as { readonly [field: string]: JsonValue }),
    at_ms: Math.max(0, Math.round((time - originNs) / 1e6)),
    glitch: true,
  }));
  return parseFaults(specs, builtInKinds);
}

/** The plan for a real cluster. `seed` varies operations and targets; a null rate is kept. */
export function realPlan(
  plan: Plan,
  faults: readonly Fault[],
  { on, seed, ratePerS }: { readonly on: string; readonly seed: number; readonly ratePerS: Plan["rate_per_s"] | null },
): Plan {
  const rate_per_s = ratePerS ?? plan.rate_per_s;
  return { ...plan, name: "replay", on, seed, rate_per_s, nemesis: { name: "schedule", options: {}, faults } };
}

/** Counts the outcomes of the attempts. */
export function reproductionOf(file: Pick<ReplayFile, "classes">, verdicts: readonly Verdict[]) {
  const violated = verdicts.filter(({ valid }) => valid === false);
  const same = violated.filter(({ violations }) => violations.some((one) => file.classes.includes(one.class)));
  return {
    tries: verdicts.length,
    /** Violations with a class that the replay file names. */
    reproduced: same.length,
    /** Violations of other classes only. */
    others: violated.length - same.length,
    unknown: verdicts.filter(({ valid }) => valid === "unknown").length,
  };
}
