// The shipped store on a cluster of Minos: every link and every client behind a proxy.
import { randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeNames, type Address, type Cluster, type ClusterOptions } from "../cluster/index.js";
import { shippedBuild, storeSystem } from "../system/index.js";
import { eventually } from "./eventually.js";

/** Boots the store, calls `use` and tears it down. */
export async function withStore(
  create: (options: ClusterOptions) => Cluster,
  count: number,
  use: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "minos-bench-"));
  const system = await storeSystem(await shippedBuild());
  const runId = `bench-${randomUUID().slice(0, 8)}`;
  const cluster = create({ system, nodes: nodeNames(count), replication: 3, runId, directory });
  try {
    const signal = AbortSignal.timeout(60_000);
    setMaxListeners(0, signal);
    await cluster.boot(signal);
    await use(cluster);
    const { leftBehind } = await cluster.teardown();
    if (leftBehind.length > 0) throw new Error(`left behind: ${leftBehind.join(", ")}`);
  } finally {
    await cluster.teardown();
    await rm(directory, { recursive: true, force: true });
  }
}

/** The leader's client port, through its proxy. The store must be one group. */
export function leaderAddress(cluster: Cluster): Promise<Address> {
  const [first] = cluster.nodes;
  if (first === undefined) throw new Error("a cluster has nodes");
  return eventually("the store has a leader", async () => {
    const leader = (await cluster.status(first, AbortSignal.timeout(2_000))).groups[0]?.leader ?? null;
    return leader === null ? null : cluster.clientAddress(leader);
  });
}
