import { expect, test } from "vitest";
import { systemNamed } from "../../plan/index.js";
import { allTcpSockets, nodeName, socketInodes } from "../../cluster/index.js";
import { BenchCluster } from "../../cluster/testing/bench-cluster.js";
import { createLocalCluster } from "../../cluster/local/index.js";
import { installedReleases } from "../common/releases.js";
import { describeInstalled } from "../testing/installed.js";
import { entry } from "./index.js";

const releases = await installedReleases(entry);

await describeInstalled(entry, "the servers of ZooKeeper", () => {
  test.for(releases)(
    "$version listen on loopback, and call each other back through the proxies",
    async ({ version }, { onTestFinished }) => {
      const system = await systemNamed(entry.name, { system_version: version });
      const bench = await BenchCluster.create(createLocalCluster, system, { nodes: 3, replication: 3 });
      const { cluster } = bench;
      onTestFinished(async () => {
        await cluster.teardown();
        await bench.removeDirectory();
      });
      await cluster.boot(new AbortController().signal);
      // Servers hang up on a peer with a lower number, and call it back.
      const lowest = nodeName("n1");
      await cluster.processes.kill(lowest);
      await bench.untilState(lowest, "exited");
      await cluster.processes.start(lowest);
      await bench.operateUntilOk(lowest, "put", "key", 1);

      const processes = await Promise.all(cluster.nodes.map((node) => cluster.processes.observe(node)));
      const inodes = new Set(processes.flatMap(({ pid }) => [...socketInodes(pid ?? 0)]));
      const sockets = allTcpSockets().filter(({ inode }) => inodes.has(inode));
      const listeners = sockets.filter(({ state }) => state === "listening");
      // Each server has a port for clients and one for votes.
      expect(listeners.length).toBeGreaterThanOrEqual(6);
      expect(new Set(listeners.map(({ localHex }) => localHex))).toEqual(new Set(["0100007F"]));
      expect(sockets.filter(({ remotePort }) => listeners.some(({ localPort }) => localPort === remotePort))).toEqual(
        [],
      );
    },
  );
});
