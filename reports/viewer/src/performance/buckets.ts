// Computes the data of the charts of latency and rates. The time in view is cut into buckets of equal length, and each
// operation counts in the bucket in which it ended.
import {
  isOnKey,
  outcomeFail,
  outcomeInfo,
  outcomeOk,
  outcomeOpen,
  type Operations,
} from "../../../encoding/columns.js";

/** Each list has one entry for each bucket. */
export interface Buckets {
  /** The middle of each bucket, in seconds. */
  readonly seconds: readonly number[];
  /** The length of each bucket. This field is a single number. */
  readonly widthNs: number;
  /** The median latency in milliseconds, or null if nothing was answered. `p95`, `p99` and `max` have the same form. */
  readonly p50: readonly (number | null)[];
  readonly p95: readonly (number | null)[];
  readonly p99: readonly (number | null)[];
  readonly max: readonly (number | null)[];
  /** The operations per second that ended with `ok`. `fail` and `info` count those outcomes in the same way. */
  readonly ok: readonly number[];
  readonly fail: readonly number[];
  readonly info: readonly number[];
  /** Answered operations per second, by function. */
  readonly byFunction: readonly (readonly number[])[];
}

/**
 * An operation's latency, counted from the time for which Minos had scheduled its call. Counting from the actual call
 * would hide the delays that held the call back (coordinated omission). NaN if the operation never ended.
 */
export function latencyNs(operations: Operations, row: number): number {
  return (operations.endNs[row] ?? Number.NaN) - (operations.callNs[row] ?? 0) + (operations.lagUs[row] ?? 0) * 1000;
}

/** The nearest-rank quantile of sorted values, or null if there are none. */
export function quantile(sorted: Float64Array, share: number): number | null {
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? null;
}

/** Cuts a span into about `targetCount` buckets of a round length. A `key` that is not null counts only that key. */
export function bucketsOf(
  operations: Operations,
  fromNs: number,
  toNs: number,
  targetCount: number,
  key: number | null,
): Buckets {
  const exactWidthNs = Math.max((toNs - fromNs) / targetCount, 1e3);
  const power = 10 ** Math.floor(Math.log10(exactWidthNs));
  const widthNs = ([1, 2, 2.5, 5, 10].find((step) => step * power >= exactWidthNs) ?? 10) * power;
  const firstBucket = Math.floor(fromNs / widthNs);
  const bucketCount = Math.max(1, Math.ceil(toNs / widthNs) - firstBucket);

  const latencies: number[][] = Array.from({ length: bucketCount }, () => []);
  const zeros = (): number[] => Array.from({ length: bucketCount }, () => 0);
  const ok = zeros();
  const fail = zeros();
  const info = zeros();
  const byFunction = operations.functions.map(zeros);
  // Each operation adds this much to the operations per second of its bucket.
  const ratePerOperation = 1e9 / widthNs;
  const add = (rates: number[] | undefined, bucket: number): void => {
    if (rates !== undefined) rates[bucket] = (rates[bucket] ?? 0) + ratePerOperation;
  };

  // A row is the index of an operation in order of call, and not of end. An operation that was called long before the
  // span may still end in it, so the loop must begin at the first row.
  for (let row = 0; row < operations.count; row++) {
    if ((operations.callNs[row] ?? 0) > toNs) break;
    const bucket = Math.floor((operations.endNs[row] ?? Number.NaN) / widthNs) - firstBucket;
    // The bucket of an operation that never ended is NaN, which the negated comparison skips too.
    if (!(bucket >= 0 && bucket < bucketCount) || !isOnKey(operations, row, key)) continue;
    const outcome = operations.outcome[row];
    if (outcome === outcomeOk) {
      add(ok, bucket);
      add(byFunction[operations.function[row] ?? 0], bucket);
      latencies[bucket]?.push(latencyNs(operations, row) / 1e6);
    } else if (outcome === outcomeFail) add(fail, bucket);
    else if (outcome === outcomeInfo || outcome === outcomeOpen) add(info, bucket);
  }

  const sorted = latencies.map((values) => Float64Array.from(values).sort());
  return {
    seconds: sorted.map((_, bucket) => ((firstBucket + bucket + 0.5) * widthNs) / 1e9),
    widthNs,
    p50: sorted.map((values) => quantile(values, 0.5)),
    p95: sorted.map((values) => quantile(values, 0.95)),
    p99: sorted.map((values) => quantile(values, 0.99)),
    max: sorted.map((values) => values.at(-1) ?? null),
    ok,
    fail,
    info,
    byFunction,
  };
}

/**
 * Computes a figure, such as the latency, for each answered operation that `includes` accepts, and sorts the results.
 */
export function sortedOfAnswered(
  operations: Operations,
  figure: (operations: Operations, row: number) => number,
  includes = (_row: number) => true,
): Float64Array {
  const figures = new Float64Array(operations.count);
  let used = 0;
  for (let row = 0; row < operations.count; row++)
    if (operations.outcome[row] === outcomeOk && includes(row)) figures[used++] = figure(operations, row);
  return figures.subarray(0, used).sort();
}

/** Latencies in nanoseconds. */
interface LatencySummary {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

/** The latency of all answered operations, for the line above the charts. Returns null if none was answered. */
export function overallQuantiles(operations: Operations): LatencySummary | null {
  const sorted = sortedOfAnswered(operations, latencyNs);
  if (sorted.length === 0) return null;
  return { p50: quantile(sorted, 0.5) ?? 0, p99: quantile(sorted, 0.99) ?? 0, max: sorted.at(-1) ?? 0 };
}
