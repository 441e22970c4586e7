// Runs the built command on real clusters. The default plan reports each planted bug with the right
// class, and the three scenarios of the course project pass.
import { test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { minos, temporaryFolder } from "./testing/minos.js";
import { expectConvicted, expectScenario } from "./testing/verdicts.js";

const scenarios = ["scenario-1", "scenario-2", "scenario-3"];

const shows = (on: string, ids: readonly string[]): void => {
  test.each(ids)(`${on}: the default plan finds the planted bug %s`, async (id) => {
    const words = ["run", "--on", on, "--mutant", id, "--time-limit", "40s", "--seed", "22", "--json"];
    expectConvicted(await minos(words, { cwd: temporaryFolder() }), id);
  });

  test.each(scenarios)(`${on}: %s holds on six nodes`, async (workload) => {
    const words = ["run", "--on", on, "--workload", workload, "--seed", "26", "--json"];
    expectScenario(await minos(words, { cwd: temporaryFolder() }), workload);
  });
};

shows("local", ["M13", "M14", "M15", "M33"]);
await describeWithDocker("docker", () => shows("docker", ["M14"]));
