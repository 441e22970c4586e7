// A graph of dependencies that remembers why each edge holds.
//
// An edge follows from some steps (reads and writes) of the history, and perhaps from older edges. Storing that for
// millions of edges would be too costly, so each edge has only two numbers, its notes. A function turns them into the
// grounds of the edge on demand. If the graph gets a cycle, the steps behind its edges form a core: they break the
// level on their own.
import { withMoreCapacity } from "../../../../history/index.js";
import type { Answer } from "../common/engine.js";
import { componentsOf, Graph, kinds } from "../common/graph.js";

/** The steps of the history and the edges of the graph from which a claim follows. A step of -1 is ignored. */
export interface Grounds {
  readonly steps: readonly number[];
  readonly edges: readonly number[];
}

/** Gives the grounds of an edge from the two numbers that were noted with it. */
type Explain = (firstNote: number, secondNote: number, edge: number) => Grounds;

/** Like `Answer`, except that a broken level comes with a core, from which core.ts later makes a cycle. */
export type Decision =
  | Exclude<Answer, { holds: false }>
  /** `core` returns steps that break the level on their own, with the writes that they read. */
  | { readonly holds: false; readonly core: () => readonly number[] };

interface PathLimits {
  /** The path uses only edges with a smaller number than this, which are the older ones. */
  readonly before?: number;
  /** The path uses as few edges as possible whose number is this or larger. */
  readonly avoidFrom?: number;
  /** By vertex: its position in an order. The path passes no vertex that comes after its goal. */
  readonly position?: Int32Array;
  /** The search gives up after this many vertices. */
  readonly maxVisits?: number;
}

/** The search for a short cycle starts from at most `furtherStarts` edges. */
const furtherStarts = 300;
/** From each of these edges but the first, it visits at most this many vertices. */
const furtherVisits = 200;

export class ProofGraph extends Graph {
  /** The vertices that the last search for a path visited. */
  visited: number[] = [];
  /** Three entries for each edge: the vertex at which it begins, and its two notes. */
  #notes = new Int32Array(3 * this.target.length + 3);
  /**
   * The edges are divided into sections by their numbers. Each entry has the first edge of a section, and the function
   * that explains the section's edges.
   */
  readonly #sections: [firstEdge: number, Explain][] = [
    [0, (fromStep, toStep) => ({ steps: [fromStep, toStep], edges: [] })],
  ];
  /** By vertex: the number of the last search for a path that reached it, and the edge by which that search came. */
  readonly #search = new Int32Array(this.vertexCount);
  readonly #via = new Int32Array(this.vertexCount);
  #searches = 0;

  /** Adds an edge with its two notes. Until the first `explainNext`, the notes are the steps behind the edge. */
  link(from: number, to: number, firstNote = -1, secondNote = -1): void {
    const index = 3 * this.edgeCount;
    if (index === this.#notes.length) this.#notes = withMoreCapacity(this.#notes);
    this.#notes[index] = from;
    this.#notes[index + 1] = firstNote;
    this.#notes[index + 2] = secondNote;
    // This graph does not tell kinds of edges apart, so any kind will do.
    this.add(from, to, kinds.continuation);
  }

  /** Says how to explain the edges that are added from now on. */
  explainNext(explain: Explain): void {
    this.#sections.push([this.edgeCount, explain]);
  }

  sourceOf(edge: number): number {
    return this.#notes[3 * edge] ?? 0;
  }

  noteOf(edge: number, which: 0 | 1): number {
    return this.#notes[3 * edge + 1 + which] ?? -1;
  }

  /** Removes the newest edges, until `edgeCount` are left. */
  truncate(edgeCount: number): void {
    while (this.edgeCount > edgeCount) this.removeNewest(this.sourceOf(this.edgeCount - 1));
  }

  /** Finds a path of at least one edge, breadth first. Returns its edges from the last one back. */
  path(start: number, goal: number, limits: PathLimits = {}): number[] | null {
    const { firstEdge, nextEdge, target, edgeCount } = this;
    const { before = edgeCount, avoidFrom = edgeCount, position, maxVisits = this.vertexCount } = limits;
    const search = ++this.#searches;
    this.#search[start] = search;
    const visited = [start];
    this.visited = visited;

    const lastPosition = position?.[goal] ?? 0;
    const avoided: number[] = [];
    /** Follows an edge, and returns whether it ends at the goal. */
    const arrives = (edge: number): boolean => {
      const to = target[edge] ?? 0;
      if (to === goal) return true;
      if (this.#search[to] === search || (position?.[to] ?? 0) > lastPosition) return false;
      this.#search[to] = search;
      this.#via[to] = edge;
      visited.push(to);
      return false;
    };

    for (let done = 0, taken = 0; done < visited.length && done < maxVisits;) {
      for (let edge = firstEdge[visited[done++] ?? 0] ?? -1; edge >= 0; edge = nextEdge[edge] ?? -1) {
        if (edge >= avoidFrom) avoided.push(edge);
        else if (edge < before && arrives(edge)) return this.#trace(start, edge);
      }
      // An avoided edge is taken only when nothing else is left to visit.
      for (; done === visited.length && taken < avoided.length; taken++)
        if (arrives(avoided[taken] ?? 0)) return this.#trace(start, avoided[taken] ?? 0);
    }
    return null;
  }

  /** Whether the last search for a path came to this vertex. */
  wasVisited(vertex: number): boolean {
    return this.#search[vertex] === this.#searches;
  }

  #trace(start: number, lastEdge: number): number[] {
    const edges = [];
    for (let edge = lastEdge; ; edge = this.#via[this.sourceOf(edge)] ?? 0) {
      edges.push(edge);
      if (this.sourceOf(edge) === start) return edges;
    }
  }

  /** The decision for a graph that has a cycle. */
  refutedByCycle(): Decision {
    return this.refutedBy(() => ({ steps: [], edges: this.#shortCycle() }));
  }

  /** The decision that the level is broken. `contradiction` is called only if an explanation is needed. */
  refutedBy(contradiction: () => Grounds): Decision {
    return { holds: false, core: () => this.#stepsBehind(contradiction()) };
  }

  /** The edges of a short cycle. The first search has no limit, so some cycle is found if the graph has one. */
  #shortCycle(): number[] {
    const { componentOf } = componentsOf(this);
    let shortest: number[] = [];
    for (let edge = this.edgeCount - 1, starts = 0; edge >= 0 && starts < furtherStarts; edge--) {
      const from = this.sourceOf(edge);
      const to = this.target[edge] ?? 0;
      // Every cycle has an edge that leads to a vertex with a smaller number, so only such edges are tried as the start
      // of a cycle.
      if (from < to || componentOf[from] === -1 || componentOf[from] !== componentOf[to]) continue;
      const back = this.path(to, from, starts++ === 0 ? {} : { maxVisits: furtherVisits });
      if (back !== null && (starts === 1 || back.length < shortest.length)) shortest = [edge, ...back];
    }
    return shortest;
  }

  /** Explains edges by steps and older edges, again and again, until only steps are left. */
  #stepsBehind(grounds: Grounds): number[] {
    const steps = new Set(grounds.steps);
    const edges = new Set(grounds.edges);
    for (const edge of edges) {
      const explain = this.#sections.findLast(([first]) => first <= edge)?.[1];
      const further = explain?.(this.noteOf(edge, 0), this.noteOf(edge, 1), edge);
      for (const step of further?.steps ?? []) steps.add(step);
      for (const older of further?.edges ?? []) edges.add(older);
    }
    steps.delete(-1);
    return [...steps];
  }
}
