// Measures the store and prints Markdown: `npm run bench -- store`. Three nodes on loopback, with
// fdatasync, take puts of 100 bytes, and then nine gets for each put. Three members of the etcd on
// PATH get the same loads. Then it measures the store behind proxies, and in a long run.
//
//   --seconds N     measured time of each cell (default 2, after 1 s of warm-up)
//   --rounds N      turns through all cells (default 3); a cell shows the median by rate
//   --levels A,B    outstanding writes (default 1,10,50,500,1000)
//   --before DIR    also measure this build: dist/build/store of an earlier commit
//   --millions N    puts of the long run (default 20; 0 leaves it out)
//   --no-etcd --no-proxies    leave a part out
//   --write         write bench/RESULTS.md
//
// All processes share the machine unpinned, and are warmed up before the first cell.
import { parseArgs } from "node:util";

import type { NodeName } from "../cluster/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { readBuild, shippedBuild, storeSystem } from "../system/index.js";
import { DirectCluster } from "./direct-cluster.js";
import { EtcdCluster, etcdVersion } from "./etcd-cluster.js";
import { loadEtcd } from "./etcd-load.js";
import { loadOf, warmUp, type LoadOptions, type LoadResult } from "./load.js";
import { machine, writePart } from "./results.js";
import { leaderAddress, withStore } from "./store-cluster.js";
import { loadStore } from "./store-load.js";
import { measureLongRun } from "./store-long-run.js";

interface Row {
  readonly subject: string;
  readonly cell: LoadOptions;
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
  /** Operations applied or read so far. */
  readonly operations: number;
}

const { values: flags } = parseArgs({
  options: {
    seconds: { type: "string", default: "2" },
    rounds: { type: "string", default: "3" },
    levels: { type: "string", default: "1,10,50,500,1000" },
    "no-etcd": { type: "boolean", default: false },
    "no-proxies": { type: "boolean", default: false },
    before: { type: "string" },
    millions: { type: "string", default: "20" },
    write: { type: "boolean", default: false },
  },
});

const build = await shippedBuild();

const cellOf = (outstanding: number, reads: number) => loadOf(outstanding, reads, Number(flags.seconds) * 1_000);

const cells = [...flags.levels.split(",").map((level) => cellOf(Number(level), 0)), cellOf(500, 0.9)];
const nameOf = ({ outstanding, reads }: LoadOptions): string => `${reads * 100} % | ${outstanding}`;

/** The round with the median rate, for each subject and cell. */
function medians(rows: readonly Row[]): readonly Row[] {
  const groups = Map.groupBy(rows, ({ subject, cell }) => `${subject} ${nameOf(cell)}`);
  return [...groups.values()].flatMap((group) => {
    const sorted = group.toSorted((left, right) => left.result.operationsPerSecond - right.result.operationsPerSecond);
    return sorted.slice(Math.floor(sorted.length / 2)).slice(0, 1);
  });
}

/** Every cell in turn, as often as there are rounds. */
const turns = (): readonly LoadOptions[] => Array.from({ length: Number(flags.rounds) }, () => cells).flat();

/** Runs a load and measures the fdatasync calls and the processor time spent meanwhile. */
async function measure(
  subject: string,
  cell: LoadOptions,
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
  const row = { subject, cell, result, fdatasyncs, processorMicros };
  console.error(tableLine(row));
  return row;
}

async function readStore(cluster: DirectCluster, leader: NodeName): Promise<Meter> {
  const nodes = [leader, ...cluster.nodes.filter((node) => node !== leader)];
  const metrics = await Promise.all(nodes.map((node) => cluster.metrics(node)));
  const all = (name: string): readonly number[] => metrics.map((each) => each.get(`minos_store_${name}`) ?? NaN);
  const { user, system } = process.cpuUsage();
  return {
    fdatasyncs: all("log_fdatasyncs_total"),
    processorMicros: [...all("processor_microseconds_total"), user + system],
    operations: (all("decided_index")[0] ?? NaN) + (metrics[0]?.get("minos_store_fast_reads_total") ?? 0),
  };
}

async function measureBeside(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  const builds = new Map([["store", build]]);
  if (flags.before !== undefined) builds.set("store before", await readBuild(flags.before));
  const stores: { readonly subject: string; readonly cluster: DirectCluster }[] = [];
  const etcd = flags["no-etcd"] ? null : await EtcdCluster.boot();
  try {
    for (const [subject, one] of builds) {
      const cluster = await DirectCluster.create(await storeSystem(one), 3, 3);
      stores.push({ subject, cluster });
      await cluster.boot();
      await loadStore(cluster.address(await cluster.leader()), warmUp);
    }
    if (etcd !== null) await loadEtcd(await etcd.leader(), warmUp);
    for (const cell of turns()) {
      for (const { subject, cluster } of stores) {
        const leader = await cluster.leader();
        const run = () => loadStore(cluster.address(leader), cell);
        rows.push(await measure(subject, cell, run, () => readStore(cluster, leader)));
      }
      if (etcd === null) continue;
      const member = await etcd.leader();
      const read = async () => ({ fdatasyncs: await etcd.fdatasyncs(), processorMicros: null, operations: 0 });
      rows.push(await measure("etcd", cell, () => loadEtcd(member, cell), read));
    }
  } finally {
    for (const { cluster } of stores) await cluster.teardown();
    await etcd?.teardown();
  }
  return medians(rows);
}

async function measureThroughProxies(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  await withStore(createLocalCluster, 3, async (store) => {
    await loadStore(await leaderAddress(store), warmUp);
    for (const cell of turns()) {
      const address = await leaderAddress(store);
      rows.push(await measure("store, through proxies", cell, () => loadStore(address, cell), null));
    }
  });
  return medians(rows);
}

function tableLine({ subject, cell, result, fdatasyncs, processorMicros }: Row): string {
  const columns = [
    subject,
    nameOf(cell),
    Math.round(result.operationsPerSecond),
    result.p50Ms.toFixed(2),
    result.p99Ms.toFixed(2),
    fdatasyncs === null ? "–" : fdatasyncs.join(" + "),
    processorMicros === null ? "–" : processorMicros.map((micros) => micros.toFixed(1)).join(" + "),
    result.errors,
  ];
  return `| ${columns.join(" | ")} |`;
}

function speedUpOver(other: string, rows: readonly Row[], cell: LoadOptions): number {
  const rate = (subject: string): number =>
    rows.find((row) => row.subject === subject && row.cell === cell)?.result.operationsPerSecond ?? NaN;
  return rate("store") / rate(other);
}

const others = flags.before === undefined ? ["etcd"] : ["etcd", "store before"];

/** The store's rate over that of the others, cell by cell. */
function ratios(rows: readonly Row[]): readonly string[] {
  return cells.map((cell) => {
    const speedUps = others.map((subject) => speedUpOver(subject, rows, cell).toFixed(2).replace("NaN", "–"));
    return `| ${nameOf(cell)} | ${speedUps.join(" | ")} |`;
  });
}

function report(beside: readonly Row[], proxied: readonly Row[], longRun: readonly string[]): string {
  const lines = [
    "## The store",
    "",
    `Command: \`npm run bench -- store\`. Machine: ${machine()}${flags["no-etcd"] ? "" : `, ${etcdVersion() ?? "no etcd"} (default durability)`}.`,
    "",
    `- Each row measures ${flags.seconds} s after 1 s of warm-up, and shows the median of ${flags.rounds} rounds by rate.`,
    "- The nodes, etcd and the load share the machine. Each leader in turn gets puts of 100 bytes and linearizable gets, on 1000 keys.",
    "- fdatasync calls are per node and include the warm-up. For etcd they are its log syncs plus two per backend commit.",
    "- Processor time is listed for the leader, the two followers and the load.",
    ...(flags.before === undefined ? [] : ['- "store before" is the build that `--before` names.']),
    "",
    "| system | gets | outstanding | operations/s | p50 ms | p99 ms | fdatasync calls | processor µs/operation | errors |",
    "|---|--:|--:|--:|--:|--:|--:|--:|--:|",
    ...[...beside, ...proxied].map(tableLine),
    "",
    `| gets | outstanding | ${others.map((subject) => `store ÷ ${subject}`).join(" | ")} |`,
    `|--:|--:|${"--:|".repeat(others.length)}`,
    ...ratios(beside),
    ...longRun,
  ];
  return `${lines.join("\n")}\n`;
}

if (flags.write && flags.before !== undefined)
  throw new Error("a comparison with another build belongs in a commit message, so --before excludes --write");

const beside = await measureBeside();
const proxied = flags["no-proxies"] ? [] : await measureThroughProxies();
const millions = Number(flags.millions);
const longRun = millions === 0 ? [] : await measureLongRun(build, millions, cellOf(500, 0));
const text = report(beside, proxied, longRun);
console.log(text);
if (flags.write) await writePart("store", text);
