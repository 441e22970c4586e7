// The measures of a performance regression. Each turns a run into one figure for the cost of an operation.
// In simulation, a build gives the same figures on every machine.
import type { Operation } from "../../../history/index.js";
import type { Plan } from "../../../run/index.js";
import type { Outcome } from "./check.js";
import type { CiContext, ClusterRun } from "./cluster-runs.js";

export interface MeasuredRun {
  readonly operations: readonly Operation[];
  /** Peer messages and disk writes; null on real clusters, which do not count them. */
  readonly counts: { readonly messages: number; readonly writes: number } | null;
}

/** How the runs of a mode are measured. */
export interface Meter {
  /** Whether a build gives the same figures on every machine. If not, only the ratio of two builds is kept. */
  readonly isExact: boolean;
  /** The relative increase that counts as noise. */
  readonly band: number;
  /** Makes one run. Returns an outcome instead if the run gives no figure. */
  measure(run: Required<ClusterRun> & { readonly plan: Plan }, context: CiContext): Promise<MeasuredRun | Outcome>;
}

export const measureNames = ["messages", "disk-writes", "latency", "slow-latency"] as const;
export type MeasureName = (typeof measureNames)[number];

export interface Measure {
  /** The words that follow a figure in a message. */
  readonly unit: string;
  /** The figure of one run, or null if no operation succeeded or the run lacks the counts. */
  readonly of: (run: MeasuredRun) => number | null;
}

const successfulOperations = ({ operations }: MeasuredRun): readonly Operation[] =>
  operations.filter(({ outcome }) => outcome === "ok");

/** Makes the measure that divides a run's messages or disk writes by its successful operations. */
function perOperation(name: "messages" | "writes"): Measure["of"] {
  return (run) => {
    const successes = successfulOperations(run).length;
    return successes === 0 || run.counts === null ? null : run.counts[name] / successes;
  };
}

/** The latency in milliseconds that this share of the successful operations does not exceed (by nearest rank). */
function latencyAt(share: number): Measure["of"] {
  return (run) => {
    const sorted = successfulOperations(run)
      .map(({ callNs, returnNs }) => ((returnNs ?? callNs) - callNs) / 1e6)
      .toSorted((one, other) => one - other);
    return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? null;
  };
}

export const measures: Readonly<Record<MeasureName, Measure>> = {
  messages: { unit: "messages between nodes per operation", of: perOperation("messages") },
  "disk-writes": { unit: "disk writes per operation", of: perOperation("writes") },
  latency: { unit: "ms median latency", of: latencyAt(0.5) },
  "slow-latency": { unit: "ms p99 latency", of: latencyAt(0.99) },
};

/**
 * The figure of several runs. It is their geometric mean, so that a relative change counts the same in a run with small
 * figures as in one with large figures. Null if there is no run, or if one has no positive figure.
 */
export function figureOf(name: MeasureName, runs: readonly MeasuredRun[]): number | null {
  const figures = runs.map((run) => measures[name].of(run) ?? 0);
  if (figures.length === 0 || figures.some((figure) => figure <= 0)) return null;
  return Math.exp(figures.reduce((sum, figure) => sum + Math.log(figure), 0) / figures.length);
}
