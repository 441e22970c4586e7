// Tests the lag monitor on a real event loop. A timer measures the worst lag, and pings from
// another thread measure the percentile.
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { startLagMonitor } from "./lag-monitor.js";

function block(forMs: number): void {
  const until = performance.now() + forMs;
  while (performance.now() < until);
}

test("the p99 lag shows that a loop is blocked half of the time", async () => {
  const reported: number[] = [];
  const monitor = startLagMonitor(100, (lagMs) => reported.push(lagMs));
  try {
    // Wait for the other thread's first ping. Until then the timer supplies the percentile.
    await expect.poll(() => monitor.rings).toBeGreaterThan(3);
    for (let round = 0; round < 5; round++) {
      block(150);
      await sleep(100);
    }
    expect(monitor.worstMs).toBeGreaterThan(100);
    expect(reported.length).toBeGreaterThanOrEqual(5);
    expect(monitor.p99Ms).toBeGreaterThan(100);
  } finally {
    monitor.stop();
  }
});
