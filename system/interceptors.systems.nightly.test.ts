// Real servers behind their interceptors: confined, with their companions, on disks that can lose power.
import { expect, onTestFinished, test } from "vitest";
import { nodeName, partOf, type CapabilityName, type InterceptorEvent } from "../cluster/index.js";
import { BenchCluster, type CreateCluster } from "../cluster/testing/bench-cluster.js";
import { until } from "../cluster/testing/until.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { describeWithPowerCuts } from "../cluster/local/testing/require-power-cuts.js";
import { systemNamed } from "../plan/index.js";
import { entry as etcd } from "./etcd/index.js";
import { entry as nats } from "./nats/index.js";
import { entry as patroni } from "./patroni/index.js";
import { describeInstalled } from "./testing/installed.js";
import { entry as zookeeper } from "./zookeeper/index.js";

const node = nodeName("n1");

function testInterceptors(name: string, expectedPoint: RegExp, ...more: readonly CapabilityName[]): void {
  const create: CreateCluster = (options) =>
    createLocalCluster({ ...options, prepare: ["crash-points", "power-cut", ...more] });
  describeWithPowerCuts(name, () =>
    test("shows its points, and comes back from a pause and a power cut at a held call", async () => {
      const bench = await BenchCluster.create(create, await systemNamed(name), { nodes: 3, replication: 3 });
      const { cluster } = bench;
      onTestFinished(async () => {
        expect((await cluster.teardown()).leftBehind).toEqual([]);
        await bench.removeDirectory();
      });
      const interceptors = partOf(cluster, "interceptors");
      const events = [] as InterceptorEvent[];
      interceptors.listen((event) => events.push(event));
      await cluster.boot(AbortSignal.timeout(120_000));
      await until("its expected crash point is seen", () => events.some(({ point }) => expectedPoint.test(point)));

      await cluster.processes.kill(node);
      await interceptors.arm(node, { point: "write *", skip: 0, act: "hang" });
      await cluster.processes.start(node);
      await until("a write is held", () => events.some(({ type }) => type === "reached"));
      await cluster.processes.pause(node);
      await bench.untilState(node, "paused");
      await cluster.processes.resume(node);
      expect(await partOf(cluster, "power").cut(node, { hangMs: 50, flush: true })).toMatchObject({ marker: "kept" });
      await cluster.processes.start(node);
      await bench.untilReady([node]);
      const isDefault = (event: (typeof bench.events)[number]) =>
        event.type === "started" ||
        (event.type === "exited" && event.expected) ||
        // Python and Java have handlers without SA_RESTART, so Minos notes a call that a signal interrupts.
        (event.type === "notice" && event.cause === "call-interrupted") ||
        // A backend of PostgreSQL ends with code 1 when it loses its connection.
        (event.type === "process-failed" && event.process.program === "postgres") ||
        // Patroni logs a traceback, and goes on, whenever etcd does not answer in time.
        (event.type === "caught-panic" && name === "patroni" && event.line.includes("EtcdConnectionFailed")) ||
        // Patroni restarts PostgreSQL by design.
        (event.type === "server-replaced" && name === "patroni");
      expect(bench.events.filter((event) => !isDefault(event))).toEqual([]);
    }, 180_000),
  );
}

testInterceptors("store", /^sync /, "clock-rate");
await describeInstalled(etcd, "Go", () => testInterceptors("etcd", /^sync etcd\/member\/wal\/#-#\.wal$/));
await describeInstalled(nats, "Go", () => testInterceptors("nats", /^write .*\/S-R#F-#\//));
await describeInstalled(zookeeper, "Java", () =>
  testInterceptors("zookeeper", /^rename version-#\/currentEpoch$/, "clock"),
);
await describeInstalled(patroni, "C and Python", () => testInterceptors("patroni", /^sync postgresql\/pg_wal\/#$/));
