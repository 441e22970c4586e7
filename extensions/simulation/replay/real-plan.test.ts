// Shows how a simulated run becomes a plan for a real cluster: its faults as they were carried out,
// at their times.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import type { Plan } from "../../../run/index.js";
import { huntPlan } from "../hunt/hunt-plan.js";
import { realPlan } from "./real-plan.js";
import { systemNamed } from "../../../plan/systems.js";
import { faultsOf, trialsIn, trialsOfList, type ListedFault } from "../../../nemesis/index.js";
import "../../../system/extension.js";

const spec: ListedFault = { kind: "kill", at_ms: 500, for_ms: 800, glitch: true, target: { by: "leader", group: 0 } };
const triggered: ListedFault = {
  kind: "pause",
  at_ms: 900,
  for_ms: 300,
  glitch: true,
  target: { by: "name", nodes: ["n2"] },
};

function fault(index: number, stage: string, time: number, what: object): HistoryEvent {
  return {
    type: "fault",
    fault: index,
    stage,
    kind: "kill",
    spec: what,
    targets: ["n1"],
    evidence: {},
    time,
  } as never;
}

const events: readonly HistoryEvent[] = [
  { type: "phase", phase: "load", time: 2_000_000 },
  fault(0, "requested", 652_000_000, spec),
  fault(0, "confirmed-on", 653_000_000, spec),
  fault(1, "requested", 1_102_000_000, triggered),
  fault(2, "void", 1_200_000_000, spec),
  fault(0, "heal-requested", 1_452_000_000, spec),
];

test("faults keep their simulated start times, and those without a target are dropped", () => {
  const { nemesis } = realPlan({} as Plan, events, { on: "local", ratePerS: null });

  expect(trialsIn(nemesis)).toEqual(
    trialsOfList([
      { ...spec, at_ms: 650 },
      { ...triggered, at_ms: 1_100 },
    ]),
  );
});

test("the plan keeps size, mutant and load, and names its cluster", async () => {
  const system = await systemNamed("store");
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined) throw new Error("the store can be simulated");
  const plan = huntPlan(1, { system, deterministic, timeLimitMs: 5_000, ratePerS: 50 });
  const real = realPlan(plan, events, { on: "local", ratePerS: null });
  expect(real).toMatchObject({ on: "local", nodes: plan.nodes, rate_per_s: 50, time_limit_ms: 5_000 });
  expect(faultsOf(real.nemesis)).toHaveLength(2);
  expect(realPlan(plan, [], { on: "docker", ratePerS: 900 }).rate_per_s).toBe(900);
});
