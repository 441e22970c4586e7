// Runs the built command on real clusters. The default plan reports each planted bug with the right
// class, and the three scenarios of the course project pass.
import { test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { minos, patientPlan, temporaryFolder } from "./testing/minos.js";
import { expectConvicted, expectScenario, expectValid } from "./testing/verdicts.js";

const shows = (on: string, ids: readonly string[], scenarios: readonly string[]): void => {
  test.each(ids)(`${on}: the default plan finds the planted bug %s`, async (id) => {
    const words = ["run", "--on", on, "--mutant", id, "--time-limit", "40s", "--seed", "22", "--json"];
    expectConvicted(await minos(words, { cwd: temporaryFolder() }), id);
  });

  test.each(scenarios)(`${on}: %s holds on six nodes`, async (workload) => {
    const words = ["run", "--on", on, "--workload", workload, "--seed", "26", "--json"];
    expectScenario(await minos(words, { cwd: temporaryFolder() }), workload);
  });
};

// ci.e2e.nightly.test.ts convicts M15 on real processes.
shows("local", ["M13", "M14", "M33"], ["scenario-1", "scenario-2", "scenario-3"]);
await describeWithDocker("docker", () => shows("docker", ["M14"], ["scenario-3"]));

test("local: the real Toxiproxy in the proxy's place gives the same verdict", async () => {
  const words = ["run", "--nodes", "3", "--time-limit", "8s", "--rate", "60", "--seed", "21", "--toxiproxy", "PATH"];
  expectValid(await minos([...words, ...patientPlan(), "--json"], { cwd: temporaryFolder() }), 2);
});
