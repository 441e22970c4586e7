// Finds a cycle among the dependencies of transactions and their order in real time, in linear time.
//
// The search is Kahn's topological sort, which visits an operation after all that it depends on. Real time needs no
// edges: each operation gets the earliest time at which it can commit. That is the time of its own call, or of the
// latest call of an operation that it depends on, whichever is later. If the operation had returned before that time,
// the dependencies contradict real time. If the sort cannot visit all operations, the dependencies have a cycle by
// themselves.
import type { JsonValue } from "../../../history/index.js";
import type { Log } from "./log.js";
import type { Logs } from "./logs.js";

/** Says that one transaction must have committed before another. */
export interface Dependency {
  /** The index of the operation that committed first. */
  readonly from: number;
  /** The index of the operation that committed later. */
  readonly to: number;
  /** The log and the value of the message that proves this order. */
  readonly log: Log;
  readonly value: JsonValue;
}

/**
 * Returns a chain of dependencies that cannot all be true, or null if there is none. Either the chain ends where it
 * began, or its last operation had returned before its first was called.
 */
export function cycleOf(edges: readonly Dependency[], { callsNs, returnsNs }: Logs): readonly Dependency[] | null {
  // The edges that leave an operation form a linked list of indices into `edges`, which ends with -1.
  const firstEdge = new Int32Array(callsNs.length).fill(-1);
  const nextEdge = new Int32Array(edges.length);
  /** By operation: the number of edges into it that the sort has yet to follow. */
  const inDegree = new Int32Array(callsNs.length);
  for (let edgeIndex = edges.length - 1; edgeIndex >= 0; edgeIndex--) {
    const edge = edges[edgeIndex];
    if (edge === undefined) break;
    nextEdge[edgeIndex] = firstEdge[edge.from] ?? -1;
    firstEdge[edge.from] = edgeIndex;
    inDegree[edge.to] = (inDegree[edge.to] ?? 0) + 1;
  }

  const earliestCommitNs = new Float64Array(callsNs);
  /** By operation: the index of its "cause", the incoming edge that delays its commit the most. -1 if it has none. */
  const causes = new Int32Array(callsNs.length).fill(-1);
  const causeOf = (index: number): Dependency | undefined => edges[causes[index] ?? -1];

  // The queue begins with each operation that has edges out and none in. It grows while the loop runs.
  const queue = edges
    .filter(({ from }, edgeIndex) => firstEdge[from] === edgeIndex && inDegree[from] === 0)
    .map(({ from }) => from);
  for (const index of queue) {
    const commitNs = earliestCommitNs[index] ?? 0;
    if (commitNs > (returnsNs[index] ?? Infinity)) return chainTo(index, causeOf);

    for (let edgeIndex = firstEdge[index] ?? -1; edgeIndex >= 0; edgeIndex = nextEdge[edgeIndex] ?? -1) {
      const edge = edges[edgeIndex];
      if (edge === undefined) break;
      if (commitNs > (earliestCommitNs[edge.to] ?? 0)) {
        earliestCommitNs[edge.to] = commitNs;
        causes[edge.to] = edgeIndex;
      }
      inDegree[edge.to] = (inDegree[edge.to] ?? 0) - 1;
      if (inDegree[edge.to] === 0) queue.push(edge.to);
    }
  }

  // An edge that the sort never followed lies on a cycle, or can be reached from one. So walking backwards along such
  // edges must lead into a cycle.
  const isUnfollowed = ({ from }: Dependency): boolean => (inDegree[from] ?? 0) > 0;
  const unfollowed = edges.find(isUnfollowed);
  if (unfollowed === undefined) return null;

  causes.fill(-1);
  for (const [edgeIndex, edge] of edges.entries()) if (isUnfollowed(edge)) causes[edge.to] = edgeIndex;
  return chainTo(unfollowed.to, causeOf);
}

/** Walks back from an operation to one without a cause, or once around a cycle. Returns the edges in forward order. */
function chainTo(last: number, causeOf: (index: number) => Dependency | undefined): readonly Dependency[] {
  const chain: Dependency[] = [];
  const positionInChain = new Map<number, number>();
  for (let edge = causeOf(last); edge !== undefined; edge = causeOf(edge.from)) {
    if (positionInChain.has(edge.to)) return chain.slice(positionInChain.get(edge.to)).reverse();
    positionInChain.set(edge.to, chain.length);
    chain.push(edge);
  }
  return chain.reverse();
}
