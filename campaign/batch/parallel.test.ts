// Tests the number of concurrent runs on a fake machine.
import { expect, test } from "vitest";
import { docker } from "../../docker/backend.js";
import {
  AdaptiveParallel,
  fixedParallel,
  isStarved,
  resourcesOfCluster,
  resourcesOfRealRun,
  resourcesOfSimulation,
  type Machine,
} from "./parallel.js";
import { measureRun } from "../../checker/index.js";
import type { RunSummary } from "./run-summary.js";

const gibibyte = 2 ** 30;
const machine = (cores: number, gibibytes: number, load = 0): Machine => ({
  cores,
  freeBytes: () => gibibytes * gibibyte,
  idleCores: () => cores - load,
});

const lagging = (value: number, valid: NonNullable<RunSummary["valid"]> = true): Partial<RunSummary> => ({
  valid,
  strength: [measureRun("runner_lag_ms", value, { kind: "at-most", value: 2000 })],
});

test.each([
  [8, 32, 8],
  [8, 3, 3],
  [2, 32, 2],
  [1, 32, 1],
  [4, 0.1, 1],
])("%i cores and %d GiB begin with %i clusters", (cores, gibibytes, limit) => {
  expect(new AdaptiveParallel(resourcesOfCluster, machine(cores, gibibytes)).limit).toBe(limit);
});

test.each([
  [2, 6, 1],
  [2, 3, 1],
  [8, 6, 3],
])("%i cores and clusters of %i containers begin with %i at a time", (cores, nodes, limit) => {
  const resources = resourcesOfRealRun({ nodes, rate_per_s: 300 }, docker());
  expect(new AdaptiveParallel(resources, machine(cores, 32)).limit).toBe(limit);
});

test("a simulation needs one core alone", () => {
  expect(new AdaptiveParallel(resourcesOfSimulation, machine(4, 32)).limit).toBe(4);
});

test("runs with little lag make room for one more, up to the cores", () => {
  const parallel = new AdaptiveParallel({ ...resourcesOfCluster, cores: 2 }, machine(4, 32));
  const limits = Array.from({ length: 40 }, () => {
    parallel.ended(lagging(30));
    return parallel.limit;
  });
  expect([limits[4], limits[5], limits[14], limits[39]]).toEqual([2, 3, 4, 4]);
});

test("a lagging run lowers the limit, never below one, and resets the count of runs with little lag", () => {
  const parallel = new AdaptiveParallel({ ...resourcesOfCluster, cores: 2 }, machine(4, 32));
  for (let run = 0; run < 5; run += 1) parallel.ended(lagging(30));
  parallel.ended(lagging(1001));
  expect(parallel.limit).toBe(1);
  parallel.ended(lagging(2001, "unknown"));
  expect(parallel.limit).toBe(1);
  for (const lag of [30, 30, 900, 30, 30]) parallel.ended(lagging(lag));
  expect(parallel.limit).toBe(1);
  parallel.ended(lagging(30));
  expect(parallel.limit).toBe(2);
});

test("an overloaded or full machine allows only one run", () => {
  const allows = (one: Machine, room = resourcesOfCluster) => {
    const parallel = new AdaptiveParallel(room, { ...one, freeBytes: () => 9 * gibibyte });
    // It fills up later.
    const later = new AdaptiveParallel(room, { ...one, freeBytes: filling(one) });
    return [parallel.allows(0), parallel.allows(1), later.allows(0), later.allows(1)];
  };
  const filling = (one: Machine) => {
    let asked = 0;
    return () => {
      asked += 1;
      return asked === 1 ? 9 * gibibyte : one.freeBytes();
    };
  };
  expect(allows(machine(8, 32))).toEqual([true, true, true, true]);
  expect(allows(machine(8, 0.5))).toEqual([true, true, true, false]);
  expect(allows(machine(8, 32, 12))).toEqual([true, false, true, false]);
});

test("a fixed number stays, whatever runs say", () => {
  const parallel = fixedParallel(2);
  parallel.ended(lagging(2001, "unknown"));
  expect([parallel.allows(1), parallel.allows(2), parallel.limit]).toEqual([true, false, 2]);
});

const starvedAnd = (code: "malformed" | "checker-threw" | "weak", more = {}) => ({
  ...lagging(2001, "unknown"),
  unknown: [
    { code: "starved" as const, message: "s" },
    { code, message: "s", ...more },
  ],
});

test.each([
  ["over the limit of its lag", lagging(2001, "unknown"), true],
  ["by its own verdict", { valid: "unknown", unknown: [{ code: "starved", message: "s" }] }, true],
  ["weak for another reason", { valid: "unknown", unknown: [{ code: "weak", message: "s" }] }, false],
  ["with a garbled answer, which stands", starvedAnd("malformed"), false],
  ["with a checker that failed, which stands", starvedAnd("checker-threw"), false],
  ["and therefore weak", starvedAnd("weak"), true],
  ["with a client that did not answer", starvedAnd("malformed", { cause: "client-broke-contract" }), true],
  ["a violation, which stands", lagging(2001, false), false],
  ["no document", null, false],
] as const)("starved: %s", (_, document, starved) => {
  expect(isStarved(document)).toBe(starved);
});

test("runs with little lag make no room for another if one of them already uses most of the processors", () => {
  const parallel = new AdaptiveParallel({ ...resourcesOfCluster, cores: 2 }, machine(2, 32));
  const load = { name: "", processors: 2, busy_share: 0.7, load_average: 2 };

  for (let run = 0; run < 10; run += 1) parallel.ended({ ...lagging(30), machine: load });

  expect(parallel.limit).toBe(1);
});
