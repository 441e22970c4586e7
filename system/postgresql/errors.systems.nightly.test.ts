import { until } from "../../cluster/testing/until.js";
import { sqlRequester } from "../common/sql.js";
import { describeErrors, type ErrorScene } from "../testing/errors.js";
import { contendedWrites, contendUntil } from "../testing/sql-errors.js";
import { driver } from "./client.js";
import { entry } from "./index.js";

const ask = sqlRequester(driver);
const sql = ({ cluster, leader }: ErrorScene, statement: string) =>
  ask(cluster.adminAddress(leader), statement, AbortSignal.timeout(30_000));
const waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

async function requireStandby(scene: ErrorScene, name: string): Promise<void> {
  await sql(scene, `ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
  await sql(scene, "SELECT pg_reload_conf()");
}

/** Lets a COMMIT wait for a standby that does not exist, and calls `interrupt` then. */
async function whileWaiting(scene: ErrorScene, interrupt: () => Promise<unknown>): Promise<void> {
  await requireStandby(scene, "absent");
  // The server needs a moment to apply the setting.
  const writing = until(
    "a write is not acknowledged",
    async () => (await scene.write(scene.leader, 5_000)).outcome !== "ok",
  );
  await until("a commit waits", async () => (await sql(scene, `SELECT 1 ${waiting}`)).length > 0);
  await interrupt();
  await writing;
  await scene.cluster.healEverything();
  await scene.bench.untilReady();
  await requireStandby(scene, "");
}

await describeErrors(
  entry,
  {
    "serialization failure": { keepsCluster: true, provoke: (scene) => contendUntil(scene, "serialization failure") },
    deadlock: { keepsCluster: true, provoke: (scene) => contendUntil(scene, "deadlock") },
    "standby wait cancelled": {
      keepsCluster: true,
      takesEffect: true,
      provoke: (scene) => whileWaiting(scene, () => sql(scene, `SELECT pg_cancel_backend(pid) ${waiting}`)),
    },
    "connection lost": {
      keepsCluster: true,
      takesEffect: true,
      provoke: (scene) =>
        whileWaiting(scene, async () => {
          await scene.cluster.processes.kill(scene.leader);
          await scene.bench.untilState(scene.leader, "exited");
        }),
    },
    timeout: { takesEffect: true, provoke: (scene) => whileWaiting(scene, () => Promise.resolve()) },
  },
  contendedWrites,
);
