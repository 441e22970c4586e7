// Measures test strength, and finds out why a run missed a requirement. Most of it is the activity around faults
// and leader changes.
import { countWhile } from "../../common/index.js";
import { type History, type TimeNs } from "../../history/index.js";
import type { Cause } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import { leaderChanges, type LeaderChange } from "../common/events.js";
import { disturbances, isProved, hitOnlyUnusedLinks, type FaultSpan } from "../common/faults.js";
import type { WorkloadSetup } from "../common/judge-input.js";
import { hasKey, keysRead, keysWritten, touchedKeys } from "../common/access.js";
import { quantile } from "../common/quantile.js";
import { droppedIn } from "./diagnosis.js";
import { sweepOverlaps } from "./overlaps.js";
import { getOrCreate, arrayOrEmpty, roundedRatio } from "../common/values.js";

export interface MeasuredRun {
  readonly history: History;
  readonly faults: readonly FaultSpan[];
  /** The nodes that get clients. None if the clients route. */
  readonly nodes: readonly string[];
  readonly setup?: WorkloadSetup | undefined;
}

export const openAt = (history: History, timeNs: number): number => history.openBetween(timeNs, timeNs);

export const servedBy = (history: History, node: string): number =>
  history.count((index) => history.node(index) === node && history.outcome(index) === "ok");

export function infoShare({ history }: MeasuredRun): number {
  const indeterminate = history.count((index) => history.outcome(index) === "info");
  return roundedRatio(indeterminate, history.length);
}

/** By Little's law, the clients can complete no more than their number in each median latency. */
export function completedShare({ history, faults }: MeasuredRun): number {
  const succeeded = history.where((index) => history.outcome(index) === "ok");
  const latencies = Float64Array.from(succeeded, ({ callNs, returnNs }) => (returnNs ?? callNs) - callNs);
  if (latencies.length === 0) return 0;
  const fromNs = history.callNs(0);
  const untilNs = history.endNs;
  const threads = history.others.find((event) => event.type === "header")?.concurrency ?? Infinity;
  const offeredPerNs = (history.length + droppedIn(history)) / (untilNs - fromNs);
  const perNs = Math.min(offeredPerNs, threads / (quantile(latencies, 0.5) ?? 0));
  // A system need not serve during a fault. Faults may overlap, so a hundred moments stand for the run.
  const stepNs = (untilNs - fromNs) / 100;
  const healthy = Array.from({ length: 100 }, (_, at) => fromNs + at * stepNs).filter((timeNs) =>
    faults.every((fault) => timeNs < startOf(fault) || timeNs > (fault.confirmedOff ?? 0)),
  );
  return Math.min(1, latencies.length / (perNs * healthy.length * stepNs));
}

export function minNodeShare({ history, nodes }: MeasuredRun): number {
  if (history.length === 0 || nodes.length === 0) return 0;
  return Math.min(...nodes.map((node) => history.count((index) => history.node(index) === node))) / history.length;
}

/** Only the first fault of a disturbance counts, because a correct system may refuse all clients after it. */
export function fewestInFlight({ history, faults }: MeasuredRun): number {
  const counts = disturbances(faults).flatMap((together) => {
    const starts = together.filter(({ confirmedOn }) => confirmedOn !== null).map(startOf);
    return starts.length === 0 ? [] : openAt(history, Math.min(...starts));
  });
  return minOfBest(counts);
}

export function leaderChangesUnderLoad({ history, faults }: MeasuredRun): number {
  const changes = leaderChanges(history.others);
  // A system may refuse all clients during an election. The operations at risk are then those
  // that were in flight when the fault hit the old leader.
  const forced = faults
    .filter((fault) => openAt(history, startOf(fault)) > 0)
    .map((fault) => changes.find((change) => deposes(fault, change)));
  return changes.filter((change) => openAt(history, change.time) > 0 || forced.includes(change)).length;
}

export function leadersDeposed({ history, faults }: MeasuredRun): number {
  const changes = leaderChanges(history.others);
  return faults.filter((fault) => changes.some((change) => deposes(fault, change))).length;
}

export function sentToDeposed({ history }: MeasuredRun): number {
  const sent = new Set<number>();
  for (const { from, time } of leaderChanges(history.others))
    for (let index = history.calledBy(time), end = history.calledBy(time + aSecondNs); index < end; index++)
      if (history.node(index) === from) sent.add(index);
  return sent.size;
}

export function provedCutShare({ faults }: MeasuredRun): number {
  const proved = (cuts: FaultSpan["cuts"]): number => cuts.filter((cut) => isProved(cut)).length / cuts.length;
  const cutting = faults.map((fault) => fault.cuts).filter((cuts) => cuts.length > 0);
  return cutting.length === 0 ? 1 : proved(best(cutting, proved).flat());
}

/**
 * A minimum for single faults looks at the best ten. A long run always has some fault that met no load,
 * and it shows no less than a short run with these ten.
 */
const enoughFaults = 10;

const best = <Item>(items: readonly Item[], worth: (item: Item) => number): readonly Item[] =>
  items.toSorted((left, right) => worth(right) - worth(left)).slice(0, enoughFaults);

const minOfBest = (counts: readonly number[]): number => best(counts, Number).at(-1) ?? 0;

const aSecondNs = 1_000_000_000;

const startOf = ({ requested, confirmedOn }: FaultSpan): number => requested ?? confirmedOn ?? Number.POSITIVE_INFINITY;

/** Whether a target of the fault lost the lead while the fault lasted. */
function deposes(fault: FaultSpan, { time, from, to }: LeaderChange): boolean {
  const nodes = fault.targets.flatMap((target) => target.split(">"));
  // The nodes' status is asked a few times a second.
  const untilNs = (fault.confirmedOff ?? Number.POSITIVE_INFINITY) + aSecondNs;
  return from !== to && nodes.includes(from) && time >= startOf(fault) && time <= untilNs;
}

/** From a disturbance's first confirmation to its last heal. */
export function fewestCalled({ faults, history }: MeasuredRun): number {
  const counts = disturbances(faults).flatMap((together) => {
    const confirmed = together.filter(({ confirmedOn }) => confirmedOn !== null);
    if (confirmed.length === 0) return [];
    const from = Math.min(...confirmed.flatMap(({ confirmedOn }) => confirmedOn ?? []));
    const to = Math.max(...confirmed.map((one) => one.healRequested ?? one.confirmedOff ?? Infinity));
    return [Math.max(0, history.calledBy(to) - history.calledBy(from - 1))];
  });
  return minOfBest(counts);
}

export function fewestReadsAfter({ faults, history, setup }: MeasuredRun): number {
  const starts = faults.map(startOf);
  const counts = faults.flatMap(({ confirmedOn, confirmedOff }) => {
    if (confirmedOn === null || confirmedOff === null) return [];
    const untilNs = Math.min(history.endNs, ...starts.filter((startNs) => startNs >= confirmedOff));
    let reads = 0;
    for (let index = history.calledBy(confirmedOff - 1), end = history.calledBy(untilNs); index < end; index++) {
      const operation = history.outcome(index) === "ok" ? history.at(index) : undefined;
      if (operation !== undefined && keysWritten(operation, setup?.declared?.reads).length === 0) reads += 1;
    }
    return reads;
  });
  return counts.length === 0 ? 0 : Math.min(...counts);
}

/** An operation that found no connection takes no time, and competes with nothing. */
const wasSent = (history: History, index: number): boolean => history.attempts(index) !== 0;

/** On contended keys: the mean number of operations that overlap one, including itself. */
export function meanConcurrency({ history }: MeasuredRun): number {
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
      if (one.outcome !== "ok" || arrayOrEmpty(one.input).length < 2 || !hasKey(keysRead(one), key)) continue;
      if (open.countBetween(one.callNs, one.returnNs ?? one.callNs) > (writers.has(one.index) ? 1 : 0))
        contended.add(one.index);
    }
  }
  return contended.size;
}

/** Why a run missed a requirement, and the evidence that ends the message. */
export type Diagnosis = readonly [cause: Cause, evidence?: string];

export const whyIndeterminate = ({ history }: MeasuredRun): Diagnosis => [
  "unknown-outcomes",
  withCommonestError(history.where((index) => history.outcome(index) === "info")),
];

export function whyNodeIsIdle({ history, nodes }: MeasuredRun): Diagnosis {
  const counts = new Map(nodes.map((node) => [node, servedBy(history, node)]));
  const served = (node: string): number => counts.get(node) ?? 0;
  const [idlest = "", ...others] = nodes.toSorted((one, other) => served(one) - served(other));
  // If all nodes did equally little, none of them is the cause.
  if (2 * served(idlest) >= served(others.at(-1) ?? idlest)) return ["too-short"];
  const isOwn = (index: number): boolean => history.node(index) === idlest;
  const errors = withCommonestError(history.where(isOwn));
  return ["node-serves-little", `: ${idlest} got ${history.count(isOwn)} operations${errors}`];
}

export function whyLeaderStayed({ faults }: MeasuredRun): Diagnosis {
  const isCutInVain = faults.some(hitOnlyUnusedLinks) && !faults.some(({ cuts }) => cuts.length > 0);
  return isCutInVain ? ["links-unused", "; no fault affected a link that the system uses"] : ["leader-kept"];
}

export function whyFewSentToDeposed(run: MeasuredRun): Diagnosis {
  const why = whyLeaderStayed(run);
  // Leaders changed, but the load was too thin to meet them.
  return why[0] === "leader-kept" && leaderChanges(run.history.others).length > 0 ? ["faults-met-no-load"] : why;
}

/**
 * Counts how many of some operations overlap an interval.
 * An unknown operation is open until its client gives up. Without a completion it stays open.
 */
export class OpenOperations {
  readonly #calls: Float64Array;
  readonly #ends: Float64Array;

  /** `indices` are in order of call. */
  constructor(history: History, indices: ArrayLike<number>) {
    this.#calls = new Float64Array(indices.length);
    this.#ends = new Float64Array(indices.length);
    for (let place = 0; place < indices.length; place++) {
      const index = indices[place] ?? 0;
      this.#calls[place] = history.callNs(index);
      this.#ends[place] = history.completedNs(index);
    }
    this.#ends.sort();
  }

  countBetween(from: TimeNs, until: TimeNs): number {
    const called = countWhile(this.#calls.length, (place) => (this.#calls[place] ?? Infinity) <= until);
    return called - countWhile(this.#ends.length, (place) => (this.#ends[place] ?? Infinity) < from);
  }
}
