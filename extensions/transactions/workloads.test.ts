import { describe, expect, test } from "vitest";
import { keysOf, keysWritten } from "../../checker/index.js";
import type { MicroOperation, Outcome } from "../../history/index.js";
import type { Generator, PlannedOperation } from "../../workloads/generator.js";
import { groupOfKey, testOptions } from "../../workloads/testing/options.js";
import { listAppend, rwRegister } from "./workloads.js";
import type { WorkloadOptions } from "../../workloads/workload.js";

/** Answers each operation at once. */
function drive(generator: Generator, outcome: Outcome = "ok"): readonly PlannedOperation[] {
  const freeThreads = Array.from({ length: testOptions.concurrency }, (_, thread) => thread);
  const planned: PlannedOperation[] = [];
  for (let nowMs = 0; ;) {
    const step = generator.next({ nowMs, freeThreads });
    if (step.type === "done") return planned;
    if (step.type === "wait") nowMs = step.untilMs ?? Infinity;
    else {
      planned.push(step.operation);
      generator.update({
        nowMs,
        operation: step.operation,
        reply: { outcome, output: null, error: null, attempts: 1, systemIndex: null },
      });
    }
  }
}

const stepsOf = ({ input }: PlannedOperation) => input as readonly MicroOperation[];

describe.each([listAppend, rwRegister])("$name", (workload) => {
  const create = (own: WorkloadOptions["own"] = {}, seed = 1) =>
    workload.create({ ...testOptions, timeLimitMs: 3000, own }, seed);

  test("depends only on its seed", () => {
    expect(drive(create().load)).toEqual(drive(create().load));
    expect(drive(create({}, 2).load)).not.toEqual(drive(create().load));
  });

  test("keeps a transaction in one group, writes no value twice, and obeys its options", () => {
    const load = drive(create({ min_steps: 2, max_steps: 3, read_only_share: 0.5, retire_after: 5 }).load);
    expect(load.every((one) => new Set(keysOf(one).map(groupOfKey)).size === 1)).toBe(true);
    expect(new Set(load.map((one) => stepsOf(one).length))).toEqual(new Set([2, 3]));
    expect(load.filter((one) => keysWritten(one).length === 0).length / load.length).toBeCloseTo(0.5, 1);
    const writes = load.flatMap(stepsOf).filter(([action]) => action !== "r");
    expect(new Set(writes.map(String)).size).toBe(writes.length);
    expect(Math.max(...writes.map(([, , value]) => Number(value)))).toBeLessThan(5 + 3);
  });

  test("reads each key through each node in the end, also a retired one", () => {
    const run = create({ retire_after: 5 });
    const written = new Set(drive(run.load).flatMap((one) => keysWritten(one)));
    expect(new Set(run.keys)).toEqual(written);
    const reads = drive(run.finalReads(1000));
    for (const node of testOptions.nodes.keys())
      expect(reads.filter(({ thread }) => thread % 6 === node).flatMap(keysOf)).toEqual(
        expect.arrayContaining([...written].map(String)),
      );
  });

  test("still requires its keys if every transaction aborts", () => {
    const run = create();
    drive(run.load, "fail");
    expect(run.keys).toHaveLength(testOptions.keys);
  });
});
