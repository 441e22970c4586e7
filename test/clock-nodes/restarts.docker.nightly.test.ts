// A changed clock affects one node, survives its kill, and is reset by the heal. Other runs have no interceptor.
import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, nodeNames, partOf, type CapabilityName, type NodeName } from "../../cluster/index.js";
import { createLocalCluster } from "../../cluster/local/cluster.js";
import { bootTiny, containerOf } from "../../docker/testing/boot.js";
import { describeWithDocker } from "../../docker/testing/require-docker.js";
import { fieldOf } from "../../history/index.js";
import { temporaryFolder } from "../testing/minos.js";
import { tinySystem } from "../tiny-system/description.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");
const dayMs = 86_400_000;

async function bootLocal({ prepare }: { readonly prepare: readonly CapabilityName[] }) {
  const size = { nodes: nodeNames(2), replication: 2 };
  const runId = `clock-${process.pid}-${Date.now()}`;
  const directory = temporaryFolder();
  const cluster = createLocalCluster({ system: tinySystem(), ...size, runId, directory, prepare });
  onTestFinished(async () => expect((await cluster.teardown()).leftBehind).toEqual([]));
  await cluster.boot(AbortSignal.timeout(30_000));
  return { cluster };
}

await describeWithDocker("the clock of a node", () => {
  test.for([
    ["local", bootLocal],
    ["docker", bootTiny],
  ] as const)("on %s, it jumps alone, survives a kill, and is right again after a heal", async ([, boot]) => {
    const { cluster } = await boot({ prepare: ["clock"] });
    const aheadMs = async (node: NodeName): Promise<number> => {
      const { extra } = await cluster.status(node, AbortSignal.timeout(5_000));
      return Number(fieldOf(fieldOf(extra, "clock"), "wallMs")) - Date.now();
    };
    await partOf(cluster, "clocks").set(n1, { how: "jump", offsetMs: -dayMs });
    expect(await aheadMs(n1)).toBeLessThan(-dayMs + 60_000);
    expect(Math.abs(await aheadMs(n2))).toBeLessThan(60_000);
    await cluster.processes.kill(n1);
    await expect.poll(async () => (await cluster.processes.observe(n1)).state).toBe("exited");
    await cluster.processes.start(n1);
    await expect.poll(() => aheadMs(n1).catch(() => 0), { timeout: 20_000 }).toBeLessThan(-dayMs + 60_000);
    await cluster.healEverything();
    expect(Math.abs(await aheadMs(n1))).toBeLessThan(60_000);
  });

  test("a run without faults of clocks has no interceptor, and cannot change a clock", async () => {
    const { cluster, runId } = await bootTiny();
    expect((await containerOf(runId, "n1")).inspection.HostConfig.Binds).toHaveLength(1);
    const jump = partOf(cluster, "clocks").set(n1, { how: "jump", offsetMs: 1_000 });
    await expect(jump).rejects.toThrow("Minos needs clocks");
  });

  test("a run with crash points alone traces nothing", async () => {
    const { cluster } = await bootLocal({ prepare: ["crash-points"] });
    const pids = (await cluster.processes.pids?.(n1, "search")) ?? [];
    const tracers = pids.map((pid) => /TracerPid:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);
    expect(new Set(tracers)).toEqual(new Set(["0"]));
  });
});
