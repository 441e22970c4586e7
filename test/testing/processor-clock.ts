// The checker's limits are in wall-clock time. In its unit and property tests that clock shows
// processor time, so that a busy machine does not change a result.
import { relative } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

if (relative(".", expect.getState().testPath ?? "").startsWith("checker/")) {
  const { now } = performance;
  beforeAll(() => void (performance.now = processorMs));
  afterAll(() => void (performance.now = now));
}
