// Finds a cycle of dependencies and real time in linear time, by Kahn's topological sort.
import type { JsonValue } from "../../history/index.js";
import type { Log } from "./log.js";
import type { Logs } from "./logs.js";

/** Because of this message, the operation with the index `from` commits before `to`. */
export interface Dependency {
  readonly from: number;
  readonly to: number;
  readonly log: Log;
  readonly value: JsonValue;
}

/** Returns a chain that ends where it began, or in an operation that had returned before its first was called. */
export function cycleOf(edges: readonly Dependency[], { callsNs, returnsNs }: Logs): readonly Dependency[] | null {
  // The edges that leave an operation form a list. It begins at `first`, goes on at `next`, and ends with -1.
  const first = new Int32Array(callsNs.length).fill(-1);
  const next = new Int32Array(edges.length);
  const waiting = new Int32Array(callsNs.length);
  for (let place = edges.length - 1, edge; (edge = edges[place]); place--) {
    next[place] = first[edge.from] ?? -1;
    first[edge.from] = place;
    waiting[edge.to] = (waiting[edge.to] ?? 0) + 1;
  }
  const earliestNs = new Float64Array(callsNs);
  /** By operation: the place of the dependency that holds it back. */
  const causes = new Int32Array(callsNs.length).fill(-1);
  const causeOf = (index: number): Dependency | undefined => edges[causes[index] ?? -1];
  const free = edges.filter(({ from }, place) => first[from] === place && waiting[from] === 0).map(({ from }) => from);
  for (const index of free) {
    const sinceNs = earliestNs[index] ?? 0;
    if (sinceNs > (returnsNs[index] ?? Infinity)) return chainTo(index, causeOf);
    for (let place = first[index] ?? -1, edge; place >= 0 && (edge = edges[place]); place = next[place] ?? -1) {
      if (sinceNs > (earliestNs[edge.to] ?? 0)) {
        earliestNs[edge.to] = sinceNs;
        causes[edge.to] = place;
      }
      waiting[edge.to] = (waiting[edge.to] ?? 0) - 1;
      if (waiting[edge.to] === 0) free.push(edge.to);
    }
  }
  const isStuck = ({ from }: Dependency): boolean => (waiting[from] ?? 0) > 0;
  const stuck = edges.find(isStuck);
  if (stuck === undefined) return null;
  causes.fill(-1);
  for (const [place, edge] of edges.entries()) if (isStuck(edge)) causes[edge.to] = place;
  return chainTo(stuck.to, causeOf);
}

/** Walks back to an operation without a cause, or once around a cycle. */
function chainTo(last: number, causeOf: (index: number) => Dependency | undefined): readonly Dependency[] {
  const chain: Dependency[] = [];
  const places = new Map<number, number>();
  for (let edge = causeOf(last); edge !== undefined; edge = causeOf(edge.from)) {
    if (places.has(edge.to)) return chain.slice(places.get(edge.to)).reverse();
    places.set(edge.to, chain.push(edge) - 1);
  }
  return chain.reverse();
}
