// Which restarts of all nodes a system gets, by what it promises.
import { expect, test } from "vitest";
import type { System } from "../../cluster/index.js";
import { drawn, drawnTrials, limitsOf, systemWith } from "../testing/schedule-limits.js";
import { exploredFamilies } from "../draw/mix.js";
import { nodesRestartedBy } from "./restarts.js";

const limitsFor = (system: Partial<System>) => ({ ...limitsOf(3, 3, 30_000), system: systemWith(system) });

const faultsOf = (family: string, system: Partial<System>) =>
  drawn({ ...limitsFor(system), seed: 1, nemesis: family }).filter(({ background }) => !background);

const kindsOfRestarts = (system: Partial<System>) =>
  [...new Set(faultsOf("restarts", system).map(({ kind }) => kind))].toSorted();

const weakness = (name: string, afterFaults: readonly string[]) => ({
  documentedWeaknesses: [{ classes: [name], afterFaults, message: "", source: "" }],
});

test("a durable system gets each kind of restart of all its nodes, with and without a rest of the load", () => {
  const faults = faultsOf("restarts", { claimsDurability: true });
  expect(new Set(faults.map(({ kind, idle_ms }) => `${kind} ${idle_ms}`)).size).toBe(6);

  const trials = drawnTrials({ ...limitsFor({ claimsDurability: true }), seed: 1, nemesis: "restarts" });
  const restarts = trials.flatMap(({ sequences }) => sequences);
  expect(new Set(restarts.map((sequence) => nodesRestartedBy(sequence).join()))).toEqual(new Set(["n1,n2,n3"]));
});

test.for<[string, Partial<System>, readonly string[]]>([
  ["that claims no durability gets no power cut", {}, ["kill", "terminate"]],
  ["that may lose writes in a kill is only stopped in order", weakness("lost write", ["kill"]), ["terminate"]],
  ["that may only read stale values is killed too", weakness("stale read", ["kill"]), ["kill", "terminate"]],
])("a system %s", ([, system, kinds]) => {
  expect(kindsOfRestarts({ claimsDurability: false, ...system })).toEqual(kinds);
});

test.for([{ needsSurvivor: true }, { guaranteesRecovery: false }])(
  "a system with %j gets no such restart",
  (system) => {
    expect(exploredFamilies(limitsFor(system)).map(({ name }) => name)).not.toContain("restarts");
  },
);
