// Shows that the sampler keeps a line for every answer and every silence, follows leaders by
// majority, and ends on abort. The cluster is a stand-in that answers what the test says.
import { mkdtempSync, readFileSync, rmSync, writeFileSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { eventually, inVirtualTime } from "../../test/testing/clock.js";
import type { Cluster } from "../cluster.js";
import { nodeNames, type NodeName } from "../names.js";
import { LeaderWatch, sampleStatus, type LeaderChange, type StatusSample } from "./status-sampler.js";
import type { NodeStatus } from "../status.js";

const [n1, n2, n3] = nodeNames(3) as [NodeName, NodeName, NodeName];
const members = [n1, n2, n3];

function statusOf(node: NodeName, leader: NodeName | null, ballot = "1"): NodeStatus {
  const group = { group: 0, members, leader, ballot, phase: "", decidedIndex: 0, logHash: "" };
  return { node, ready: true, incarnation: 1, groups: [group], suspected: [] };
}

const clusterThat = (status: Cluster["status"]): Cluster =>
  ({
    nodes: members,
    status,
    processes: {
      isCheapToObserve: true,
      observe: async (node) => ({
        node,
        state: "running",
        pid: 1,
        incarnation: "1",
        cpuTimeMs: 30,
        residentBytes: 4096,
        exitCode: null,
        exitSignal: null,
      }),
    } as Cluster["processes"],
  }) as Partial<Cluster> as Cluster;

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "minos-status-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

const linesOf = (node: NodeName) =>
  readFileSync(join(directory, "nodes", node, "status.jsonl"), "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as StatusSample);

test("every answer and every silence is a line with the run's time, CPU time and memory", async () => {
  const stop = new AbortController();
  let now = 0;
  const counts = new Map<NodeName, number>();
  const sampler = sampleStatus({
    cluster: clusterThat((node) =>
      node === n2 ? Promise.reject(new Error("connect ECONNREFUSED")) : Promise.resolve(statusOf(node, n1)),
    ),
    directory,
    everyMs: () => 5,
    signal: stop.signal,
    nowNs: () => ++now,
    onSample: ({ node }) => counts.set(node, (counts.get(node) ?? 0) + 1),
  });
  await inVirtualTime(eventually(() => members.every((node) => (counts.get(node) ?? 0) >= 5)));
  stop.abort();
  await sampler;
  for (const node of members) expect(linesOf(node)).toHaveLength(counts.get(node) ?? -1);
  expect(linesOf(n1)[0]).toMatchObject({ node: "n1", status: { ready: true }, error: null });
  expect(linesOf(n1)[0]).toMatchObject({ cpu_time_ms: 30, resident_bytes: 4096 });
  expect(linesOf(n2)[0]).toMatchObject({ status: null, error: "connect ECONNREFUSED" });
  const times = linesOf(n1).map((line) => line.time_ns);
  expect(times).toEqual([...times].sort((a, b) => a - b));
});

test("a sample has the time of its answer, however long it takes to observe the process", async () => {
  const stop = new AbortController();
  let now = 1;
  const cluster = clusterThat(async (node) => statusOf(node, n1));
  const observe = (node: NodeName) =>
    cluster.processes.observe(node).finally(() => {
      now += 5e9;
    });
  const sampler = sampleStatus({
    cluster: { ...cluster, nodes: [n1], processes: { ...cluster.processes, observe } },
    directory,
    everyMs: () => 100,
    signal: stop.signal,
    nowNs: () => now,
    onSample: () => stop.abort(),
  });
  await sampler;
  expect(linesOf(n1).at(-1)?.time_ns).toBe(1);
});

test("a sample names the process that answered only where it ran before and after the answer", async () => {
  const stop = new AbortController();
  const samples: StatusSample[] = [];
  let starts = 1;
  let asked = 0;
  const cluster = clusterThat(async (node) => {
    // The node restarts during the fourth answer, so the process is unknown.
    if (++asked === 4) starts += 1;
    return statusOf(node, n1);
  });
  const sampler = sampleStatus({
    cluster: {
      ...cluster,
      nodes: [n1],
      processes: {
        ...cluster.processes,
        observe: async (node) => ({ ...(await cluster.processes.observe(node)), incarnation: String(starts) }),
      },
    },
    directory,
    everyMs: () => 1,
    signal: stop.signal,
    nowNs: () => 0,
    onSample: (sample) => samples.push(sample),
  });
  await inVirtualTime(eventually(() => samples.length >= 6));
  stop.abort();
  await sampler;
  expect(samples.slice(0, 6).map(({ process }) => process)).toEqual([null, "1", "1", null, "2", "2"]);
});

test("a node that never answers delays no other, is recorded as silent, and does not block the end", async () => {
  const stop = new AbortController();
  const counts = new Map<NodeName, number>();
  const never = (signal: AbortSignal) =>
    new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error)));
  const sampler = sampleStatus({
    cluster: clusterThat((node, signal) => (node === n2 ? never(signal) : Promise.resolve(statusOf(node, n1)))),
    directory,
    everyMs: () => 10,
    signal: stop.signal,
    nowNs: () => 0,
    onSample: ({ node }) => counts.set(node, (counts.get(node) ?? 0) + 1),
  });
  await inVirtualTime(eventually(() => (counts.get(n2) ?? 0) >= 1));
  // A sampler that waited for n2 would never get this far ahead.
  await inVirtualTime(eventually(() => (counts.get(n1) ?? 0) > (counts.get(n2) ?? 0) + 20));
  stop.abort();
  await sampler;
  expect(linesOf(n2)[0]).toMatchObject({ status: null, error: expect.stringContaining("1000 ms") as unknown });
});

test("a file that cannot be written is reported once and stops nothing", async () => {
  mkdirSync(join(directory, "nodes", n1), { recursive: true });
  mkdirSync(join(directory, "nodes", n1, "status.jsonl"));
  writeFileSync(join(directory, "other"), "");
  const stop = new AbortController();
  const troubles: string[] = [];
  let samples = 0;
  const sampler = sampleStatus({
    cluster: clusterThat((node) => Promise.resolve(statusOf(node, n1))),
    directory,
    everyMs: () => 1,
    signal: stop.signal,
    nowNs: () => 0,
    onSample: ({ node }) => {
      if (node === n1) samples += 1;
    },
    onTrouble: (detail) => troubles.push(detail),
  });
  await inVirtualTime(eventually(() => samples > 20));
  stop.abort();
  await sampler;
  expect(troubles).toEqual([expect.stringMatching(/^status of n1: EISDIR/)]);
  expect(linesOf(n2).length).toBeGreaterThan(0);
});

test("a leader is believed when a majority of the group says so under one ballot, and a change is reported once", () => {
  const changes: LeaderChange[] = [];
  const watch = new LeaderWatch((change) => changes.push(change));
  const latest = new Map<NodeName, StatusSample>();
  const say = (timeNs: number, node: NodeName, status: NodeStatus | null) => {
    const rest = { error: null, cpu_time_ms: null, resident_bytes: null };
    latest.set(node, { time_ns: timeNs, node, status, ...rest });
    watch.update(timeNs, latest);
  };
  say(1, n1, statusOf(n1, n1));
  expect(changes).toEqual([]);
  say(2, n2, statusOf(n2, n1));
  say(3, n3, statusOf(n3, n1));
  // n1 is cut off and does not know: its own view is one vote of three.
  say(4, n2, statusOf(n2, n2, "2"));
  say(5, n3, statusOf(n3, n2, "2"));
  say(6, n1, null);
  say(7, n2, statusOf(n2, n2, "3"));
  say(8, n3, statusOf(n3, n2, "3"));
  expect(changes).toEqual([
    { timeNs: 2, group: 0, leader: "n1", ballot: "1", previous: null },
    { timeNs: 5, group: 0, leader: "n2", ballot: "2", previous: { leader: "n1", ballot: "1" } },
    { timeNs: 8, group: 0, leader: "n2", ballot: "3", previous: { leader: "n2", ballot: "2" } },
  ]);
});

test("if nodes report no ballot, a change of leader is seen by the name alone", () => {
  const changes: LeaderChange[] = [];
  const watch = new LeaderWatch((change) => changes.push(change));
  const rest = { error: null, cpu_time_ms: null, resident_bytes: null };
  const say = (time_ns: number, leader: NodeName): void => {
    const status = (node: NodeName) => ({ node, ready: true, groups: [{ group: 0, members, leader }] });
    watch.update(time_ns, new Map(members.map((node) => [node, { time_ns, node, status: status(node), ...rest }])));
  };
  say(1, n1);
  say(2, n1);
  say(3, n2);
  expect(changes.map(({ timeNs, leader, previous }) => [timeNs, leader, previous?.leader])).toEqual([
    [1, "n1", undefined],
    [3, "n2", "n1"],
  ]);
});

test("a node outside of a group has no vote in it", () => {
  const changes: LeaderChange[] = [];
  const watch = new LeaderWatch((change) => changes.push(change));
  const stranger = nodeNames(5).slice(3);
  const rest = { error: null, cpu_time_ms: null, resident_bytes: null };
  const samples = [n1, ...stranger].map((node) => ({ time_ns: 1, node, status: statusOf(node, n1), ...rest }));
  watch.update(1, new Map(samples.map((sample) => [sample.node, sample])));
  expect(changes).toEqual([]);
});
