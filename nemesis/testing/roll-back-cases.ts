// Roll-back tests for every real cluster that supports it. The node restarts on its old disk and
// catches up. A roll-back that was skipped or changed nothing is not confirmed.
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import {
  nodeNames,
  partOf,
  type Cluster,
  type ClusterOptions,
  type JsonValue,
  type NodeName,
} from "../../cluster/index.js";
import { askOnce } from "../../cluster/testing/ask-once.js";
import { createRandom } from "../../history/index.js";
import { copyingSystem } from "../../test/tiny-system/copying.js";
import type { FaultRecord } from "../executors/contract.js";
import { builtInKinds, type Fault } from "../faults/index.js";
import { createExecutor } from "../executors/confirming.js";
import { lying } from "./lying-cluster.js";

const nodes = nodeNames(3);
const [n1 = expect.fail("no node"), n2 = expect.fail("no node")] = nodes;
const system = copyingSystem(true);

async function withCluster(
  create: (options: ClusterOptions) => Cluster,
  act: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "minos-roll-back-"));
  const runId = `roll-back-${randomUUID().slice(0, 8)}`;
  const cluster = create({ system, nodes, replication: 3, runId, directory });
  try {
    await cluster.boot(AbortSignal.timeout(60_000));
    await act(cluster);
  } finally {
    const { leftBehind } = await cluster.teardown();
    await rm(directory, { recursive: true, force: true });
    expect(leftBehind).toEqual([]);
  }
}

/**
 * Retries until answered, because peers refuse clients until they have redialled a restarted node.
 * Repeating a put is harmless here.
 */
async function ask(cluster: Cluster, name: "get" | "put", key: string, input: JsonValue): Promise<JsonValue> {
  const untilMs = performance.now() + 10_000;
  for (;;) {
    const reply = await askOnce(cluster, system, n2, { function: name, key, input, timeoutMs: 5_000 });
    if (reply.outcome === "ok") return reply.output;
    if (performance.now() > untilMs) throw new Error(`${name} was not answered: ${JSON.stringify(reply)}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/** `load`: whether something is written while the node runs on. */
async function rollBack(cluster: Cluster, target: NodeName, load: boolean) {
  const records: FaultRecord[] = [];
  const fault: Fault = {
    kind: "roll-back",
    target: { by: "name", nodes: [target] },
    forgets_ms: 1_000,
    at_ms: 0,
    for_ms: 300,
  };
  const nemesis = createExecutor({
    kinds: builtInKinds,
    cluster,
    faults: [fault],
    random: createRandom(1, "nemesis"),
    groups: () => [{ group: 0, members: nodes }],
    leaderOf: () => n1,
    record: (event) => void records.push(event),
    limits: { confirmMs: 5_000, bootMs: 30_000 },
  });
  await ask(cluster, "put", "k", "before");
  const signal = AbortSignal.timeout(60_000);
  const running = nemesis.run(signal);
  // Writes go on until the fault is judged, so some land after the copy, however long that takes.
  const isUnjudged = (): boolean => load && records.length < 2 && !signal.aborted;
  for (let number = 0; isUnjudged(); number += 1) {
    await new Promise((resolve) => setTimeout(resolve, 100));
    await ask(cluster, "put", "k", `after ${number}`).catch(() => null);
  }
  await running;
  return {
    records,
    stages: records.map(({ stage }) => stage),
    heal: () => nemesis.finalHeal(AbortSignal.timeout(30_000)),
  };
}

const healed = { healed: true, problems: [], linksHealed: true, refused: [] };

/** The central node restarts on an old disk, and still knows all acknowledged writes. */
export async function showRollBack(create: (options: ClusterOptions) => Cluster): Promise<void> {
  await withCluster(create, async (cluster) => {
    for (const target of [n1, n2]) {
      const { records, stages, heal } = await rollBack(cluster, target, true);
      expect(stages, JSON.stringify(records)).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
      const evidence = records[1]?.evidence as { readonly disks: Readonly<Record<string, Record<string, unknown>>> };
      const disk = evidence.disks[target];
      expect(disk?.["is"]).toEqual(disk?.["kept"]);
      expect(disk?.["is"]).not.toEqual(disk?.["forgotten"]);
      expect(await heal()).toEqual(healed);
      expect(await ask(cluster, "get", "k", null)).toMatch(/^after \d+$/);
    }
  });
}

/** Ignored calls, an unchanged disk and a running node do not confirm a roll-back. */
export async function showNoRollBack(create: (options: ClusterOptions) => Cluster): Promise<void> {
  await withCluster(create, async (cluster) => {
    const idle = lying(cluster, { backups: { rollBack: () => Promise.resolve() } });
    for (const [on, load] of [
      [idle, true],
      [cluster, false],
    ] as const) {
      const { stages, heal } = await rollBack(on, n1, load);
      expect(stages).toEqual(["requested", "unconfirmed", "heal-requested", "confirmed-off"]);
      expect(await heal()).toEqual(healed);
    }
    await expect(partOf(cluster, "backups").keep(n1)).rejects.toThrow("must be paused or stopped");
    await expect(partOf(cluster, "backups").rollBack(n1)).rejects.toThrow("must be stopped");
    await expect(partOf(cluster, "backups").observeFiles(n1)).rejects.toThrow("must be stopped");
  });
}
