// Chooses who carries out the schedule of a run.
import type { Cluster, System } from "../../cluster/index.js";
import { SimulatedCluster } from "../../cluster/simulation/index.js";
import {
  createExecutor,
  OverlappingExecutor,
  WorldHost,
  type Executor,
  type ExecutorRun,
} from "../../nemesis/index.js";

/** Overlapping faults need a cluster that acts within a millisecond. On any other, each fault is confirmed by observation. */
export function chooseExecutor(run: ExecutorRun, cluster: Cluster, system: System): Executor {
  if (run.schedule.timing !== "overlapping") return createExecutor(run);
  const host =
    cluster instanceof SimulatedCluster ? new WorldHost(cluster.world, system, run) : cluster.faultHost?.(run);
  return host === undefined ? createExecutor(run) : new OverlappingExecutor(host, run);
}
