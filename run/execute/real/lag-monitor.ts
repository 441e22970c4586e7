// Measures the lag of the event loop. A stalled runner makes operations look longer, which weakens
// the verdict.
//
// A timer measures the worst delay. Timers are too coarse for percentiles, so another thread sends
// 20 messages ("rings") per second. A ring waits for its handler as long as a client's answer
// waits for its timestamp, including the wait for a processor.
import { createHistogram, performance } from "node:perf_hooks";
import { Worker } from "node:worker_threads";
import { scriptText } from "../../../common/index.js";
import type { OtherRecord, RunnerDetails } from "../../../history/index.js";
import { readThrottling, throttledSince } from "./throttling.js";

/** Each wake-up of an idle process costs a tenth of a millisecond. A lag may look shorter by this interval. */
const everyMs = 50;
const ringEveryMs = 50;

/** Calls `report` for each delay of at least `thresholdMs`. */
export function startLagMonitor(thresholdMs: number, report: (lagMs: number) => void) {
  let expected = performance.now() + everyMs;
  let worst = 0;
  const delays = createHistogram();
  const rings = createHistogram();
  const timer = setInterval(() => {
    const now = performance.now();
    const lag = now - expected;
    expected = now + everyMs;
    delays.record(asNanoseconds(lag));
    if (lag > worst) worst = lag;
    if (lag >= thresholdMs) report(lag);
  }, everyMs);
  const ringing = scriptText("run/scripts/lag-probe.cjs");
  const ringer = new Worker(ringing, { eval: true, workerData: ringEveryMs, stdout: true, stderr: true });
  ringer.unref();
  ringer.on("message", (rangAt: bigint) => rings.record(Math.max(1, Number(process.hrtime.bigint() - rangAt))));
  // Fall back to the timer's delays, which can only overstate the lag.
  ringer.on("error", () => rings.reset());
  return {
    /** The longest delay seen so far, in milliseconds. */
    get worstMs() {
      return worst;
    },
    /** The 99th percentile of the rings' delays, or of the timer's if the thread failed. */
    get p99Ms() {
      const histogram = rings.count > 0 ? rings : delays;
      return histogram.count === 0 ? 0 : histogram.percentile(99) / 1e6;
    },
    get rings() {
      return rings.count;
    },
    stop: () => {
      clearInterval(timer);
      void ringer.terminate();
    },
  };
}

/** A histogram accepts only integers of at least 1. */
const asNanoseconds = (ms: number): number => Math.max(1, Math.round(ms * 1e6));

/** Shorter lags of the event loop are not recorded. */
const lagThresholdMs = 100;

/** Records the lag, and how long the kernel held this process back. Call `loadOver` after the load, and `stop` last. */
export function recordLag(record: (record: OtherRecord) => void): { loadOver(): void; stop(): void } {
  const note = (detail: RunnerDetails["lag"]): void => record({ type: "runner", what: "lag", detail });
  const lag = startLagMonitor(lagThresholdMs, (lagMs) => note({ lag_ms: Math.round(lagMs) }));
  const throttledBefore = readThrottling();
  const loopBefore = performance.eventLoopUtilization();
  const busyShare = (): number => Math.round(100 * performance.eventLoopUtilization(loopBefore).utilization) / 100;
  return {
    loadOver: () => {
      const detail: RunnerDetails["runner-load"] = {
        lag_p99_ms: Math.round(lag.p99Ms * 1000) / 1000,
        busy_share: busyShare(),
        ...throttledSince(throttledBefore),
      };
      record({ type: "runner", what: "runner-load", detail });
    },
    stop: () => {
      lag.stop();
      note({ lag_ms: Math.round(lag.worstMs), worst: true });
    },
  };
}
