// The faults of simulated disks, listed in a plan. Hunts inject them through triggers instead.
import { expect, test } from "vitest";
import { diskFaults } from "../../cluster/index.js";
import { planFileOf, prepareRun, simulateAndJudge } from "../../plan/index.js";

test.each(diskFaults)("%s is confirmed on and off, and the store survives it", async (kind) => {
  const faults = [{ kind, target: { by: "follower", group: 0 }, at_ms: 500, for_ms: 1_500 }];
  const flags = { on: "simulation", nodes: 3, seed: 1, time_limit_ms: 3_000, rate_per_s: 30 };
  const { plan, system } = await prepareRun({ flags, file: planFileOf({ faults }, "the plan") });
  const { run, verdict } = await simulateAndJudge(plan, system);
  const stages = run.events.flatMap((event) => (event.type === "fault" ? event.stage : []));
  expect(stages).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
  expect(verdict.valid, verdict.summary).toBe(true);
});
