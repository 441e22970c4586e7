// The fault `late-answers` with the confirming executor, on the store in virtual time.
import { expect, test } from "vitest";
import { huntPlan } from "../hunt/hunt-plan.js";
import type { ListedFault } from "../../../nemesis/index.js";
import { systemNamed } from "../../../plan/index.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import type { Plan } from "../../../run/prepare/plan.js";
import { listedSchedule } from "../../../test/testing/schedules.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

const late: ListedFault = {
  kind: "late-answers",
  target: { by: "leader", group: 0 },
  at_ms: 200,
  for_ms: 50,
  glitch: true,
};

async function simulated(faults: readonly ListedFault[], ratePerS: number, changes: Partial<Plan> = {}) {
  const system = await systemNamed("store");
  const deterministic = await deterministicOf(system);
  const drawn = huntPlan(1, { system, deterministic, timeLimitMs: 1_000, ratePerS });
  const size = { nodes: 3, replication: 3, concurrency: 6, rate_per_s: ratePerS, settings: "reads=index" };
  const plan = { ...drawn, ...size, ...changes, nemesis: listedSchedule(faults) };
  const { run, verdict } = await simulateAndJudge(plan, system, deterministic);
  return {
    verdict,
    stages: run.events.flatMap((event) => (event.type === "fault" && event.kind === late.kind ? event : [])),
  };
}

test("late answers are confirmed by another leader, and the store survives them", async () => {
  const { stages, verdict } = await simulated([late], 50);
  expect(stages.map(({ stage }) => stage)).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
  const others = stages[0]?.targets.filter((_, at) => at % 2 === 0).map((link) => link.split(">")[1]) ?? [];
  expect(stages[1]?.evidence).toMatchObject({ extra: { delivered_bytes: 0, new_leader: expect.toBeOneOf(others) } });
  expect(verdict.violations).toEqual([]);
});

test("late answers are not confirmed if the others elect no leader", async () => {
  const pause: ListedFault = { kind: "pause", target: { by: "follower", group: 0 }, at_ms: 220, for_ms: 9_000 };
  const { stages } = await simulated([late, pause], 5);
  expect(stages[1]).toMatchObject({ stage: "unconfirmed", evidence: { extra: { new_leader: null } } });
});

test("late answers wait for a write as long as the plan allows a recovery", async () => {
  const operations = [0, 1, 2].map((thread) => ({ at_ms: 13_000, thread, function: "put", key: "k0", input: thread }));
  const workload = { name: "register", options: { operations } };
  const { stages } = await simulated([late], 5, { workload, time_limit_ms: 14_000, recovery_bound_ms: 20_000 });
  expect(stages[1]).toMatchObject({ stage: "confirmed-on", time: expect.toSatisfy((ns: number) => ns > 13e9) });
});
