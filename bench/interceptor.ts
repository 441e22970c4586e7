// Measures what an armed interceptor costs one etcd, for puts as fast as they go: `npm run bench -- interceptor`.
// Two clusters take turns, so that a change in the machine's load hits both. Prints Markdown.
//
//   --rounds N      seconds of load for each cell (default 7)
//   --write         write bench/RESULTS.md
import { randomUUID } from "node:crypto";
import { parseArgs } from "node:util";
import { connectTo, nodeName, partOf, scratchFolder, type CapabilityName, type Cluster } from "../cluster/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { systemNamed } from "../plan/index.js";
import { machine, quantile, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "7" }, write: { type: "boolean", default: false } },
});
const roundMs = 1_000;
const node = nodeName("n1");
const system = await systemNamed("etcd");
const hooks = { called: () => undefined, returned: () => undefined };

function clusterWith(...prepare: readonly CapabilityName[]): Cluster {
  const runId = `bench-${randomUUID().slice(0, 8)}`;
  return createLocalCluster({
    system,
    nodes: [node],
    replication: 1,
    runId,
    directory: scratchFolder("bench"),
    prepare,
  });
}

/** The processor time of all processes of the node for one put, in microseconds. */
async function costUs(cluster: Cluster, clients: number): Promise<number> {
  const usedMs = async () => (await cluster.processes.observe(node)).cpuTimeMs ?? Number.NaN;
  const [beforeMs, endMs] = [await usedMs(), performance.now() + roundMs];
  let puts = 0;
  const load = async (key: string) => {
    const client = await connectTo(cluster, system, node);
    for (; performance.now() < endMs; puts++) {
      const { outcome, error } = await client.invoke({ function: "put", key, input: puts, timeoutMs: 10_000 }, hooks);
      if (outcome !== "ok") throw new Error(`a put failed: ${error}`);
    }
    client.close();
  };
  await Promise.all(Array.from({ length: clients }, (_, index) => load(`k${index}`)));
  return (((await usedMs()) - beforeMs) * 1000) / puts;
}

const [plain, intercepted] = [clusterWith(), clusterWith("crash-points")];
const rows: string[] = [];
try {
  for (const cluster of [plain, intercepted]) {
    await cluster.boot(AbortSignal.timeout(30_000));
    await costUs(cluster, 1);
  }
  // A pause makes the cluster search for all processes of the node.
  await intercepted.processes.pause(node);
  await intercepted.processes.resume(node);
  if ((await intercepted.processes.pids?.(node))?.length !== 2)
    throw new Error("the time must be that of etcd and its interceptor");
  await partOf(intercepted, "interceptors").arm(node, { point: "write *.wal", skip: 1e9, act: "hang" });
  for (const clients of [1, 16]) {
    const rounds: Record<"alone" | "armed" | "ratio", number>[] = [];
    while (rounds.length < Number(flags.rounds)) {
      const [alone, armed] = [await costUs(plain, clients), await costUs(intercepted, clients)];
      rounds.push({ alone, armed, ratio: armed / alone });
    }
    const all = (field: "alone" | "armed" | "ratio") => rounds.map((round) => round[field]);
    const [alone, armed] = [all("alone"), all("armed")].map((values) => quantile(values, 0.5).toFixed(0));
    const [median, min, max] = [0.5, 0, 1].map((share) => quantile(all("ratio"), share).toFixed(2));
    rows.push(`| ${clients} | ${alone} | ${armed} | ${median} (${min}–${max}) |`);
  }
} finally {
  await Promise.all([plain.teardown(), intercepted.teardown()]);
}

const text = [
  "## The cost of an armed interceptor",
  "",
  `Command: \`npm run bench -- interceptor\`; one etcd ${system.version}, median (min–max) of ${flags.rounds} rounds. Machine: ${machine()}.`,
  "",
  "| clients | processor time for a put, µs | with the interceptor and its own time, µs | ratio |",
  "|--:|--:|--:|--:|",
  ...rows,
].join("\n");
console.log(text);
if (flags.write) await writePart("interceptor", text);
