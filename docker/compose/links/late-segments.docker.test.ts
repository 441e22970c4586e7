// What a service itself sees of late segments. ../peers.docker.nightly.test.ts has whole runs.
import { expect, onTestFinished, test } from "vitest";
import { nodeName, partOf } from "../../../cluster/index.js";
import { BenchCluster, type CreateCluster } from "../../../cluster/testing/bench-cluster.js";
import { until } from "../../../cluster/testing/until.js";
import { ComposeCluster } from "../cluster.js";
import { readProject } from "../file/project.js";
import { chatter, type Heard } from "../testing/chatter-system.js";
import { describeWithCompose, writeProject } from "../testing/tiny-project.js";

const there = { from: nodeName("n1"), to: nodeName("n2") };
const back = { from: there.to, to: there.from };

const create: CreateCluster = async (options) => {
  const project = await readProject(await writeProject(options.directory, options.system, options.nodes));
  return new ComposeCluster({ ...options, project, prepare: ["late-messages"] });
};

await describeWithCompose("late segments", () => {
  test("held bytes are overtaken by a new connection, outlast a cut, and then reach the service", async () => {
    const bench = await BenchCluster.create(create, chatter, { nodes: 2, replication: 2 });
    onTestFinished(async () => {
      await bench.cluster.teardown();
      await bench.removeDirectory();
    });
    await bench.cluster.boot(AbortSignal.timeout(60_000));
    const links = partOf(bench.cluster, "links");
    const lateOf = async () => (await bench.observe(there)).late;
    const heardBytes = async () =>
      ((await bench.cluster.status(there.to, AbortSignal.timeout(10_000))).extra as Heard).bytes;
    await until("the receiver hears the sender", async () => (await heardBytes()) > 0);

    await links.holdNext?.([there], 1_000);
    await until("bytes are held", async () => (await lateOf())?.heldBytes !== 0);
    const { passedBytes = 0 } = (await lateOf()) ?? {};
    await until("newer bytes pass", async () => (await lateOf())?.passedBytes !== passedBytes);

    await links.cut([there, back], "reset");
    await until("the other connections are closed", async () => (await bench.observe(there)).openConnections === 0);
    const bytesBefore = await heardBytes();
    const { heldBytes } = (await lateOf()) ?? {};
    await links.holdNext?.([there], null);

    await until("the receiver reads the held bytes", async () => (await heardBytes()) > bytesBefore);
    expect(await lateOf()).toMatchObject({ heldBytes: 0, deliveredBytes: heldBytes });
  });
});
