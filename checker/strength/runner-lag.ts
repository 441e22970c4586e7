// How late the runner itself was: what its events waited before it could handle them, and how long the kernel held it back. A run
// whose runner or machine had no time is `unknown: starved`: what it shows is no fault of the system.
import type { HistoryEvent, Operation } from "../../history/index.js";
import type { Measure, MeasureId } from "../common/measure.js";
import { numberIn } from "../common/values.js";

/** Above the limit of one of these a run is starved rather than weak. */
export const runnerMeasures: ReadonlySet<MeasureId> = new Set([
  "runner_lag_ms",
  "runner_lag_p99_ms",
  "runner_lag_share",
]);

export interface RunnerLag {
  readonly worstMs: number;
  /** While there was load. The worst, where a history does not tell: it was no more than that. */
  readonly p99Ms: number;
  /** How long the kernel held the runner back, in ms; null where it does not tell. */
  readonly throttledMs: number | null;
}

export function runnerLag(events: readonly HistoryEvent[]): RunnerLag {
  let worstMs = 0;
  let [p99Ms, throttledMs]: [number | null, number | null] = [null, null];
  for (const event of events) {
    if (event.type !== "runner" || event.what !== "lag") continue;
    worstMs = Math.max(worstMs, numberIn(event.detail, "lag_ms") ?? 0);
    p99Ms = numberIn(event.detail, "lag_p99_ms") ?? p99Ms;
    throttledMs = numberIn(event.detail, "throttled_ms") ?? throttledMs;
  }
  return { worstMs, p99Ms: p99Ms ?? worstMs, throttledMs };
}

/** From when an operation was due to its answer; 0 without answers. */
export function medianLatencyMs(operations: readonly Operation[], events: readonly HistoryEvent[]): number {
  const latencies = operations.flatMap(({ outcome, callNs, returnNs, callEvent }) => {
    if (outcome !== "ok" || returnNs === null) return [];
    const call = events[callEvent];
    const due = call?.type === "invoke" ? (call.intended ?? callNs) : callNs;
    return [returnNs - Math.min(due, callNs)];
  });
  latencies.sort((left, right) => left - right);
  return (latencies[Math.floor(latencies.length / 2)] ?? 0) / 1e6;
}

/** The runner's lag, as a share of what the plan allows. */
export function runnerStrain(strength: readonly Measure[]): number {
  const shares = strength.flatMap(({ id, value, bound }) =>
    runnerMeasures.has(id) && bound?.kind === "at-most" && value > 0 ? [value / bound.value] : [],
  );
  return Math.max(0, ...shares);
}

/** Whether the runner lagged more than the plan allows: then what took long says nothing of the system. */
export const isStarved = (strength: readonly Measure[]): boolean => runnerStrain(strength) > 1;
