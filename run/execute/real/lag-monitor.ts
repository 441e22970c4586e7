// Measures the lag of the event loop. If Minos itself stalls, operations look longer than they were. More of them then
// seem to overlap, so the checker must accept more orders, and may miss a bug.
//
// A timer measures the worst delay. Timers are too coarse for percentiles, so another thread sends 20 messages a
// second, which are called rings here. A ring waits for its handler just as long as a server's answer waits until Minos
// stamps it with the time, including any wait for a processor.
import { createHistogram, performance } from "node:perf_hooks";
import { Worker } from "node:worker_threads";
import { scriptText, shared } from "../../../common/index.js";
import type { OtherRecord, RunnerDetails } from "../../../history/index.js";
import { readThrottling, throttledSince } from "./throttling.js";

/**
 * The period of the timer and of the rings. A shorter one would cost more wake-ups, and a lag may look shorter by up to
 * this time. A run whose load rests would otherwise wake up mostly for these measurements.
 */
const periodsMs = { usual: 50, resting: 200 };
const recentMs = 1_200;
/** If timers have lately been this late on average, the machine has more work than it can do. */
const congestedFromMs = 20;
/** From this average on, single delays come near the time limit of an operation. */
const overloadedFromMs = 50;

type Pace = keyof typeof periodsMs;

/** The thread that rings at this period. The runs of a process have the same lag, so they share it. */
const sharedProbe = (everyMs: number) =>
  shared({
    open() {
      const script = scriptText("run/scripts/lag-probe.cjs");
      const thread = new Worker(script, { eval: true, workerData: everyMs, stdout: true, stderr: true });
      return thread.setMaxListeners(0).on("error", () => undefined);
    },
    close: (thread) => thread.terminate(),
    // A thread that has ended has this id.
    isBroken: (thread) => thread.threadId === -1,
  });
const probes = { usual: sharedProbe(periodsMs.usual), resting: sharedProbe(periodsMs.resting) };

/** Calls `report` for each delay of at least `thresholdMs`. */
export function startLagMonitor(thresholdMs: number, report: (lagMs: number) => void, pace: Pace = "usual") {
  const everyMs = periodsMs[pace];
  let expectedMs = performance.now() + everyMs;
  let worstLagMs = 0;
  let recentLagMs = 0;
  // Two histograms: how late the timer has fired, and how long the rings have waited.
  const delays = createHistogram();
  const rings = createHistogram();

  const timer = setInterval(() => {
    const now = performance.now();
    const lagMs = now - expectedMs;
    expectedMs = now + everyMs;
    delays.record(asNanoseconds(lagMs));
    recentLagMs += (lagMs - recentLagMs) * (everyMs / recentMs);
    if (lagMs > worstLagMs) worstLagMs = lagMs;
    if (lagMs >= thresholdMs) report(lagMs);
  }, everyMs);

  const { value: probe, release } = probes[pace]();
  const onRing = (rangAt: bigint): void => rings.record(Math.max(1, Number(process.hrtime.bigint() - rangAt)));
  // If the thread fails, `p99Ms` falls back to the timer's delays, which can only overstate the lag.
  const onError = (): void => rings.reset();
  probe.on("message", onRing).on("error", onError).unref();

  return {
    /** The longest delay seen so far, in milliseconds. */
    get worstMs() {
      return worstLagMs;
    },
    /** The average delay of about the last `recentMs`. */
    get recentMs() {
      return recentLagMs;
    },
    /** The 99th percentile of the rings' delays, or of the timer's if the thread failed. */
    get p99Ms() {
      const histogram = rings.count > 0 ? rings : delays;
      return histogram.count === 0 ? 0 : histogram.percentile(99) / 1e6;
    },
    /** How many rings have arrived. */
    get rings() {
      return rings.count;
    },
    stop: () => {
      clearInterval(timer);
      probe.off("message", onRing).off("error", onError);
      void release();
    },
  };
}

/** Converts a delay for a histogram, which accepts only integers of at least 1. */
const asNanoseconds = (ms: number): number => Math.max(1, Math.round(ms * 1e6));

/** Shorter lags of the event loop are not recorded. */
const lagThresholdMs = 100;

/** Records the lag, and how long the kernel held this process back. Call `loadOver` after the load, and `stop` last. */
export function recordLag(record: (record: OtherRecord) => void, loadRests = false) {
  const recordLagEvent = (detail: RunnerDetails["lag"]): void => record({ type: "runner", what: "lag", detail });
  const lag = startLagMonitor(
    lagThresholdMs,
    (lagMs) => recordLagEvent({ lag_ms: Math.round(lagMs) }),
    loadRests ? "resting" : "usual",
  );

  const throttledBefore = readThrottling();
  const loopBefore = performance.eventLoopUtilization();
  const busyShare = (): number => Math.round(100 * performance.eventLoopUtilization(loopBefore).utilization) / 100;

  return {
    isCongested: () => lag.recentMs >= congestedFromMs,
    isOverloaded: () => lag.recentMs >= overloadedFromMs,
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
      recordLagEvent({ lag_ms: Math.round(lag.worstMs), worst: true });
    },
  };
}
