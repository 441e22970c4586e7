// Runs the executor's cases on containers behind the real Toxiproxy.
import { createDockerCluster } from "../docker/index.js";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { executorCases } from "./testing/executor-cases.js";

await describeWithDocker("the nemesis in containers", () => executorCases("a Docker cluster", createDockerCluster));
