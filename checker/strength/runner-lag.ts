// Measures the runner's own lag and throttling. A run with too much lag is `unknown: starved`,
// because the system is not to blame for it.
import type { History, HistoryEvent } from "../../history/index.js";
import { dueNs } from "../common/events.js";
import type { Measure, MeasureId } from "../common/measure.js";
import { quantile } from "../common/quantile.js";
import { numberIn } from "../common/values.js";

/** Above the limit of one of these a run is starved rather than weak. */
export const runnerMeasures: ReadonlySet<MeasureId> = new Set([
  "runner_lag_ms",
  "runner_lag_p99_ms",
  "runner_lag_share",
]);

export interface RunnerLag {
  readonly worstMs: number;
  /** Measured under load. If the history lacks it, the worst lag is its upper bound. */
  readonly p99Ms: number;
  /** How long the kernel throttled the runner. Null if unknown. */
  readonly throttledMs: number | null;
  /** The share of the load in which the runner did not wait for anything. Null if unknown. */
  readonly busy: number | null;
}

export function runnerLag(events: readonly HistoryEvent[]): RunnerLag {
  let worstMs = 0;
  let [p99Ms, throttledMs, busy]: [number | null, number | null, number | null] = [null, null, null];
  for (const event of events) {
    if (event.type !== "runner" || event.what !== "lag") continue;
    worstMs = Math.max(worstMs, numberIn(event.detail, "lag_ms") ?? 0);
    p99Ms = numberIn(event.detail, "lag_p99_ms") ?? p99Ms;
    throttledMs = numberIn(event.detail, "throttled_ms") ?? throttledMs;
    busy = numberIn(event.detail, "busy_share") ?? busy;
  }
  return { worstMs, p99Ms: p99Ms ?? worstMs, throttledMs, busy };
}

/** The median time from when an operation was due to its answer. 0 without answers. */
export function medianLatencyMs(history: History): number {
  const latencies = new Float64Array(history.length);
  let count = 0;
  for (let index = 0; index < history.length; index++)
    if (history.outcome(index) === "ok") latencies[count++] = history.completedNs(index) - dueNs(history, index);
  return (quantile(latencies.subarray(0, count), 0.5) ?? 0) / 1e6;
}

/** The runner's lag, as a share of what the plan allows. */
export function runnerStrain(strength: readonly Measure[]): number {
  const shares = strength.flatMap(({ id, value, bound }) =>
    runnerMeasures.has(id) && bound?.kind === "at-most" && value > 0 ? [value / bound.value] : [],
  );
  return Math.max(0, ...shares);
}

/** Whether the runner lagged more than the plan allows. Delays then prove nothing. */
export const isStarved = (strength: readonly Measure[]): boolean => runnerStrain(strength) > 1;
