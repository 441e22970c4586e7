// Computes the availability of each node and each replica group: the share of its requests that it answered with `ok`,
// and the longest time for which it answered none. `availability-chart.tsx` shows the results.
import { isOnKey, outcomeOk, type Operations } from "../../../encoding/columns.js";
import { byName } from "../../../order.js";
import type { GroupRecord } from "../../../payload.js";
import { calledBefore } from "../timeline/rows.js";
import { latencyNs, quantile, sortedOfAnswered } from "./buckets.js";

/** A node, or all nodes of a group. */
export interface NodeSet {
  readonly name: string;
  /** Indices into `Operations.nodes`. */
  readonly nodes: ReadonlySet<number>;
  readonly isGroup: boolean;
}

/**
 * The sets of nodes that get a row in the chart. Each group is followed by its nodes, and nodes of no known group come
 * last. If there is only one group, it gets no row of its own.
 */
export function nodeSetsOf({ nodes }: Operations, groups: readonly GroupRecord[]): readonly NodeSet[] {
  const indexOf = (name: string): number => nodes.indexOf(name);
  const ungrouped = new Set(nodes);
  const grouped = groups.flatMap(({ group, nodes: lanes }): readonly NodeSet[] => {
    // `delete` is true only the first time, so a node that is in several groups appears only under the first.
    const members = lanes.map(({ node }) => node).filter((name) => ungrouped.delete(name));
    if (members.length === 0) return [];
    const singleNodes = members.map((name) => ({ name, nodes: new Set([indexOf(name)]), isGroup: false }));
    if (groups.length === 1) return singleNodes;
    return [{ name: `group ${group}`, nodes: new Set(members.map(indexOf)), isGroup: true }, ...singleNodes];
  });

  const others = [...ungrouped].toSorted(byName);
  return [...grouped, ...others.map((name) => ({ name, nodes: new Set([indexOf(name)]), isGroup: false }))];
}

export interface AvailabilitySlices {
  /** For each node's index, the number of operations that were called in each slice of time. */
  readonly asked: readonly Uint32Array[];
  /** How many of those were answered with `ok`. */
  readonly answered: readonly Uint32Array[];
}

/**
 * Counts the operations in each slice of a span, only those on `key` unless that is null. An operation counts at its
 * call, so that an outage appears when it happened, and not when the requests timed out.
 */
export function availabilitySlices(
  operations: Operations,
  fromNs: number,
  toNs: number,
  sliceCount: number,
  key: number | null,
): AvailabilitySlices {
  const widthNs = Math.max((toNs - fromNs) / sliceCount, 1e3);
  const zeroCountsByNode = (): readonly Uint32Array[] => operations.nodes.map(() => new Uint32Array(sliceCount));
  const asked = zeroCountsByNode();
  const answered = zeroCountsByNode();

  for (let row = calledBefore(operations, fromNs); row < operations.count; row++) {
    const callNs = operations.callNs[row] ?? 0;
    if (callNs >= toNs) break;
    if (!isOnKey(operations, row, key)) continue;

    const node = operations.node[row] ?? -1;
    const slice = Math.min(Math.floor((callNs - fromNs) / widthNs), sliceCount - 1);
    const askedOfNode = asked[node];
    if (askedOfNode === undefined) continue;
    askedOfNode[slice] = (askedOfNode[slice] ?? 0) + 1;
    const answeredOfNode = answered[node];
    if (answeredOfNode !== undefined && operations.outcome[row] === outcomeOk)
      answeredOfNode[slice] = (answeredOfNode[slice] ?? 0) + 1;
  }
  return { asked, answered };
}

export interface Availability {
  /** The number of operations that were sent to these nodes. */
  readonly asked: number;
  /** How many of them ended with `ok`. */
  readonly answered: number;
  /** The longest time from a call to the next answer to any call. Infinity if none followed, and null without calls. */
  readonly longestWaitNs: number | null;
  /** The median latency of the answered operations, counted from the time for which Minos had scheduled each call. */
  readonly medianNs: number | null;
  readonly p99Ns: number | null;
}

/** The availability of these nodes over the whole run. */
export function availabilityOf(operations: Operations, nodes: ReadonlySet<number>): Availability {
  const isOfNodes = (row: number): boolean => nodes.has(operations.node[row] ?? -1);
  const answerTimesNs = sortedOfAnswered(operations, ({ endNs }, row) => endNs[row] ?? 0, isOfNodes);
  const latencies = sortedOfAnswered(operations, latencyNs, isOfNodes);
  const answered = answerTimesNs.length;

  let asked = 0;
  let longestWaitNs: number | null = null;
  // The index in `answerTimesNs` of the first answer that is not earlier than the current call.
  let nextAnswerIndex = 0;
  for (let row = 0; row < operations.count; row++) {
    if (!isOfNodes(row)) continue;
    asked++;
    const callNs = operations.callNs[row] ?? 0;
    while (nextAnswerIndex < answered && (answerTimesNs[nextAnswerIndex] ?? 0) < callNs) nextAnswerIndex++;
    longestWaitNs = Math.max(longestWaitNs ?? 0, (answerTimesNs[nextAnswerIndex] ?? Number.POSITIVE_INFINITY) - callNs);
  }

  const medianNs = quantile(latencies, 0.5);
  const p99Ns = quantile(latencies, 0.99);
  return { asked, answered, longestWaitNs, medianNs, p99Ns };
}
