import { expect, test } from "vitest";
import { nodeName, nodeNames } from "../../cluster/index.js";
import { allWorkloads } from "../../workloads/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { kindsWith } from "../faults/index.js";
import { namesOf } from "../faults/roles.js";
import { defineFault } from "../faults/user-defined.js";
import { drawn, limitsOf, problemsOfDrawn, systemWith, unable, type DrawnFault } from "../testing/schedule-limits.js";
import { allFamilies } from "../families/index.js";
import { exploredFamilies, mixOf } from "./mix.js";
import { trialsIn } from "../schedule.js";
// Some cases name a model or a workload of this extension.
import "../../extensions/streams/extension.js";

const limits = limitsOf(5, 5, 20_000);
const ownKind = defineFault({ kind: "freeze", start: () => ({ seenOn: () => true, heal() {}, seenOff: () => true }) });
/** A test that can take every kind of fault, except those of an election and of the outside service. */
const takingAll: ScheduleLimits = {
  ...limitsOf(4, 4, 120_000),
  groups: [{ group: 0, members: nodeNames(3), spares: nodeNames(4).slice(3) }],
  kinds: kindsWith([ownKind]),
  workload: allWorkloads().get("watch"),
  callingLinks: [{ from: nodeName("n2"), to: nodeName("n1") }],
  system: systemWith({
    claimsDurability: true,
    toleratesDamage: true,
    maxValueBytes: 2 ** 15,
    snapshotLines: { received: /got a snapshot/ },
  }),
};
const election: ScheduleLimits = { ...limits, workload: allWorkloads().get("election"), leaseMs: 1_000 };
const application: ScheduleLimits = { ...takingAll, workload: allWorkloads().get("effects") };
const familiesOfTrials = (faults: readonly DrawnFault[]) => [
  ...new Map(faults.map(({ trial, family }) => [trial, family])).values(),
];
const namesFor = (other: ScheduleLimits) => exploredFamilies(other).map(({ name }) => name);
const all = (other: ScheduleLimits, seed = 1) => drawn({ ...other, seed, nemesis: "explore" });

test.for([
  ["one node", limitsOf(1, 1)],
  ["four nodes", limitsOf(4, 4)],
  ["an election", election],
  ["pods", { ...limits, hasPlatform: true }],
  ["a single pod", { ...limitsOf(1, 1), hasPlatform: true }],
  ["two groups", limitsOf(6, 3)],
  ["a system without a leader", { ...limits, system: systemWith({ electsLeaders: false }) }],
  ["a cluster without crash points", { ...limits, capabilities: unable("crash-points") }],
  ["a cluster without latency", { ...limits, capabilities: unable("shape-latency") }],
  ["a load shorter than an election", { ...limits, electionTimeoutMs: 30_000 }],
] as const)("for %s, each family that it offers draws faults that can run", ([, other]) => {
  expect(all(other).length).toBeGreaterThan(0);
  expect(problemsOfDrawn({ ...other, seed: 1, nemesis: "explore" })).toEqual([]);
});

test("a family that the test cannot take is refused, with those that it can", () => {
  expect(namesFor(limits)).not.toContain("compactions");
  expect(() => drawn({ ...limitsOf(1, 1), seed: 1, nemesis: "churn" })).toThrow(
    /does not support the family churn; it supports .*crash-points/,
  );
});

test("no fault is required after a lasting change of members, which may remove its target", () => {
  const faults = drawn({ ...limits, seed: 1, nemesis: "lasting-changes,crash-points" });

  const ofSecondTrial = faults.filter(({ trial }) => trial === 2);

  expect(new Set(ofSecondTrial.map(({ droppable }) => droppable))).toEqual(new Set([true]));
});

test("a system with slow elections gets fewer repetitions of a sequence in one trial", () => {
  const sequencesInFirstTrial = (electionTimeoutMs: number): number => {
    const faults = drawn({ ...limits, electionTimeoutMs, seed: 1, nemesis: "stale-leaders" });
    const steps = faults.filter(({ trial, background }) => trial === 1 && background !== true);
    return new Set(steps.map(({ series }) => series)).size;
  };

  expect([100, 10_000].map(sequencesInFirstTrial)).toEqual([3, 1]);
});

test("a trial of forced-snapshots leaves a node behind, and one of compactions has several kills", () => {
  const faults = drawn({ ...takingAll, seed: 1, nemesis: "forced-snapshots,compactions" });

  const kindsOf = (wanted: number) =>
    faults.filter(({ trial, background }) => trial === wanted && background !== true).map(({ kind }) => kind);

  expect([kindsOf(1), kindsOf(2)]).toEqual([["left-behind"], Array.from({ length: 6 }, () => "kill-after")]);
});

test("five nodes give a larger share of their faults to churn than three nodes do", () => {
  const faultsPerOtherFault = (nodes: number): number => {
    const faults = drawn({ ...limitsOf(nodes, nodes, 60_000), seed: 1, nemesis: "churn,orderly-stops,restarts" });
    const ofChurn = faults.filter(({ family }) => family === "churn").length;
    return ofChurn / (faults.length - ofChurn);
  };

  expect(faultsPerOtherFault(5)).toBeGreaterThan(2 * faultsPerOtherFault(3));
});

/** The loads that the trials of a family get in a long run. */
function loadsOf(family: string, other: ScheduleLimits): readonly string[] {
  return trialsIn(mixOf([family]).draw(1, other)).map(({ load = "steady" }) => load);
}

test("only a single node gets its first error of the disk before the usual warm-up is over", () => {
  const gapsMsOn = (nodes: number) => {
    const store = { ...limitsOf(nodes, nodes), workload: allWorkloads().get("register") };
    return trialsIn(mixOf(["disk-errors"]).draw(1, store)).map(({ gap_ms: gapMs }) => gapMs);
  };

  const [firstMs, ...laterMs] = gapsMsOn(1);

  expect(firstMs).toBeLessThan(3_000);
  expect(new Set([...laterMs, ...gapsMsOn(3)])).toEqual(new Set([undefined]));
});

test("most trials get bursts, and some a steady or a heavy load", () => {
  const loads = loadsOf("restarts", takingAll);

  expect(new Set(loads)).toEqual(new Set(["bursts", "steady", "heavy"]));
  expect(loads.filter((load) => load === "bursts").length).toBeGreaterThan(0.7 * loads.length);
});

test.for([
  ["a family that needs a backlog", "slow-readers", takingAll],
  ["an application", "restarts", application],
  ["an appointed leader", "restarts", { ...takingAll, hasPlatform: true, capabilities: unable("replace-leader") }],
  ["a simulation", "restarts", { ...takingAll, isVirtual: true }],
] as const)("%s always gets a steady load", ([, family, other]) => {
  expect(new Set(loadsOf(family, other))).toEqual(new Set(["steady"]));
});

test("only a few runs pay for the interceptor if none of their families needs it", () => {
  const seeds = Array.from({ length: 20 }, (_, seed) => seed);

  const withSlowDisk = seeds.filter((seed) =>
    drawn({ ...limits, seed, nemesis: "catch-ups" }).some(({ kind }) => kind === "slow-call"),
  );

  expect(withSlowDisk.length).toBeGreaterThan(0);
  expect(withSlowDisk.length).toBeLessThan(seeds.length / 2);
});

test("a restart across which the load rests gets no pause of the load, whose end could not be seen", () => {
  const faults = drawn({ ...takingAll, seed: 1, nemesis: "restarts" });

  const pausedTrials = faults.filter(({ kind }) => kind === "load-pause").map(({ trial }) => trial);

  expect(pausedTrials.length).toBeGreaterThan(0);
  expect(faults.filter(({ trial, idle_ms }) => idle_ms !== undefined && pausedTrials.includes(trial))).toEqual([]);
});

test("sequences consist of all kinds of steps, and some wait for an event", () => {
  const steps = drawn({
    ...limits,
    timeLimitMs: 120_000,
    seed: 1,
    nemesis: "stale-leaders,churn,member-changes",
  }).filter(({ start_ms }) => start_ms !== undefined);
  const kinds = "partition link-latency pause pause-program terminate slow-call operation member-remove";
  expect(steps.map(({ kind }) => kind)).toEqual(expect.arrayContaining(kinds.split(" ")));
  expect(steps.map(({ when }) => when)).toEqual(expect.arrayContaining(["new-leader", "catch-up"]));
});

test("if a system needs survivors, the same majority stays untouched through a whole sequence", () => {
  const steps = all({ ...limits, system: systemWith({ needsSurvivor: true }) }).filter(
    ({ start_ms, family = "" }) =>
      start_ms !== undefined && ["stale-leaders", "churn", "member-changes"].includes(family),
  );
  expect(steps).not.toEqual([]);
  for (const series of new Set(steps.map((step) => step.series))) {
    const victims = steps
      .filter((step) => step.series === series && step.kind !== "link-latency")
      .flatMap((step) => {
        // The node that is cut off is at one end of each link.
        const isAtEach = (name: string) => !("links" in step) || step.links.every((link) => link.includes(name));
        expect(namesOf(step)).not.toEqual([]);
        return "links" in step && step.links.length === 1 ? [] : namesOf(step).filter(isAtEach);
      });
    expect(new Set(victims).size).toBeLessThanOrEqual(2);
  }
});

test("the first faults of short runs differ, and some are at log lines", () => {
  const firstOf = (seed: number) => drawn({ ...limits, seed, nemesis: "recovery" }).slice(0, 3);
  const faults = Array.from({ length: 20 }, (_, seed) => firstOf(seed)).flat();
  expect(faults.some((fault) => "point" in fault && fault.point === "log *")).toBe(true);
  // Only one variant keeps a node away for so long that it may need a snapshot.
  expect(faults.some((fault) => "behind_ms" in fault && (fault.behind_ms ?? 0) >= 2_000)).toBe(true);
});

const offers = new Map(
  [
    takingAll,
    election,
    application,
    { ...application, system: { ...application.system, functions: ["submit", "webhook"] } },
    { ...limits, hasPlatform: true },
    { ...limits, workload: allWorkloads().get("register") },
  ].map((other) => [other, namesFor(other)]),
);

/** A family that fills its run is offered only if it opens a hunt. Any other such family must be named. */
const offeredFamilies = allFamilies().filter(({ fillsRun, precedesSearch }) => fillsRun !== true || precedesSearch);

test("each family is offered to some test", () => {
  expect(new Set([...offers.values()].flat())).toEqual(new Set(offeredFamilies.map(({ name }) => name)));
});

test("explore draws a trial of each family that the test can take, except those that may exclude each other", () => {
  const expected = exploredFamilies(limits).filter(({ slowsRun, endsRun }) => !slowsRun && !endsRun);

  expect(familiesOfTrials(all(limits))).toEqual(expect.arrayContaining(expected.map(({ name }) => name)));
});

/** The kinds that no hunt draws, each with the reason. */
const neverDrawn = {
  "upgrade-node": "it needs a second version, which only the preset `upgrade` gets",
  "fail-fsync": "only a simulated disk has it",
};

test("the families together draw every kind of fault, also the user's", () => {
  const kindsDrawn = new Set<string>();
  for (const { name, slowsRun } of offeredFamilies) {
    const [taker = takingAll] = [...offers].find(([, names]) => names.includes(name)) ?? [];
    // A run has only one of the kinds that exclude each other or end it, so their families get several short runs.
    const seeds = slowsRun === true ? [1, 2, 3, 4, 5, 6, 7, 8] : [1];
    const faults = seeds.flatMap((seed) => drawn({ ...taker, timeLimitMs: 20_000, seed, nemesis: name }));
    for (const { kind } of faults) kindsDrawn.add(kind);
  }

  const kinds = [...takingAll.kinds.keys()];
  expect(kinds.filter((kind) => !kindsDrawn.has(kind))).toEqual(kinds.filter((kind) => kind in neverDrawn));
});

test("the named families have their first trials in that order, and no family has two trials in a row", () => {
  const names = ["link-faults", "orderly-stops", "stale-leaders"];

  const order = familiesOfTrials(drawn({ ...limits, timeLimitMs: 60_000, seed: 1, nemesis: names.join(",") }));

  expect(order.slice(0, 3)).toEqual(names);
  expect(order.length).toBeGreaterThan(10);
  expect(order.filter((family, index) => family === order[index - 1])).toEqual([]);
});

test("a system whose nodes start slowly gets fewer trials with restarts, but still some", () => {
  const shareOfStops = (bootTimeoutMs: number): number => {
    const system = systemWith({ timing: { ...limits.system.timing, bootTimeoutMs } });
    const nemesis = "orderly-stops,link-faults,partition-shapes";
    const order = familiesOfTrials(drawn({ ...limits, timeLimitMs: 60_000, system, seed: 1, nemesis }));
    return order.filter((family) => family === "orderly-stops").length / order.length;
  };

  expect(shareOfStops(180_000)).toBeLessThan(shareOfStops(10_000) / 2);
  expect(shareOfStops(180_000)).toBeGreaterThan(0.03);
});

test("lasting damage is the last trial of its run, and the time limit cannot drop it", () => {
  const faults = drawn({ ...takingAll, timeLimitMs: 20_000, seed: 1, nemesis: "lasting-damage,link-faults,churn" });

  const order = familiesOfTrials(faults);
  expect(order.indexOf("lasting-damage")).toBe(order.length - 1);
  expect(faults.filter(({ family, droppable }) => family === "lasting-damage" && droppable)).toEqual([]);
});

test.for([
  ["power-cuts", "disk-limits"],
  ["disk-limits", "power-cuts"],
])("of two families that exclude each other, %s gets the run if it is named before %s", (names) => {
  const faults = drawn({ ...takingAll, timeLimitMs: 20_000, seed: 1, nemesis: names.join(",") });

  expect(new Set(familiesOfTrials(faults))).toEqual(new Set([names[0]]));
});

test("a system gets no power cut, damaged file or wrong clock unless it promises to survive that", () => {
  const faults = all({ ...limits, system: systemWith({ clockTolerance: undefined }) });

  expect(JSON.stringify(faults)).not.toMatch(/power.cut|unsynced|damage-file|"clock-/);
});

test("a system that needs survivors never has a majority of its nodes stopped by one fault", () => {
  const system = systemWith({ needsSurvivor: true, claimsDurability: true });
  const stops = all({ ...limits, timeLimitMs: 60_000, system }).filter(({ kind }) =>
    ["terminate", "kill", "kill-again", "power-cut", "unsynced-names"].includes(kind),
  );

  expect(stops.length).toBeGreaterThan(0);
  expect(stops.filter((fault) => namesOf(fault).length > 2 || "behind_ms" in fault)).toEqual([]);
});
