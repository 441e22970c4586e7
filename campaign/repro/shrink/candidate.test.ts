// Tests which faults a shorter plan has, and that Minos accepts it.
import { expect, test } from "vitest";
import { builtInKinds, checkSchedule, readSchedule, type Fault } from "../../../nemesis/index.js";
import { planFileOf, prepareRun } from "../../../plan/index.js";
import { scheduleLimits, type Plan } from "../../../run/index.js";
import { injectedFaults } from "../injected-faults.js";
import { asRecorded, compacted, planFileFor, type Candidate } from "./candidate.js";

const flags = { on: "simulation", nemesis: "standard", seed: 1, time_limit_ms: 60_000 };
const prepared = await prepareRun({ flags, file: null });
const limits = await scheduleLimits(prepared);
const pause = (at_ms: number, more = {}): Fault => ({
  kind: "pause",
  target: { by: "all" },
  at_ms,
  for_ms: 1000,
  glitch: true,
  ...more,
});
const injectedOf = (faults: readonly Fault[]) =>
  faults.map((fault, index) => {
    const startNs = (50 + 2 * index) * 1e9;
    return { index, fault, targets: [], startNs, healNs: null, endNs: startNs + 1e9 };
  });
const startsOf = ({ injected }: Candidate) => injected.map(({ fault }) => fault.at_ms);

test("a fault comes from its last event, and skipped faults go", () => {
  const resolved = pause(0, { target: { by: "name", nodes: ["n2"] } });
  const events = [
    { fault: 0, time: 1e9, stage: "requested", spec: pause(0) },
    { fault: 0, time: 2e9, stage: "void", spec: pause(0) },
    { fault: 1, time: 3e9, stage: "requested", spec: pause(0) },
    { fault: 1, time: 5e9, stage: "confirmed-off", spec: resolved },
  ].map((event) => ({ type: "fault", ...event }));
  expect(injectedFaults(events, builtInKinds)).toEqual([
    { index: 1, fault: resolved, startNs: 3e9, healNs: null, endNs: 5e9 },
  ]);
});

test("faults move to the start, but overlaps and series keep their distances", () => {
  const faults = [pause(30_000), pause(30_400), pause(60_000, { series: "s" }), pause(69_000, { series: "s" })];
  const candidate = compacted(limits)(injectedOf(faults));
  expect([...startsOf(candidate), candidate.loadMs]).toEqual([2000, 2400, 6600, 15_600, 19_600]);
});

test("a paced plan keeps its time limit while it has a fault", () => {
  const plan = { time_limit_ms: 180_000, requirements: {}, nemesis: { options: {}, faults: [] } } as unknown as Plan;
  const injected = injectedOf([pause(0, { paced: true }), pause(0, { paced: true })]);
  const candidate = compacted(limits)(injected);
  expect(planFileFor(plan, candidate).time_limit_ms).toBe(180_000);
  expect(planFileFor(plan, { ...candidate, injected: [] }).time_limit_ms).toBe(11_000);
  expect(startsOf(asRecorded(limits, 60_000)(injected))).toEqual([50_000, 52_000]);
});

test("the time limit may drop no fault of a shrunk plan", () => {
  const candidate = compacted(limits)(injectedOf([pause(0, { paced: true, droppable: true })]));
  expect(planFileFor(prepared.plan, candidate).nemesis.faults).toEqual([pause(2000, { paced: true })]);
});

test("each end of a drawn schedule is a plan that runs, with requirements of its own", async () => {
  const injected = injectedOf(prepared.plan.nemesis.faults);
  const fileFrom = (from: number) => planFileFor(prepared.plan, compacted(limits)(injected.slice(from)));
  for (const { nemesis, time_limit_ms: timeLimitMs } of injected.map(({ index }) => fileFrom(index)))
    expect(checkSchedule(readSchedule(nemesis), { ...limits, timeLimitMs })).toEqual([]);
  for (const count of [0, 1]) {
    const { plan } = await prepareRun({ flags: {}, file: planFileOf(fileFrom(injected.length - count), "plan.json") });
    expect(plan).toMatchObject({ seed: 1, requirements: { confirmed_faults: count } });
    expect(plan.requirements.completed_operations).toBeLessThan(prepared.plan.requirements.completed_operations / 4);
  }
});

test("a shrunk schedule of overlapping faults stays overlapping, and its triggers do not fire a second time", () => {
  const plan = { ...prepared.plan, nemesis: { name: "rough", faults: [], options: { triggers: [{ do: "kill" }] } } };
  expect(planFileFor(plan, compacted(limits)(injectedOf([pause(0)]))).nemesis.options).toEqual({ triggers: [] });
});
