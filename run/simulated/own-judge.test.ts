// A simulated run is judged by its workload, as well as by the model and the invariants.
import { expect, test } from "vitest";
import { deterministicOf } from "../../plan/systems.js";
import { prepareRun } from "../../plan/prepare.js";
import { simulateAndJudge } from "../../plan/simulate-and-judge.js";

test("a workload's own judge has a say in a simulated run's verdict", async () => {
  const flags = { workload: "set", on: "simulation", seed: 1, time_limit_ms: 3_000, nemesis: "none" };
  const { plan, system } = await prepareRun({ flags, file: null }, { toxiproxy: null, baseImage: null });
  const { verdict } = await simulateAndJudge(plan, system, await deterministicOf(system));
  expect(verdict.checkers.map(({ checker }) => checker)).toContain("set");
});
