import { expect, test } from "vitest";
import type { ScheduleLimits } from "../check-schedule.js";
import { drawn, limitsOf, problemsOfDrawn, systemWith, unable } from "../testing/schedule-limits.js";
import { allWorkloads } from "../../workloads/index.js";
// Some cases name a model or a workload of this extension.
import "../../extensions/streams/extension.js";

const limits = limitsOf(3, 3, 30_000);
const deep = (more: Partial<ScheduleLimits> = {}) => drawn({ ...limits, ...more, seed: 1, nemesis: "deep" });

test("deep cuts power only if the system claims durability and the machine can", () => {
  const cuts = (more: Partial<ScheduleLimits>): boolean => deep(more).some((fault) => "power_cut" in fault);
  expect(cuts({ system: systemWith({ claimsDurability: true }) })).toBe(true);
  expect(cuts({})).toBe(false);
  expect(cuts({ system: systemWith({ claimsDurability: true }), capabilities: unable("power-cut") })).toBe(false);
});

test("deep is refused without crash points, with the cluster's reason", () => {
  expect(() => deep({ capabilities: unable("crash-points") })).toThrow("needs crash points: no such thing here");
});

test("a group that needs a survivor is never down as a whole", () => {
  expect(JSON.stringify(deep())).toMatch(/kill-again.*behind_ms/);
  expect(JSON.stringify(deep({ system: systemWith({ needsSurvivor: true, claimsDurability: true }) }))).not.toMatch(
    /kill-again|behind_ms/,
  );
  expect(() => deep({ ...limitsOf(1, 1), system: systemWith({ needsSurvivor: true }) })).toThrow(
    "needs some nodes to keep running",
  );
});

test("a pause and a partition outlast the lease", () => {
  const long = deep({ system: systemWith({ timing: { ...limits.system.timing, leaseMs: 9_000 } }) }).filter(
    ({ for_ms }) => for_ms > 9_000,
  );
  expect(new Set(long.map(({ kind }) => kind))).toEqual(new Set(["pause", "partition"]));
});

test("a fault is injected during each admin action of the system", () => {
  const adminActions = ["a", "b", "c"].map((name) => ({ name, on: "any" as const }));
  const targeted = deep({ adminActions }).flatMap((fault) => ("operation" in fault ? fault.operation : []));
  expect(new Set(targeted)).toEqual(new Set(["a", "b", "c"]));
});

test.for([
  ["one node", limitsOf(1, 1)],
  ["a system without a leader", { ...limits, system: systemWith({ electsLeaders: false }) }],
] as const)("for %s, no fault waits for a leader or a follower", ([, other]) => {
  expect(JSON.stringify(deep(other))).not.toMatch(/leader|follower/);
  expect(problemsOfDrawn({ ...other, seed: 1, nemesis: "deep" })).toEqual([]);
});

test("only a load with watchers gets a snapshot and then compactions before its rounds", () => {
  const adminActions = [{ name: "compact", on: "any" }] as const;
  expect(JSON.stringify(deep({ adminActions }))).not.toMatch(/left-behind|kill-after/);
  expect(deep({ adminActions, workload: allWorkloads().get("watch") }).slice(0, 2)).toMatchObject([
    { kind: "left-behind" },
    { kind: "kill-after" },
  ]);
  expect(
    JSON.stringify(
      deep({ adminActions: [], workload: allWorkloads().get("watch"), capabilities: unable("lose-majority") }),
    ),
  ).not.toMatch(/left-behind|kill-after/);
});

test("where safety rests on a lease, the first trial deposes the leader in each way", () => {
  const faults = deep({ system: systemWith({ timing: { ...limits.system.timing, leaseMs: 6_000 } }) });

  const firstTrial = faults.filter(({ trial }) => trial === 1);
  expect(firstTrial.map(({ kind }) => kind)).toEqual(["pause", "partition", "late-answers"]);
});

test("a fresh group with a leader is killed again and again before any other fault", () => {
  const [first] = deep({ system: systemWith({ electsLeaders: true }) });

  expect(first?.kind).toBe("kill-again");
});
