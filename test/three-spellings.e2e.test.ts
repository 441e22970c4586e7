// The way in which faults are written must not decide which checks a run gets. The same two kills are spelt in three ways,
// on the real store, whose digest is falsified: n2 has wrong data after its first restart, and its second one repairs that.
// So only a check between the two kills can see the bug.
import { expect, test } from "vitest";
import { local, run, schedule, store, workloads, type System } from "../library/index.js";
import { lenientRequirements, temporaryFolder } from "./testing/minos.js";
import "../system/extension.js";

const kill = { kind: "kill", target: { by: "name", nodes: ["n2"] }, for_ms: 300, glitch: true };
// The violation ends the run, so a late second kill costs no time, and leaves room for the checks on a slow machine.
const fixed = [1_000, 40_000].map((atMs) => ({ ...kill, at_ms: atMs }));
const paced = fixed.map((fault) => ({ ...fault, at_ms: 0, paced: true }));
const numbered = paced.map((fault, index) => ({ ...fault, trial: index + 1 }));

async function storeWithWrongReplica(): Promise<System> {
  const system = await store();
  const starts = new Map<string, number>();
  const hasRestartedOnce = (node: string): boolean => starts.get(node) === (starts.get("n1") ?? 0) + 1;

  return {
    ...system,
    launch(context) {
      starts.set(context.node, (starts.get(context.node) ?? 0) + 1);
      return system.launch(context);
    },
    digest: async ({ node }) => ({ position: 1, data: { k1: hasRestartedOnce(node) ? "wrong" : "right" } }),
  };
}

async function violationsUnder(faults: Parameters<typeof schedule>[0]) {
  const system = await storeWithWrongReplica();
  const load = { timeLimitMs: 45_000, ratePerS: 20, keys: 2 };
  const size = { nodes: 3, seed: 1, load, requirements: lenientRequirements };

  const { verdict } = await run(
    { system, on: local(), workload: workloads.register, nemesis: schedule(faults), ...size },
    { results: temporaryFolder() },
  );
  return verdict.violations;
}

test("two kills show a replica that is wrong between them, with fixed times, as paced faults and as numbered trials", async () => {
  // Each run mostly waits for the difference to last, so they run side by side.
  const violations = await Promise.all([fixed, paced, numbered].map(violationsUnder));

  const afterFirstKill = [{ class: "replica divergence", trial: { trial: 1 } }];
  expect(violations).toMatchObject([afterFirstKill, afterFirstKill, afterFirstKill]);
});
