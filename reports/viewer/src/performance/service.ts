// The service of each node and group: the share of answered requests, and the longest wait.
import { isOnKey, outcomeOk, type Operations } from "../../../columns.js";
import { byName } from "../../../order.js";
import type { GroupRecord } from "../../../payload.js";
import { calledBefore } from "../timeline/rows.js";
import { latencyNs, quantile, sortedOfAnswered } from "./buckets.js";

/** A node, or all nodes of a group. */
export interface Asked {
  readonly name: string;
  /** Indices of its nodes. */
  readonly nodes: ReadonlySet<number>;
  readonly isGroup: boolean;
}

/** Each group before its nodes; nodes of no known group at the end. */
export function askedOf({ nodes }: Operations, groups: readonly GroupRecord[]): readonly Asked[] {
  const indexOf = (name: string): number => nodes.indexOf(name);
  const left = new Set(nodes);
  const grouped = groups.flatMap(({ group, nodes: lanes }): readonly Asked[] => {
    const own = lanes.map(({ node }) => node).filter((name) => left.delete(name));
    if (own.length === 0) return [];
    const each = own.map((name) => ({ name, nodes: new Set([indexOf(name)]), isGroup: false }));
    if (groups.length === 1) return each;
    return [{ name: `group ${group}`, nodes: new Set(own.map(indexOf)), isGroup: true }, ...each];
  });
  const others = [...left].toSorted(byName);
  return [...grouped, ...others.map((name) => ({ name, nodes: new Set([indexOf(name)]), isGroup: false }))];
}

export interface ServiceSlices {
  /** By node index: the operations called in each slice, and the answered ones among them. */
  readonly asked: readonly Uint32Array[];
  readonly answered: readonly Uint32Array[];
}

/** Counts operations at their call, so that an outage appears when it happened. */
export function serviceSlices(
  operations: Operations,
  fromNs: number,
  toNs: number,
  wanted: number,
  key: number | null,
): ServiceSlices {
  const widthNs = Math.max((toNs - fromNs) / wanted, 1e3);
  const columns = (): readonly Uint32Array[] => operations.nodes.map(() => new Uint32Array(wanted));
  const asked = columns();
  const answered = columns();
  for (let row = calledBefore(operations, fromNs); row < operations.count; row++) {
    const callNs = operations.callNs[row] ?? 0;
    if (callNs >= toNs) break;
    if (!isOnKey(operations, row, key)) continue;
    const node = operations.node[row] ?? -1;
    const slice = Math.min(Math.floor((callNs - fromNs) / widthNs), wanted - 1);
    const own = asked[node];
    if (own === undefined) continue;
    own[slice] = (own[slice] ?? 0) + 1;
    const good = answered[node];
    if (good !== undefined && operations.outcome[row] === outcomeOk) good[slice] = (good[slice] ?? 0) + 1;
  }
  return { asked, answered };
}

export interface Service {
  readonly asked: number;
  readonly answered: number;
  /** The longest time from a call to any answer. Infinity: none followed. Null: no calls. */
  readonly longestWaitNs: number | null;
  /** The latency of answered operations, from their intended start. */
  readonly medianNs: number | null;
  readonly p99Ns: number | null;
}

/** The service of these nodes over the whole run. */
export function serviceOf(operations: Operations, nodes: ReadonlySet<number>): Service {
  const isOwn = (row: number): boolean => nodes.has(operations.node[row] ?? -1);
  const ends = sortedOfAnswered(operations, ({ endNs }, row) => endNs[row] ?? 0, isOwn);
  const latencies = sortedOfAnswered(operations, latencyNs, isOwn);
  const answered = ends.length;
  let asked = 0;
  let longest: number | null = null;
  let next = 0;
  for (let row = 0; row < operations.count; row++) {
    if (!isOwn(row)) continue;
    asked++;
    const callNs = operations.callNs[row] ?? 0;
    while (next < answered && (ends[next] ?? 0) < callNs) next++;
    longest = Math.max(longest ?? 0, (ends[next] ?? Number.POSITIVE_INFINITY) - callNs);
  }
  const medianNs = quantile(latencies, 0.5);
  const p99Ns = quantile(latencies, 0.99);
  return { asked, answered, longestWaitNs: longest, medianNs, p99Ns };
}
