// Tests packet loss on the real engine and kernel, using kernel counters and delivered bytes. Only
// the target link loses packets, until the heal. Only the sidecar may change rules, in one
// namespace.
import { expect, test } from "vitest";
import { linkName, nodeName, partOf } from "../cluster/index.js";
import { bootTiny, containerOf } from "./testing/boot.js";
import { describeWithDocker } from "./testing/require-docker.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");
const cut = { from: n1, to: n2 };

await describeWithDocker("packets of links", () => {
  test("all packets of one link are lost, those between others pass, and after the heal all do", async () => {
    const { cluster, runId } = await bootTiny({ count: 3, prepare: ["packet-loss"] });
    const delivered = async () =>
      new Map(
        (await partOf(cluster, "links").observe()).map((seen) => [linkName(seen.link), seen.deliveredBytes] as const),
      );
    const grows = async (name: string): Promise<void> => {
      const before = (await delivered()).get(name) ?? 0;
      await expect.poll(async () => (await delivered()).get(name) ?? 0).toBeGreaterThan(before);
    };
    await partOf(cluster, "packets").drop([cut], 100);
    await expect
      .poll(async () => (await partOf(cluster, "packets").observe())?.[0]?.droppedPackets ?? 0)
      .toBeGreaterThan(5);
    const [counts, ...others] = (await partOf(cluster, "packets").observe()) ?? [];
    expect(others).toEqual([]);
    expect(counts?.link).toEqual(cut);
    expect(counts?.offeredPackets).toBe(counts?.droppedPackets);
    for (const name of ["n1>n3", "n3>n1", "n2>n3", "n3>n2"]) await grows(name);
    // Toxiproxy counts bytes as delivered before the kernel drops them, so use the rules' counters.
    const later = (await partOf(cluster, "packets").observe())?.[0];
    expect(later?.offeredPackets).toBe(later?.droppedPackets);
    const { inspection } = await containerOf(runId, "packets");
    expect(inspection.HostConfig.CapAdd).toEqual(["NET_ADMIN"]);
    expect(inspection.HostConfig.NetworkMode).toMatch(/^container:/);
    await cluster.healEverything();
    expect(await partOf(cluster, "packets").observe()).toEqual([]);
    await grows("n1>n2");
  });
});
