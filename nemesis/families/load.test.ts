import { expect, test } from "vitest";
import { combineWorkloads, allWorkloads } from "../../workloads/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { drawn, limitsOf, systemWith, unable, type DrawnFault } from "../testing/schedule-limits.js";
// Some cases name a model or a workload of this extension.
import "../../extensions/streams/extension.js";

const limits = { ...limitsOf(3, 3, 120_000), system: systemWith({ maxValueBytes: 2_000 }) };

const trialsOf = (nemesis: string, other: ScheduleLimits = limits): readonly (readonly DrawnFault[])[] => [
  ...Map.groupBy(drawn({ ...other, seed: 1, nemesis }), ({ trial }) => trial).values(),
];
const kindsOf = (faults: readonly DrawnFault[]): readonly string[] => faults.map(({ kind }) => kind);

test("each change of the load accompanies some trials of another family, and other trials have none", () => {
  const changes = ["load-pause", "large-values", "slow-clients", "client-death"];
  const trials = trialsOf("failovers").map(kindsOf);

  expect(trials.flat()).toEqual(expect.arrayContaining(changes));
  expect(trials.some((kinds) => !kinds.some((kind) => changes.includes(kind)))).toBe(true);
});

test("no pause accompanies a fault that needs the load, and no slow client a broken connection", () => {
  expect(kindsOf(trialsOf("crash-points,broken-connections").flat())).not.toContain("load-pause");
  expect(kindsOf(trialsOf("broken-connections").flat())).not.toContain("slow-clients");
});

test("some runs begin with much data, and no run gets it twice", () => {
  const trialsWithData = Array.from({ length: 30 }, (_, seed) => {
    const faults = drawn({ ...limits, timeLimitMs: 20_000, seed, nemesis: "failovers" });
    return faults.filter(({ kind }) => kind === "bulk-load").map(({ trial }) => trial);
  });

  expect(new Set(trialsWithData.map(String))).toEqual(new Set(["", "1"]));
});

test("values are never larger than the system takes", () => {
  const faults = trialsOf("failovers,slow-readers").flat();
  const sizes = faults.flatMap((fault) => (fault.kind === "large-values" && "bytes" in fault ? [fault.bytes] : []));

  expect(Math.max(...sizes)).toBeLessThanOrEqual(2_000);
  expect(new Set(sizes).size).toBeGreaterThan(5);
});

test("slow watchers meet a compaction in each of their trials, after they have had time to fall behind", () => {
  const adminActions = ["snapshot", "hash", "defragment", "compact"].map((name) => ({ name, on: "any" as const }));
  const trials = trialsOf("slow-readers", { ...limits, adminActions, workload: allWorkloads().get("watch") });

  for (const faults of trials) {
    expect(faults).toContainEqual(expect.objectContaining({ kind: "slow-clients", background: true }));
    expect(faults).toContainEqual(expect.objectContaining({ kind: "operation", name: "compact" }));
    expect(faults.find(({ background }) => background !== true)?.quiet_before_ms).toBeGreaterThanOrEqual(1_500);
  }
});

test("readers get longer to fall behind if their workload shares the rate with others", () => {
  const parts = ["register", "set", "watch"].flatMap((name) => allWorkloads().get(name) ?? []);
  const [faults = []] = trialsOf("slow-readers", { ...limits, workload: combineWorkloads(parts) });

  expect(faults.find(({ background }) => background !== true)?.quiet_before_ms).toBeGreaterThanOrEqual(7_500);
});

test("clients that cannot use a relay get no trials of slow readers", () => {
  const withoutRelays = { ...limits, capabilities: unable("break-connections") };
  expect(() => trialsOf("slow-readers", withoutRelays)).toThrow("does not support the family slow-readers");
});

test("the pause of quiet elections begins during the first outage, and outlasts the start of the last", () => {
  for (const faults of trialsOf("quiet-elections")) {
    const { start_ms: pausedAtMs = NaN, for_ms } = faults.find(({ kind }) => kind === "load-pause") ?? expect.fail();
    const startsMs = faults.filter(({ until }) => until === "new-leader").map(({ start_ms = NaN }) => start_ms);

    expect(pausedAtMs).toBeLessThan(startsMs[1] ?? NaN);
    expect(pausedAtMs + for_ms).toBeGreaterThan(Math.max(...startsMs));
  }
});
