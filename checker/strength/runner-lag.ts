// Measures the runner's own lag and throttling. A run with too much lag is `unknown: starved`,
// because the system is not to blame for it.
import type { HistoryEvent } from "../../history/index.js";
import { numberIn } from "../common/values.js";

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
  let p99Ms: number | null = null;
  let throttledMs: number | null = null;
  let busy: number | null = null;
  for (const event of events) {
    if (event.type !== "runner" || event.what !== "lag") continue;
    worstMs = Math.max(worstMs, numberIn(event.detail, "lag_ms") ?? 0);
    p99Ms = numberIn(event.detail, "lag_p99_ms") ?? p99Ms;
    throttledMs = numberIn(event.detail, "throttled_ms") ?? throttledMs;
    busy = numberIn(event.detail, "busy_share") ?? busy;
  }
  return { worstMs, p99Ms: p99Ms ?? worstMs, throttledMs, busy };
}
