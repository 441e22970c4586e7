// Checks that the clients really talk to the nodes that get the faults.
//
// A client that dials the wrong address, or keeps its own store, sails through every fault and gets a valid history.
// But a node that is down cannot answer. So an operation that is called and succeeds while its node is certainly down
// proves that the client talks to something else, and makes the verdict unknown.
import { plural } from "../../common/index.js";
import {
  some,
  type FaultEvidence,
  type History,
  type HistoryEvent,
  type NodeEvidence,
  type TimeNs,
} from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import type { Observed } from "../common/judge-input.js";
import type { UnknownReason } from "../common/verdict.js";

type Interval = readonly [fromNs: TimeNs, untilNs: TimeNs];

const downStates: readonly NodeEvidence["state"][] = ["exited", "never-started", "paused"];

/**
 * Whether the evidence of a fault shows that the node's process was not running. This looks at the observed state and
 * not at the fault's kind, so it covers any fault that stops nodes.
 */
export const showsDown = (evidence: FaultEvidence, node: string): boolean =>
  downStates.includes(evidence.nodes?.[node]?.state);

/**
 * The intervals in which each node was certainly down or paused. An interval lasts from the confirmation of a fault
 * until the heal of any fault of that node is requested. If the node starts before that request, the interval is
 * dropped altogether: a start is recorded only some time after it has happened, so nobody knows when the node came
 * back.
 */
export function downTimes(events: readonly HistoryEvent[]): ReadonlyMap<string, readonly Interval[]> {
  const intervals = new Map<string, Interval[]>();
  /** By node, the faults that were requested since its last heal. The confirmation of an older fault is ignored. */
  const requestedFaults = new Map<string, Set<number>>();
  /** For each node that is certainly down at present, since when. */
  const downSinceNs = new Map<string, TimeNs>();
  /** The nodes that have started since their last fault was requested. They may be up when that fault is confirmed. */
  const restarted = new Set<string>();

  for (const event of events) {
    if (event.type === "node" && event.what === "started") {
      restarted.add(event.node);
      downSinceNs.delete(event.node);
    }
    if (event.type === "node" && event.what === "exited") restarted.delete(event.node);
    if (event.type !== "fault") continue;

    const { stage, fault, evidence, time } = event;
    for (const node of event.targets) {
      const faults = requestedFaults.getOrInsertComputed(node, () => new Set<number>());
      const fromNs = downSinceNs.get(node);
      if (stage === "requested") {
        faults.add(fault);
        restarted.delete(node);
      } else if (stage === "confirmed-on") {
        const isCertainlyDown = faults.has(fault) && !restarted.has(node) && showsDown(evidence, node);
        if (isCertainlyDown) downSinceNs.set(node, fromNs ?? time);
      } else if (stage === "heal-requested") {
        if (fromNs !== undefined) intervals.getOrInsert(node, []).push([fromNs, time]);
        downSinceNs.delete(node);
        faults.clear();
      }
    }
  }
  return intervals;
}

/** The times that lie in both lists of intervals. */
function intersect(left: readonly Interval[], right: readonly Interval[]): readonly Interval[] {
  const common: Interval[] = [];
  for (const [leftFrom, leftUntil] of left) {
    for (const [rightFrom, rightUntil] of right) {
      if (rightFrom < leftUntil && leftFrom < rightUntil)
        common.push([Math.max(leftFrom, rightFrom), Math.min(leftUntil, rightUntil)]);
    }
  }
  return common;
}

/**
 * What is declared about the clients: which functions they may answer from a buffer, and which nodes they may reach.
 */
type ClientDeclarations = Pick<Observed, "signatures" | "routesTo">;

/** An operation that was called while some node was down. */
interface CallWhileDown {
  readonly index: number;
  /** Whether the operation succeeded before that node could be back. */
  readonly isAnswered: boolean;
  /** Whether the operation went to that very node. */
  readonly isToDownNode: boolean;
}

/**
 * Yields the calls that began while some node was down. Skips functions that a client may answer from its own buffer.
 */
function* callsWhileDown(
  history: History,
  { signatures = {}, routesTo = [] }: ClientDeclarations,
): Generator<CallWhileDown> {
  const intervalsByNode = new Map<string | null, readonly Interval[]>(downTimes(history.others));
  // If a client chooses its own node, its operations have the node null. That "node" counts as down while all nodes
  // that the client may reach are down.
  const intervalsOfServers = routesTo.map((node) => intervalsByNode.get(node) ?? []);
  if (intervalsOfServers.length > 0) intervalsByNode.set(null, intervalsOfServers.reduce(intersect));

  for (const [node, intervals] of intervalsByNode) {
    for (const [fromNs, untilNs] of intervals) {
      const end = history.calledBy(untilNs);
      for (let index = history.calledBy(fromNs); index < end; index++) {
        if (signatures[history.function(index)]?.buffered === true) continue;
        const isAnswered = history.outcome(index) === "ok" && history.completedNs(index) < untilNs;
        yield { index, isAnswered, isToDownNode: history.node(index) === node };
      }
    }
  }
}

/**
 * Whether the run could have noticed that its clients talk to something other than their nodes. To notice that, the run
 * needs a call to a node that was down. With several `nodes`, some operation must also have succeeded while a node was
 * down. Otherwise all clients might be connected to the one node that was down.
 */
export function showsWhomClientsReach(
  history: History,
  declared: ClientDeclarations,
  nodes: readonly string[],
): boolean {
  if (!some(callsWhileDown(history, declared), ({ isToDownNode }) => isToDownNode)) return false;
  return nodes.length < 2 || some(callsWhileDown(history, declared), ({ isAnswered }) => isAnswered);
}

/** The reason for an unknown verdict if operations succeeded through nodes that were down. Null if none did. */
export function answersOfDownNodes(history: History, declared: ClientDeclarations): UnknownReason | null {
  let count = 0;
  let firstIndex = Infinity;
  for (const { index, isAnswered, isToDownNode } of callsWhileDown(history, declared)) {
    if (!isAnswered || !isToDownNode) continue;
    count += 1;
    firstIndex = Math.min(firstIndex, index);
  }
  if (count === 0) return null;

  const node = history.node(firstIndex);
  const theirNodeWas = count === 1 ? "its node was" : "their node was";
  const subject = node === null ? "all servers were" : theirNodeWas;
  const through = node === null ? "" : ` through ${node}`;
  const calledAtS = (history.callNs(firstIndex) / 1e9).toFixed(1);
  const example = `the ${history.function(firstIndex)}${through} at ${calledAtS} s`;
  return unknownReason(
    "answered-while-down",
    `${plural(count, "operation")} succeeded while ${subject} down or paused, first ${example}, so the clients do not talk to the nodes that get the faults`,
  );
}
