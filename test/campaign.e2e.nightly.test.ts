// Runs the built command on real clusters. The default plan reports each mutant with the right
// class, and the three scenarios of the course project pass.
import { test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { anyLag, minos, lenientPlan, temporaryFolder } from "./testing/minos.js";
import { expectDetected, expectScenario, expectValid } from "./testing/verdicts.js";

async function expectDefaultPlanFinds(id: string, on: string): Promise<void> {
  const args = ["run", "--on", on, "--mutant", id, "--time-limit", "40s", "--seed", "22", "--json"];
  expectDetected(await minos(args, { cwd: temporaryFolder() }), id);
}

// On real processes, real-hunt.e2e.nightly.test.ts detects M14, and ci.e2e.nightly.test.ts detects M15.
test.each(["M13", "M33"])("local: the default plan finds the mutant %s", (id) => expectDefaultPlanFinds(id, "local"));

await describeWithDocker("docker", () => {
  test("the default plan finds the mutant M14", () => expectDefaultPlanFinds("M14", "docker"));
});

test.each(["scenario-1", "scenario-2", "scenario-3"])("local: %s holds on six nodes", async (workload) => {
  const args = ["run", ...lenientPlan({ on: "local", workload, seed: 26, requirements: anyLag }), "--json"];
  expectScenario(await minos(args, { cwd: temporaryFolder() }), workload);
});

test("local: the real Toxiproxy in the proxy's place gives the same verdict", async () => {
  const args = ["run", "--nodes", "3", "--time-limit", "8s", "--rate", "60", "--seed", "3", "--toxiproxy", "PATH"];
  expectValid(await minos([...args, ...lenientPlan(), "--json"], { cwd: temporaryFolder() }), 2);
});
