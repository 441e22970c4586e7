// Counts the outcomes of each function, and measures its latencies. These figures never fail a run.
//
// Latency is measured from the call, and with a fixed rate also from the time at which the operation was due. Only the
// second measure includes the wait for a free client during a stall, and so avoids coordinated omission.
import type { History, JsonValue } from "../../history/index.js";
import { quantile } from "../common/quantile.js";
import { resultOf, type CheckerResult } from "../common/verdict.js";

interface FunctionStats {
  readonly counts: { ok: number; fail: number; info: number };
  /** A buffer for the latencies of the successful operations: first those since the call, then those since due. */
  latenciesNs: Float64Array;
  /** How many entries of the buffer are in use. */
  filled: number;
  /** The quantiles that have been computed, by their names in the result. */
  readonly quantiles: Record<string, number | null>;
}

export function checkStats(history: History): CheckerResult {
  const byFunction = new Map<string, FunctionStats>();
  const statsOf = (index: number): FunctionStats => byFunction.getOrInsertComputed(history.function(index), emptyStats);
  for (let index = 0; index < history.length; index++) statsOf(index).counts[history.outcome(index)] += 1;
  for (const stats of byFunction.values()) stats.latenciesNs = new Float64Array(stats.counts.ok);

  const collectLatencies = (since: "call" | "due"): void => {
    for (const stats of byFunction.values()) stats.filled = 0;
    for (let index = 0; index < history.length; index++) {
      const startNs = since === "call" ? history.callNs(index) : history.intendedNs(index);
      if (startNs === null || history.outcome(index) !== "ok") continue;
      const stats = statsOf(index);
      stats.latenciesNs[stats.filled++] = history.completedNs(index) - startNs;
    }
  };
  collectLatencies("call");
  for (const stats of byFunction.values()) addQuantiles(stats, "");
  collectLatencies("due");
  for (const stats of byFunction.values()) if (stats.filled > 0) addQuantiles(stats, "since_due_");

  const details = [...byFunction].map(([name, { counts, quantiles }]): [string, JsonValue] => [
    name,
    { ...counts, ...quantiles },
  ]);
  return resultOf("stats", [], Object.fromEntries(details));
}

function emptyStats(): FunctionStats {
  return { counts: { ok: 0, fail: 0, info: 0 }, latenciesNs: new Float64Array(), filled: 0, quantiles: {} };
}

function addQuantiles({ latenciesNs, filled, quantiles }: FunctionStats, prefix: string): void {
  const quantileMs = (share: number): number | null => {
    const latencyNs = quantile(latenciesNs.subarray(0, filled), share);
    // Converts nanoseconds to milliseconds with two decimals.
    return latencyNs === undefined ? null : Math.round(latencyNs / 1e4) / 100;
  };
  quantiles[`${prefix}p50_ms`] = quantileMs(0.5);
  quantiles[`${prefix}p99_ms`] = quantileMs(0.99);
  quantiles[`${prefix}max_ms`] = quantileMs(1);
}
