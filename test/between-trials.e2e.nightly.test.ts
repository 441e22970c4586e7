// The checks between trials, on the real store. Its description is falsified, so that its nodes seem to have each bug.
import { expect, test } from "vitest";
import type { NodeName } from "../cluster/index.js";
import { local, run, schedule, store, workloads, type System } from "../library/index.js";
import { lenientRequirements, temporaryFolder } from "./testing/minos.js";
import "../system/extension.js";

const nodes = ["n1", "n2", "n3"] as NodeName[];
const trial = { at_ms: 0, for_ms: 1, glitch: true, paced: true, trial: 1, family: "restarts" };
const restartOfAll = { ...trial, kind: "kill", target: { by: "name", nodes }, idle_ms: 200 };
const killUnderLoad = { ...trial, trial: 2, kind: "kill", target: { by: "name", nodes: ["n1"] }, for_ms: 300 };

async function verdictOf(system: System) {
  const size = { nodes: 3, seed: 1, load: { keys: 2 }, requirements: lenientRequirements };
  const test = {
    system,
    on: local(),
    workload: workloads.register,
    nemesis: schedule([restartOfAll, killUnderLoad]),
    ...size,
  };
  const { verdict } = await run(test, { results: temporaryFolder() });
  return verdict;
}

/** The store with a digest that is always at one position. `valueOf` gets the node, and how often it has started. */
async function withDigest(valueOf: (node: string, starts: number) => number): Promise<System> {
  const system = await store();
  const starts = new Map<string, number>();
  return {
    ...system,
    launch(context) {
      starts.set(context.node, (starts.get(context.node) ?? 0) + 1);
      return system.launch(context);
    },
    digest: async ({ node }) => ({ position: 1, data: { k1: valueOf(node, starts.get(node) ?? 0) } }),
  };
}

test("replicas that keep their data are valid, and the verdict says that they were compared across the restart", async () => {
  const verdict = await verdictOf(await withDigest(() => 7));

  expect(verdict.valid, verdict.summary).toBe(true);
  const figures = verdict.checkers.flatMap((result) => result.figures ?? []);
  expect(figures).toContainEqual({ name: "comparisons across a restart", value: 1 });
});

test("replicas that all come back with the same wrong data are a violation", async () => {
  const verdict = await verdictOf(await withDigest((_node, starts) => starts));

  expect(verdict.summary).toMatch(/replica divergence.* on n1 and n2 and n3, but \d+ before the restart on n1/);
});

test("a replica whose position stands still under load is named", async () => {
  const system = await store();
  const status: System["status"] = async (admin, signal, asked) => {
    const real = await system.status(admin, signal, asked);
    if (asked.node !== "n2") return real;
    return { ...real, groups: real.groups.map((group) => ({ ...group, decidedIndex: 0, logHash: undefined })) };
  };

  const verdict = await verdictOf({ ...system, status });

  expect(verdict.violations.map(({ message }) => message)).toContainEqual(
    expect.stringMatching(/^Node n2 did not catch up with the other replicas .* it stayed at 0 decisions/),
  );
});
