// During a run, Minos polls the status of each node several times a second. This file turns those samples into one
// time series for each node. A long run is downsampled to about 400 points, but keeps every period in which a node
// was "silent", that is, did not answer the poll.
import { ReasonTally, type CountedReason } from "../history/index.js";
import type { StatusSample, TraceDocument, TracedState } from "../cluster/index.js";
import { byName } from "./order.js";

/** The fields of a line in `nodes/<n>/status.jsonl` that the report needs. */
export type ReportStatusSample = Pick<StatusSample, "time_ns" | "node" | "status"> &
  Partial<Pick<StatusSample, "error" | "cpu_time_ms" | "resident_bytes">>;

/** The samples of one node. The lists, except `silentAt` and `silences`, have one entry for each sample. */
export interface NodeSeries {
  readonly node: string;
  /** The replication group in which the node was last a member, or null if that is unknown. */
  readonly group: number | null;
  /** For each sample, the whole milliseconds since the previous one. The first counts from the start of the load. */
  readonly stepsMs: readonly number[];
  /** Indices of the samples that the node did not answer. */
  readonly silentAt: readonly number[];
  /** Why the node did not answer, counted before downsampling. */
  readonly silences: readonly CountedReason[];
  /** How many log entries the node had decided (committed). An item, or the whole list, is null if not reported. */
  readonly decided: readonly (number | null)[] | null;
  /** Percent of one processor since the previous sample, or null if not measured. */
  readonly cpuPercent: readonly (number | null)[] | null;
  readonly memoryMb: readonly (number | null)[] | null;
}

/** How far the running nodes had got at one moment. A trace says that exactly, while the last poll may be well before. */
export interface TracedProgress {
  readonly timeNs: number;
  readonly nodes: readonly { readonly node: string; readonly decided: number; readonly behind: number }[];
}

/** Null without a trace or a time, and if the trace has no states by then. */
export function progressAt(trace: TraceDocument | undefined, timeNs: number | null | undefined): TracedProgress | null {
  if (trace === undefined || timeNs == null) return null;

  const states = new Map<string, TracedState>();
  const mostByGroup = new Map<number, number>();
  for (const event of trace.events) {
    if (event.time_ns > timeNs) break;
    if (event.what === "crash" && event.node !== null) states.delete(event.node);
    if (event.what !== "state" || event.node === null) continue;

    const { group, decided } = event.state;
    states.set(event.node, event.state);
    mostByGroup.set(group, Math.max(decided, mostByGroup.get(group) ?? 0));
  }

  const nodes = [...states].map(([node, { group, decided }]) => ({
    node,
    decided,
    behind: (mostByGroup.get(group) ?? 0) - decided,
  }));
  return nodes.length === 0 ? null : { timeNs, nodes };
}

const targetSampleCount = 400;

/**
 * Drops the samples from before the load began, that is, before the clients started. The run's clock starts again from
 * zero at that moment. So wherever a node's sample has an earlier time than the one before it, all previous samples of
 * that node are dropped.
 */
export function sinceLoad<Sample extends Pick<StatusSample, "time_ns" | "node">>(
  samples: readonly Sample[],
): readonly Sample[] {
  const byNode = new Map<string, Sample[]>();
  for (const sample of samples) {
    const nodeSamples = byNode.get(sample.node);
    const last = nodeSamples?.at(-1);
    if (nodeSamples === undefined || (last !== undefined && last.time_ns > sample.time_ns))
      byNode.set(sample.node, [sample]);
    else nodeSamples.push(sample);
  }
  return [...byNode.values()].flat();
}

export function gatherNodes(samples: readonly ReportStatusSample[]): readonly NodeSeries[] {
  return [...Map.groupBy(samples, ({ node }) => node)]
    .toSorted(([a], [b]) => byName(a, b))
    .map(([node, nodeSamples]) => ({ ...seriesOf(node, downsample(nodeSamples)), silences: silencesOf(nodeSamples) }));
}

/** The sample's status of the first replication group that lists the sampled node as a member. */
const groupStatusOf = ({ node, status }: ReportStatusSample) =>
  status?.groups.find(({ members }) => members.some((member) => member === node));

function silencesOf(samples: readonly ReportStatusSample[]): NodeSeries["silences"] {
  const tally = new ReasonTally();
  for (const { status, error } of samples) if (status === null) tally.add(error ?? "no answer");
  return tally.rows;
}

/**
 * Keeps about `targetSampleCount` evenly spaced samples, the last sample, and those at which a node falls silent or
 * answers again.
 */
function downsample(samples: readonly ReportStatusSample[]): readonly ReportStatusSample[] {
  const step = Math.ceil(samples.length / targetSampleCount);
  return samples.filter((sample, index) => {
    const wasSilent = samples[index - 1]?.status === null;
    const isSilent = sample.status === null;
    return index % step === 0 || index === samples.length - 1 || wasSilent !== isSilent;
  });
}

function seriesOf(node: string, samples: readonly ReportStatusSample[]): Omit<NodeSeries, "silences"> {
  const last = samples.findLast(({ status }) => status !== null);
  const hasCpuTime = samples.some(({ cpu_time_ms: cpu }) => typeof cpu === "number");
  const hasMemory = samples.some(({ resident_bytes: bytes }) => typeof bytes === "number");
  const decided = samples.map((sample) => groupStatusOf(sample)?.decidedIndex ?? null);
  const timesMs = samples.map(({ time_ns: timeNs }) => Math.round(timeNs / 1e6));

  return {
    node,
    group: last === undefined ? null : (groupStatusOf(last)?.group ?? null),
    stepsMs: timesMs.map((ms, index) => ms - (timesMs[index - 1] ?? 0)),
    silentAt: [...samples.keys()].filter((index) => samples[index]?.status === null),
    decided: decided.every((value) => value === null) ? null : decided,
    cpuPercent: hasCpuTime ? samples.map((sample, index) => cpuPercentBetween(samples[index - 1], sample)) : null,
    memoryMb: hasMemory ? samples.map(memoryMbOf) : null,
  };
}

/** The resident memory, rounded to a tenth of a megabyte. */
function memoryMbOf({ resident_bytes: bytes }: ReportStatusSample): number | null {
  return typeof bytes === "number" ? Math.round(bytes / 1e5) / 10 : null;
}

/**
 * The percent of one processor that a node used between two samples. Returns null if a sample is missing, or if the
 * node's CPU time went back because it was restarted.
 */
function cpuPercentBetween(before: ReportStatusSample | undefined, sample: ReportStatusSample): number | null {
  const cpuBeforeMs = before?.cpu_time_ms;
  const cpuNowMs = sample.cpu_time_ms;
  if (before === undefined || typeof cpuBeforeMs !== "number" || typeof cpuNowMs !== "number" || cpuNowMs < cpuBeforeMs)
    return null;

  const elapsedMs = (sample.time_ns - before.time_ns) / 1e6;
  return elapsedMs <= 0 ? null : Math.round(((cpuNowMs - cpuBeforeMs) / elapsedMs) * 1000) / 10;
}
