// A run ignores the errors of housekeeping, so a task with a mistake would do nothing in silence. Here each task must
// succeed on a healthy cluster, which has the largest value of each threshold, and so has all its switches on.
import { expect, onTestFinished, test } from "vitest";
import { nodeName, type Address, type System } from "../cluster/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { BenchCluster } from "../cluster/testing/bench-cluster.js";
import { until } from "../cluster/testing/until.js";
import { systemNamed } from "../plan/index.js";
import { catalogue } from "./catalogue.js";
import type { Task } from "./common/housekeeping.js";
import { Channel } from "./etcd/grpc/channel.js";
import { tasks as tasksOfEtcd } from "./etcd/housekeeping.js";
import { openRedis } from "./redis/client.js";
import { tasks as tasksOfRedis } from "./redis/housekeeping.js";
import { describeInstalled } from "./testing/installed.js";
import { tasks as tasksOfZooKeeper } from "./zookeeper/housekeeping.js";
import { openSession } from "./zookeeper/session.js";

const { signal } = new AbortController();

async function performAll<Connection>(tasks: readonly Task<Connection>[], connection: Connection): Promise<void> {
  // etcd refuses a learner until its members have been connected for 5 s.
  const patience = { withinMs: 15_000, everyMs: 500 };
  for (const [serial, task] of tasks.entries())
    await until(`task ${serial} succeeds`, () => task(connection, serial).then(() => true), patience);
}

const performers: Readonly<Record<string, (address: Address) => Promise<void>>> = {
  etcd: async (address) => performAll(tasksOfEtcd, await Channel.open(address, signal)),
  redis: async (address) => performAll(tasksOfRedis, await openRedis(address, signal)),
  zookeeper: async (address) => performAll(tasksOfZooKeeper, { address, session: await openSession(address, signal) }),
};

function withLargest(system: System): System {
  const largest = Object.entries(system.thresholds ?? {}).map(([name, values]) => [name, Math.max(...values)] as const);
  return { ...system, launch: (context) => system.launch({ ...context, thresholds: Object.fromEntries(largest) }) };
}

for (const entry of await catalogue()) {
  const perform = performers[entry.name];
  if (perform === undefined) continue;

  await describeInstalled(entry, entry.name, () => {
    test("accepts its switches and each task of its housekeeping", async () => {
      const system = withLargest(await systemNamed(entry.name));
      const bench = await BenchCluster.create(createLocalCluster, system, { nodes: 3, replication: 3 });
      onTestFinished(async () => {
        await bench.cluster.teardown();
        await bench.removeDirectory();
      });
      await bench.cluster.boot(signal);

      await expect(perform(bench.cluster.clientAddress(nodeName("n1")))).resolves.toBeUndefined();
    });
  });
}
