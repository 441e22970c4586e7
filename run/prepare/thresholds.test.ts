// Thresholds go from the seed into the plan.
import { expect, test } from "vitest";
import { faults, local, prepare, simulation, store, workloads } from "../../library/index.js";
import type { CompleteTest } from "./test.js";
import { planFileOf } from "../../plan/plan-file.js";
import { prepareRun } from "../../plan/prepare.js";
import { thresholdsOf } from "./thresholds.js";

const nemesis = { ...faults("kill"), drawsThresholds: true };
const baseTest: CompleteTest = { system: await store(), on: local(), workload: workloads.register, nemesis, seed: 1 };

test("seeds draw different thresholds, but only if the nemesis wants them", () => {
  expect(new Set([1, 2, 3, 4].map((seed) => thresholdsOf(baseTest, seed).thresholds)).size).toBeGreaterThan(1);
  expect(thresholdsOf({ ...baseTest, nemesis: faults("kill") }, 1)).toEqual({});
});

test("a stored plan repeats its thresholds, even with another seed", async () => {
  const { plan } = await prepare({ ...baseTest, thresholds: "piece-entries=3" });
  expect(plan.thresholds).toMatch(/^snapshot-every=\d+,piece-entries=3$/);
  const again = await prepareRun({ flags: { seed: 2 }, file: planFileOf(plan, "plan.json") });
  expect(again.plan.thresholds).toBe(plan.thresholds);
});

test("no seed overrules a setting of the store", async () => {
  const system = await store({ settings: "snapshot-every=7" });
  expect(thresholdsOf({ ...baseTest, system }, 1).thresholds).toMatch(/^piece-entries=\d+$/);
});

test("a threshold that no node would get is refused", () => {
  expect(() => thresholdsOf({ ...baseTest, thresholds: "snapshots=3" }, 1)).toThrow("threshold of store");
  expect(() => thresholdsOf({ ...baseTest, on: simulation(), thresholds: "piece-entries=3" }, 1)).toThrow("has none");
});
