// The conformance suite of clusters, on containers behind the real Toxiproxy. Behind our own
// server: conformance.nightly.test.ts.
import { clusterConformance } from "../cluster/testing/cluster-conformance.js";
import { createDockerCluster } from "./index.js";
import { leftoversOf } from "./testing/leftovers.js";
import { describeWithDocker } from "./testing/require-docker.js";

await describeWithDocker("conformance of the Docker cluster", () => {
  // The official image where it can be pulled, else one made of this machine's toxiproxy-server.
  clusterConformance(
    "docker behind the real Toxiproxy",
    (options) => createDockerCluster({ ...options, toxiproxy: { kind: "auto" } }),
    { leftovers: leftoversOf },
  );
});
