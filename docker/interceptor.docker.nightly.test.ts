import { interceptorConformance } from "../cluster/testing/interceptor-conformance.js";
import { createDockerCluster } from "./index.js";
import { describeWithDocker } from "./testing/require-docker.js";

await describeWithDocker("crash points in containers", () => interceptorConformance("docker", createDockerCluster));
