// Chooses the executor of a run: the part of the nemesis that carries out the schedule of faults.
import type { Cluster } from "../../cluster/index.js";
import {
  createExecutor,
  hasExecutor,
  trialsOfList,
  triggersAndScenesOf,
  type Executor,
  type ExecutorRun,
  type StoredSchedule,
  type Trial,
  type TrialHooks,
} from "../../nemesis/index.js";

/**
 * A schedule with overlapping faults gets the executor that its cluster brings for them. All other runs get the executor
 * that confirms each fault by observing its targets.
 */
export function chooseExecutor(
  stored: StoredSchedule,
  options: Omit<ExecutorRun, "schedule"> & { readonly hooks: TrialHooks },
  cluster: Cluster,
): Executor {
  const confirming = (trials: readonly Trial[]): Executor =>
    createExecutor({ ...options, trials, timeLimitMs: options.plan.time_limit_ms });
  if (stored.type === "trials") return confirming(stored.trials);
  if (!hasExecutor(cluster)) return confirming(trialsOfList(stored.faults));

  const run = { ...options, schedule: { ...stored, ...triggersAndScenesOf(stored) } };
  return cluster.overlappingExecutor(run);
}
