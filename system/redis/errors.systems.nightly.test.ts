import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import type { Redis } from "ioredis";
import { onTestFinished } from "vitest";
import { until } from "../../cluster/testing/until.js";
import { describeErrors, type ErrorScene } from "../testing/errors.js";
import { openRedis } from "./client.js";
import { entry } from "./index.js";

/** Kills both replicas with their Sentinels, so no failover follows. Connects to the primary. */
async function primaryAlone({ bench, cluster, leader, followers }: ErrorScene): Promise<Redis> {
  for (const node of followers) await cluster.processes.kill(node);
  for (const node of followers) await bench.untilState(node, "exited");
  const redis = await openRedis(cluster.clientAddress(leader), AbortSignal.timeout(30_000));
  onTestFinished(() => redis.disconnect());
  return redis;
}

/** Sends a write, and interrupts its client once the primary has blocked that. */
async function interrupted(scene: ErrorScene, redis: Redis, interrupt: (id: string) => Promise<unknown>) {
  const writing = scene.write(scene.leader);
  const blocked = /^id=(\d+) .* flags=b .* cmd=(?:set|wait) /m;
  await interrupt(await until("a blocked client", async () => blocked.exec(String(await redis.client("LIST")))?.[1]));
  await writing;
}

const writeUntil = ({ write, leader }: ErrorScene, error: string) =>
  until(error, async () => (await write(leader)).error === error);

await describeErrors(entry, {
  READONLY: { provoke: ({ write, followers: [replica] }) => write(replica) },
  NOREPLICAS: {
    settings: "min-replicas-to-write=1",
    provoke: (scene) => primaryAlone(scene).then(() => writeUntil(scene, "NOREPLICAS")),
  },
  LOADING: {
    async provoke(scene) {
      const { bench, cluster, leader } = scene;
      const redis = await primaryAlone(scene);
      // A loading server answers after each 1,024 commands of its file.
      await Promise.all(Array.from({ length: 5_000 }, () => redis.incr("filler")));
      await cluster.processes.kill(leader);
      await bench.untilState(leader, "exited");
      await appendFile(join(bench.options.directory, "nodes", leader, "data/redis.conf"), "key-load-delay 1000\n");
      await cluster.processes.start(leader);
      await writeUntil(scene, "LOADING");
      await bench.operateUntilOk(leader, "get", "k", null);
    },
  },
  "WAIT failed": {
    settings: "wait=1",
    takesEffect: true,
    async provoke(scene) {
      const redis = await primaryAlone(scene);
      await interrupted(scene, redis, (id) => redis.client("UNBLOCK", id, "ERROR"));
    },
  },
  "connection lost": {
    async provoke(scene) {
      const redis = await primaryAlone(scene);
      await redis.client("PAUSE", 60_000, "WRITE");
      await interrupted(scene, redis, (id) => redis.client("KILL", "ID", id));
      await redis.client("UNPAUSE");
    },
  },
  timeout: {
    settings: "wait=1",
    takesEffect: true,
    provoke: (scene) => primaryAlone(scene).then(() => scene.write(scene.leader, 2_000)),
  },
});
