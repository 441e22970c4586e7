// Finds a run's leftovers among the processes and in the registry, without asking the cluster.
import { operatingSystem } from "../../index.js";
import { runIdVariable, storedRuns } from "../registry.js";

/** Processes that live and have the run's id in their environment. */
export function livingOf(runId: string): readonly number[] {
  const table = operatingSystem.processesSync();
  return table
    .pids()
    .filter(
      (pid) => table.environmentOf(pid).includes(`${runIdVariable}=${runId}`) && table.factsOf(pid)?.state !== "exited",
    );
}

export function leftoversOf(runId: string): readonly string[] {
  const records = storedRuns().filter(({ record }) => record?.runId === runId);
  return [...livingOf(runId).map((pid) => `process ${pid}`), ...records.map(({ path }) => path)];
}
