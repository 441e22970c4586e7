// A run draws each switch only now and then, so one that a system refuses would only seem to be a failed boot. Here each
// system boots with the largest value of each threshold, and so with all its switches on.
import { expect, onTestFinished, test } from "vitest";
import type { System } from "../cluster/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { BenchCluster } from "../cluster/testing/bench-cluster.js";
import { systemNamed } from "../plan/index.js";
import { catalogue } from "./catalogue.js";
import { describeInstalled } from "./testing/installed.js";

const { signal } = new AbortController();
const systemsWithSwitches = ["etcd", "redis", "zookeeper"];

function withLargest(system: System): System {
  const largest = Object.entries(system.thresholds ?? {}).map(([name, values]) => [name, Math.max(...values)] as const);
  return { ...system, launch: (context) => system.launch({ ...context, thresholds: Object.fromEntries(largest) }) };
}

for (const entry of await catalogue()) {
  if (!systemsWithSwitches.includes(entry.name)) continue;

  await describeInstalled(entry, entry.name, () => {
    test("boots with all its switches on", async () => {
      const system = withLargest(await systemNamed(entry.name));
      const bench = await BenchCluster.create(createLocalCluster, system, { nodes: 3, replication: 3 });
      onTestFinished(async () => {
        await bench.cluster.teardown();
        await bench.removeDirectory();
      });

      await expect(bench.cluster.boot(signal)).resolves.toHaveProperty("bootMs");
    });
  });
}
