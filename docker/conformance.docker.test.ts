// Runs the conformance suite of clusters on containers behind the real Toxiproxy. The nightly run
// adds shared addresses, companions, and the store behind the built-in proxy.
import { clusterConformance, sharingConformance } from "../cluster/testing/cluster-conformance.js";
import { companionConformance } from "../cluster/testing/companion-conformance.js";
import { shippedBuild, storeSystem } from "../system/index.js";
import { isNightly } from "../test/testing/cases.js";
import { createDockerCluster } from "./index.js";
import { leftoversOf } from "./testing/leftovers.js";
import { describeWithDocker } from "./testing/require-docker.js";

const store = isNightly ? await storeSystem(await shippedBuild()) : null;

await describeWithDocker("conformance of the Docker cluster", () => {
  clusterConformance("docker behind the real Toxiproxy", createDockerCluster, { leftovers: leftoversOf });
  if (store === null) return;
  clusterConformance("docker with shared addresses", createDockerCluster, {
    of: sharingConformance,
    leftovers: leftoversOf,
  });
  companionConformance(createDockerCluster);
  clusterConformance(
    "docker behind the built-in proxy",
    (options) => createDockerCluster({ ...options, builtinProxy: true }),
    {
      of: { system: store, nodes: 3, replication: 3, heard: null, crash: null, forwarding: null, diesAtBoot: null },
      leftovers: leftoversOf,
    },
  );
});
