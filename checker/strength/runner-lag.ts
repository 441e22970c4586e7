// Measures the runner's own lag and throttling. A run with too much lag is `unknown: starved`,
// because the system is not to blame for it.
import { runnerEvents, type HistoryEvent } from "../../history/index.js";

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
  const worstMs = runnerEvents(events, "lag").reduce((maxMs, { detail }) => Math.max(maxMs, detail.lag_ms), 0);
  const load = runnerEvents(events, "runner-load").at(-1)?.detail;

  return {
    worstMs,
    p99Ms: load?.lag_p99_ms ?? worstMs,
    throttledMs: load?.throttled_ms ?? null,
    busy: load?.busy_share ?? null,
  };
}
