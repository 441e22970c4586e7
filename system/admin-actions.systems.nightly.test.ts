// Each system boots with its smallest thresholds, and confirms each of its admin actions.
import { expect, onTestFinished, test } from "vitest";
import { partOf, type System } from "../cluster/index.js";
import { BenchCluster } from "../cluster/testing/bench-cluster.js";
import { until } from "../cluster/testing/until.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { agreedLeader } from "../nemesis/index.js";
import { systemNamed } from "../plan/index.js";
import { catalogue } from "./catalogue.js";
import { describeInstalled } from "./testing/installed.js";

function withSmallest(system: System): System {
  const thresholds = Object.fromEntries(
    Object.entries(system.thresholds ?? {}).map(([name, values]) => [name, Math.min(...values)]),
  );
  return { ...system, launch: (context) => system.launch({ ...context, thresholds }) };
}

for (const entry of await catalogue())
  await describeInstalled(entry, entry.name, () => {
    test("confirms each admin action, and none on a dead node", async () => {
      const system = withSmallest(await systemNamed(entry.name));
      const { nodes = 3 } = system.defaults ?? {};
      const bench = await BenchCluster.create(createLocalCluster, system, { nodes, replication: nodes });
      const { cluster } = bench;
      const { signal } = new AbortController();
      onTestFinished(async () => {
        await cluster.teardown();
        await bench.removeDirectory();
      });
      await cluster.boot(signal);
      const poll = async () => {
        const statuses = await Promise.all(cluster.nodes.map((node) => cluster.status(node, signal)));
        return system.electsLeaders === true
          ? agreedLeader(statuses, { group: 0, members: cluster.nodes })
          : (cluster.nodes[0] ?? null);
      };
      const target = () => until("the nodes agree on a leader", poll, { withinMs: 60_000, everyMs: 200 });
      const adminActions = partOf(cluster, "adminActions");
      for (const { name } of adminActions.offered)
        await expect(adminActions.perform(name, await target(), signal), name).resolves.toBeTruthy();
      const dead = await target();
      await cluster.processes.kill(dead);
      await bench.untilState(dead, "exited");
      for (const { name } of adminActions.offered)
        await expect(adminActions.perform(name, dead, signal), name).rejects.toBeInstanceOf(Error);
    });
  });
