// Shows that the built command finds the healthy store valid in containers.
import { test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { temporaryFolder, unstarvedRun } from "./testing/minos.js";
import { defaultCampaign, expectValid } from "./testing/verdicts.js";

await describeWithDocker("docker", () => {
  test("the default plan finds the store valid, with every fault confirmed", async () => {
    const words = [...defaultCampaign, "--on", "docker", "--seed", "26"];
    expectValid(await unstarvedRun(words, { cwd: temporaryFolder() }), 4);
  });
});
