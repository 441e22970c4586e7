// Runs the models against real servers.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Verdict } from "../../../checker/index.js";
import { nodeName } from "../../../cluster/index.js";
import { createLocalCluster } from "../../../cluster/local/index.js";
import { BenchCluster } from "../../../cluster/testing/bench-cluster.js";
import { until } from "../../../cluster/testing/until.js";
import { systemNamed } from "../../../plan/index.js";
import { lenientPlan, minos, temporaryFolder } from "../../../test/testing/minos.js";
import { describeInstalled } from "../../testing/installed.js";
import { openRedis } from "../client.js";
import { entry } from "../index.js";
import { keyspaceClient } from "./client.js";

async function resultOfModels(fields: object) {
  const cwd = temporaryFolder();
  const plan = lenientPlan({ seed: 1, keys: 1, rate_per_s: 20, operation_timeout_ms: "5s", ...fields });

  await minos(["run", "--system", "redis", "--on", "local", ...plan], { cwd });
  const { checkers } = JSON.parse(readFileSync(join(cwd, "results/latest/verdict.json"), "utf8")) as Verdict;
  return checkers.find(({ checker }) => checker === "object models");
}

await describeInstalled(entry, "the models of Redis", () => {
  test("servers with all switches agree with the models, and the verdict names the bug that these avoid", async () => {
    const thresholds = "objects=6,sync-through-disk=1,log-of-commands=1,lazy-freeing=1,small-encodings=1";

    const result = await resultOfModels({ thresholds, nemesis: "none", time_limit_ms: "10s" });

    expect(result).toMatchObject({
      valid: true,
      warnings: expect.arrayContaining([expect.stringContaining("stays away from a known bug")]),
    });
  });

  test("a replica with a misplaced key shows it, and gives the same answer each time, so it does not seem to lag", async () => {
    const { signal } = new AbortController();
    const bench = await BenchCluster.create(createLocalCluster, await systemNamed("redis"), {
      nodes: 3,
      replication: 3,
    });
    onTestFinished(async () => {
      await bench.cluster.teardown();
      await bench.removeDirectory();
    });
    await bench.cluster.boot(signal);

    const replica = bench.cluster.clientAddress(nodeName("n2"));
    const redis = await openRedis(replica, signal);
    onTestFinished(() => redis.disconnect());
    await until("a replica that has its data", async () => (await redis.info()).includes("master_link_status:up"));
    await redis.config("SET", "replica-read-only", "no");
    await redis.select(2);
    await redis.set("misplaced", "1");

    const client = keyspaceClient(replica, [1, 2], { local: { kind: "replica-read" } });
    onTestFinished(() => client.close());
    const request = { function: "local", key: "keys-0", input: { pageSize: 0 }, timeoutMs: 5_000 };
    const read = () => client.invoke(request, { called: () => undefined, returned: () => undefined });

    const first = await read();
    expect(first).toMatchObject({ output: { result: { "2 misplaced": { content: "1" } } } });
    expect(await read()).toEqual(first);
  });

  test("a primary that is cut off loses writes, and yet no object is given up and the last audit is complete", async () => {
    const isolation = { kind: "partition", shape: "isolate-leader", mode: "reset", group: 0, scope: "group" };
    const faults = [{ ...isolation, at_ms: 2_000, for_ms: 10_000, glitch: true }];

    const result = await resultOfModels({ thresholds: "objects=4", time_limit_ms: "40s", faults });

    expect(result).toMatchObject({ valid: true });
    expect(JSON.stringify(result)).not.toMatch(/gave up|was incomplete/);
    expect(JSON.stringify(result)).toContain("it did not rely on");
  });
});
