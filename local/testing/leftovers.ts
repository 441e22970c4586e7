// Finds a run's leftovers in /proc and the registry, without asking the cluster.
import { environmentOf, listPids, readProcess } from "../../cluster/index.js";
import { runIdVariable, storedRuns } from "../registry.js";

/** Processes that live and have the run's id in their environment. */
export function livingOf(runId: string): readonly number[] {
  return listPids().filter(
    (pid) => environmentOf(pid).includes(`${runIdVariable}=${runId}`) && readProcess(pid)?.state !== "exited",
  );
}

export function leftoversOf(runId: string): readonly string[] {
  const records = storedRuns().filter(({ record }) => record?.runId === runId);
  return [...livingOf(runId).map((pid) => `process ${pid}`), ...records.map(({ path }) => path)];
}
