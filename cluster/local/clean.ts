// Removes what local runs have left behind, for `minos clean`. A run leaves processes and files if its "owner", the
// Minos process that ran it, dies without a teardown, as after `kill -9`. registry.ts keeps the records that show them.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { mayLive, operatingSystem, reasonToKeepRun, removeDeadFolders, type CleanReport } from "../index.js";
import { readOwnerFile, removeDeadClaims, storedRuns, survivorsOf, type RunRecord } from "./registry.js";
import { describeChild, killSurvivors } from "./run-processes.js";

/**
 * Kills the processes of dead owners' runs, and removes their records, their claims of ports and their temporary
 * folders. Keeps histories, logs and data directories, and everything whose owner may be alive.
 * `ended` has the ids of runs that the user declares to be over (see `reasonToKeepRun`).
 */
export async function cleanLocal(ended: readonly string[] = []): Promise<CleanReport> {
  const removed: string[] = [];
  const kept: string[] = [];
  const failed: string[] = [];

  for (const { path, record } of storedRuns()) {
    if (record === null) {
      failed.push(`${path} is not a run's record`);
      continue;
    }
    const name = `run ${record.runId}`;
    const reason = reasonToKeepRun(record.runId, record.owner, ended);
    if (reason !== null) {
      kept.push(`${name}: ${reason}`);
      continue;
    }

    // The `stubborn` processes are those that still live some seconds after SIGKILL.
    const { killed, stubborn } = await killSurvivors(withoutStalePids(record), operatingSystem);
    removed.push(...killed.map((child) => `${name}: ${describeChild(child)}`));
    failed.push(...stubborn.map((child) => `${name}: ${describeChild(child)} did not go`));
    if (stubborn.length > 0) continue;

    // The run's directory has a copy of the record. Another run may have used the directory since, so the copy is
    // removed only if it has this run's random token.
    const ownerFile = join(record.directory, "owner.json");
    if (readOwnerFile(ownerFile)?.token === record.token) rmSync(ownerFile, { force: true });
    rmSync(path, { force: true });
    removed.push(`${name}: its record`);
  }

  const claims = removeDeadClaims();
  const noun = claims === 1 ? "claim" : "claims";
  if (claims > 0) removed.push(`${claims} port ${noun}`);

  const folders = removeDeadFolders();
  return {
    removed: [...removed, ...folders.removed],
    kept: [...kept, ...folders.kept],
    failed: [...failed, ...folders.failed],
  };
}

/**
 * Drops the recorded processes of a run from another boot. Pids and start times begin anew at each boot, so the same
 * pair may now be a process of somebody else.
 */
const withoutStalePids = (record: RunRecord): RunRecord =>
  record.owner.bootId === operatingSystem.bootId() ? record : { ...record, children: [] };

/** The ids of the runs whose owner is dead while one of their processes lives. */
export function abandonedRuns(): readonly string[] {
  const records = storedRuns()
    .map(({ record }) => record)
    .filter((record) => record !== null);
  const abandoned = records.filter(
    (record) => !mayLive(record.owner) && survivorsOf(withoutStalePids(record)).length > 0,
  );
  return abandoned.map(({ runId }) => runId);
}
