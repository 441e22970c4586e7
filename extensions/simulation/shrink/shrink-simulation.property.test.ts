// Shows that shrinking keeps the failure and makes the run smaller, and that a plan that does not
// fail is left alone.
import { expect, test } from "vitest";
import { huntPlan } from "../hunt/hunt-plan.js";
import { shrinkSimulation } from "./shrink-simulation.js";
import { systemNamed } from "../../../plan/systems.js";
import { isNightly } from "../../../test/testing/cases.js";
import { withBug } from "../../../plan/index.js";
import { faultsOf } from "../../../nemesis/index.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

async function prepare(mutant: string | null) {
  const system = await systemNamed("store", { settings: withBug("", mutant) });
  const deterministic = await deterministicOf(system);
  return { system, deterministic };
}

/** A limit in readings of the clock. The shrinker takes about four for each candidate. */
function withinClockReads(clockReads: number) {
  let taken = 0;
  return { limitMs: clockReads, nowMs: () => taken++ };
}

if (isNightly)
  test("shrinking a stale read removes operations and keeps the fault that deposed the leader", async () => {
    const { system, deterministic } = await prepare("M14");
    const plan = huntPlan(3001, { system, deterministic, settings: "bug=M14", timeLimitMs: 10_000, ratePerS: 50 });
    const seen: number[] = [];
    const shrunk = await shrinkSimulation({
      plan,
      system,
      ...withinClockReads(isNightly ? 1_000 : 50),
      onProgress: ({ operations }) => seen.push(operations),
    });
    expect(shrunk?.judged.verdict.violations.map((violation) => violation.class)).toContain("stale read");
    expect(shrunk?.judged.verdict.counts.operations).toBeLessThan((seen[0] ?? 0) / 2);
    expect(shrunk?.judged.run.faults).toBeGreaterThan(0);
    expect(shrunk && faultsOf(shrunk.judged.plan.nemesis).length).toBeLessThanOrEqual(faultsOf(plan.nemesis).length);
  });

if (isNightly)
  test("a stale read shrinks from six nodes in two groups to three in one", async () => {
    const { system, deterministic } = await prepare("M14");
    const plan = huntPlan(4021, {
      system,
      deterministic,
      settings: "spares=0",
      timeLimitMs: 10_000,
      ratePerS: 50,
    });
    expect([plan.nodes, plan.replication]).toEqual([6, 3]);
    const shrunk = await shrinkSimulation({
      plan,
      system,
      ...withinClockReads(500),
      onProgress: () => undefined,
    });
    const { plan: smaller, verdict } = shrunk?.judged ?? {};
    expect([smaller?.nodes, smaller?.replication]).toEqual([3, 3]);
    expect(verdict?.violations.map((violation) => violation.class)).toContain("stale read");
  });

test("a plan that does not fail cannot be shrunk", async () => {
  const { system, deterministic } = await prepare(null);
  const plan = huntPlan(3, { system, deterministic, timeLimitMs: 2_000, ratePerS: 20 });
  const options = { plan, system, deterministic, limitMs: 5_000, onProgress: () => undefined };
  expect(await shrinkSimulation(options)).toBeNull();
});
