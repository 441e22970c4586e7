// Chooses the executor of a run: the part of the nemesis that carries out the schedule of faults.
import type { Cluster, System } from "../../cluster/index.js";
import { SimulatedCluster } from "../../extensions/simulation/cluster/index.js";
import {
  createExecutor,
  trialsOfList,
  triggersAndScenesOf,
  type Executor,
  type ExecutorRun,
  type StoredSchedule,
  type Trial,
  type TrialHooks,
} from "../../nemesis/index.js";
import { hasFaultHost } from "../../extensions/simulation/executor/fault-host.js";
import { OverlappingExecutor } from "../../extensions/simulation/executor/overlapping.js";
import { WorldHost } from "../../extensions/simulation/executor/world-host.js";

/**
 * A schedule with overlapping faults gets the overlapping executor, if the cluster has a `FaultHost`: a means to inject
 * a fault within a millisecond, as a simulation has. All other runs get the executor that confirms each fault by
 * observing its targets.
 */
export function chooseExecutor(
  stored: StoredSchedule,
  options: Omit<ExecutorRun, "schedule"> & { readonly hooks: TrialHooks },
  cluster: Cluster,
  system: System,
): Executor {
  const confirming = (trials: readonly Trial[]): Executor =>
    createExecutor({ ...options, trials, timeLimitMs: options.plan.time_limit_ms });
  if (stored.type === "trials") return confirming(stored.trials);

  const run = { ...options, schedule: { ...stored, ...triggersAndScenesOf(stored) } };
  if (cluster instanceof SimulatedCluster)
    return new OverlappingExecutor(new WorldHost(cluster.world, system, run), run);
  return hasFaultHost(cluster)
    ? new OverlappingExecutor(cluster.faultHost(run), run)
    : confirming(trialsOfList(stored.faults));
}
