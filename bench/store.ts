// Measures the store and prints Markdown: `npm run bench:store`. Three nodes on loopback, with
// fdatasync, take puts of 100 bytes. At each level, three members of the installed etcd get the
// same load. Then it measures the store behind proxies, and its memory after a million puts.
//
//   --seconds N     measured time of each cell (default 2, after 1 s of warm-up)
//   --rounds N      turns through all cells (default 3); a cell shows the median by rate
//   --levels A,B    outstanding writes (default 1,10,50,500,1000)
//   --no-etcd --no-proxies --no-memory    leave a part out
//   --write         write bench/RESULTS.md
//
// All processes share the machine unpinned, and are warmed up before the first cell.
import { parseArgs } from "node:util";
import { grouped } from "../checker/index.js";

import type { NodeName } from "../cluster/index.js";
import { createLocalCluster } from "../local/index.js";
import { shippedBuild, storeSystem } from "../system/index.js";
import { DirectCluster } from "./direct-cluster.js";
import { EtcdCluster, etcdVersion } from "./etcd-cluster.js";
import { loadEtcd } from "./etcd-load.js";
import type { LoadOptions, LoadResult } from "./load.js";
import { machine, writePart } from "./results.js";
import { leaderAddress, withStore } from "./store-cluster.js";
import { loadStore } from "./store-load.js";

interface Row {
  readonly subject: string;
  readonly result: LoadResult;
  /** Each node's fdatasync calls, warm-up included; null if not counted. */
  readonly fdatasyncs: readonly number[] | null;
  /** Processor time per operation of the leader, the followers and the load, warm-up included. */
  readonly processorMicros: readonly number[] | null;
}

/** Counters that only grow. */
interface Meter {
  readonly fdatasyncs: readonly number[];
  /** For each node, then the load; null where they are not measured. */
  readonly processorMicros: readonly number[] | null;
  /** Operations decided so far. */
  readonly operations: number;
}

const { values: flags } = parseArgs({
  options: {
    seconds: { type: "string", default: "2" },
    rounds: { type: "string", default: "3" },
    levels: { type: "string", default: "1,10,50,500,1000" },
    "no-etcd": { type: "boolean", default: false },
    "no-proxies": { type: "boolean", default: false },
    "no-memory": { type: "boolean", default: false },
    write: { type: "boolean", default: false },
  },
});

const levels = flags.levels.split(",").map(Number);

function options(outstanding: number): LoadOptions {
  return { outstanding, warmUpMs: 1_000, measureMs: Number(flags.seconds) * 1_000, valueBytes: 100, keys: 1_000 };
}

/** Warms up the store's JIT and the caches of both systems. */
const warmUp: LoadOptions = { outstanding: 200, warmUpMs: 0, measureMs: 3_000, valueBytes: 100, keys: 1_000 };

/** The round with the median rate, for each subject and level. */
function medians(rows: readonly Row[]): readonly Row[] {
  const groups = grouped(rows, ({ subject, result }) => `${subject} ${result.outstanding}`);
  return [...groups.values()].flatMap((group) => {
    const sorted = group.toSorted((left, right) => left.result.operationsPerSecond - right.result.operationsPerSecond);
    return sorted.slice(Math.floor(sorted.length / 2)).slice(0, 1);
  });
}

/** Every level in turn, as often as there are rounds. */
const turns = (): readonly number[] => Array.from({ length: Number(flags.rounds) }, () => levels).flat();

/** Runs a load and measures the fdatasync calls and the processor time spent meanwhile. */
async function measure(
  subject: string,
  run: () => Promise<LoadResult>,
  read: (() => Promise<Meter>) | null,
): Promise<Row> {
  const before = read === null ? null : await read();
  const result = await run();
  const after = read === null ? null : await read();
  const grown = (now: readonly number[], then: readonly number[]): readonly number[] =>
    now.map((value, index) => value - (then[index] ?? 0));
  const fdatasyncs = after === null || before === null ? null : grown(after.fdatasyncs, before.fdatasyncs);
  const processorMicros =
    after === null || before === null || after.processorMicros === null || before.processorMicros === null
      ? null
      : grown(after.processorMicros, before.processorMicros).map(
          (micros) => micros / (after.operations - before.operations),
        );
  const row = { subject, result, fdatasyncs, processorMicros };
  console.error(tableLine(row));
  return row;
}

async function leaderOf(cluster: DirectCluster): Promise<NodeName> {
  const [first] = cluster.nodes;
  if (first === undefined) throw new Error("a cluster has nodes");
  const leader = (await cluster.ready(first)).groups[0]?.leader;
  if (leader === null || leader === undefined) throw new Error("the store has no leader");
  return leader;
}

async function readStore(cluster: DirectCluster, leader: NodeName): Promise<Meter> {
  const nodes = [leader, ...cluster.nodes.filter((node) => node !== leader)];
  const metrics = await Promise.all(nodes.map((node) => cluster.metrics(node)));
  const all = (name: string): readonly number[] => metrics.map((each) => each.get(`minos_store_${name}`) ?? NaN);
  const { user, system } = process.cpuUsage();
  return {
    fdatasyncs: all("log_fdatasyncs_total"),
    processorMicros: [...all("processor_microseconds_total"), user + system],
    operations: all("decided_index")[0] ?? NaN,
  };
}

async function measureBeside(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  const store = await DirectCluster.create(await storeSystem(await shippedBuild()), 3, 3);
  const etcd = flags["no-etcd"] ? null : await EtcdCluster.boot();
  try {
    await store.boot();
    await loadStore(store.address(await leaderOf(store)), warmUp);
    if (etcd !== null) await loadEtcd(await etcd.leader(), warmUp);
    for (const level of turns()) {
      const leader = await leaderOf(store);
      rows.push(
        await measure(
          "store",
          () => loadStore(store.address(leader), options(level)),
          () => readStore(store, leader),
        ),
      );
      if (etcd === null) continue;
      const member = await etcd.leader();
      rows.push(
        await measure(
          "etcd",
          () => loadEtcd(member, options(level)),
          async () => ({ fdatasyncs: await etcd.fdatasyncs(), processorMicros: null, operations: 0 }),
        ),
      );
    }
  } finally {
    await store.teardown();
    await etcd?.teardown();
  }
  return medians(rows);
}

async function measureThroughProxies(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  await withStore(createLocalCluster, 3, async (store) => {
    await loadStore(await leaderAddress(store), warmUp);
    for (const level of turns()) {
      const address = await leaderAddress(store);
      rows.push(await measure("store, through proxies", () => loadStore(address, options(level)), null));
    }
  });
  return medians(rows);
}

/** Resident and heap megabytes of each node after a million puts. */
async function measureMemory(): Promise<readonly string[]> {
  const store = await DirectCluster.create(await storeSystem(await shippedBuild()), 3, 3);
  try {
    await store.boot();
    const [first] = store.nodes;
    if (first === undefined) throw new Error("a cluster has nodes");
    for (let decided = 0; decided < 1_000_000;) {
      await loadStore(store.address(await leaderOf(store)), { ...options(500), warmUpMs: 0, measureMs: 2_000 });
      decided = (await store.metrics(first)).get("minos_store_decided_index") ?? 0;
    }
    const lines: string[] = [];
    for (const node of store.nodes) {
      const metrics = await store.metrics(node);
      const megabytes = (name: string): string => ((metrics.get(name) ?? NaN) / 2 ** 20).toFixed(0);
      const operations = metrics.get("minos_store_decided_index") ?? NaN;
      const role = metrics.get("minos_store_is_leader") === 1 ? "leader" : "follower";
      lines.push(
        `| ${node} (${role}) | ${operations} | ${megabytes("minos_store_memory_resident_bytes")} | ${megabytes("minos_store_memory_heap_used_bytes")} |`,
      );
    }
    return lines;
  } finally {
    await store.teardown();
  }
}

function tableLine({ subject, result, fdatasyncs, processorMicros }: Row): string {
  const cells = [
    subject,
    result.outstanding,
    Math.round(result.operationsPerSecond),
    result.p50Ms.toFixed(2),
    result.p99Ms.toFixed(2),
    fdatasyncs === null ? "–" : fdatasyncs.join(" + "),
    processorMicros === null ? "–" : processorMicros.map((micros) => micros.toFixed(1)).join(" + "),
    result.errors,
  ];
  return `| ${cells.join(" | ")} |`;
}

/** The store's rate over that of etcd, level by level. */
function ratios(rows: readonly Row[]): readonly string[] {
  return levels.flatMap((level) => {
    const rate = (subject: string): number =>
      rows.find((row) => row.subject === subject && row.result.outstanding === level)?.result.operationsPerSecond ??
      NaN;
    const ratio = rate("store") / rate("etcd");
    return Number.isNaN(ratio) ? [] : [`| ${level} | ${ratio.toFixed(2)} |`];
  });
}

function report(beside: readonly Row[], proxied: readonly Row[], memory: readonly string[]): string {
  const lines = [
    "## The store",
    "",
    `Command: \`npm run bench:store\`. Machine: ${machine()}${flags["no-etcd"] ? "" : `, ${etcdVersion() ?? "no etcd"} (default durability)`}.`,
    "",
    `- Each row measures ${flags.seconds} s after 1 s of warm-up, and shows the median of ${flags.rounds} rounds by rate.`,
    "- The nodes, etcd and the load share the machine. Each leader in turn gets puts of 100 bytes on 1000 keys.",
    "- fdatasync calls are per node and include the warm-up. For etcd they are its log syncs plus two per backend commit.",
    "- Processor time is listed for the leader, the two followers and the load.",
    "",
    "| system | outstanding | operations/s | p50 ms | p99 ms | fdatasync calls | processor µs/operation | errors |",
    "|---|--:|--:|--:|--:|--:|--:|--:|",
    ...[...beside, ...proxied].map(tableLine),
  ];
  const times = ratios(beside);
  if (times.length > 0) lines.push("", "| outstanding | store ÷ etcd |", "|--:|--:|", ...times);
  if (memory.length > 0)
    lines.push(
      "",
      "Memory after a million puts; there are no snapshots yet, so the log is kept whole:",
      "",
      "| node | operations decided | resident MB | heap used MB |",
      "|---|--:|--:|--:|",
      ...memory,
    );
  return `${lines.join("\n")}\n`;
}

const beside = await measureBeside();
const proxied = flags["no-proxies"] ? [] : await measureThroughProxies();
const memory = flags["no-memory"] ? [] : await measureMemory();
const text = report(beside, proxied, memory);
console.log(text);
if (flags.write) await writePart("store", text);
