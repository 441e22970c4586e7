// Measures how often drawn faults find the lost effects that providers.docker.nightly.test.ts and
// stopped-work.docker.nightly.test.ts find with written plans.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { beforeAll, expect } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { anyLag, documentOf, lenientPlan } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
import { projectOf } from "./project.js";

const ofCompose = ["--compose", "compose.yaml", "--client", "python3 client.py"];

/** Runs the families that a hunt draws against a provider, and returns the violation that has ended the run. */
async function violationOfWorker(name: string, seed: string) {
  const project = projectOf("outbox");
  const faults = "--nemesis outside-failures,outside-outages --time-limit 50s --recovery-bound 5s";
  const words = `--rate 10 --concurrency 2 --seed ${seed} --set WORKER=${name} ${faults}`.split(" ");

  await project.minos(["run", ...ofCompose, ...words, ...lenientPlan({ requirements: anyLag })], { OPTIONS: "{}" });
  return project.verdict().violations[0];
}

await describeWithCompose("lost effects", () => {
  beforeAll(async () => {
    await promisify(execFile)("bash", ["examples/compose/build-images.sh"]);
  });

  measureRate("the faults of a provider find a worker that takes 429 for final", async (seed) => {
    const violation = await violationOfWorker("b1-drops-on-429", seed);
    if (violation === undefined) return false;

    expect(violation.message).toMatch(/never had an effect.*which Minos refused with a rate limit/);
    return true;
  });

  measureRate("the faults of a provider find a worker that gives up after 8 s", async (seed) => {
    const violation = await violationOfWorker("c1-gives-up", seed);
    if (violation === undefined) return false;

    expect(violation).toMatchObject({ class: "lost effect", trial: { family: "outside-outages" } });
    return true;
  });

  measureRate("a plain hunt finds a job whose lease only the next submit frees", async (seed) => {
    const hunt = ["hunt", ...ofCompose, "--runs", "3", "--rate", "20", "--seed", seed, "--json"];

    const withBug = await projectOf("stale-lease").minos(hunt);
    const withFix = await projectOf("stale-lease").minos(hunt, { FIX: "yes" });

    expect(withFix.code, withFix.err).toBe(0);
    if (withBug.code === 1) expect(documentOf(withBug)).toMatchObject({ finds: [{ classes: ["lost effect"] }] });
    return withBug.code === 1;
  });
});
