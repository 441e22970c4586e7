// Runs the cluster conformance suite on the simulated store. Virtual time follows the real clock,
// so that the suite can wait for events as it does on real clusters.
import { clusterConformance } from "../../../cluster/testing/cluster-conformance.js";
import { shippedBuild, storeSystem } from "../../../system/index.js";
import type { Address } from "../../../cluster/index.js";
import { createPacedCluster, pacedSystem, type PacedCluster } from "./testing/paced.js";

const clusters = new Map<string, PacedCluster>();

function clusterAt(address: Address): PacedCluster {
  const cluster = clusters.get(address.host);
  if (cluster === undefined) throw new Error(`no simulated cluster is called ${address.host}`);
  return cluster;
}

const system = pacedSystem(await storeSystem(await shippedBuild()), clusterAt);

clusterConformance(
  "simulation",
  (options) => {
    const cluster = createPacedCluster({ ...options, seed: 7, pinned: { resetEveryMs: 0 } });
    clusters.set(cluster.host, cluster);
    return cluster;
  },
  {
    of: { system, nodes: 3, replication: 3, heard: null, crash: null, forwarding: null, diesAtBoot: null },
    deliversAfterReset: true,
  },
);
