// Decodes the time series of the nodes (`reports/nodes.ts`). It also derives how far each node is behind: the most log
// entries that any node of its replica group had decided (committed) at that time, minus the node's own number.
import { countWhile } from "../../../../common/count-while.js";
import type { GroupRecord, LeaderRecord } from "../../../payload.js";
import type { NodeSeries, TracedProgress } from "../../../nodes.js";

export interface Series extends NodeSeries {
  readonly timesNs: readonly number[];
  /**
   * For each sample, how many decided entries the node is behind its group. An item, or the whole list, is null if the
   * node did not report its number of decided entries.
   */
  readonly behind: readonly (number | null)[] | null;
}

export const metrics = ["behind", "decided", "cpu", "memory"] as const;
export type Metric = (typeof metrics)[number];
export const metricNames: Readonly<Record<Metric, string>> = {
  behind: "entries behind its group",
  decided: "decided entries",
  cpu: "CPU",
  memory: "memory",
};

export function valuesOf(series: Series, metric: Metric): readonly (number | null)[] | null {
  if (metric === "cpu") return series.cpuPercent;
  if (metric === "memory") return series.memoryMb;
  return metric === "behind" ? series.behind : series.decided;
}

export function metricText(metric: Metric, value: number | null): string {
  if (value === null) return "–";
  if (metric === "cpu") return `${value.toFixed(0)} %`;
  return metric === "memory" ? `${value.toFixed(1)} MB` : String(value);
}

/** The index of the last value that is not above `limit`, or -1. */
function indexAt(sorted: readonly number[], limit: number): number {
  return countWhile(sorted.length, (index) => (sorted[index] ?? 0) <= limit) - 1;
}

/** Adds to each node's series the absolute times of its samples, and how far the node was behind at each. */
export function readSeries(nodeSeries: readonly NodeSeries[]): readonly Series[] {
  const timed = nodeSeries.map((series) => {
    let timeMs = 0;
    const timesNs = series.stepsMs.map((stepMs) => {
      timeMs += stepMs;
      return timeMs * 1e6;
    });
    return { ...series, timesNs };
  });

  return timed.map((series) => {
    const peers = timed.filter(({ group }) => group === series.group).map(runningMaximumOf);
    const behind = series.decided?.map((decided, index) => {
      if (decided === null) return null;
      const ns = series.timesNs[index] ?? 0;
      return Math.max(0, ...peers.map(({ timesNs, highest }) => (highest[indexAt(timesNs, ns)] ?? 0) - decided));
    });
    return { ...series, behind: behind ?? null };
  });
}

/** For each sample, the most entries that the node had decided so far. A missed sample repeats the previous value. */
function runningMaximumOf({ timesNs, decided }: Pick<Series, "timesNs" | "decided">) {
  let max = 0;
  const highest = (decided ?? []).map((value) => {
    max = Math.max(max, value ?? 0);
    return max;
  });
  return { timesNs, highest };
}

/** What a node said of its role over time. */
export function rolesOf(series: Series, groups: readonly GroupRecord[]): readonly LeaderRecord[] {
  const lanes = groups.find(({ group }) => group === series.group)?.nodes;
  return lanes?.find(({ node }) => node === series.node)?.records ?? [];
}

/** What is known of a node at some moment. */
export interface Reading {
  /** When the values were measured, which may be well before that moment. Null before the first sample. */
  readonly timeNs: number | null;
  readonly isTraced: boolean;
  readonly values: Readonly<Record<Metric, number | null>>;
}

/** A node's latest sample up to the time `ns`, or what the trace says if it is about that very moment. */
export function readingAt(series: Series, ns: number, traced: TracedProgress | null): Reading {
  const index = indexAt(series.timesNs, ns);
  const valueOf = (metric: Metric): number | null => valuesOf(series, metric)?.[index] ?? null;
  const values = {
    behind: valueOf("behind"),
    decided: valueOf("decided"),
    cpu: valueOf("cpu"),
    memory: valueOf("memory"),
  };

  const exact = traced?.timeNs === ns ? traced.nodes.find(({ node }) => node === series.node) : undefined;
  if (exact === undefined) return { timeNs: series.timesNs[index] ?? null, isTraced: false, values };
  return { timeNs: ns, isTraced: true, values: { ...values, behind: exact.behind, decided: exact.decided } };
}
