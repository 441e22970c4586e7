// Tests which faults a shorter plan has, and that Minos accepts it.
import { expect, test } from "vitest";
import { builtInKinds, trialsIn, type ListedFault, type StoredSchedule } from "../../../nemesis/index.js";
import { planFileOf, prepareRun } from "../../../plan/index.js";
import { scheduleLimits } from "../../../run/index.js";
import { injectedFaults } from "../injected-faults.js";
import { simulatedFind } from "../../testing/simulated-find.js";
import { listedSchedule } from "../../../test/testing/schedules.js";
import { canLoop, planFileFor, recordedCandidateOf, trialsOf, type Candidate } from "./candidate.js";
import { plannedFaults, type Find } from "./find.js";
import "../../../system/extension.js";

const flags = { on: "local", nemesis: "standard", seed: 1, time_limit_ms: 60_000 };
const prepared = await prepareRun({ flags, file: null });
const limits = await scheduleLimits(prepared);
const pause = (at_ms: number, more = {}): ListedFault => ({
  kind: "pause",
  target: { by: "all" },
  at_ms,
  for_ms: 1000,
  glitch: true,
  ...more,
});
const injectedOf = (faults: readonly ListedFault[]) =>
  faults.map((fault, index) => {
    const startNs = (50 + 2 * index) * 1e9;
    return { index, fault, targets: [], startNs, healNs: null, endNs: startNs + 1e9 };
  });

test("a fault comes from its last event, and skipped faults go", () => {
  const resolved = pause(0, { target: { by: "name", nodes: ["n2"] } });
  const events = [
    { fault: 0, time: 1e9, stage: "requested", spec: pause(0) },
    { fault: 0, time: 2e9, stage: "void", spec: pause(0) },
    { fault: 1, time: 3e9, stage: "requested", spec: pause(0) },
    { fault: 1, time: 5e9, stage: "confirmed-off", spec: resolved },
  ].map((event) => ({ type: "fault", ...event }));
  expect(injectedFaults(events, builtInKinds())).toEqual([
    { index: 1, fault: resolved, startNs: 3e9, healNs: null, endNs: 5e9 },
  ]);
});

const preparedFrom = async (file: unknown) =>
  (await prepareRun({ flags: {}, file: planFileOf(JSON.parse(JSON.stringify(file)), "plan.json") })).plan;

function candidateOf(find: Find, indexes: readonly number[], more: Partial<Candidate> = {}): Candidate {
  const injected = find.injected.filter(({ index }) => indexes.includes(index));
  return { ...recordedCandidateOf(find), injected, keepsTimes: false, ...more };
}

test("a plan has the earlier trials once, and then the last one in a loop that the time limit may end", () => {
  const candidate = candidateOf(simulatedFind, [4, 21, 23]);

  const { trials } = planFileFor(simulatedFind, { candidate, passes: 6 }).nemesis;

  expect(trials).toMatchObject([
    { sequences: [{ steps: [{ for_ms: 3_004 }] }] },
    { composition: "loop", times: 6, faults: [{ sequences: [{ steps: [{ for_ms: 3_021 }, { for_ms: 3_023 }] }] }] },
  ]);
});

test("a workload that is left alone keeps its options, its clients and its keys, and gets the whole rate", () => {
  const workload = { name: "register,set", options: { register: { burst: 3 }, set: { read_share: 0.5 } } };
  const find = { ...simulatedFind, plan: { ...simulatedFind.plan, workload } };

  const file = planFileFor(find, { candidate: candidateOf(find, [23], { workloads: ["register"] }), passes: 1 });

  expect(file.workload).toEqual({ name: "register", options: { burst: 3 } });
  expect(file).toMatchObject({ concurrency: 6, keys: 2, rate_per_s: find.plan.rate_per_s });
});

function findWith(nemesis: StoredSchedule): Find {
  const plan = { ...prepared.plan, nemesis };
  return { ...simulatedFind, plan, limits, injected: plannedFaults(plan), seenMs: 59_000 };
}

const withFixedTimes = findWith(
  listedSchedule([pause(5_000), pause(20_000, { series: "s" }), pause(29_000, { series: "s" })]),
);

test.each([
  ["fixed times", withFixedTimes],
  ["spaced trials", findWith(prepared.plan.nemesis)],
])("each end of a schedule with %s can be looped, and is then a plan that Minos accepts", async (_, find) => {
  const indexes = find.injected.map(({ index }) => index);

  for (const from of indexes) {
    const candidate = candidateOf(find, indexes.slice(from));
    const plan = await preparedFrom(planFileFor(find, { candidate, passes: 3 }));

    expect(trialsIn(plan.nemesis)).toHaveLength(trialsOf(candidate).length + 2);
  }
});

test("a plan without faults has requirements of its own", async () => {
  const plan = await preparedFrom(
    planFileFor(withFixedTimes, { candidate: candidateOf(withFixedTimes, []), passes: 1 }),
  );

  expect(plan).toMatchObject({ seed: 1, nemesis: { name: "none" }, requirements: { confirmed_faults: 0 } });
  expect(plan.requirements.completed_operations).toBeLessThan(prepared.plan.requirements.completed_operations / 4);
});

test.each([
  ["damage to a file", { kind: "damage-file" }],
  ["a lasting change of members", { kind: "member-remove", for_trials: 2 }],
  ["an upgrade", { kind: "upgrade-node" }],
])("%s is never looped", (_, fields) => {
  const candidate = { ...recordedCandidateOf(simulatedFind), injected: injectedOf([pause(0, fields)]) };

  expect(canLoop(simulatedFind, candidate)).toBe(false);
});

test("a shrunk schedule of overlapping faults stays overlapping, and its triggers do not fire a second time", () => {
  const recorded = { ...listedSchedule([pause(0)], "overlapping"), options: { triggers: [{ do: "kill" }] } };
  const find = { ...findWith(recorded), hasFixedTimes: true };

  const { type, options } = planFileFor(find, { candidate: candidateOf(find, [0]), passes: 1 }).nemesis;

  expect([type, options]).toEqual(["overlapping", {}]);
});
