// Threads of an unmodified server are held, and other faults still work on it. test/thread-races/ has the harder cases.
import { expect, onTestFinished, test } from "vitest";
import { nodeName, partOf } from "../cluster/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { BenchCluster, type CreateCluster } from "../cluster/testing/bench-cluster.js";
import { until } from "../cluster/testing/until.js";
import { systemNamed } from "../plan/index.js";
import { entry as etcd } from "./etcd/index.js";
import { describeInstalled } from "./testing/installed.js";

const node = nodeName("n1");
const create: CreateCluster = (options) => createLocalCluster({ ...options, prepare: ["hold-threads"] });
/** The function has moved in release 3.5. */
const onlyInStop = ["go.etcd.io/etcd/embed.(*Etcd).Close", "go.etcd.io/etcd/server/v3/embed.(*Etcd).Close"];

await describeInstalled(etcd, "held threads", () => {
  test("a node is held in drawn functions, can be paused meanwhile, and is held in a named one when it stops", async () => {
    const bench = await BenchCluster.create(create, await systemNamed("etcd"), { nodes: 1, replication: 1 });
    const { cluster } = bench;
    onTestFinished(async () => {
      await cluster.teardown();
      await bench.removeDirectory();
    });
    await cluster.boot(AbortSignal.timeout(60_000));
    await bench.operateUntilOk(node, "put", "k0", 0);
    const held: string[] = [];
    const onHold = (name: string): void => void held.push(name);

    await partOf(cluster, "threads").hold(node, { holdMs: 5, seed: 1, functions: onlyInStop, onHold });
    await until("a drawn function is held", async () => {
      await bench.operateUntilOk(node, "put", "k0", 1);
      return held.length > 0;
    });

    await cluster.processes.pause(node);
    await bench.untilState(node, "paused");
    await cluster.processes.resume(node);

    await cluster.processes.terminate(node);
    await until("the named function is held", () => held.some((name) => onlyInStop.includes(name)));
    await until("the node has ended", () => bench.events.some(({ type }) => type === "exited"));
    expect(bench.events).toMatchObject([{ type: "started" }, { type: "exited", expected: true }]);
  });
});
