// Tests that a clock fault changes the time of one real process, and leaves nothing behind.
import { readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findFaketime, harmOf, NodeClock, nodeNames, partOf } from "../index.js";
import { temporaryFolder } from "../../test/testing/minos.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { createLocalCluster } from "./cluster.js";
import { testWithFaketime } from "./testing/require-faketime.js";

const nodes = nodeNames(2);
const [n1 = expect.fail("no node"), n2 = expect.fail("no node")] = nodes;

async function withCluster(
  more: { readonly prepare?: readonly ["clock"]; readonly faketime?: null },
  act: (cluster: ReturnType<typeof createLocalCluster>) => Promise<void>,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "minos-clock-"));
  const runId = `clock-${process.pid}-${Date.now()}`;
  const cluster = createLocalCluster({ system: tinySystem(), nodes, replication: 2, runId, directory, ...more });
  try {
    await cluster.boot(AbortSignal.timeout(30_000));
    await act(cluster);
  } finally {
    const { leftBehind } = await cluster.teardown();
    await rm(directory, { recursive: true, force: true });
    expect(leftBehind).toEqual([]);
  }
}

testWithFaketime(
  "one node's time jumps, survives its kill, and is right again after a heal; its neighbour and this process notice nothing",
  async () => {
    const pids: number[] = [];
    await withCluster({ prepare: ["clock"] }, async (cluster) => {
      const offsetOf = async (node: typeof n1): Promise<number> => {
        const { clock } = await cluster.status(node, AbortSignal.timeout(5_000));
        return (clock?.wallMs ?? Number.NaN) - Date.now();
      };
      cluster.onEvent((event) => void (event.type === "started" && event.pid !== null && pids.push(event.pid)));
      await partOf(cluster, "clocks").set(n1, { how: "jump", offsetMs: -86_400_000 });
      expect(await offsetOf(n1)).toBeLessThan(-86_000_000);
      expect(Math.abs(await offsetOf(n2))).toBeLessThan(10_000);
      await cluster.processes.kill(n1);
      await expect.poll(async () => (await cluster.processes.observe(n1)).state).toBe("exited");
      await cluster.processes.start(n1);
      await expect.poll(() => offsetOf(n1).catch(() => 0)).toBeLessThan(-86_000_000);
      await cluster.healEverything();
      expect(Math.abs(await offsetOf(n1))).toBeLessThan(10_000);
    });
    const left = readdirSync("/dev/shm").filter((name) => pids.some((pid) => name.endsWith(`_${pid}`)));
    expect(left).toEqual([]);
  },
);

test("without the library the fault is refused with what to install", async () => {
  await withCluster({ prepare: ["clock"], faketime: null }, async (cluster) => {
    expect(cluster.whyUnsupported?.("clock")).toContain("apt-get install libfaketime");
    await expect(partOf(cluster, "clocks").set(n1, { how: "jump", offsetMs: 1_000 })).rejects.toThrow(
      "apt-get install libfaketime",
    );
  });
});

testWithFaketime("a run that did not ask for it has no clock to change", async () => {
  await withCluster({}, async (cluster) => {
    await expect(partOf(cluster, "clocks").set(n1, { how: "jump", offsetMs: 1_000 })).rejects.toThrow(
      "not been booted with clocks",
    );
  });
});

test("faults of clocks are refused for a system that says why it cannot have them", () => {
  const system = { ...tinySystem(), unsupportedFaults: { clock: "it has a clock of its own" } };
  const cluster = createLocalCluster({ system, nodes, replication: 2, runId: "none", directory: tmpdir() });
  expect(cluster.whyUnsupported?.("clock")).toBe("it has a clock of its own");
});

testWithFaketime("a library that makes timed waits return at once is noticed, and our settings cure that", async () => {
  const clock = new NodeClock(findFaketime() ?? "", temporaryFolder());
  await clock.prepare();
  expect(await harmOf(clock.environment({}))).toBeNull();
  const spinning = { ...clock.environment({}), FAKETIME_FORCE_MONOTONIC_FIX: "1" };
  // Later versions wait rightly with either setting.
  if (!readFileSync(findFaketime() ?? "").includes("FAKETIME_DISABLE_SHM"))
    expect(await harmOf(spinning)).toContain("a timed wait returns at once");
  expect(await harmOf({ ...spinning, LD_PRELOAD: "/no/such.so" })).toContain("cannot be loaded");
});
