// Recognises a split brain behind a violation: two nodes acknowledged writes side by side, in a system in which only
// the leader takes them. Statuses cannot show that, because a node that is cut off may give none, and a label names
// only one leader. So the evidence is the history alone.
//
//   n1   ✓  ✓  ✓  ✓  ✓  ✓  ✓  ✓  ✓  ✓  ✓  ✗  ✗        ✓ an acknowledged write
//   n2    ✗  ✗  ✗  ✗  ✓  ✓  ✓  ✓  ✓  ✓  ✓  ✓  ✓       ✗ any other write
//                     |---------------|
//
// Four innocent things look similar, and each is ruled out:
//
// - Followers may forward writes. Then several nodes have acknowledged writes before the first fault too.
// - An old leader may answer late. So a write counts only if the other node has acknowledged one before its call, and
//   also one that was called after its answer.
// - The lead may go back and forth. A node then refuses writes in between, or lets them wait. So the other node must
//   have done neither, and the two must have taken turns many times.
// - Each key may have a leader of its own. So the two must have written a common key.
import { CauseWindows, faultSpans, warmUpOf } from "../../checker/index.js";
import type { FaultSpan, SplitBrain, Verdict, Violation, WarmUp } from "../../checker/index.js";
import { countWhile } from "../../common/index.js";
import { canonical, type History, type JsonValue, type TimeNs } from "../../history/index.js";
import { keysChanged, mayWrite, onlyReads, type Functions } from "../../workloads/index.js";
import { withHint } from "./client-causes.js";

export interface SplitBrainInput {
  readonly history: History;
  readonly workload: Functions;
  /** The nodes that have clients of their own. An answer of any other server may have come from any node. */
  readonly nodes: readonly string[];
  /** Whether the system declares that followers refuse requests. Otherwise the history must show it. */
  readonly onlyLeaderServes: boolean;
  /** A write that takes longer than this may have waited until its node was elected again. */
  readonly electionTimeoutMs: number;
}

/** A single leader would have had to change this often, without one refused write, to explain a split brain away. */
const minHandovers = 6;
/** A node that has refused this many writes before the first fault, and acknowledged none, does not forward them. */
const minRefusals = 3;
/** Events that are further apart do not belong together. Even a resting load sends each node a write more often. */
const maxGapNs = 5e9;

interface Span {
  readonly fromNs: TimeNs;
  readonly toNs: TimeNs;
}

/** A write from its call to its answer. */
interface Write extends Span {
  readonly node: string;
  readonly keys: readonly JsonValue[];
  readonly isAcknowledged: boolean;
}

/** Adds to each violation the split brain that fits it, and blames the faults under which that began. */
export function withSplitBrains(verdict: Verdict, input: SplitBrainInput): Verdict {
  if (input.nodes.length < 2 || !verdict.violations.some(isAboutData)) return verdict;

  const { history } = input;
  const allFaults = faultSpans(history.others);
  const faults = allFaults.filter((fault) => fault.isBackground !== true && fault.trouble?.stage !== "void");
  const splitBrains = splitBrainsIn(input, warmUpOf(history.others, Math.min(...faults.map(startOf))));
  const { place } = new CauseWindows(history, allFaults);

  const violations = verdict.violations.map((violation) => {
    const splitBrain = splitBrains.find((candidate) => fits(candidate, violation, faults, history));
    if (splitBrain === undefined) return violation;

    const toNs = Math.min(violation.window?.toNs ?? Infinity, splitBrain.toNs);
    const likelyNs = Math.min(toNs, splitBrain.fromNs);
    const fromNs = Math.min(violation.window?.fromNs ?? Infinity, likelyNs);
    const window = { ...violation.window, fromNs, likelyNs, toNs };

    const message = /[.?!]$/.test(violation.message) ? violation.message : `${violation.message}.`;
    return withHint(place({ ...violation, message, window, splitBrain }), describe(splitBrain));
  });
  return { ...verdict, violations };
}

/** The classes that may come without operations, from the statuses of replicas or from the keys that are written once. */
const classesOutsideHistory = ["replica divergence", "lost write", "stale read"];

/** Two leaders can explain wrong answers and differing replicas, but neither a crash nor an outage. */
const isAboutData = ({ class: name, operations }: Violation): boolean =>
  classesOutsideHistory.includes(name) || (operations.length > 0 && name !== "unavailable");

const startOf = ({ requested }: FaultSpan): TimeNs => requested ?? Infinity;

function describe({ leaders: [first, second], fromNs, toNs }: SplitBrain): string {
  const period = `from ${(fromNs / 1e9).toFixed(3)} s to ${(toNs / 1e9).toFixed(3)} s`;
  const facts = `${first.node} and ${second.node} both acknowledged writes ${period}: ${first.writes} and ${second.writes} of them.`;
  return `${facts} Only the leader takes writes in this system, so that is a split brain.`;
}

/**
 * Whether the violation has an operation between the start of the split brain's faults and its end. The writes that
 * an old leader takes before it has a rival are lost too, and the rival may miss them just before its own first write.
 */
function fits(splitBrain: SplitBrain, violation: Violation, faults: readonly FaultSpan[], history: History): boolean {
  const { operations, writes = [], timeNs, window } = violation;
  const begun = faults.filter((fault) => startOf(fault) <= splitBrain.fromNs);
  const active = begun.filter(({ confirmedOff }) => (confirmedOff ?? Infinity) >= splitBrain.fromNs);
  const onsetNs = Math.min(...active.map(startOf), Math.max(...begun.map(startOf)));

  const certainNs = Math.max(timeNs ?? Infinity, window?.toNs ?? 0);
  if (!isAboutData(violation) || certainNs < Math.max(onsetNs, splitBrain.fromNs - maxGapNs)) return false;
  if (violation.class === "replica divergence") return (window?.fromNs ?? 0) <= splitBrain.toNs;

  const callsNs = [...operations, ...writes].map((index) => history.callNs(index));
  // If the history lacks the write and the read, the window reaches from the one to the other.
  const momentsNs = callsNs.length === 0 && window !== undefined ? [window.fromNs, window.toNs] : callsNs;
  return momentsNs.some((atNs) => atNs >= onsetNs - maxGapNs && atNs <= splitBrain.toNs + maxGapNs);
}

/** All split brains of a run, in order of time. */
function splitBrainsIn(input: SplitBrainInput, warmUp: WarmUp): readonly SplitBrain[] {
  const nodes = warmUp.toNs === Infinity ? [] : nodesThatDoNotForward(input, warmUp);
  if (nodes.length < 2) return [];

  const writes = writesUntil(Infinity, input);
  const pairs = nodes.flatMap((first, position) => nodes.slice(position + 1).map((second) => [first, second] as const));
  return pairs
    .flatMap((pair) => splitBrainsOfPair(pair, writes, input.electionTimeoutMs * 1e6))
    .toSorted((first, second) => first.fromNs - second.fromNs);
}

/** The writes that had ended by this time, in order of call. A cas that did not match needs no leader, and is none. */
function writesUntil(untilNs: TimeNs, { history, workload, nodes }: SplitBrainInput): readonly Write[] {
  const writes: Write[] = [];

  for (const operation of history.where((index) => history.completedNs(index) <= untilNs)) {
    const { index, node, callNs, outcome } = operation;
    if (node === null || !nodes.includes(node) || !mayWrite(operation, workload) || onlyReads(operation)) continue;

    const isAcknowledged = outcome === "ok";
    const keys = isAcknowledged ? keysChanged(operation, workload) : [];
    if (isAcknowledged && keys.length === 0) continue;
    writes.push({ node, keys, isAcknowledged, fromNs: callNs, toNs: history.completedNs(index) });
  }
  return writes;
}

/** The nodes that acknowledge a write only while they lead. What the history shows outranks what the system declares. */
function nodesThatDoNotForward(input: SplitBrainInput, warmUp: WarmUp): readonly string[] {
  const writes = writesUntil(warmUp.toNs, input).filter(({ fromNs }) => fromNs >= warmUp.fromNs);
  const writers = new Set(writes.filter(({ isAcknowledged }) => isAcknowledged).map(({ node }) => node));
  if (writers.size > 1) return [];
  if (input.onlyLeaderServes) return input.nodes;

  // Until the leader serves, even a follower that forwards has to refuse.
  const servesFromNs = writes.find(({ isAcknowledged }) => isAcknowledged)?.toNs ?? Infinity;
  const refusalsOf = (node: string) => writes.filter((write) => write.node === node && write.fromNs > servesFromNs);
  return input.nodes.filter((node) => writers.has(node) || refusalsOf(node).length >= minRefusals);
}

function splitBrainsOfPair(pair: readonly [string, string], writes: readonly Write[], maxWaitNs: number): SplitBrain[] {
  const [first, second] = pair;
  const spansOfFirst = servingSpansOf(first, writes, maxWaitNs);
  const spansOfSecond = servingSpansOf(second, writes, maxWaitNs);

  const acknowledged = writes.filter(({ node, isAcknowledged }) => isAcknowledged && pair.includes(node));
  const rivalling = acknowledged.filter((write) => isInAny(write.node === first ? spansOfSecond : spansOfFirst, write));
  const periods = seriesOf(rivalling).filter((period) => handoversIn(period) >= minHandovers && hasCommonKey(period));

  return periods.map((period) => {
    const fromNs = period[0]?.fromNs ?? 0;
    const toNs = period.reduce((lastNs, write) => Math.max(lastNs, write.toNs), 0);
    const within = acknowledged.filter((write) => write.fromNs >= fromNs && write.toNs <= toNs);
    const leaderOf = (node: string) => ({ node, writes: within.filter((write) => write.node === node).length });
    return { leaders: [leaderOf(first), leaderOf(second)], fromNs, toNs };
  });
}

/** Divides writes into series. A long gap ends a series, and so does a write that does not belong, which is left out. */
function seriesOf(writes: readonly Write[], belongs: (write: Write) => boolean = () => true): readonly Write[][] {
  const series: Write[][] = [];
  let previousNs = -Infinity;

  for (const write of writes) {
    if (!belongs(write)) {
      previousNs = -Infinity;
      continue;
    }
    if (write.fromNs - previousNs > maxGapNs) series.push([]);
    series.at(-1)?.push(write);
    previousNs = write.fromNs;
  }
  return series;
}

/** The spans in which a node has promptly acknowledged every write, each from its first answer to its last call. */
function servingSpansOf(node: string, writes: readonly Write[], maxWaitNs: number): readonly Span[] {
  const ofNode = writes.filter((write) => write.node === node);
  return seriesOf(ofNode, ({ isAcknowledged, fromNs, toNs }) => isAcknowledged && toNs - fromNs <= maxWaitNs)
    .map((series) => ({ fromNs: series[0]?.toNs ?? 0, toNs: series.at(-1)?.fromNs ?? 0 }))
    .filter(({ fromNs, toNs }) => fromNs < toNs);
}

/** Whether a write lies wholly within one of these spans, which are in order and do not overlap. */
function isInAny(spans: readonly Span[], { fromNs, toNs }: Write): boolean {
  const begunCount = countWhile(spans.length, (index) => (spans[index]?.fromNs ?? 0) < fromNs);
  return toNs < (spans[begunCount - 1]?.toNs ?? 0);
}

/** How often the lead must at least have changed if there was one leader at a time. Concurrent writes force no change. */
function handoversIn(writes: readonly Write[]): number {
  let count = 0;
  let [last] = writes;

  for (const write of writes) {
    if (last === undefined || write.node === last.node || write.fromNs <= last.toNs) continue;
    count += 1;
    last = write;
  }
  return count;
}

function hasCommonKey(writes: readonly Write[]): boolean {
  const changes = writes.flatMap(({ node, keys }) => keys.map((key) => ({ node, key: canonical(key) })));
  const byKey = [...Map.groupBy(changes, ({ key }) => key).values()];
  return byKey.some((ofKey) => ofKey.some(({ node }) => node !== ofKey[0]?.node));
}
