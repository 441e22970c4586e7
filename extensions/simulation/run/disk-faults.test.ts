// The faults of simulated disks, listed in a plan or named in `--nemesis`. Hunts inject them through triggers instead.
import { expect, test } from "vitest";
import { diskFaults } from "../../../cluster/index.js";
import { planFileOf, prepareRun } from "../../../plan/index.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import "../../../system/extension.js";

const flags = { on: "simulation", nodes: 3, seed: 1, time_limit_ms: 3_000, rate_per_s: 30 };
const ofFollower = { target: { by: "follower", group: 0 }, at_ms: 500, for_ms: 1_500 };

test.each(diskFaults)("%s is confirmed on and off, and the store survives it", async (kind) => {
  const faults = [{ kind, ...ofFollower }];
  const { plan, system } = await prepareRun({ flags, file: planFileOf({ faults }, "the plan") });
  const { run, verdict } = await simulateAndJudge(plan, system);
  const stages = run.events.flatMap((event) => (event.type === "fault" ? event.stage : []));
  expect(stages).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
  expect(verdict.valid, verdict.summary).toBe(true);
});

test.each(["disk-full", "slow-call"])("--nemesis %s draws that fault for a simulated disk", async (nemesis) => {
  const { plan, system } = await prepareRun({ flags: { ...flags, nemesis, time_limit_ms: 10_000 }, file: null });

  const { run } = await simulateAndJudge(plan, system);

  expect(run.events).toContainEqual(expect.objectContaining({ kind: nemesis, stage: "confirmed-on" }));
});

test.each([{ point: "write *" }, { latency_ms: 20 }])(
  "a simulated disk refuses a slow-call with %j",
  async (fields) => {
    const file = planFileOf({ faults: [{ kind: "slow-call", ...ofFollower, ...fields }] }, "the plan");

    await expect(prepareRun({ flags, file })).rejects.toThrow("makes no system calls");
  },
);
