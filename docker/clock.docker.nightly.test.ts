// Tests clock faults on containers. A changed clock affects one node, survives a kill, and is reset
// by the heal. A run without clock faults does not load libfaketime.
import { expect, test } from "vitest";
import { findFaketime, installFaketime, nodeName, partOf, type NodeName } from "../cluster/index.js";
import { bootTiny, containerOf } from "./testing/boot.js";
import { describeWithDocker } from "./testing/require-docker.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");
const dayMs = 86_400_000;

await describeWithDocker("clocks in containers", () => {
  test("libfaketime is installed, or the reason for skipping is reported", ({ skip }) => {
    if (findFaketime() !== null || process.env["MINOS_REQUIRE_DOCKER"] === "1")
      return expect(findFaketime(), installFaketime).not.toBeNull();
    return skip(installFaketime);
  });

  test.skipIf(findFaketime() === null)(
    "one node's time jumps, survives its kill, and is right again after a heal",
    async () => {
      const { cluster } = await bootTiny({ prepare: ["clock"] });
      const aheadMs = async (node: NodeName): Promise<number> => {
        const { clock } = await cluster.status(node, AbortSignal.timeout(5_000));
        return (clock?.wallMs ?? Number.NaN) - Date.now();
      };
      await partOf(cluster, "clocks").set(n1, { how: "jump", offsetMs: -dayMs });
      await expect.poll(() => aheadMs(n1)).toBeLessThan(-dayMs + 60_000);
      expect(Math.abs(await aheadMs(n2))).toBeLessThan(60_000);
      await cluster.processes.kill(n1);
      await expect.poll(async () => (await cluster.processes.observe(n1)).state).toBe("exited");
      await cluster.processes.start(n1);
      await expect.poll(() => aheadMs(n1).catch(() => 0), { timeout: 20_000 }).toBeLessThan(-dayMs + 60_000);
      await cluster.healEverything();
      await expect.poll(async () => Math.abs(await aheadMs(n1))).toBeLessThan(60_000);
    },
  );

  test("a run without clock faults does not load the library and cannot change clocks", async () => {
    const { cluster, runId } = await bootTiny();
    const { inspection } = await containerOf(runId, "n1");
    expect(inspection.Config.Env.join()).not.toContain("FAKETIME");
    expect(inspection.HostConfig.Binds).toEqual([expect.stringMatching(/minos-assertions\.jsonl$/)]);
    const reason = findFaketime() === null ? "libfaketime is not installed" : "not been booted with clocks";
    await expect(partOf(cluster, "clocks").set(n1, { how: "jump", offsetMs: 1_000 })).rejects.toThrow(reason);
  });
});
