// Runs the roll-back cases on real containers.
import { test } from "vitest";
import { createDockerCluster } from "../docker/index.js";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { showNoRollBack, showRollBack } from "./testing/roll-back-cases.js";

await describeWithDocker("roll-back in containers", () => {
  test("a disk is rolled back, and a system that survives this loses nothing", () => showRollBack(createDockerCluster));
  test("a roll-back that was skipped or changed nothing is not confirmed", () => showNoRollBack(createDockerCluster));
});
