// Measures how often the default plan finds mutants of the store on real clusters. Each find must have the right class.
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { minos, temporaryFolder } from "./testing/minos.js";
import { measureRate } from "./testing/rates.js";
import { expectDetected } from "./testing/verdicts.js";

function measureDefaultPlan(id: string, on: string): void {
  measureRate(`40 s of the default plan find the mutant ${id} on ${on}`, async (seed) => {
    const args = ["run", "--on", on, "--mutant", id, "--time-limit", "40s", "--seed", seed, "--json"];

    const ended = await minos(args, { cwd: temporaryFolder() });

    if (ended.code === 1) expectDetected(ended, id);
    return ended.code === 1;
  });
}

measureDefaultPlan("M13", "local");
measureDefaultPlan("M33", "local");
await describeWithDocker("docker", () => measureDefaultPlan("M14", "docker"));
