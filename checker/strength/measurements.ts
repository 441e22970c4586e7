// The functions that the rows of requirements.ts use. Most compute one number from a run, usually about the clients'
// activity around faults and leader changes. Each `why…` function finds the cause of a missed requirement.
import { countWhile, plural } from "../../common/index.js";
import { type History, type TimeNs } from "../../history/index.js";
import type { Cause } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import { leaderChanges, type LeaderChange } from "../common/events.js";
import { affectedNodes, disturbances, isProved, hitOnlyUnusedLinks, type FaultSpan } from "../common/faults.js";
import type { WorkloadSetup } from "../common/judge-input.js";
import { hasKey, keysRead, keysWritten, touchedKeys } from "../common/access.js";
import { quantile } from "../common/quantile.js";
import { droppedOperationsIn } from "./diagnosis.js";
import { noOutages, type Outages } from "./outages.js";
import { sweepOverlaps } from "./overlaps.js";
import { arrayOrEmpty, roundedRatio } from "../common/values.js";

export interface MeasuredRun {
  readonly history: History;
  readonly faults: readonly FaultSpan[];
  /** The nodes that get clients. Empty if the clients choose their nodes. */
  readonly nodes: readonly string[];
  readonly setup?: WorkloadSetup | undefined;
  /** What the faults excuse because they left no quorum. Default: nothing. */
  readonly outages?: Outages;
}

/** The number of operations that were in flight at a time. */
export const inFlightAt = (history: History, timeNs: number): number => history.openBetween(timeNs, timeNs);

/** The number of operations that succeeded through a node. */
export const servedBy = (history: History, node: string): number =>
  history.count((index) => history.node(index) === node && history.outcome(index) === "ok");

/** The share of the operations that are indeterminate. Those that an outage excuses are left out altogether. */
export function infoShare({ history, outages = noOutages }: MeasuredRun): number {
  const isIndeterminate = (index: number): boolean => history.outcome(index) === "info";
  const excused = [...outages.excused].filter(isIndeterminate).length;
  return roundedRatio(history.count(isIndeterminate) - excused, history.length - excused);
}

/** The rate of the load. It includes the operations that were due, but never sent because all clients were busy. */
const offeredPerNs = (history: History): number =>
  (history.length + droppedOperationsIn(history)) / (history.endNs - history.callNs(0));

/**
 * The number of evenly spaced moments at which `completedShare` looks whether a fault is active. Faults may overlap, so
 * the time without any fault is estimated from these moments, and not by subtracting the faults' durations.
 */
const sampledMoments = 100;

/** The successful operations, as a share of those that could have succeeded in the time between the faults. */
export function completedShare({ history, faults, outages = noOutages }: MeasuredRun): number {
  const succeeded = history.where((index) => history.outcome(index) === "ok");
  const latenciesNs = Float64Array.from(succeeded, ({ callNs, returnNs }) => (returnNs ?? callNs) - callNs);
  if (latenciesNs.length === 0) return 0;

  const fromNs = history.callNs(0);
  const durationNs = history.endNs - fromNs;
  const clients = history.others.find((event) => event.type === "header")?.concurrency ?? Infinity;
  // By Little's law, each client completes at most one operation per median latency.
  const possiblePerNs = Math.min(offeredPerNs(history), clients / (quantile(latenciesNs, 0.5) ?? 0));

  // A system need not serve during a fault, so only the time without any fault counts.
  const stepNs = durationNs / sampledMoments;
  const moments = Array.from({ length: sampledMoments }, (_, step) => fromNs + step * stepNs);
  const healthyMoments = moments.filter((timeNs) =>
    faults.every((fault) => timeNs < startOf(fault) || timeNs > (fault.confirmedOff ?? 0)),
  );
  // An outage lasts beyond its fault, until the system can serve again.
  const servingMoments = healthyMoments.reduce((sum, timeNs) => sum + 1 - outages.shareAt(timeNs), 0);
  return Math.min(1, latenciesNs.length / (possiblePerNs * servingMoments * stepNs));
}

/** The share of all operations that went to the least used node. */
export function minNodeShare({ history, nodes }: MeasuredRun): number {
  if (history.length === 0 || nodes.length === 0) return 0;
  return Math.min(...nodes.map((node) => history.count((index) => history.node(index) === node))) / history.length;
}

/** The confirmed faults, grouped into disturbances: faults of one series, or that overlap on the same nodes. */
function confirmedDisturbances(faults: readonly FaultSpan[]): readonly (readonly FaultSpan[])[] {
  return disturbances(faults)
    .map((disturbance) => disturbance.filter(({ confirmedOn }) => confirmedOn !== null))
    .filter((confirmed) => confirmed.length > 0);
}

/**
 * The fewest operations that were in flight when a disturbance began. Only the ten disturbances with the most such
 * operations count (see `bestFaultCount`). Within a disturbance, only the start of the first fault counts, because a
 * correct system may refuse all clients from then on.
 */
export function fewestInFlight({ history, faults }: MeasuredRun): number {
  const startsNs = confirmedDisturbances(faults).map((disturbance) => Math.min(...disturbance.map(startOf)));
  return minOfBest(startsNs.map((startNs) => inFlightAt(history, startNs)));
}

/** An operation meets the start or the heal of a fault if it is in flight within this time of it. */
const nearStepNs = 250e6;

/**
 * The share of the starts and heals of confirmed faults that an operation has met, or 1 if there are none. Those at which
 * the plan wants no load are left out.
 */
export function loadedStepShare({ history, faults }: MeasuredRun): number {
  const pauses = faults.filter(({ kind }) => kind === "load-pause");
  const isPausedAt = (timeNs: TimeNs): boolean =>
    pauses.some((pause) => startOf(pause) <= timeNs && timeNs <= (pause.healRequested ?? Infinity));

  const stepsNs = faults
    .filter(({ confirmedOn, isBackground, followsRest }) => confirmedOn !== null && !isBackground && !followsRest)
    .flatMap(({ requested, healRequested }) => [requested, healRequested].filter((timeNs) => timeNs !== null))
    .filter((timeNs) => !isPausedAt(timeNs));
  const loaded = stepsNs.filter((timeNs) => history.openBetween(timeNs - nearStepNs, timeNs + nearStepNs) > 0);
  return stepsNs.length === 0 ? 1 : roundedRatio(loaded.length, stepsNs.length);
}

/** The number of leader changes that put operations at risk. */
export function leaderChangesUnderLoad({ history, faults }: MeasuredRun): number {
  const changes = leaderChanges(history.others);
  // A change counts if operations were in flight when it was seen. But a system may refuse all clients during an
  // election. So a change also counts if a fault on the old leader forced it, and operations were in flight when that
  // fault began.
  const forcedUnderLoad = faults
    .filter((fault) => inFlightAt(history, startOf(fault)) > 0)
    .map((fault) => changes.find((change) => deposes(fault, change)));
  return changes.filter((change) => inFlightAt(history, change.time) > 0 || forcedUnderLoad.includes(change)).length;
}

/** The number of faults during which one of their targets lost the lead. */
export function leadersDeposed({ history, faults }: MeasuredRun): number {
  const changes = leaderChanges(history.others);
  return faults.filter((fault) => changes.some((change) => deposes(fault, change))).length;
}

/** The operations that went to an old leader in the second after a leader change, when it might give stale answers. */
export function sentToDeposed({ history }: MeasuredRun): number {
  const sent = new Set<number>();
  for (const { from, time } of leaderChanges(history.others))
    for (let index = history.calledBy(time), end = history.calledBy(time + oneSecondNs); index < end; index++)
      if (history.node(index) === from) sent.add(index);
  return sent.size;
}

/** The share of cut link directions that were seen to block traffic. 1 if no fault cut a link. */
export function provedCutShare({ faults }: MeasuredRun): number {
  const provedShareOf = (cuts: FaultSpan["cuts"]): number => cuts.filter((cut) => isProved(cut)).length / cuts.length;
  const cutsByFault = faults.map((fault) => fault.cuts).filter((cuts) => cuts.length > 0);
  return cutsByFault.length === 0 ? 1 : provedShareOf(bestOf(cutsByFault, provedShareOf).flat());
}

/**
 * How many faults count for a requirement that each fault must meet. Only the faults with the best figures count. A
 * long run always has some fault that met no load, and yet it tests no less than a short run with just its ten best
 * faults.
 */
const bestFaultCount = 10;

/** The `bestFaultCount` items with the highest scores, the highest first. */
const bestOf = <Item>(items: readonly Item[], scoreOf: (item: Item) => number): readonly Item[] =>
  items.toSorted((left, right) => scoreOf(right) - scoreOf(left)).slice(0, bestFaultCount);

/** The smallest of the `bestFaultCount` largest counts, or 0 if there are none. */
const minOfBest = (counts: readonly number[]): number => bestOf(counts, Number).at(-1) ?? 0;

const oneSecondNs = 1_000_000_000;

/** The earliest time at which a fault may have been active. Infinity if it never began. */
const startOf = ({ requested, confirmedOn }: FaultSpan): number => requested ?? confirmedOn ?? Number.POSITIVE_INFINITY;

/** Whether a target of the fault lost the lead while the fault lasted. */
function deposes(fault: FaultSpan, { time, from, to }: LeaderChange): boolean {
  // The nodes' status is polled only a few times a second, so a change counts until one second after the fault's end.
  const untilNs = (fault.confirmedOff ?? Number.POSITIVE_INFINITY) + oneSecondNs;
  return from !== to && affectedNodes(fault).includes(from) && time >= startOf(fault) && time <= untilNs;
}

/**
 * The fewest operations that were called during a disturbance, from its first confirmation to its last heal. Only the
 * best ten disturbances count (see `bestFaultCount`). Without a quorum, all clients soon hang in their calls, and can
 * make no further ones. The operations that were due then count too.
 */
export function fewestCalled({ faults, history, outages = noOutages }: MeasuredRun): number {
  const counts = confirmedDisturbances(faults).map((disturbance) => {
    const fromNs = Math.min(...disturbance.map(({ confirmedOn }) => confirmedOn ?? Infinity));
    const untilNs = Math.max(...disturbance.map((fault) => fault.healRequested ?? fault.confirmedOff ?? Infinity));
    const called = Math.max(0, history.calledBy(untilNs) - history.calledBy(fromNs - 1));
    const hasOutage = outages.shareAt(fromNs) > 0 && history.openBetween(fromNs, untilNs) > 0;
    const due = Math.floor(offeredPerNs(history) * (Math.min(untilNs, history.endNs) - fromNs));
    return hasOutage ? Math.max(called, due) : called;
  });
  return minOfBest(counts);
}

/**
 * The fewest successful reads between the end of a fault and the start of the next sequence. A background fault needs
 * no reads of its own, because it may end just to make way for the next fault of its trial. Neither does a fault that
 * the next one follows within a pause of the load, because the reads come when the pause is over.
 */
export function fewestReadsAfter({ faults, history, setup }: MeasuredRun): number {
  const pauses = faults.filter(({ kind }) => kind === "load-pause");
  const counts: number[] = [];
  for (const { confirmedOn, confirmedOff, isBackground, trial, sequence } of faults) {
    if (confirmedOn === null || confirmedOff === null || isBackground === true) continue;

    const isOfOtherSequence = (other: FaultSpan): boolean =>
      sequence === undefined || other.trial !== trial || other.sequence !== sequence;
    const startsNs = faults.filter(isOfOtherSequence).map(startOf);
    const untilNs = Math.min(history.endNs, ...startsNs.filter((startNs) => startNs >= confirmedOff));
    const isWithinPause = pauses.some((pause) => startOf(pause) <= confirmedOff && untilNs < (pause.confirmedOff ?? 0));
    if (isWithinPause) continue;

    const end = history.calledBy(untilNs);
    let reads = 0;
    for (let index = history.calledBy(confirmedOff - 1); index < end; index++) {
      const operation = history.outcome(index) === "ok" ? history.at(index) : undefined;
      if (operation !== undefined && keysWritten(operation, setup?.declared?.reads).length === 0) reads += 1;
    }
    counts.push(reads);
  }
  return counts.length === 0 ? 0 : Math.min(...counts);
}

/** Whether the request left the client. One that found no connection has 0 attempts, and competes with nothing. */
const wasSent = (history: History, index: number): boolean => history.attempts(index) !== 0;

/**
 * The mean number of operations on its key that an operation overlaps, including itself. Keys without any overlap do
 * not count.
 */
export function meanConcurrency({ history }: MeasuredRun): number {
  // By key number: how many operations got an answer, and the sum of the operations that each of them overlapped.
  const byKey = new Map<number, { overlaps: number; answered: number }>();
  const zero = () => ({ overlaps: 0, answered: 0 });
  sweepOverlaps(history, {
    counts: (index) => wasSent(history, index),
    completed(index, key, overlapping) {
      if (history.outcome(index) === "info") return;
      const sums = byKey.getOrInsertComputed(key, zero);
      sums.overlaps += overlapping;
      sums.answered += 1;
    },
  });

  // Each operation overlaps itself, so a key had real overlaps only if their sum exceeds the number of its operations.
  const contended = [...byKey.values()].filter(({ overlaps, answered }) => overlaps > answered);
  const sum = (name: "overlaps" | "answered"): number => contended.reduce((total, sums) => total + sums[name], 0);
  return contended.length === 0 ? 0 : sum("overlaps") / sum("answered");
}

/**
 * Counts the committed transactions of several steps that read a key while another transaction tried to write it.
 * The writer may have aborted, because that is how a correct database resolves a conflict.
 */
export function contendedTransactions(history: History): number {
  const contended = new Set<number>();
  for (const { key, operations } of touchedKeys(history)) {
    const sent = [...operations].filter(({ index }) => wasSent(history, index));
    const writers = sent.filter((transaction) => hasKey(keysWritten(transaction), key));
    const writerIndices = new Set(writers.map(({ index }) => index));
    const openWriters = new OpenOperations(history, [...writerIndices]);

    for (const transaction of sent) {
      const { index, outcome, input, callNs, returnNs } = transaction;
      if (outcome !== "ok" || arrayOrEmpty(input).length < 2 || !hasKey(keysRead(transaction), key)) continue;
      // A transaction that also writes the key is among the open writers, and must not count as its own rival.
      const itself = writerIndices.has(index) ? 1 : 0;
      if (openWriters.countBetween(callNs, returnNs ?? callNs) > itself) contended.add(index);
    }
  }
  return contended.size;
}

/** Why a run missed a requirement, and the evidence that ends the message. */
export type Diagnosis = readonly [cause: Cause, evidence?: string];

export const whyIndeterminate = ({ history, outages = noOutages }: MeasuredRun): Diagnosis => [
  "indeterminate-operations",
  withCommonestError(history.where((index) => history.outcome(index) === "info" && !outages.excused.has(index))),
];

/** Blames the node that completed the fewest operations, if it completed less than half as many as the busiest one. */
export function whyNodeIsIdle({ history, nodes }: MeasuredRun): Diagnosis {
  const counts = new Map(nodes.map((node) => [node, servedBy(history, node)]));
  const servedCount = (node: string): number => counts.get(node) ?? 0;
  const [idlest = "", ...others] = nodes.toSorted((left, right) => servedCount(left) - servedCount(right));
  // If all nodes did equally little, none of them is the cause.
  if (2 * servedCount(idlest) >= servedCount(others.at(-1) ?? idlest)) return ["too-short"];
  const isToIdlest = (index: number): boolean => history.node(index) === idlest;
  const errors = withCommonestError(history.where(isToIdlest));
  return ["node-serves-little", `: ${idlest} got ${plural(history.count(isToIdlest), "operation")}${errors}`];
}

/** Explains too few leader changes: either the partitions cut only unused links, or the leader outlasted the faults. */
export function whyLeaderStayed({ faults }: MeasuredRun): Diagnosis {
  const cutOnlyUnusedLinks = faults.some(hitOnlyUnusedLinks) && !faults.some(({ cuts }) => cuts.length > 0);
  return cutOnlyUnusedLinks ? ["links-unused", "; no fault affected a link that the system uses"] : ["leader-kept"];
}

/** Explains why too few operations went to a node that had just lost the lead. */
export function whyFewSentToDeposed(run: MeasuredRun): Diagnosis {
  const diagnosis = whyLeaderStayed(run);
  const [cause] = diagnosis;
  // If leaders did change, the cause is the load: too few operations were sent in the second after each change.
  return cause === "leader-kept" && leaderChanges(run.history.others).length > 0 ? ["faults-met-no-load"] : diagnosis;
}

/**
 * Counts how many of a fixed set of operations overlap an interval, by two binary searches: those that were called by
 * its end, minus those that ended before its start. An indeterminate operation is open until its client gives up.
 */
export class OpenOperations {
  readonly #callsNs: Float64Array;
  readonly #endsNs: Float64Array;

  /** `indices` are in order of call. */
  constructor(history: History, indices: ArrayLike<number>) {
    this.#callsNs = new Float64Array(indices.length);
    this.#endsNs = new Float64Array(indices.length);
    for (let position = 0; position < indices.length; position++) {
      const index = indices[position] ?? 0;
      this.#callsNs[position] = history.callNs(index);
      this.#endsNs[position] = history.completedNs(index);
    }
    this.#endsNs.sort();
  }

  countBetween(fromNs: TimeNs, untilNs: TimeNs): number {
    const called = countWhile(this.#callsNs.length, (position) => (this.#callsNs[position] ?? Infinity) <= untilNs);
    const ended = countWhile(this.#endsNs.length, (position) => (this.#endsNs[position] ?? Infinity) < fromNs);
    return called - ended;
  }
}
