// Runs the built command on real clusters. A written plan finds a mutant in containers, and the three scenarios of the
// course project pass. campaign.rates.test.ts measures how often the default plan finds mutants.
import { test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { anyLag, minos, lenientPlan, temporaryFolder } from "./testing/minos.js";
import { expectDetected, expectScenario, expectValid } from "./testing/verdicts.js";

// On real processes, shrink.e2e.nightly.test.ts detects M14, and ci.e2e.nightly.test.ts detects M15.
await describeWithDocker("docker", () => {
  test("a partition of the leader finds the mutant M14", async () => {
    const cut = { kind: "partition", shape: "isolate-leader", scope: "group", group: 0, mode: "stall", for_ms: 3_000 };
    const faults = [{ ...cut, at_ms: 3_000 }];
    const plan = { on: "docker", nodes: 3, keys: 2, rate_per_s: 60, mutant: "M14", seed: 1, time_limit_ms: 8_000 };

    const ended = await minos(["run", ...lenientPlan({ ...plan, faults }), "--json"], { cwd: temporaryFolder() });

    expectDetected(ended, "M14");
  });
});

test.each(["scenario-1", "scenario-2", "scenario-3"])("local: %s holds on six nodes", async (workload) => {
  const args = ["run", ...lenientPlan({ on: "local", workload, seed: 26, requirements: anyLag }), "--json"];
  expectScenario(await minos(args, { cwd: temporaryFolder() }), workload);
});

test("local: the real Toxiproxy in the proxy's place gives the same verdict", async () => {
  const args = ["run", "--nodes", "3", "--time-limit", "8s", "--rate", "60", "--seed", "3", "--toxiproxy", "PATH"];
  expectValid(await minos([...args, ...lenientPlan(), "--json"], { cwd: temporaryFolder() }), 2);
});
