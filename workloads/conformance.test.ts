// Tests for every workload, against a map in virtual time. A workload is deterministic, and uses
// all its functions and threads. A correct store is valid, and a defective store is not.
import { describe, expect, test } from "vitest";
import { ownResult } from "./testing/own-result.js";
import { checkLinearizability, decide } from "../checker/index.js";
import { allWorkloads } from "./registry.js";
import { simulate, type StoreBehaviour } from "./testing/simulated-store.js";
import { testOptions } from "./testing/options.js";
import type { Workload, WorkloadOptions } from "./workload.js";
import { isNightly } from "../test/testing/cases.js";

const behaviour: StoreBehaviour = { nodes: 6, concurrency: 18, seed: 1, latencyMs: 8 };

function play(
  workload: Workload,
  seed: number,
  store: Partial<StoreBehaviour> = {},
  more: Partial<WorkloadOptions> = {},
) {
  const { keys = testOptions.keys } = workload.prefers ?? {};
  const timeLimitMs = workload.ownFaults === null ? testOptions.timeLimitMs : 20_000;
  // Scenarios have keys of their own.
  const groupOfKey = workload.ownFaults === null ? testOptions.groupOfKey : () => 0;
  const run = workload.create({ ...testOptions, groupOfKey, keys, timeLimitMs, ...more }, seed);
  const played = simulate({ ...behaviour, seed, ...store }, [run.load, () => run.finalReads(10_000)]);
  return { run, ...played, judge: () => ownResult(workload, run, played) };
}

const modelOf = ({ checker }: Workload): string => checker.model ?? "cas-register";

/** The workloads that a map can serve. The scenarios and all others have their own tests. */
const generated = [...allWorkloads().values()].filter(
  ({ functions, ownFaults }) =>
    ownFaults === null && functions.every((name) => ["get", "put", "cas", "delete"].includes(name)),
);

describe.each(generated.map((workload) => [workload.name, workload] as const))("%s", (_, workload) => {
  test("depends only on its seed", () => {
    const briefly = (seed: number) => play(workload, seed, {}, { timeLimitMs: 2_000 });
    const once = briefly(1);
    const again = briefly(1);
    const other = briefly(2);
    expect(JSON.stringify(again.events) === JSON.stringify(once.events)).toBe(true);
    expect(JSON.stringify(other.planned) === JSON.stringify(once.planned)).toBe(false);
  });

  test("uses every function and thread, gives about the load asked for, and reads every key through every node at the end", () => {
    const { planned, run } = play(workload, 3);
    const load = planned.filter(({ phase }) => phase === "load");
    expect(new Set(load.map((operation) => operation.function))).toEqual(new Set(workload.functions));
    expect(new Set(load.map(({ thread }) => thread)).size).toBe(testOptions.concurrency);
    expect(load.length).toBeGreaterThan(1_200);
    expect(run.load.droppedArrivals?.()).toBeLessThan(200);
    const reads = planned.filter(({ phase }) => phase === "final-read");
    expect(new Set(reads.map(({ key, thread }) => `${JSON.stringify(key)}@${thread % 6}`)).size).toBe(
      run.keys.length * 6,
    );
  });

  test.each(isNightly ? [1, 2] : [1])(
    "a correct store is valid though replies are lost and everything stalls once, seed %i",
    (seed) => {
      const { operations, judge, run } = play(workload, seed, {
        lostReplies: 0.03,
        stall: { fromMs: 3_000, toMs: 4_000 },
      });
      const linearizability = checkLinearizability(operations, modelOf(workload), { initial: null });
      expect(linearizability).toMatchObject({ valid: true, violations: [], unknown: [] });
      const own = judge();
      if (own !== null) expect(own).toMatchObject({ valid: true, violations: [], unknown: [] });
      // Neither stall nor losses may leave a key out.
      const written = operations.filter(({ outcome, function: name }) => outcome === "ok" && name === "put");
      expect(new Set(written.map(({ key }) => key)).size).toBeGreaterThanOrEqual(run.keys.length);
    },
  );

  test("refuses options that make no sense, by name", () => {
    expect(workload.problems(testOptions)).toEqual([]);
    expect(workload.problems({ ...testOptions, own: { speed: 1 } })[0]).toContain('has no option "speed"');
    expect(workload.problems({ ...testOptions, own: { loop: "round" } })[0]).toContain("use open, closed");
    expect(workload.problems({ ...testOptions, concurrency: 5 })[0]).toContain("less than the 6 nodes");
  });

  test("in a closed loop each thread waits for its answer, and nothing is dropped", () => {
    const stall = { fromMs: 3_000, toMs: 5_000 };
    const { planned, run } = play(workload, 5, { stall }, { own: { loop: "closed" } });
    // Each thread may begin one and then waits for its answer.
    const during = planned.filter(({ intendedMs }) => intendedMs > 3_000 && intendedMs < 4_900);
    expect(during.length).toBeLessThanOrEqual(testOptions.concurrency);
    expect(run.load.droppedArrivals?.() ?? 0).toBe(0);
    expect(planned.length).toBeGreaterThan(800);
  });
});

const defects: readonly (readonly [string, Partial<StoreBehaviour>])[] = [
  ["reads 100 ms old through one node of six", { staleMs: 100 }],
  ["one cas in fifty acknowledged and not done", { lostCas: 0.02 }],
  ["every fifth cas granted without a comparison", { blindCas: 0.2 }],
];

describe.each(generated.map((workload) => [workload.name, workload] as const))("the judge of %s", (_, workload) => {
  const told = defects.filter(([what]) => !what.includes("cas") || workload.functions.includes("cas"));
  test.each(told)("detects a store with %s", (_what, store) => {
    const { judge, operations } = play(workload, 6, store);
    const own = judge();
    // Those without a judge of their own leave it to the model.
    const valid = own === null ? decide(operations, modelOf(workload), { initial: null }).valid : own.valid;
    expect(valid).toBe(false);
  });
});
