// A node that is down cannot answer. If a client gets an `ok` from it all the same, it talks to something else,
// and the faults of the run have tested nothing.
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
import { getOrCreate } from "../common/values.js";
import type { UnknownReason } from "../common/verdict.js";

type Interval = readonly [fromNs: TimeNs, untilNs: TimeNs];

const downStates: readonly NodeEvidence["state"][] = ["exited", "never-started", "paused"];

/** What the confirmation of a fault saw decides, and not its kind. So each new fault that stops nodes counts too. */
const showsDown = (evidence: FaultEvidence, node: string): boolean =>
  downStates.includes(evidence.nodes?.[node]?.state);

/**
 * The times in which each node was certainly down or paused: from the confirmation of a fault until any fault of
 * that node was asked to end. A start is recorded only after it has happened, so it cannot end such a time. It voids it.
 */
export function downTimes(events: readonly HistoryEvent[]): ReadonlyMap<string, readonly Interval[]> {
  const times = new Map<string, Interval[]>();
  /** The faults that were requested for a node since it may last have come back. */
  const requested = new Map<string, Set<number>>();
  const since = new Map<string, TimeNs>();
  const restarted = new Set<string>();
  for (const event of events) {
    if (event.type === "node" && event.what === "started") {
      restarted.add(event.node);
      since.delete(event.node);
    } else if (event.type === "node" && event.what === "exited") restarted.delete(event.node);
    if (event.type !== "fault") continue;
    const { stage, fault, evidence, time } = event;
    for (const node of event.targets) {
      const faults = getOrCreate(requested, node, () => new Set<number>());
      const fromNs = since.get(node);
      if (stage === "requested") {
        faults.add(fault);
        restarted.delete(node);
      } else if (stage === "confirmed-on" && faults.has(fault) && !restarted.has(node) && showsDown(evidence, node))
        since.set(node, fromNs ?? time);
      else if (stage === "heal-requested") {
        if (fromNs !== undefined) getOrCreate(times, node, (): Interval[] => []).push([fromNs, time]);
        since.delete(node);
        faults.clear();
      }
    }
  }
  return times;
}

const common = (some: readonly Interval[], others: readonly Interval[]): readonly Interval[] =>
  some.flatMap(([from, until]) =>
    others.flatMap(([start, end]): Interval[] =>
      start < until && from < end ? [[Math.max(from, start), Math.min(until, end)]] : [],
    ),
  );

type Declared = Pick<Observed, "signatures" | "routesTo">;

/**
 * The operations that were called while a node was down. `isOwn`: through that node.
 * If the clients route, all nodes of `routesTo` must have been down.
 */
function* callsWhileDown(history: History, { signatures = {}, routesTo = [] }: Declared) {
  const times = downTimes(history.others);
  const ofServers = routesTo.map((node) => times.get(node) ?? []);
  for (const [node, intervals] of [...times, [null, ofServers.length === 0 ? [] : ofServers.reduce(common)] as const])
    for (const [fromNs, untilNs] of intervals)
      for (let index = history.calledBy(fromNs), end = history.calledBy(untilNs); index < end; index++)
        if (signatures[history.function(index)]?.buffered !== true) {
          const isAnswered = history.outcome(index) === "ok" && history.completedNs(index) < untilNs;
          yield { index, isAnswered, isOwn: history.node(index) === node };
        }
}

/**
 * Whether the run could have noticed that its clients talk to something else. If they are given different `nodes`,
 * one of those must also have answered while another was down, since all clients may dial the same one.
 */
export const showsWhomClientsReach = (history: History, declared: Declared, nodes: readonly string[]): boolean =>
  some(callsWhileDown(history, declared), ({ isOwn }) => isOwn) &&
  (nodes.length < 2 || some(callsWhileDown(history, declared), ({ isAnswered }) => isAnswered));

/** Why the clients cannot be talking to the nodes of this run, or null. It looks for an `ok` that came before its node did. */
export function answersOfDownNodes(history: History, declared: Declared): UnknownReason | null {
  let count = 0;
  let first = Infinity;
  for (const { index, isAnswered, isOwn } of callsWhileDown(history, declared))
    if (isAnswered && isOwn) [count, first] = [count + 1, Math.min(first, index)];
  if (count === 0) return null;
  const node = history.node(first);
  const atS = (history.callNs(first) / 1e9).toFixed(1);
  const when = node === null ? "all servers were" : count === 1 ? "its node was" : "their node was";
  const example = `the ${history.function(first)}${node === null ? "" : ` through ${node}`} at ${atS} s`;
  return unknownReason(
    "answered-while-down",
    `${plural(count, "operation")} succeeded while ${when} down or paused, first ${example}, so the clients do not talk to the nodes that get the faults`,
  );
}
