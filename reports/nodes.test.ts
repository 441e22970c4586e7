// Tests how status samples become time series.
import { expect, test } from "vitest";
import { nodeNames, type NodeName } from "../cluster/index.js";
import { gatherNodes, sinceLoad, type ReportStatusSample } from "./nodes.js";
import { readingAt, readSeries } from "./viewer/src/nodes/series.js";

const [n1, n2] = nodeNames(2) as [NodeName, NodeName];

function sample(node: NodeName, ms: number, decidedIndex: number | null, rest: Partial<ReportStatusSample> = {}) {
  const group = { group: 0, members: [n1, n2], leader: n1, ballot: "1", phase: "", decidedIndex: decidedIndex ?? 0 };
  const status = {
    node,
    ready: true,
    incarnation: 1,
    suspected: [],
    groups: [{ ...group, logHash: `h${decidedIndex}` }],
  };
  return { time_ns: ms * 1e6, node, status: decidedIndex === null ? null : status, ...rest };
}

test("samples from before the load, whose clock had another zero, are left out", () => {
  const samples = [sample(n1, 3400, 0), sample(n1, 3500, 0), sample(n2, 3450, 0), sample(n1, 90, 1), sample(n2, 95, 1)];
  expect(sinceLoad(samples)).toEqual([sample(n1, 90, 1), sample(n2, 95, 1)]);
  expect(sinceLoad([])).toEqual([]);
});

test("an hour is thinned to some hundred points, and a silence of one sample is still there", () => {
  const hour = Array.from({ length: 36_000 }, (_, at) => sample(n1, at * 100, at === 20_001 ? null : at));
  const [series] = gatherNodes(hour);
  expect(series?.decided?.length).toBeLessThan(500);
  expect(series?.silentAt).toHaveLength(1);
  expect(series?.silences).toEqual([{ reason: "no answer", count: 1 }]);
  expect(series?.stepsMs.reduce((sum, step) => sum + step, 0)).toBe(3_599_900);
});

test("CPU is computed between samples of one process, memory is in MB, and both are null if not measured", () => {
  const samples = [
    sample(n1, 0, 1, { cpu_time_ms: 10, resident_bytes: 40_000_000 }),
    sample(n1, 100, 2, { cpu_time_ms: 35, resident_bytes: 41_250_000 }),
    sample(n1, 200, 3, { cpu_time_ms: 5, resident_bytes: null }),
    sample(n2, 0, 1),
  ];
  const [one, other] = gatherNodes(samples);
  expect(one?.cpuPercent).toEqual([null, 25, null]);
  expect(one?.memoryMb).toEqual([40, 41.3, null]);
  expect([other?.cpuPercent, other?.memoryMb]).toEqual([null, null]);
});

test("a node that reports no decided entries is not shown as silent, and nothing is compared", () => {
  const status = { node: n1, ready: true, groups: [{ group: 0, members: [n1, n2] }] };
  const samples = [n1, n2].flatMap((node) => [
    { time_ns: 0, node, status: { ...status, node } },
    sample(node, 1, null),
  ]);
  const nodes = gatherNodes(samples);
  expect(nodes.map(({ decided, silentAt }) => [decided, silentAt])).toEqual([
    [null, [1]],
    [null, [1]],
  ]);
  const values = readSeries(nodes).map((node) => readingAt(node, 0, null).values);
  expect(values[0]).toEqual({
    behind: null,
    decided: null,
    cpu: null,
    memory: null,
  });
});

test("a node's state at a moment is its latest sample, and its lag is relative to its group", () => {
  const samples = [sample(n1, 0, 5), sample(n1, 100, 9), sample(n2, 50, 5), sample(n2, 150, 6), sample(n2, 250, null)];
  const nodes = readSeries(gatherNodes(samples));
  const statesAt = (ms: number) =>
    nodes.map((node) => readingAt(node, ms * 1e6, null).values).map(({ decided, behind }) => ({ decided, behind }));

  expect(statesAt(60)).toEqual([
    { decided: 5, behind: 0 },
    { decided: 5, behind: 0 },
  ]);
  expect(statesAt(160)).toEqual([
    { decided: 9, behind: 0 },
    { decided: 6, behind: 3 },
  ]);
  expect(statesAt(300)[1]).toEqual({ decided: null, behind: null });
});

test("a reading says when it was measured, and the trace takes the place of a poll at its own moment", () => {
  const nodes = readSeries(gatherNodes([sample(n1, 100, 5)]));
  const traced = { timeNs: 180e6, nodes: [{ node: n1, decided: 5, behind: 15 }] };

  expect([170e6, 180e6].flatMap((ns) => nodes.map((node) => readingAt(node, ns, traced)))).toMatchObject([
    { timeNs: 100e6, isTraced: false, values: { behind: 0 } },
    { timeNs: 180e6, isTraced: true, values: { behind: 15 } },
  ]);
});
