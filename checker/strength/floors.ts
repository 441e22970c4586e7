// Optional floors, which are measured only if a plan asks for them. Most measure the activity
// around faults and leader changes.
import type { History } from "../../history/index.js";
import { leaderChanges, type LeaderChange } from "../common/events.js";
import { disturbances, isProved, type FaultSpan } from "../common/faults.js";
import type { PackedRun } from "../common/packed-run.js";
import { hasKey, keysRead, keysWritten, touchedKeys } from "../common/access.js";
import { boundOf, measureRun, type RunMeasure } from "../common/measure.js";
import { OpenOperations } from "./open-operations.js";
import { medianLatencyMs, runnerLag } from "./runner-lag.js";
import { sweepOverlaps } from "./overlaps.js";
import { getOrCreate, listOf } from "../common/values.js";

/** Optional floors. A run below a floor is `weak`; a run above a lag limit is `starved`. */
export interface FurtherFloors {
  /** On contended keys: the mean number of operations that overlap one, including itself. */
  readonly mean_concurrency?: number;
  /** Committed transactions of several steps that read a key while another tried to write it. */
  readonly contended_transactions?: number;
  /**
   * The fewest operations that were open when a disturbance began. Its later faults do not count,
   * because a correct system may refuse all clients after the first.
   */
  readonly in_flight_at_fault?: number;
  /**
   * The fewest operations called during a disturbance, from first confirmation to last heal.
   * A disturbance is a fault, a series, or faults that overlap on the same nodes.
   */
  readonly called_during_fault?: number;
  /** The fewest answered reads between the end of a fault and the start of the next. Every fault counts. */
  readonly reads_after_fault?: number;
  readonly leader_changes_open?: number;
  /** The number of faults that deposed a leader among their targets. */
  readonly leaders_deposed?: number;
  /** Operations called at a leader within a second after another took its place. */
  readonly sent_to_deposed?: number;
  /** The share of cut link directions that dropped all offered bytes or refused a connection. */
  readonly cut_links_proved?: number;
  /** The smallest share of operations on any node. */
  readonly node_share?: number;
  /** The 99th percentile of the runner's lag under load. */
  readonly max_runner_lag_p99_ms?: number;
  /** That lag divided by the median latency. */
  readonly max_runner_lag_share?: number;
}

type FloorsInput = Required<Pick<PackedRun, "history" | "faults" | "nodes">> & Pick<PackedRun, "setup">;

/** The measures with an upper limit. */
const limits = { max_runner_lag_p99_ms: "runner_lag_p99_ms", max_runner_lag_share: "runner_lag_share" } as const;

const figures: Readonly<Record<keyof FurtherFloors, (input: FloorsInput) => number>> = {
  mean_concurrency: meanConcurrency,
  contended_transactions: ({ history }) => contendedTransactions(history),
  in_flight_at_fault: (input) => {
    const counts = disturbances(input.faults).flatMap((together) => {
      const starts = together.flatMap(({ requested, confirmedOn }) =>
        confirmedOn === null ? [] : (requested ?? confirmedOn),
      );
      return starts.length === 0 ? [] : openAt(input.history, Math.min(...starts));
    });
    return leastOfBest(counts);
  },
  called_during_fault: fewestCalled,
  reads_after_fault: fewestReadsAfter,
  leader_changes_open: ({ history, faults }) => {
    const changes = leaderChanges(history.others);
    // A system may refuse all clients during an election. The operations at risk are then those
    // that were open when the fault struck the old leader.
    const struck = faults
      .filter((fault) => openAt(history, startOf(fault)) > 0)
      .map((fault) => changes.find((change) => deposes(fault, change)));
    return changes.filter((change) => openAt(history, change.time) > 0 || struck.includes(change)).length;
  },
  leaders_deposed: ({ history, faults }) => {
    const changes = leaderChanges(history.others);
    return faults.filter((fault) => changes.some((change) => deposes(fault, change))).length;
  },
  sent_to_deposed: ({ history }) => {
    const sent = new Set<number>();
    for (const { from, time } of leaderChanges(history.others))
      for (let [index, end] = [history.calledBy(time), history.calledBy(time + aSecondNs)]; index < end; index++)
        if (history.node(index) === from) sent.add(index);
    return sent.size;
  },
  cut_links_proved: ({ faults }) => {
    const proved = (cuts: FaultSpan["cuts"]): number => cuts.filter((cut) => isProved(cut)).length / cuts.length;
    const cutting = faults.map((fault) => fault.cuts).filter((cuts) => cuts.length > 0);
    return cutting.length === 0 ? 1 : proved(best(cutting, proved).flat());
  },
  node_share: ({ history, nodes }) =>
    history.length === 0 || nodes.length === 0
      ? 0
      : Math.min(...nodes.map((node) => history.count((index) => history.node(index) === node))) / history.length,
  max_runner_lag_p99_ms: ({ history }) => runnerLag(history.others).p99Ms,
  max_runner_lag_share: ({ history }) => {
    const median = medianLatencyMs(history);
    return median === 0 ? 0 : runnerLag(history.others).p99Ms / median;
  },
};

export const openAt = (history: History, timeNs: number): number => history.openBetween(timeNs, timeNs);

export const furtherFloorNames = Object.keys(figures) as readonly (keyof FurtherFloors)[];

/**
 * A floor of single faults looks at the best ten. A long run always has some fault that met no load,
 * and it shows no less than a short run with these ten.
 */
const enoughFaults = 10;

const best = <Item>(items: readonly Item[], worth: (item: Item) => number): readonly Item[] =>
  items.toSorted((left, right) => worth(right) - worth(left)).slice(0, enoughFaults);

const leastOfBest = (counts: readonly number[]): number => best(counts, Number).at(-1) ?? 0;

const aSecondNs = 1_000_000_000;

const startOf = ({ requested, confirmedOn }: FaultSpan): number => requested ?? confirmedOn ?? Number.POSITIVE_INFINITY;

/** Whether a target of the fault lost the lead while the fault lasted. */
function deposes(fault: FaultSpan, { time, from, to }: LeaderChange): boolean {
  const nodes = fault.targets.flatMap((target) => target.split(">"));
  // The nodes' status is asked a few times a second.
  const untilNs = (fault.confirmedOff ?? Number.POSITIVE_INFINITY) + aSecondNs;
  return from !== to && nodes.includes(from) && time >= startOf(fault) && time <= untilNs;
}

function fewestCalled({ faults, history }: FloorsInput): number {
  const counts = disturbances(faults).flatMap((together) => {
    const spans = together.flatMap(({ confirmedOn, healRequested, confirmedOff }) =>
      confirmedOn === null
        ? []
        : [{ from: confirmedOn, to: healRequested ?? confirmedOff ?? Number.POSITIVE_INFINITY }],
    );
    if (spans.length === 0) return [];
    const from = Math.min(...spans.map((span) => span.from));
    const to = Math.max(...spans.map((span) => span.to));
    return [Math.max(0, history.calledBy(to) - history.calledBy(from - 1))];
  });
  return leastOfBest(counts);
}

function fewestReadsAfter({ faults, history, setup }: FloorsInput): number {
  const starts = faults.map(startOf);
  const counts = faults.flatMap(({ confirmedOn, confirmedOff }) => {
    if (confirmedOn === null || confirmedOff === null) return [];
    const untilNs = Math.min(history.endNs, ...starts.filter((startNs) => startNs >= confirmedOff));
    let reads = 0;
    for (let [index, end] = [history.calledBy(confirmedOff - 1), history.calledBy(untilNs)]; index < end; index++) {
      const operation = history.outcome(index) === "ok" ? history.at(index) : undefined;
      if (operation !== undefined && keysWritten(operation, setup?.declared?.reads).length === 0) reads += 1;
    }
    return reads;
  });
  return counts.length === 0 ? 0 : Math.min(...counts);
}

/** An operation that found no connection takes no time, and competes with nothing. */
const wasSent = (history: History, index: number): boolean => history.attempts(index) !== 0;

function meanConcurrency({ history }: FloorsInput): number {
  const byKey = new Map<number, { overlaps: number; answered: number }>();
  const none = () => ({ overlaps: 0, answered: 0 });
  sweepOverlaps(history, {
    counts: (index) => wasSent(history, index),
    completed(index, key, overlapping) {
      if (history.outcome(index) === "info") return;
      const sums = getOrCreate(byKey, key, none);
      sums.overlaps += overlapping;
      sums.answered += 1;
    },
  });
  const contended = [...byKey.values()].filter(({ overlaps, answered }) => overlaps > answered);
  const sum = (name: "overlaps" | "answered"): number => contended.reduce((total, one) => total + one[name], 0);
  return contended.length === 0 ? 0 : sum("overlaps") / sum("answered");
}

/** The writer may have aborted: that is how a correct database resolves a conflict. */
export function contendedTransactions(history: History): number {
  const contended = new Set<number>();
  for (const { key, operations } of touchedKeys(history)) {
    const own = [...operations].filter(({ index }) => wasSent(history, index));
    const writers = new Set(own.flatMap((one) => (hasKey(keysWritten(one), key) ? one.index : [])));
    const open = new OpenOperations(history, [...writers]);
    for (const one of own) {
      if (one.outcome !== "ok" || listOf(one.input).length < 2 || !hasKey(keysRead(one), key)) continue;
      if (open.countBetween(one.callNs, one.returnNs ?? one.callNs) > (writers.has(one.index) ? 1 : 0))
        contended.add(one.index);
    }
  }
  return contended.size;
}

/** Measures each floor that is set, or that is waived with a reason. */
export function measureFloors(
  floors: FurtherFloors,
  notAsked: { readonly [floor: string]: string },
  input: FloorsInput,
): readonly RunMeasure[] {
  return furtherFloorNames.flatMap((floor) => {
    const isLimit = floor === "max_runner_lag_p99_ms" || floor === "max_runner_lag_share";
    const bound = boundOf(isLimit ? "at-most" : "at-least", floors[floor], notAsked[floor]);
    if (bound === null) return [];
    const value = Math.round(figures[floor](input) * 10_000) / 10_000;
    return [measureRun(isLimit ? limits[floor] : floor, value, bound)];
  });
}
