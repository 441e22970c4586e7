import { gateConformance } from "../cluster/testing/gate-conformance.js";
import { createDockerCluster } from "./index.js";
import { describeWithDocker } from "./testing/require-docker.js";

await describeWithDocker("crash points in containers", () => gateConformance("docker", createDockerCluster));
