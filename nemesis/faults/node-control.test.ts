// How long the helpers of faults wait for a system that does not react, in virtual time.
import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { defaultExecutorLimits } from "../executors/contract.js";
import { createFakeCluster } from "../testing/fake-cluster.js";
import { createVirtualTime } from "../testing/virtual-time.js";
import { NodeControl } from "./node-control.js";

function controlOfRunUntil(overMs: number) {
  const time = createVirtualTime();
  const { nowMs, delay } = time;
  const cluster = createFakeCluster(nodeNames(3), nowMs);
  const isRunOver = (): boolean => nowMs() >= overMs;

  const control = new NodeControl({ ...defaultExecutorLimits, cluster, clients: null, nowMs, delay, isRunOver });
  return { time, control };
}

test("a change of members that the system keeps refusing is given up when the run is over", async () => {
  const { time, control } = controlOfRunUntil(1_000);

  const change = control.changeMembers(async (_, isPastDeadline) => {
    while (!isPastDeadline()) await control.wait(100);
    return { confirmed: false, evidence: {} };
  });

  await expect(time.drive(change)).rejects.toThrow("the members did not change");
  expect(time.nowMs()).toBe(1_000);
});

test("the wait for an election ends when the run is over", async () => {
  const { time, control } = controlOfRunUntil(1_000);

  expect(await time.drive(control.waitForElection(async () => false))).toBe(false);
  expect(time.nowMs()).toBe(1_000);
});
