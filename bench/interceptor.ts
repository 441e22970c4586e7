// Measures what the interceptor costs: `npm run bench -- interceptor`. It needs gcc. A node with it and a node without it
// take turns, so that a change in the machine's load hits both. Prints Markdown.
//
//   --rounds N      seconds of load for each cell (default 5)
//   --write         write bench/RESULTS.md
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import {
  connectTo,
  ExpectedExits,
  NodeInterceptor,
  nodeName,
  nodeNames,
  partOf,
  scratchFolder,
  type CapabilityName,
  type Cluster,
} from "../cluster/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { systemNamed } from "../plan/index.js";
import { machine, quantile, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "5" }, write: { type: "boolean", default: false } },
});
const roundMs = 1_000;
const node = nodeName("n1");
const system = await systemNamed("etcd");
const hooks = { called: () => undefined, returned: () => undefined };
const execute = promisify(execFile);

/** One row, with the median of each side and of their ratios. */
async function compare(name: string, plain: () => Promise<number>, intercepted: () => Promise<number>) {
  const rounds: (readonly [number, number])[] = [];
  while (rounds.length < Number(flags.rounds)) rounds.push([await plain(), await intercepted()]);
  const medians = [0, 1].map((side) =>
    quantile(
      rounds.map((round) => round[side] ?? 0),
      0.5,
    ).toFixed(0),
  );
  const ratios = rounds.map(([without, withIt]) => withIt / without);
  const [median, min, max] = [0.5, 0, 1].map((share) => quantile(ratios, share).toFixed(2));
  return `| ${name} | ${medians.join(" | ")} | ${median} (${min}–${max}) |`;
}

async function rowsOfReadings(): Promise<readonly string[]> {
  const folder = scratchFolder("bench");
  const program = join(folder, "clock-reading");
  await execute("gcc", ["-O2", "-o", program, join(import.meta.dirname, "clock-reading.c")]);
  const unheard = { report: () => undefined, emit: () => undefined, exits: new ExpectedExits() };
  const interceptor = new NodeInterceptor({
    ...unheard,
    node,
    directory: join(folder, "n1"),
    abilities: ["clock-rate"],
  });
  const costNs = async ([file = "", ...args]: readonly string[], place: number) =>
    Number((await execute(file, args)).stdout.split(" ")[place]);
  const rows: string[] = [];
  try {
    await interceptor.open();
    await interceptor.clock?.set({ how: "rate", rate: 0.9 });
    for (const [place, name] of ["the time of day", "the monotonic clock"].entries()) {
      const behind = () => costNs([...interceptor.args(folder), program], place);
      rows.push(await compare(`a reading of ${name}, ns`, () => costNs([program], place), behind));
    }
  } finally {
    interceptor.close();
    rmSync(folder, { recursive: true });
  }
  return rows;
}

/** The processor time of all processes of all nodes for one put, in microseconds. */
async function costUs(cluster: Cluster, clients: number): Promise<number> {
  const usedMs = async () =>
    (await Promise.all(cluster.nodes.map((one) => cluster.processes.observe(one)))).reduce(
      (sum, { cpuTimeMs }) => sum + (cpuTimeMs ?? Number.NaN),
      0,
    );
  const beforeMs = await usedMs();
  const endMs = performance.now() + roundMs;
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

function clusterWith(size: number, ...prepare: readonly CapabilityName[]): Cluster {
  const runId = `bench-${randomUUID().slice(0, 8)}`;
  const directory = scratchFolder("bench");
  return createLocalCluster({ system, nodes: nodeNames(size), replication: size, runId, directory, prepare });
}

/** Each node has an interceptor, and `begin` gives the first one its fault. */
async function rowsOfPuts(name: string, ability: CapabilityName, begin: (cluster: Cluster) => Promise<void>) {
  const rows: string[] = [];
  for (const size of [3, 1]) {
    const plain = clusterWith(size);
    const intercepted = clusterWith(size, ability);
    try {
      for (const cluster of [plain, intercepted]) {
        await cluster.boot(AbortSignal.timeout(30_000));
        await costUs(cluster, 1);
      }
      for (const one of intercepted.nodes)
        if ((await intercepted.processes.pids?.(one, "search"))?.length !== 3)
          throw new Error("the time must be that of etcd and of both processes of its interceptor");
      await begin(intercepted);
      for (const clients of [1, 16]) {
        const without = () => costUs(plain, clients);
        const withIt = () => costUs(intercepted, clients);
        rows.push(await compare(`a put with ${name}, µs (nodes: ${size}, clients: ${clients})`, without, withIt));
      }
    } finally {
      await Promise.all([plain.teardown(), intercepted.teardown()]);
    }
  }
  return rows;
}

const text = [
  "## The cost of the interceptor",
  "",
  `Command: \`npm run bench -- interceptor\`; etcd ${system.version}, median (min–max) of ${flags.rounds} rounds. Machine: ${machine()}.`,
  "A run without crash points and without faults of clocks has no interceptor.",
  "",
  "| processor time for | without it | with it and its own time | ratio |",
  "|---|--:|--:|--:|",
  ...(await rowsOfReadings()),
  ...(await rowsOfPuts("`clock-jump`", "clock", (one) =>
    partOf(one, "clocks").set(node, { how: "jump", offsetMs: 1e6 }),
  )),
  ...(await rowsOfPuts("`clock-rate`", "clock-rate", (one) =>
    partOf(one, "clocks").set(node, { how: "rate", rate: 0.9 }),
  )),
  ...(await rowsOfPuts("an armed crash point", "crash-points", (one) =>
    partOf(one, "interceptors").arm(node, { point: "write *.wal", skip: 1e9, act: "hang" }),
  )),
].join("\n");
console.log(text);
if (flags.write) await writePart("interceptor", text);
