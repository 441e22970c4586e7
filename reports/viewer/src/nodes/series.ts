// Decodes the nodes' samples, and derives each node's lag and its state at a given moment.
import { countWhile } from "../../../../common/count-while.js";
import type { GroupRecord, LeaderRecord } from "../../../payload.js";
import type { NodeSeries } from "../../../nodes.js";

export interface Series extends NodeSeries {
  readonly timesNs: readonly number[];
  /** How many decided entries it lags behind its group; null if the system does not report it. */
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

/** Last place with a value not above `wanted`, or −1. */
function placeAt(sorted: readonly number[], wanted: number): number {
  return countWhile(sorted.length, (place) => (sorted[place] ?? 0) <= wanted) - 1;
}

export function readSeries(all: readonly NodeSeries[]): readonly Series[] {
  const timed = all.map((series) => {
    let ms = 0;
    return { ...series, timesNs: series.stepsMs.map((step) => (ms += step) * 1e6) };
  });
  return timed.map((series) => {
    const peers = timed.filter(({ group }) => group === series.group).map(highestOf);
    const behind = series.decided?.map((own, at) => {
      if (own === null) return null;
      const ns = series.timesNs[at] ?? 0;
      return Math.max(0, ...peers.map(({ timesNs, highest }) => (highest[placeAt(timesNs, ns)] ?? 0) - own));
    });
    return { ...series, behind: behind ?? null };
  });
}

/** The running maximum of a node's decided entries, which also covers its silences. */
function highestOf({ timesNs, decided }: Pick<Series, "timesNs" | "decided">) {
  let max = 0;
  return { timesNs, highest: (decided ?? []).map((value) => (max = Math.max(max, value ?? 0))) };
}

/** What a node said of its role over time. */
export function rolesOf(series: Series, groups: readonly GroupRecord[]): readonly LeaderRecord[] {
  const lanes = groups.find(({ group }) => group === series.group)?.nodes;
  return lanes?.find(({ node }) => node === series.node)?.records ?? [];
}

/** The latest value that a node reported at a moment. */
export function valueAt(series: Series, metric: Metric, ns: number): number | null {
  return valuesOf(series, metric)?.[placeAt(series.timesNs, ns)] ?? null;
}
