// Clients continue after a node's return until the system has settled. So late bugs are found, and
// a slow but correct system passes.
import { expect, onTestFinished, test } from "vitest";
import type { ListedFault } from "../../nemesis/index.js";
import { WorldCluster } from "../../extensions/simulation/cluster/index.js";
import { huntPlan } from "../../extensions/simulation/hunt/hunt-plan.js";
import { simulateAndJudge } from "../../extensions/simulation/run/simulate-and-judge.js";
import { lateSystem, type Lateness } from "../../campaign/testing/late-systems.js";
import type { Plan } from "../prepare/plan.js";
import { listedSchedule } from "../../test/testing/schedules.js";
import { deterministicOf } from "../../extensions/simulation/index.js";

async function run(late: Lateness, fault: ListedFault, loadAfterReturnMs: number, more: Partial<Plan> = {}) {
  const system = lateSystem(late, loadAfterReturnMs);
  const deterministic = await deterministicOf(system);
  const drawn = huntPlan(1, { system, deterministic, timeLimitMs: 4_000, ratePerS: 100 });
  const size = { nodes: 3, replication: 3, concurrency: 9, keys: 3 };
  const plan: Plan = { ...drawn, ...size, nemesis: listedSchedule([fault]), ...more };
  const hunted = await simulateAndJudge(plan, system, deterministic);
  const { events } = hunted.run;
  const phase = (name: string): number =>
    events.flatMap((event) => (event.type === "phase" && event.phase === name ? [event.time / 1e9] : []))[0] ?? NaN;
  const classes = new Set(hunted.verdict.violations.map((violation) => violation.class));
  return {
    ...hunted,
    phase,
    classes,
    unsettled: events.filter((event) => event.type === "runner" && event.what === "not-settled"),
  };
}

const target = { by: "name", nodes: ["n1"] } as const;
const pause: ListedFault = { kind: "pause", target, at_ms: 1_500, for_ms: 1_500 };
const kill: ListedFault = { kind: "kill", target, at_ms: 1_500, for_ms: 1_500 };

test("a deposed leader that serves on for five seconds and then forgets is detected by its lost writes", async () => {
  const { verdict, classes } = await run({ stepsDownAfterMs: 5_000 }, pause, 10_000, { on_violation: "continue" });
  expect(verdict.valid).toBe(false);
  expect([...classes]).toContain("lost write");
});

test("a violation ends the load, and the gap before the final reads is not unavailability", async () => {
  const { classes, phase, run: played } = await run({ stepsDownAfterMs: 5_000 }, pause, 10_000);
  // Until the next check, the deposed leader also takes writes that it then loses.
  expect([...classes].toSorted()).toEqual(["lost write", "stale read"]);
  const seen = played.events.findIndex((event) => JSON.stringify(event).includes('"live-violation"'));
  const later = played.events.slice(seen).filter((event) => event.type === "invoke" && event.phase !== "final-read");
  expect([seen > 0, later]).toEqual([true, []]);
  expect(phase("final-read") - phase("quiet")).toBeGreaterThan(9.5);
});

test("without replicated peers, a violation shortens the load after a return, and a clean run keeps all of it", async () => {
  Object.assign(WorldCluster.prototype, { hasReplicatedPeers: false });
  onTestFinished(() => void Reflect.deleteProperty(WorldCluster.prototype, "hasReplicatedPeers"));

  const failed = await run({ stepsDownAfterMs: 5_000 }, pause, 10_000);
  const clean = await run({ stepsDownAfterMs: null }, pause, 10_000);

  expect([...failed.classes]).toContain("stale read");
  expect(failed.phase("final-read") - failed.phase("quiet")).toBeLessThan(9.5);
  expect(clean.phase("final-read")).toBeGreaterThan(3 + 10);
});

test("clients go on for the time that the system asks for after its last return", async () => {
  const { run: played, phase } = await run({ stepsDownAfterMs: null }, pause, 6_000);
  const asked = played.events.flatMap((event) =>
    event.type === "invoke" && event.phase === "load" ? [event.time] : [],
  );
  expect(Math.max(...asked) / 1e9).toBeGreaterThan(3 + 6);
  expect(phase("final-read")).toBeGreaterThan(3 + 6);
});

test("a correct system that refuses everything for six seconds after a start is valid, and is read only then", async () => {
  const { verdict, phase, unsettled } = await run({ stepsDownAfterMs: null, refusesMs: 6_000 }, kill, 500);
  expect(verdict.violations).toEqual([]);
  expect(unsettled).toEqual([]);
  expect(verdict.valid, verdict.summary).toBe(true);
  expect(phase("final-read")).toBeGreaterThan(9);
});

test("a system that exceeds the recovery bound is reported as not settled, without lost writes", async () => {
  const { classes, unsettled } = await run({ stepsDownAfterMs: null, refusesMs: 60_000 }, kill, 500);
  expect([...classes]).toEqual(["unavailable"]);
  // The wait after the trial runs out first, and then the one before the final reads.
  const nodes = ["n1", "n2", "n3"];
  expect(unsettled).toMatchObject([{ detail: { nodes } }, { detail: { nodes, groups: [0] } }]);
});

const refusedRequests = {
  writes: (request: { function: string }) => request.function !== "get",
  "key-writes": (request: { function: string; key: string }) => request.function !== "get" && request.key === "k1",
  reads: (request: { function: string; key: string }) => request.function === "get" && request.key === "k1",
};

test.for(Object.entries(refusedRequests))(
  "the run tries for long enough to show that a system refuses %s for good",
  async ([shape, refuses]) => {
    const { verdict } = await run({ stepsDownAfterMs: null, refusesMs: Infinity, refuses }, kill, 500);
    const fingerprints = new Set(verdict.violations.map(({ fingerprint }) => fingerprint));
    expect([...fingerprints], verdict.summary).toEqual([`unavailable/availability/${shape}`]);
  },
);

test.for(Object.entries(refusedRequests))("a system that refuses %s for four seconds is valid", async ([, refuses]) => {
  const { verdict } = await run({ stepsDownAfterMs: null, refusesMs: 4_000, refuses }, kill, 500);
  expect(verdict.valid, verdict.summary).toBe(true);
});

test("a system whose followers refuse everything settles and is valid, if its description says so", async () => {
  const { verdict, unsettled } = await run({ stepsDownAfterMs: null, onlyLeaderServes: true }, kill, 500);
  expect(unsettled).toEqual([]);
  expect(verdict.valid, verdict.summary).toBe(true);
});

test("without a fault nothing is waited for", async () => {
  const { phase, verdict } = await run({ stepsDownAfterMs: null }, pause, 10_000, {
    nemesis: listedSchedule([]),
  });
  expect(verdict.valid).toBe(true);
  // Virtual time advances a little before a promise resolves.
  expect(phase("final-read")).toBeLessThan(4 + 10);
});
