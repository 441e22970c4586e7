// Thresholds go from the seed into the plan.
import { expect, test } from "vitest";
import { combineWorkloads, faults, local, prepare, simulation, store, workloads } from "../../library/index.js";
import type { Schedule } from "../../nemesis/index.js";
import type { CompleteTest } from "./test.js";
import { planFileOf } from "../../plan/plan-file.js";
import { prepareRun } from "../../plan/prepare.js";
import { thresholdsOf } from "./thresholds.js";
import "../../system/extension.js";
// Some cases name a model or a workload of this extension.
import "../../extensions/streams/extension.js";
import "../../extensions/simulation/extension.js";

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
  expect(() => thresholdsOf({ ...baseTest, on: simulation(), thresholds: "piece-entries=3" }, 1)).toThrow(
    "has no thresholds",
  );
});

const withGroups: CompleteTest = { ...baseTest, system: { ...baseTest.system, thresholds: { groups: [8] } } };
const hunted: CompleteTest = { ...withGroups, nemesis: faults("explore") };

test("only a hunt draws several groups for the same nodes", () => {
  expect(thresholdsOf(hunted, 1)).toEqual({ thresholds: "groups=8" });
  expect(thresholdsOf({ ...withGroups, nemesis: faults("deep") }, 1)).toEqual({});
});

test("each group gets a key, even under a workload that prefers one key", async () => {
  const workload = { ...workloads.register, prefers: { keys: 1 } };
  const { plan } = await prepare({ ...withGroups, workload, nodes: 6, replication: 3, thresholds: "groups=4" });
  expect(plan.keys).toBe(8);
});

test("a run has no more groups than the user has allowed keys", () => {
  expect(thresholdsOf({ ...hunted, load: { keys: 3 } }, 1)).toEqual({ thresholds: "groups=3" });
  expect(() => thresholdsOf({ ...hunted, load: { keys: 3 }, thresholds: "groups=4" }, 1)).toThrow("groups=4");
});

test("a system whose followers refuse all operations keeps one group", () => {
  const leaderOnly = { ...hunted, system: { ...hunted.system, onlyLeaderServes: true } };
  expect(thresholdsOf(leaderOnly, 1)).toEqual({ thresholds: "groups=1" });
  expect(() => thresholdsOf({ ...leaderOnly, thresholds: "groups=2" }, 1)).toThrow("groups=2");
});

test("the thresholds for watchers replace the usual ones alone, and join them beside other workloads", () => {
  const system = { ...baseTest.system, thresholds: { batch: [100] }, watchThresholds: { batch: [3] } } as const;
  const drawnFor = (workload: CompleteTest["workload"]) =>
    new Set([1, 2, 3, 4, 5, 6].map((seed) => thresholdsOf({ ...baseTest, system, workload }, seed).thresholds));

  expect(drawnFor(workloads.watch)).toEqual(new Set(["batch=3"]));
  expect(drawnFor(combineWorkloads([workloads.register, workloads.watch]))).toEqual(new Set(["batch=3", "batch=100"]));
});

test.each([
  ["a run with bursts gets it", { load: "bursts" }, "gomaxprocs=1"],
  ["a run with a steady load does not", {}, undefined],
  ["a run that holds threads does not", { load: "bursts", background: [{ kind: "hold-threads" }] }, undefined],
])("if a system offers to run on one processor, %s", (_, trial, expected) => {
  const system = { ...baseTest.system, thresholds: { gomaxprocs: [1] as const } };
  const schedule = { type: "trials", trials: [{ sequences: [], background: [], ...trial }] } as unknown as Schedule;

  expect(thresholdsOf({ ...baseTest, system }, 1, schedule).thresholds).toBe(expected);
  expect(thresholdsOf({ ...baseTest, system, thresholds: "gomaxprocs=4" }, 1, schedule).thresholds).toBe(
    "gomaxprocs=4",
  );
});
