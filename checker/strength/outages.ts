// Keeps the time-outs that the faults have made unavoidable from counting against a run's test strength.
//
// No system can answer while its only database is killed. Yet two such kills can leave more than a tenth of all
// operations indeterminate, which is the usual limit. An *outage* is the time in which a client got no answers because
// the faults had taken its quorum away (quorum.ts). The operations that did not succeed in an outage are *excused*.
//
//   the fault     requested   node is down ......... node starts
//   no quorum                 |======================|
//   successes     x  x  x  x                                      x  x  x
//   outage                 |--------------------------------------|
//
// So an outage reaches from the last success before the loss to the first one after it. It begins no earlier than the
// fault, and ends no later than the recovery bound allows. Each node and function has outages of its own, because a
// node without a quorum may still serve reads. Where operations succeed although a majority is down, as without a
// tier that is not needed, the outage shrinks to nothing, and the time-outs of that period count as usual.
import { countWhile } from "../../common/index.js";
import type { History, TimeNs } from "../../history/index.js";
import { keysOf } from "../common/access.js";
import { startOfPhase } from "../common/events.js";
import type { PackedRun } from "../common/packed-run.js";
import { lossesOf, periodsWithoutQuorum, type Period } from "./quorum.js";

export interface Outages {
  /** The operations that did not succeed in an outage, by their indices. */
  readonly excused: ReadonlySet<number>;
  /** The share of the load's time that is excused, as the mean over the nodes that get clients. */
  readonly share: number;
  /** The share of the nodes that get clients, and that are excused at this time. */
  readonly shareAt: (timeNs: TimeNs) => number;
  /**
   * Present if outages took nearly the whole run: their share of the time or of the operations, whichever is larger.
   * Such a run has seen too little of a system that works, so nothing is excused in it.
   */
  readonly excessiveShare?: number;
}

export const noOutages: Outages = { excused: new Set(), share: 0, shareAt: () => 0 };

/** Outages are excused only up to this share of the load's time, and of the operations. */
const maxExcusedShare = 0.8;

type OutageInput = Pick<
  PackedRun,
  "history" | "faults" | "lossByKind" | "groups" | "groupOfKey" | "services" | "routesTo" | "recoveryBoundMs"
>;

/** The operations that went through one node to one replication group. */
interface RouteLoad {
  /** Null if the clients choose their nodes. */
  readonly node: string | null;
  readonly group: number;
  /** The indices of the operations, in the order of their calls. */
  readonly byFunction: Map<string, number[]>;
}

export function findOutages(run: OutageInput): Outages {
  const { history, groups = [], services, routesTo } = run;
  const losses = lossesOf(run);
  if (losses.length === 0 || history.length === 0) return noOutages;

  const excused = new Set<number>();
  const outagesByRoute: (readonly Period[])[] = [];
  for (const { node, group, byFunction } of loadByRoute(run)) {
    const members = groups.find((layout) => layout.group === group)?.members ?? [];
    const tiers = [...Map.groupBy(members, (member) => services?.[member]).values()];
    const servers = node === null ? (routesTo ?? members) : [node];
    const withoutQuorum = periodsWithoutQuorum({ servers, tiers }, losses);

    const ofAllFunctions: Period[] = [];
    for (const indices of byFunction.values()) {
      const outages = merged(withoutQuorum.flatMap((period) => outagesAround(period, indices, run)));
      for (const index of indices) {
        const hasSucceeded = history.outcome(index) === "ok";
        if (!hasSucceeded && overlaps(outages, history.callNs(index), history.completedNs(index))) excused.add(index);
      }
      ofAllFunctions.push(...outages);
    }
    outagesByRoute.push(merged(ofAllFunctions));
  }

  const share = meanShareOfLoad(outagesByRoute, history);
  const largerShare = Math.max(share, excused.size / history.length);
  if (largerShare > maxExcusedShare) return { ...noOutages, excessiveShare: largerShare };

  const shareAt = (timeNs: TimeNs): number =>
    outagesByRoute.filter((outages) => overlaps(outages, timeNs, timeNs)).length / outagesByRoute.length;
  return { excused, share, shareAt };
}

function loadByRoute(run: OutageInput): readonly RouteLoad[] {
  const { history } = run;
  const byNode = new Map<string | null, Map<number, RouteLoad>>();
  for (let index = 0; index < history.length; index++) {
    const node = history.node(index);
    const group = groupOfOperation(index, run);
    const byGroup = byNode.getOrInsertComputed(node, () => new Map<number, RouteLoad>());
    const load = byGroup.getOrInsertComputed(group, () => ({ node, group, byFunction: new Map<string, number[]>() }));
    load.byFunction.getOrInsert(history.function(index), []).push(index);
  }
  return [...byNode.values()].flatMap((byGroup) => [...byGroup.values()]);
}

/** The group that holds the operation's key. A transaction is assigned to the group of its first key. */
function groupOfOperation(index: number, { history, groups = [], groupOfKey }: OutageInput): number {
  if (groups.length < 2 || groupOfKey === undefined) return groups[0]?.group ?? 0;

  const operation = history.at(index);
  const [key = null] = operation === undefined ? [] : keysOf(operation);
  return groupOfKey(key);
}

/**
 * The gaps between the successes of these operations that contain the two ends of a period without a quorum. Usually
 * both are the same gap. They differ if the node has served for a part of the period, for example while its lease held.
 */
function outagesAround(period: Period, indices: readonly number[], run: OutageInput): readonly Period[] {
  const { history, faults, recoveryBoundMs = 0 } = run;
  const requestsNs = faults.map(({ requested }) => requested ?? Infinity).filter((timeNs) => timeNs <= period.fromNs);
  const earliestNs = requestsNs.length === 0 ? period.fromNs : Math.max(...requestsNs);
  const latestNs = period.untilNs + recoveryBoundMs * 1e6;

  return [period.fromNs, period.untilNs].map((timeNs) => {
    const callsBefore = countWhile(indices.length, (position) => history.callNs(indices[position] ?? 0) < timeNs);

    let fromNs = earliestNs;
    for (let position = callsBefore - 1; position >= 0; position--) {
      const index = indices[position] ?? 0;
      // An operation that has waited through the outage, and then succeeded, does not mark its beginning.
      if (history.outcome(index) !== "ok" || history.completedNs(index) > timeNs) continue;
      fromNs = Math.max(earliestNs, history.completedNs(index));
      break;
    }

    let untilNs = latestNs;
    for (let position = callsBefore; position < indices.length; position++) {
      const index = indices[position] ?? 0;
      if (history.outcome(index) !== "ok") continue;
      untilNs = Math.min(latestNs, history.completedNs(index));
      break;
    }
    return { fromNs, untilNs };
  });
}

/** Sorts periods, and joins those that overlap. */
function merged(periods: readonly Period[]): readonly Period[] {
  const result: Period[] = [];
  for (const period of periods.toSorted((left, right) => left.fromNs - right.fromNs)) {
    const last = result.at(-1);
    if (last === undefined || last.untilNs < period.fromNs) result.push(period);
    else result[result.length - 1] = { fromNs: last.fromNs, untilNs: Math.max(last.untilNs, period.untilNs) };
  }
  return result;
}

/** Whether any of the `merged` periods overlaps this interval. */
function overlaps(periods: readonly Period[], fromNs: TimeNs, untilNs: TimeNs): boolean {
  const ended = countWhile(periods.length, (position) => (periods[position]?.untilNs ?? Infinity) < fromNs);
  return (periods[ended]?.fromNs ?? Infinity) <= untilNs;
}

/** The share of the time before the final reads that the outages of a route took, as the mean over all routes. */
function meanShareOfLoad(outagesByRoute: readonly (readonly Period[])[], history: History): number {
  const loadFromNs = history.callNs(0);
  const loadUntilNs = startOfPhase(history.others, "final-read") ?? history.endNs;
  if (loadUntilNs <= loadFromNs) return 0;

  let sumNs = 0;
  for (const { fromNs, untilNs } of outagesByRoute.flat())
    sumNs += Math.max(0, Math.min(untilNs, loadUntilNs) - Math.max(fromNs, loadFromNs));
  return sumNs / (outagesByRoute.length * (loadUntilNs - loadFromNs));
}
