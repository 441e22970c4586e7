// Each system with `membership` replaces its leader.
import { expect, onTestFinished, test } from "vitest";
import type { ClusterEvent, ClusterOptions } from "../cluster/index.js";
import { BenchCluster } from "../cluster/testing/bench-cluster.js";
import { until } from "../cluster/testing/until.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { defaultExecutorLimits, limitsOf } from "../nemesis/executors/contract.js";
import { delayWithTimer } from "../nemesis/executors/delay.js";
import { agreedLeader } from "../nemesis/index.js";
import { NodeControl } from "../nemesis/faults/node-control.js";
import { statusesOf } from "../nemesis/faults/observe.js";
import { systemNamed } from "../plan/index.js";
import { catalogue } from "./catalogue.js";
import { describeInstalled } from "./testing/installed.js";

const create = (options: ClusterOptions) => createLocalCluster({ ...options, prepare: ["change-members"] });

for (const entry of (await catalogue()).filter(({ name }) => ["etcd", "nats", "zookeeper"].includes(name)))
  await describeInstalled(entry, entry.name, () => {
    test("removes its leader, and adds it again with an empty disk", async () => {
      const system = await systemNamed(entry.name);
      const bench = await BenchCluster.create(create, system, { nodes: 3, replication: 3 });
      const { cluster } = bench;
      onTestFinished(async () => {
        await cluster.teardown();
        await bench.removeDirectory();
      });
      const events: ClusterEvent[] = [];
      cluster.onEvent((event) => events.push(event));
      await cluster.boot(new AbortController().signal);
      const poll = async () => agreedLeader(await statusesOf(cluster), { group: 0, members: cluster.nodes });
      const leader = await until("the nodes agree on a leader", poll, { withinMs: 60_000, everyMs: 200 });
      const limits = { ...defaultExecutorLimits, ...limitsOf(system.timing) };
      const control = new NodeControl({
        cluster,
        clients: null,
        ...limits,
        nowMs: () => performance.now(),
        delay: delayWithTimer,
      });
      const out = await control.changeMembers((changes, isLate) =>
        changes.begin({ how: "replace", group: 0, nodes: [leader] }, isLate),
      );
      expect(out.nodes?.[leader]?.extra).toMatchObject({ members: cluster.nodes.filter((node) => node !== leader) });
      const back = await control.changeMembers((changes, isLate) => changes.end([leader], isLate));
      expect(back.nodes?.[leader]?.extra).toMatchObject({ members: cluster.nodes });
      expect(events.filter((one) => one.type === "panic" || (one.type === "exited" && !one.expected))).toEqual([]);
    });
  });
