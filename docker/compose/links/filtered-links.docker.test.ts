// What the services themselves and their kernels see of a cut. The filters' own counts prove nothing here.
import { readFileSync } from "node:fs";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { nodeName, partOf, type NodeName } from "../../../cluster/index.js";
import { BenchCluster } from "../../../cluster/testing/bench-cluster.js";
import { elapse, until } from "../../../cluster/testing/until.js";
import { isNightly } from "../../../test/testing/cases.js";
import { ComposeCluster } from "../cluster.js";
import { readProject } from "../file/project.js";
import { chatter, type Heard } from "../testing/chatter-system.js";
import { describeWithCompose, writeProject } from "../testing/tiny-project.js";

const a = nodeName("n1");
const b = nodeName("n2");
const there = { from: a, to: b };
const back = { from: b, to: a };
const silenceMs = 300;

await describeWithCompose("the links of a compose file", () => {
  let bench: BenchCluster;
  const links = () => partOf(bench.cluster, "links");
  const heardBy = async (node: NodeName) =>
    (await bench.cluster.status(node, AbortSignal.timeout(10_000))).extra as Heard;
  const untilHears = async (node: NodeName, bytes = 1): Promise<void> => {
    const before = await heardBy(node);
    await until(`${node} hears TCP and UDP`, async () => {
      const now = await heardBy(node);
      return now.datagrams > before.datagrams && now.bytes >= before.bytes + bytes;
    });
  };
  /** The packets that the node's kernel has handed to any protocol. */
  const deliveredTo = async (node: NodeName): Promise<number> => {
    const { pid } = await bench.cluster.processes.observe(node);
    const [names = [], values = []] = readFileSync(`/proc/${pid}/net/snmp`, "utf8")
      .split("\n")
      .map((line) => line.split(" "));
    return Number(values[names.indexOf("InDelivers")]);
  };

  beforeAll(async () => {
    bench = await BenchCluster.create(
      async (options) => {
        // After each exit of a service that may configure its network, the filter restores all packet rules.
        const more = { services: { [a]: { cap_add: ["NET_ADMIN"] } }, "x-minos": { allow: ["host-access"] } };
        const project = await readProject(await writeProject(options.directory, options.system, options.nodes, more));
        return new ComposeCluster({ ...options, project });
      },
      chatter,
      { nodes: 2, replication: 2 },
    );
    await bench.cluster.boot(AbortSignal.timeout(60_000));
    await Promise.all([untilHears(a), untilHears(b)]);
  });
  afterEach(async () => {
    await bench.cluster.healEverything();
    await Promise.all([untilHears(a), untilHears(b)]);
  });
  afterAll(async () => {
    await bench?.cluster.teardown();
    await bench?.removeDirectory();
  });

  test.each(isNightly ? (["stall", "drop"] as const) : (["stall"] as const))(
    "a cut in mode %s lets no packet through, also after a restart of either end",
    async (mode) => {
      await links().cut([there, back], mode);
      const address = bench.cluster.clientAddress(a);
      for (const node of [a, b]) {
        await bench.cluster.processes.kill(node);
        await bench.untilState(node, "exited");
        await bench.cluster.processes.start(node);
        await bench.untilReady();
      }
      const offered = await Promise.all([there, back].map(async (link) => (await bench.observe(link)).offeredBytes));
      // The questions of this test are packets too, so their connections must have ended.
      await elapse(silenceMs);
      const before = await Promise.all([a, b].map(deliveredTo));
      for (const [index, link] of [there, back].entries())
        await until("both send", async () => (await bench.observe(link)).offeredBytes > (offered[index] ?? 0) + 100);
      await elapse(silenceMs);
      expect(await Promise.all([a, b].map(deliveredTo))).toEqual(before);
      for (const node of [a, b]) expect(await heardBy(node)).toEqual({ datagrams: 0, bytes: 0, sendErrors: 0 });
      expect(bench.cluster.clientAddress(a)).toEqual(address);
    },
  );

  test.each(["stall", "drop", "reset"] as const)(
    "a one-way cut in mode %s leaves the other direction open",
    async (mode) => {
      await links().cut([there], mode);
      // Far more than TCP sends without an acknowledgement.
      await untilHears(a, 30_000);
      const before = await heardBy(b);
      await untilHears(a, 30_000);
      expect(await heardBy(b)).toEqual(before);
    },
  );

  test("a connection that has lost bytes ends with the cut, also if its other direction is busy", async () => {
    const endsAtB = async () => {
      const answer = await fetch(`http://${bench.cluster.clientAddress(b).host}:5002/ends`);
      return Number(await answer.text());
    };
    await untilHears(b, 30_000);
    await links().cut([there], "drop");
    await untilHears(a, 30_000);
    const before = await endsAtB();
    await links().heal([there]);
    await until("it ends", async () => (await endsAtB()) > before);
  });

  test("held datagrams arrive when a stall ends", async () => {
    await links().cut([there], "stall");
    const before = await heardBy(b);
    const { offeredBytes } = await bench.observe(there);
    await until("datagrams wait", async () => (await bench.observe(there)).offeredBytes > offeredBytes + 50);
    await bench.cluster.processes.pause(a);
    await links().heal([there]);
    await until("they arrive", async () => (await heardBy(b)).datagrams > before.datagrams);
  });

  test("loss drops some packets of a link, and passes the others", async () => {
    const packets = partOf(bench.cluster, "packets");
    await packets.drop([there], 50);
    await until("both kinds are counted", async () => {
      const seen = await packets.observe();
      return (
        seen.length === 1 &&
        seen.every((one) => one.droppedPackets > 10 && one.offeredPackets > one.droppedPackets + 10)
      );
    });
    await packets.drop([there], null);
    expect(await packets.observe()).toEqual([]);
  });
});
