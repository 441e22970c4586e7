// How fast a test may run, and which of its times follow the speed.
import { expect, test } from "vitest";
import { atSpeed, speedLimitOf, type System } from "../../cluster/index.js";
import { faults, local, prepare, simulation, store, workloads } from "../../library/index.js";
import { faultsOf, limitsOf, trialsIn } from "../../nemesis/index.js";
import { planFileOf } from "../../plan/plan-file.js";
import { prepareRun } from "../../plan/prepare.js";
import { hasOwnRule, highestSpeed, speedOfRun } from "./speed.js";
import "../../system/extension.js";
import "../../extensions/simulation/extension.js";

const system = await store();
const baseTest = { system, on: local(), workload: workloads.register, nemesis: faults("kill"), seed: 1 };

/** A system that says nothing about speed or clocks. */
const silent: System = { ...system, maxSpeed: undefined, shortensTimeouts: undefined, clockTolerance: undefined };
const leased: System = { ...silent, timing: { ...silent.timing, leaseMs: 1_000 } };
const withClocks = { clock: { able: true }, "clock-rate": { able: true } } as const;
const withoutClocks = { ...withClocks, clock: { able: false, reason: "no tracer" } } as const;

function limitOf(described: System, surroundings: Partial<Parameters<typeof speedLimitOf>[1]> = {}) {
  return speedLimitOf(described, { isVirtual: false, capabilities: withClocks, outsiders: [], ...surroundings });
}

test("a system that says nothing may get a faster clock, but has promised nothing", () => {
  expect(limitOf(silent)).toMatchObject({ factor: 4, by: "clock", isPromised: false });
});

test.for([
  ["a lease", limitOf(leased), "relies on a lease"],
  ["a limited error of clocks", limitOf({ ...silent, clockTolerance: { offsetMs: 500 } }), "the time of day"],
  ["a service that is no node", limitOf(silent, { outsiders: ["cache"] }), "cache would keep the machine's clock"],
  ["a machine without clocks", limitOf({ ...silent, maxSpeed: 4 }, { capabilities: withoutClocks }), "no tracer"],
  ["the system's own word", limitOf({ ...silent, maxSpeed: 1 }), "states that as its highest speed"],
] as const)("%s keeps a system at speed 1", ([, limit, why]) => {
  expect(limit).toMatchObject({ factor: 1, why: expect.stringContaining(why) as string });
});

test("a stated highest speed is a promise, which overrules a lease and other services", () => {
  expect(limitOf({ ...leased, maxSpeed: 3 }, { outsiders: ["cache"] })).toMatchObject({ factor: 3, isPromised: true });
});

test("a promise does not cover a client command", () => {
  expect(limitOf({ ...system, clientCommand: "client" })).toMatchObject({ factor: 2, isPromised: false });
});

test("a promise covers the built-in checkers, and none of the user's own", async () => {
  const prepared = await prepare({ ...baseTest, speed: 2 });
  const workload = { ...prepared.workload, checker: { name: "mine", check: () => ({ valid: true }) } };

  expect(
    Object.values(workloads)
      .filter(hasOwnRule)
      .map(({ name }) => name),
  ).toEqual([]);
  expect(speedOfRun(prepared)?.isPromised).toBe(true);
  expect(speedOfRun({ ...prepared, workload })?.isPromised).toBe(false);
});

test("a system that shortens its own time-outs needs no faster clock", () => {
  expect(limitOf(system, { capabilities: withoutClocks })).toMatchObject({ factor: 2, by: "settings" });
});

test("a server that is no node counts as a clock outside the nodes", async () => {
  const on = { ...local(), otherServices: ["cache"] };
  const { factor } = await highestSpeed({ system: silent, on, plan: { nodes: 3, replication: 3 } });
  expect(factor).toBe(1);
});

test("a speed above the highest one is refused with the reason", async () => {
  await expect(prepare({ ...baseTest, speed: 3 })).rejects.toThrow("--speed 3: the highest speed is 2, because store");
  await expect(prepare({ ...baseTest, on: simulation(), speed: 2 })).rejects.toThrow("virtual time");
});

test("a plan at normal speed has no such field", async () => {
  expect((await prepare({ ...baseTest, speed: 1 })).plan).not.toHaveProperty("speed");
});

test("speed shortens the election timeout, and no limit that protects a slow machine", async () => {
  const normal = await prepare(baseTest);
  const fast = await prepare({ ...baseTest, speed: 2 });

  expect(fast.system.timing.electionTimeoutMs).toBe(system.timing.electionTimeoutMs / 2);
  expect({ ...fast.plan, nemesis: null, requirements: null }).toMatchObject({
    speed: 2,
    operation_timeout_ms: normal.plan.operation_timeout_ms,
    recovery_bound_ms: normal.plan.recovery_bound_ms,
  });

  const slowElections = { ...system, timing: { ...system.timing, electionTimeoutMs: 5_000 } };
  // These two limits only skip a step or end a background fault, so they may follow the speed.
  const expected = { ...limitsOf(slowElections.timing), catchUpMs: 2_500, patienceMs: 5_000 };
  expect(limitsOf(atSpeed(slowElections, { speed: 4 }).timing)).toEqual(expected);
});

test("a system that is fast already is not sped up twice, and can be slowed down again", () => {
  const fast = atSpeed(leased, { speed: 4 });

  expect(fast.timing.leaseMs).toBe(250);
  expect(atSpeed(fast, { speed: 4 }).timing).toEqual(fast.timing);
  expect(atSpeed(fast, {}).timing).toEqual(leased.timing);
});

test("a stored plan keeps its speed, and with --speed 1 its faults and its load are stretched", async () => {
  const { plan } = await prepare({ ...baseTest, speed: 2 });
  const file = planFileOf(plan, "plan.json");

  const again = await prepareRun({ flags: {}, file });
  const slow = await prepareRun({ flags: { speed: 1 }, file });

  expect([again.plan.speed, again.plan.nemesis]).toEqual([2, plan.nemesis]);
  expect([slow.plan.speed, slow.plan.time_limit_ms]).toEqual([undefined, 2 * plan.time_limit_ms]);
  expect(faultsOf(slow.plan.nemesis)).toEqual(
    faultsOf(plan.nemesis).map((fault) => ({
      ...fault,
      for_ms: 2 * fault.for_ms,
      start_ms: fault.start_ms && 2 * fault.start_ms,
    })),
  );
  expect(trialsIn(slow.plan.nemesis)).toMatchObject(
    trialsIn(plan.nemesis).map(({ gap_ms = NaN }) => ({ gap_ms: 2 * gap_ms })),
  );
});
