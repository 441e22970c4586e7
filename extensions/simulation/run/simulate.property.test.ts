// The store and its controls pass simulated runs, and mutants do not. A failure names its seed.
import { expect, test } from "vitest";
import { judge, linearizable } from "../../../checker/index.js";
import { huntPlan } from "../hunt/hunt-plan.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { systemNamed } from "../../../plan/systems.js";
import { cases } from "../../../test/testing/cases.js";
import { withBug } from "../../../plan/index.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

// The controls look like mutants but are harmless.
const builds = [
  ["the store as shipped", null, cases(40, 2)],
  ["control C1", "C1", cases(20, 1)],
  ["control C2", "C2", cases(20, 1)],
] as const;

test.each(builds.slice(0, cases(builds.length, 1)))(
  "%s breaks no rule and recovers under overlapping faults, and some faults took hold",
  async (_, mutant, seeds) => {
    const system = await systemNamed("store", { settings: withBug("", mutant) });
    const deterministic = await deterministicOf(system);
    let faults = 0;
    let valid = 0;
    for (let seed = 1; seed <= seeds; seed += 1) {
      const plan = huntPlan(seed, { system, deterministic, timeLimitMs: 6_000, ratePerS: 40 });
      const { verdict, run } = await simulateAndJudge(plan, system, deterministic);
      expect(`seed ${seed}: ${verdict.violations.map(({ message }) => message).join("; ")}`).toBe(`seed ${seed}: `);
      faults += run.faults;
      if (verdict.valid === true) valid += 1;
    }
    expect(faults).toBeGreaterThan(3 * seeds);
    expect(valid).toBeGreaterThanOrEqual(0.9 * seeds);
  },
);

test("a mutant is found, and its invariant names it before the history does", async () => {
  const system = await systemNamed("store", { settings: "bug=M19" });
  const deterministic = await deterministicOf(system);
  const plan = huntPlan(1, { system, deterministic, timeLimitMs: 6_000, ratePerS: 40 });
  const { verdict, run } = await simulateAndJudge(plan, system, deterministic);
  expect(verdict.valid).toBe(false);
  expect(run.violations[0]?.invariant).toBe("claims are durable");
  expect(
    judge({ mode: "history", events: run.events, checker: linearizable("cas-register"), initial: null }).valid,
  ).not.toBe(false);
});

test("a stale read is seen live, ends the load at once, and the check of the whole history says so too", async () => {
  const system = await systemNamed("store", { settings: "bug=M15" });
  const deterministic = await deterministicOf(system);
  const plan = huntPlan(1000, { system, deterministic, timeLimitMs: 10_000, ratePerS: 50 });
  const { verdict, run } = await simulateAndJudge(plan, system, deterministic);
  expect(run.seenLive?.message).toMatch(/returned|read/);
  expect(run.endedByViolation).toBe(true);
  expect(run.simulatedMs).toBeLessThan(plan.time_limit_ms / 2);
  expect(verdict.violations.map((violation) => violation.class)).toContain("stale read");
});
