// A long run of the store: memory and disk after many puts, the time of a restart, and the time in
// which a follower with a wiped disk catches up under load.
import * as fs from "node:fs/promises";
import { join } from "node:path";

import type { NodeName } from "../cluster/index.js";
import { loadClient, storeSystem, type SystemBuild } from "../system/index.js";
import { DirectCluster } from "./direct-cluster.js";
import { eventually } from "./eventually.js";
import type { LoadOptions } from "./load.js";
import { loadStore } from "./store-load.js";

const megabytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(0);
const secondsSince = (startMs: number): string => ((performance.now() - startMs) / 1000).toFixed(2);

/** Returns lines of Markdown. */
export async function measureLongRun(
  build: SystemBuild,
  millions: number,
  puts: LoadOptions,
): Promise<readonly string[]> {
  const store = await DirectCluster.create(await storeSystem(build), 3, 3);
  const load = async (measureMs: number) =>
    loadStore(store.address(await store.leader()), { ...puts, warmUpMs: 0, measureMs });
  try {
    await store.boot();
    const rows: string[] = [];
    for (const target of [1, millions]) {
      while ((await decidedOn(store, await store.leader())) < target * 1e6) await load(2_000);
      for (const node of store.nodes) rows.push(await sizesOf(store, node));
      console.error(rows.slice(-store.nodes.length).join("\n"));
    }
    const leader = await store.leader();
    const follower = store.nodes.findLast((node) => node !== leader) ?? leader;
    const restartS = await restart(store, follower);
    const [{ operationsPerSecond }, catchUpS] = await Promise.all([load(10_000), replace(build, store, follower)]);
    return [
      "",
      `A long run of puts on ${puts.keys} keys, ${puts.outstanding} outstanding:`,
      "",
      "| node | commands decided | resident MB | heap used MB | disk MB |",
      "|---|--:|--:|--:|--:|",
      ...rows,
      "",
      `- After that, a killed follower is ready and has its state again ${restartS} s after its start.`,
      `- With a wiped disk, it is a member and has caught up ${catchUpS} s after its start. The load of these 10 s makes ${Math.round(operationsPerSecond)} puts a second.`,
    ];
  } finally {
    await store.teardown();
  }
}

/** -1 while the node does not answer or is no member. */
async function decidedOn(store: DirectCluster, node: NodeName): Promise<number> {
  return (await store.status(node).catch(() => null))?.groups[0]?.decidedIndex ?? -1;
}

async function sizesOf(store: DirectCluster, node: NodeName): Promise<string> {
  const metrics = await store.metrics(node);
  const metric = (name: string): number => metrics.get(`minos_store_${name}`) ?? NaN;
  let diskBytes = 0;
  for (const name of await fs.readdir(store.data(node), { recursive: true }))
    diskBytes += (await fs.stat(join(store.data(node), name)).catch(() => null))?.size ?? 0;
  const sizes = [metric("memory_resident_bytes"), metric("memory_heap_used_bytes"), diskBytes].map(megabytes);
  return `| ${node} (${metric("is_leader") === 1 ? "leader" : "follower"}) | ${metric("decided_index")} | ${sizes.join(" | ")} |`;
}

async function restart(store: DirectCluster, node: NodeName): Promise<string> {
  const decided = await decidedOn(store, node);
  await store.end(node, "SIGKILL");
  const startMs = performance.now();
  store.start(node);
  await eventually(`${node} has its state`, async () => ((await decidedOn(store, node)) >= decided ? true : null));
  return secondsSince(startMs);
}

async function replace(build: SystemBuild, store: DirectCluster, node: NodeName): Promise<string> {
  const leader = await store.leader();
  await store.end(node, "SIGKILL");
  await fs.rm(store.data(node), { recursive: true });
  const startMs = performance.now();
  store.start(node);
  const add = { function: "member-add", key: null, input: store.nodes.indexOf(node) + 1, timeoutMs: 5_000 };
  await eventually(`${node} is a member`, async () => {
    const client = (await loadClient(build)).connect(store.address(leader), new AbortController().signal);
    await client.invoke(add, { called: () => undefined, returned: () => undefined }).finally(() => client.close());
    return (await decidedOn(store, node)) < 0 ? null : true;
  });
  const target = await decidedOn(store, leader);
  await eventually(`${node} has caught up`, async () => ((await decidedOn(store, node)) > target ? true : null));
  return secondsSince(startMs);
}
