import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import { allWorkloads } from "../../workloads/index.js";
import type { ScheduleLimits } from "../../nemesis/check-schedule.js";
import { exploredFamilies, mixOf } from "../../nemesis/draw/mix.js";
import { trialsIn } from "../../nemesis/schedule.js";
import { limitsOf, problemsOfDrawn, systemWith, unable } from "../../nemesis/testing/schedule-limits.js";
import { stepsOf, type Trial } from "../../nemesis/trial.js";

const services = { n1: "db", n2: "worker", n3: "worker" };
const application: ScheduleLimits = {
  ...limitsOf(3, 3, 60_000),
  workload: allWorkloads().get("effects"),
  system: systemWith({ electsLeaders: false, services }),
  callingLinks: ["n2", "n3"].map((from) => ({ from: nodeName(from), to: nodeName("n1") })),
};

const trialsFor = (limits: ScheduleLimits): readonly Trial[] =>
  trialsIn(mixOf(["last-jobs"]).draw(1, limits)).filter(({ family }) => family === "last-jobs");
const kindsFor = (limits: ScheduleLimits) =>
  new Set(
    trialsFor(limits)
      .flatMap(stepsOf)
      .map(({ kind }) => kind),
  );

test("each sequence stops the load at its last step, and no trial has a background", () => {
  const trials = trialsFor(application);

  const stops = trials.flatMap(({ sequences }) => sequences.map(({ steps }) => steps.at(-1)?.stops_load));

  expect(new Set(stops)).toEqual(new Set([true]));
  expect(trials.flatMap(({ background = [] }) => background)).toEqual([]);
  expect(problemsOfDrawn({ ...application, seed: 1, nemesis: "last-jobs" })).toEqual([]);
});

test("a trial begins by killing all workers while their calls are refused", () => {
  expect(trialsFor(application)[0]?.sequences[0]?.steps).toMatchObject([
    { kind: "outside-service", how: "refuse" },
    { kind: "kill", target: { nodes: ["n2", "n3"] } },
  ]);
});

test("an application without an outside service or visible requests is still killed", () => {
  expect(kindsFor({ ...application, callingLinks: [], capabilities: unable("outside-service") })).toEqual(
    new Set(["kill"]),
  );
});

const link = (from: string, to: string) => ({ from: nodeName(from), to: nodeName(to) });

test.for([
  ["Minos does not see who calls whom", [], ["n1", "n2", "n3"]],
  ["the API calls the worker", [link("n3", "n2"), link("n2", "n1")], ["n2", "n3"]],
] as const)("each tier that may run the jobs is killed if %s", ([, callingLinks, victims]) => {
  const threeTiers = { n1: "db", n2: "worker", n3: "api" };
  const system = systemWith({ electsLeaders: false, services: threeTiers, servers: [nodeName("n3")] });

  const steps = trialsFor({ ...application, system, callingLinks }).flatMap(stepsOf);

  const killed = steps.flatMap((step) => (step.kind === "kill" && step.target.by === "name" ? step.target.nodes : []));
  expect(new Set(killed)).toEqual(new Set(victims));
});

test.for([
  ["needs survivors", { needsSurvivor: true }],
  [
    "keeps its data only in memory",
    { documentedWeaknesses: [{ classes: ["lost write"], message: "so", source: "its manual" }] },
  ],
] as const)("a system that %s loses no tier", ([, traits]) => {
  const kinds = kindsFor({ ...application, system: systemWith({ electsLeaders: false, services, ...traits }) });

  expect([...kinds].filter((kind) => kind.startsWith("kill"))).toEqual([]);
});

test("hunts offer the family to an application, and not to a store", () => {
  const isOffered = (limits: ScheduleLimits) => exploredFamilies(limits).some(({ name }) => name === "last-jobs");

  expect(isOffered(application)).toBe(true);
  expect(isOffered({ ...application, workload: allWorkloads().get("register") })).toBe(false);
});
