// Boots and removes a local cluster of a real system, for tests that share one.
import { ClusterError, type System } from "../../cluster/index.js";
import { createLocalCluster } from "../../cluster/local/index.js";
import { BenchCluster } from "../../cluster/testing/bench-cluster.js";
import { asRegisters } from "./as-registers.js";

/** Boots a cluster of the system's default size. */
export async function bootBench(system: System): Promise<BenchCluster> {
  const nodes = system.defaults?.nodes ?? 3;
  const bench = await BenchCluster.create(createLocalCluster, asRegisters(system), { nodes, replication: nodes });

  try {
    await bench.cluster.boot(new AbortController().signal);
    return bench;
  } catch (error) {
    // The log is removed with the folder, and only it says why a boot failed.
    if (error instanceof ClusterError) error.message = [error.message, ...error.logTail].join("\n");
    await removeBench(bench);
    throw error;
  }
}

export async function removeBench(bench: BenchCluster): Promise<void> {
  await bench.cluster.teardown();
  await bench.removeDirectory();
}
