// The faults that took place in a run. They differ from the planned ones: some found no target, and triggers add more.
// Pure.
import { grouped } from "../../checker/index.js";
import type { FaultEvent, HistoryEvent } from "../../history/index.js";
import { parseFaults, builtInKinds, type Fault, type FaultKinds } from "../../nemesis/index.js";
import type { Plan } from "../../run/index.js";

export interface InjectedFault {
  /** Its number in the history, from 0. */
  readonly index: number;
  /** With the details that it chose during the run. */
  readonly fault: Fault;
  /** Nodes, or links such as "n1>n2". */
  readonly targets: readonly string[];
  /** The times of its first event, of the request to heal it, and of its last event. */
  readonly startNs: number;
  readonly healNs: number | null;
  readonly endNs: number;
}

/** The faults that found a target, in the order of their starts. Throws an Error if an event names no valid fault. */
export function injectedFaults(
  events: readonly { readonly type: string }[],
  kinds: FaultKinds,
): readonly InjectedFault[] {
  const ofFaults = events.filter((event): event is FaultEvent => event.type === "fault");
  return [...grouped(ofFaults, ({ fault }) => fault)].flatMap(([index, own]) => {
    const first = own[0];
    const last = own.at(-1);
    if (first === undefined || last === undefined || own.some(({ stage }) => stage === "void")) return [];
    const healNs = own.find(({ stage }) => stage === "heal-requested")?.time ?? null;
    const about = { index, targets: first.targets, startNs: first.time, healNs, endNs: last.time };
    return parseFaults([last.spec], kinds).map((fault) => ({ ...about, fault }));
  });
}

/**
 * The plan for a real cluster, with the faults of the simulated run's `events`. A null rate keeps the plan's.
 * Messages interleave differently there, so only some runs may reproduce the violation.
 */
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
