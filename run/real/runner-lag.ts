// Records how late this process itself was during a run, and how long the kernel held it back.
import { performance } from "node:perf_hooks";
import type { OtherRecord } from "../../history/index.js";
import { startLagMonitor } from "./lag-monitor.js";
import { readThrottling, throttledSince } from "./throttling.js";

/** Shorter lags of the event loop are not recorded. */
const lagThresholdMs = 100;

/** Call `loadOver` when the load has ended, and `stop` at the end of the run. */
export function recordLag(record: (record: OtherRecord) => void): { loadOver(): void; stop(): void } {
  const note = (detail: Readonly<Record<string, number | boolean>>): void =>
    record({ type: "runner", what: "lag", detail });
  const lag = startLagMonitor(lagThresholdMs, (lagMs) => note({ lag_ms: Math.round(lagMs) }));
  const throttledBefore = readThrottling();
  const loopBefore = performance.eventLoopUtilization();
  const busyShare = (): number => Math.round(100 * performance.eventLoopUtilization(loopBefore).utilization) / 100;
  return {
    loadOver: () =>
      note({
        lag_p99_ms: Math.round(lag.p99Ms * 1000) / 1000,
        busy_share: busyShare(),
        ...throttledSince(throttledBefore),
      }),
    stop: () => {
      lag.stop();
      note({ lag_ms: Math.round(lag.worstMs), worst: true });
    },
  };
}
