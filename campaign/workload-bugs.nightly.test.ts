// Each workload finds its mutant in a simulated run with the standard faults.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { workloadMutants, type WorkloadMutant } from "../workloads/testing/mutants.js";
import { runWorkload } from "./testing/workload-runs.js";

const folder = mkdtempSync(join(tmpdir(), "minos-bugs-"));
afterAll(() => rmSync(folder, { recursive: true }));
const seeds = [3];

/** Operations until the violation was seen in each run; Infinity where it was not. */
async function operationsToFind(workload: string, { workload: name, file, find, replace }: WorkloadMutant) {
  const patch = join(folder, `${name}.json`);
  writeFileSync(patch, JSON.stringify({ file, find, replace }));
  const counts: number[] = [];
  for (const seed of seeds) {
    // A run ends at its violation. The bug of `register` needs eight puts of one client to one key.
    const { verdict } = await runWorkload(workload, {
      seed,
      time_limit_ms: name === "register" ? 20_000 : 8_000,
      mutant: patch,
    });
    // A patch that no longer fits the sources crashes every node, under any workload.
    expect(verdict.violations.filter((violation) => violation.class === "crash")).toEqual([]);
    counts.push(verdict.valid === false ? verdict.counts.operations : Infinity);
  }
  return counts;
}

describe.each(workloadMutants.map((bug) => [bug.workload, bug.title, bug] as const))("%s", (workload, title, bug) => {
  test(title, async () => {
    const own = await operationsToFind(workload, bug);
    expect(own.every((count) => count < Infinity)).toBe(true);
    // The default workload misses it in the same time.
    if (bug.alone) expect(await operationsToFind("register", bug)).toEqual(seeds.map(() => Infinity));
  });
});
