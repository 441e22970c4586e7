// The example of system/store/README.md: a leader's clock runs slow while the leader is cut off.
import { expect, test } from "vitest";
import { readPlanFile } from "../../../plan/plan-file.js";
import { prepareRun } from "../../../plan/prepare.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

async function verdictWith(settings: string) {
  const request = { flags: { on: "simulation", settings }, file: readPlanFile("examples/slow-clock.json") };
  const { plan, system } = await prepareRun(request, { toxiproxy: null, baseImage: null });
  return (await simulateAndJudge(plan, system, await deterministicOf(system))).verdict;
}

test("a clock beyond the bound of leases gives a stale read", async () => {
  const { violations } = await verdictWith("reads=lease");
  expect(new Set(violations.map((violation) => violation.class))).toEqual(new Set(["stale read"]));
});

test.each(["reads=lease,clock-bound-ms=2700", "reads=index"])(
  "the same faults do no harm with %s",
  async (settings) => {
    expect(await verdictWith(settings)).toMatchObject({ valid: true, warnings: [] });
  },
);
