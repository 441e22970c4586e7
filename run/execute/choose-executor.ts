// Chooses the executor of a run: the part of the nemesis that carries out the schedule of faults.
import type { Cluster, System } from "../../cluster/index.js";
import { SimulatedCluster } from "../../cluster/simulation/index.js";
import {
  createExecutor,
  OverlappingExecutor,
  WorldHost,
  type Executor,
  type ExecutorRun,
} from "../../nemesis/index.js";

/**
 * Faults that overlap need a host: a cluster that injects them within a millisecond, as a simulated one does. In all
 * other cases, the executor confirms each fault by observing its targets.
 */
export function chooseExecutor(run: ExecutorRun, cluster: Cluster, system: System): Executor {
  if (run.schedule.timing !== "overlapping") return createExecutor(run);

  const host =
    cluster instanceof SimulatedCluster ? new WorldHost(cluster.world, system, run) : cluster.faultHost?.(run);
  return host === undefined ? createExecutor(run) : new OverlappingExecutor(host, run);
}
