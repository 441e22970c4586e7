import { expect, test } from "vitest";
import { workloads } from "../../../workloads/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { namesOf } from "../../faults/roles.js";
import { drawn, limitsOf, parseBuiltIn, problemsOf, systemWith, unable } from "../../testing/schedule-limits.js";
import { familyNames } from "./families.js";
import { exploredFamilies } from "./presets.js";

const limits = limitsOf(5, 5, 20_000);
const namesFor = (other: ScheduleLimits) => exploredFamilies(other).map(({ name }) => name);
const all = (other: ScheduleLimits, seed = 1) =>
  drawn({ ...other, seed, nemesis: ["explore", ...namesFor(other)].join(",") });

test.for([
  ["one node", limitsOf(1, 1)],
  ["four nodes", limitsOf(4, 4)],
  ["two groups", limitsOf(6, 3)],
  ["a system without a leader", { ...limits, system: systemWith({ electsLeaders: false }) }],
  ["a cluster without crash points", { ...limits, capabilities: unable("crash-points") }],
  ["a cluster without latency", { ...limits, capabilities: unable("shape-latency") }],
  ["a load shorter than an election", { ...limits, electionTimeoutMs: 30_000 }],
] as const)("for %s, each family that it offers draws faults that can run", ([, other]) => {
  expect(all(other).length).toBeGreaterThan(0);
  expect(problemsOf(parseBuiltIn(all(other)), other)).toEqual([]);
});

test("a family that the test cannot take is refused, with those that it can", () => {
  expect(namesFor(limits)).not.toContain("compactions");
  expect(namesFor({ ...limits, workload: workloads.get("watch") })).toEqual(familyNames);
  expect(() => drawn({ ...limitsOf(1, 1), seed: 1, nemesis: "explore,churn" })).toThrow(
    "cannot take churn; it can take crash-points",
  );
});

test("sequences consist of all kinds of steps, and some wait for an event", () => {
  const steps = drawn({ ...limits, seed: 1, nemesis: "explore,absence,churn,member-changes" }).filter(
    ({ start_ms }) => start_ms !== undefined,
  );
  const kinds = "partition link-latency pause pause-program terminate slow-call operation member-remove";
  expect(steps.map(({ kind }) => kind)).toEqual(expect.arrayContaining(kinds.split(" ")));
  expect(steps.map(({ when }) => when)).toEqual(expect.arrayContaining(["new-leader", "catch-up"]));
});

test("if a system needs survivors, the same majority stays untouched through a whole sequence", () => {
  const steps = all({ ...limits, system: systemWith({ needsSurvivor: true }) }).filter(({ series }) => series);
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

test("the first faults of short runs differ as the rounds of deep do, and some are at log lines", () => {
  const firstOf = (seed: number) => drawn({ ...limits, seed, nemesis: "explore,recovery" }).slice(0, 3);
  const faults = Array.from({ length: 20 }, (_, seed) => firstOf(seed)).flat();
  expect(faults.some((one) => "point" in one && one.point === "log *")).toBe(true);
  // Only each third round keeps a node away for so long that it may need a snapshot.
  expect(faults.some((one) => "behind_ms" in one && (one.behind_ms ?? 0) >= 2_000)).toBe(true);
});
