// Turns status samples into a time series for each node, downsampled to a fixed size. Pure.
import { ReasonTally, type CountedReason } from "../history/index.js";
import { groupBy } from "../checker/index.js";
import type { StatusSample } from "../cluster/index.js";
import { byName } from "./order.js";

/** The fields of a line in `nodes/<n>/status.jsonl` that the report needs. */
export type ReportStatusSample = Pick<StatusSample, "time_ns" | "node" | "status"> &
  Partial<Pick<StatusSample, "error" | "cpu_time_ms" | "resident_bytes">>;

/** A node's samples as columns. Times are whole milliseconds since the previous sample. */
export interface NodeSeries {
  readonly node: string;
  readonly group: number | null;
  readonly stepsMs: readonly number[];
  /** Indices of the samples that the node did not answer. */
  readonly silentAt: readonly number[];
  /** Why it did not answer, counted over all samples. */
  readonly silences: readonly CountedReason[];
  /** Decided entries. An item, or the whole column, is null if the system did not report it. */
  readonly decided: readonly (number | null)[] | null;
  /** Percent of one processor since the previous sample; null if not measured. */
  readonly cpuPercent: readonly (number | null)[] | null;
  readonly memoryMb: readonly (number | null)[] | null;
}

const pointsWanted = 400;

/** Drops the samples from before the load, because their clock had another origin. */
export function sinceLoad<Sample extends Pick<StatusSample, "time_ns" | "node">>(
  samples: readonly Sample[],
): readonly Sample[] {
  const byNode = new Map<string, Sample[]>();
  for (const sample of samples) {
    const own = byNode.get(sample.node);
    const last = own?.at(-1);
    if (own === undefined || (last !== undefined && last.time_ns > sample.time_ns)) byNode.set(sample.node, [sample]);
    else own.push(sample);
  }
  return [...byNode.values()].flat();
}

export function gatherNodes(samples: readonly ReportStatusSample[]): readonly NodeSeries[] {
  return [...groupBy(samples, ({ node }) => node)]
    .toSorted(([one], [other]) => byName(one, other))
    .map(([node, own]) => ({ ...seriesOf(node, thinned(own)), silences: silencesOf(own) }));
}

const ownGroup = ({ node, status }: ReportStatusSample) =>
  status?.groups.find(({ members }) => members.some((member) => member === node));

function silencesOf(samples: readonly ReportStatusSample[]): NodeSeries["silences"] {
  const tally = new ReasonTally();
  for (const { status, error } of samples) if (status === null) tally.add(error ?? "no answer");
  return tally.rows;
}

/** Keeps every nth sample, and those at which a node falls silent or answers again. */
function thinned(samples: readonly ReportStatusSample[]): readonly ReportStatusSample[] {
  const step = Math.ceil(samples.length / pointsWanted);
  return samples.filter((sample, at) => {
    const before = samples[at - 1];
    return at % step === 0 || at === samples.length - 1 || (before?.status === null) !== (sample.status === null);
  });
}

function seriesOf(node: string, samples: readonly ReportStatusSample[]): Omit<NodeSeries, "silences"> {
  const last = samples.findLast(({ status }) => status !== null);
  const hasCpuTime = samples.some(({ cpu_time_ms: cpu }) => typeof cpu === "number");
  const weighed = samples.some(({ resident_bytes: bytes }) => typeof bytes === "number");
  const decided = samples.map((sample) => ownGroup(sample)?.decidedIndex ?? null);
  const timesMs = samples.map(({ time_ns: timeNs }) => Math.round(timeNs / 1e6));
  return {
    node,
    group: last === undefined ? null : (ownGroup(last)?.group ?? null),
    stepsMs: timesMs.map((ms, at) => ms - (timesMs[at - 1] ?? 0)),
    silentAt: samples.flatMap(({ status }, at) => (status === null ? [at] : [])),
    decided: decided.every((value) => value === null) ? null : decided,
    cpuPercent: hasCpuTime ? samples.map((sample, at) => cpuShare(samples[at - 1], sample)) : null,
    memoryMb: weighed
      ? samples.map(({ resident_bytes: bytes }) => (typeof bytes === "number" ? Math.round(bytes / 1e5) / 10 : null))
      : null,
  };
}

/** Percent of a processor between two samples; null across a restart, which resets the counter. */
function cpuShare(before: ReportStatusSample | undefined, sample: ReportStatusSample): number | null {
  const from = before?.cpu_time_ms;
  const to = sample.cpu_time_ms;
  if (before === undefined || typeof from !== "number" || typeof to !== "number" || to < from) return null;
  const ms = (sample.time_ns - before.time_ns) / 1e6;
  return ms <= 0 ? null : Math.round(((to - from) / ms) * 1000) / 10;
}
