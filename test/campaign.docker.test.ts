// Shows that the built command finds the healthy store valid in containers.
import { test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { minos, temporaryFolder } from "./testing/minos.js";
import { defaultCampaign, defaultFaults, expectValid } from "./testing/verdicts.js";

await describeWithDocker("docker", () => {
  test("a campaign finds the store valid, with its faults confirmed", async () => {
    const args = [...defaultCampaign(), "--on", "docker", "--seed", "26"];
    expectValid(await minos(args, { cwd: temporaryFolder() }), defaultFaults);
  });
});
