import { partOf } from "../../cluster/index.js";
import { until } from "../../cluster/testing/until.js";
import { openSession } from "../common/sql.js";
import { describeErrors, type ErrorScene } from "../testing/errors.js";
import { contendedWrites, contendUntil } from "../testing/sql-errors.js";
import { dialect } from "./client.js";
import { entry } from "./index.js";

const isolate = ({ bench, cluster, leader }: ErrorScene, mode: "reset" | "stall") =>
  partOf(cluster, "links").cut(
    bench.links.filter(({ from, to }) => from === leader || to === leader),
    mode,
  );

/** Stalls the node's links between a BEGIN and its COMMIT. A lock holds the transaction there. */
async function stalledCommit(scene: ErrorScene, timeoutMs: number, interrupt?: () => Promise<unknown>): Promise<void> {
  const { cluster, leader, write } = scene;
  const { socket, query } = await openSession(
    dialect.driver,
    cluster.adminAddress(leader),
    AbortSignal.timeout(30_000),
  );
  const untilRunning = (statement: RegExp) =>
    until(String(statement), async () =>
      (await query("SHOW PROCESSLIST")).flat().some((cell) => statement.test(String(cell))),
    );
  await query("BEGIN");
  await query(`SELECT v FROM items WHERE k = '"a"' FOR UPDATE`);
  const writing = write(leader, timeoutMs);
  await untilRunning(/^INSERT/);
  await isolate(scene, "stall");
  await query("ROLLBACK");
  await untilRunning(/^COMMIT/);
  socket.destroy();
  await interrupt?.();
  await writing;
}

await describeErrors(
  entry,
  {
    conflict: { keepsCluster: true, provoke: (scene) => contendUntil(scene, "conflict") },
    "doubted conflict": {
      async provoke({ bench, cluster, leader, followers: [other, killed], write }) {
        await cluster.processes.kill(killed);
        await bench.untilState(killed, "exited");
        await until("a doubted conflict", async () =>
          (await Promise.all([write(leader), write(other)])).some(({ error }) => error === "doubted conflict"),
        );
      },
    },
    "record changed": {
      settings: "innodb_snapshot_isolation=on",
      provoke: (scene) => contendUntil(scene, "record changed"),
    },
    timeout: { keepsCluster: true, takesEffect: true, provoke: (scene) => stalledCommit(scene, 2_000) },
    "not ready": {
      keepsCluster: true,
      // This also shows that the nodes find no way around the proxies.
      async provoke(scene) {
        await isolate(scene, "reset");
        await until("a refusal", async () => (await scene.write(scene.leader)).error === "not ready");
      },
    },
    "commit failed": { keepsCluster: true, provoke: (scene) => stalledCommit(scene, 60_000) },
    "connection lost": {
      provoke: (scene) =>
        stalledCommit(scene, 60_000, async () => {
          await scene.cluster.processes.kill(scene.leader);
          await scene.bench.untilState(scene.leader, "exited");
        }),
    },
  },
  contendedWrites,
);
