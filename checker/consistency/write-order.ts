// The four session guarantees on one register, and sequential consistency of its gets and puts. The guarantees come
// from Terry and others ("Session Guarantees for Weakly Consistent Replicated Data", 1994). The definitions follow
// Viotti and Vukolić ("Consistency in Non-Transactional Distributed Storage Systems", 2016), as those of jepsen.io do.
//
// All writes have one order. Each read returns the latest write visible to it, or the initial value. No read sees a
// later write of its own session. The guarantees require:
//
//   read your writes     the writes that its session made before are visible to a read;
//   monotonic reads      what was visible to a read is visible to the later reads of its session;
//   monotonic writes     the writes of a session stand in the session's order;
//   writes follow reads  what was visible to a read stands before the later writes of its session.
//
// Fewer visible writes are always better, so each model only orders some pairs of writes. Models hold together iff
// their pairs form no cycle.
import type { WeakerModel } from "../common/consistency.js";
import { getOrCreate } from "../common/values.js";
import { cycleIn, sortTopologically, type Edge } from "./graph.js";
import { initialWrite } from "./sessions.js";

/** The source of a read whose value has several writes. Such a read orders nothing. */
export const uncertain = -2;

/** The reads and writes of one key as a table. The rows of each process are in order of call. */
export interface Accesses {
  /** The row of the write whose value a row wrote or read. */
  readonly source: Int32Array;
  /** The row of the write that a cas replaced, or that a put named as `previous`. Negative if it is not known. */
  readonly replaced?: Int32Array;
  readonly isWrite: (row: number) => boolean;
  readonly processOf: (row: number) => number | undefined;
}

/** A final read, which shows the write that must stand last in the order. All numbers are rows. */
export interface FinalRead {
  readonly read: number;
  /** The write whose value the read returned. */
  readonly write: number;
  /** All acknowledged writes, which must precede `write`. */
  readonly acknowledged: Int32Array;
}

export interface WriteOrderResult {
  /** The rows that no order of the writes explains. Empty if there is an order. */
  readonly cycle: readonly number[];
  /** How often a model compared a row with an earlier one of its session. With 0, nothing could have broken it. */
  readonly pairs: number;
  /** The models that contribute an edge to the cycle. */
  readonly by: readonly WeakerModel[];
}

/** Decides whether one order of the writes satisfies all `models` and the final read. Takes linear time. */
export function orderWrites(
  { source, replaced, isWrite, processOf }: Accesses,
  models: readonly WeakerModel[],
  final?: FinalRead,
): WriteOrderResult {
  const count = source.length;
  const sourceOf = (row: number): number => source[row] ?? uncertain;

  // The edges are stored in columns. An edge says that the write `from` precedes the write `to`. The rows `earlier`
  // and `later` are the evidence, and its label is the index of the model that demands it.
  const edgeColumn = (): Int32Array => new Int32Array(count * (3 * models.length + 1));
  const from = edgeColumn();
  const to = edgeColumn();
  const earlier = edgeColumn();
  const later = edgeColumn();
  const labels = edgeColumn();
  let edgeCount = 0;
  let pairs = 0;
  let label = 0;
  const addEdge = (tail: number, head: number, earlierRow: number, laterRow: number): void => {
    if (tail === initialWrite || tail === head) return;
    // Nothing stands before the initial value, so such an edge is a cycle.
    from[edgeCount] = tail;
    to[edgeCount] = head === initialWrite ? tail : head;
    earlier[edgeCount] = earlierRow;
    later[edgeCount] = laterRow;
    labels[edgeCount] = label;
    edgeCount += 1;
  };

  for (const model of models) {
    // For each process: its last row that orders later ones, and the writes that a read of its own write must see.
    const sessions = new Map<number | undefined, { last: number; readonly ownWrites: number[] }>();
    const linksReadsAndWrites = model === "read-your-writes" || model === "writes-follow-reads";
    const beginsWithWrite = model === "read-your-writes" || model === "monotonic-writes";

    for (let row = 0; row < count; row++) {
      const write = sourceOf(row);
      const ordersLaterRows = model === "sequential" || isWrite(row) === beginsWithWrite;
      // A read of a later write of the same session breaks every model.
      if (write > row && processOf(write) === processOf(row)) addEdge(write, initialWrite, row, write);
      const replacedWrite =
        model === "sequential" || model === "writes-follow-reads" ? (replaced?.[row] ?? uncertain) : uncertain;
      if (replacedWrite >= 0) addEdge(replacedWrite, row, replacedWrite, row);
      if (write === uncertain || !(ordersLaterRows || linksReadsAndWrites)) continue;

      const session = getOrCreate(sessions, processOf(row), () => ({ last: -1, ownWrites: [] }));
      const { last, ownWrites } = session;
      if (ordersLaterRows) session.last = row;
      if (linksReadsAndWrites && ordersLaterRows) {
        // The node `count + row` stands for this row and those before it, which saves an edge for each pair.
        addEdge(write, count + row, row, row);
        if (last !== -1) addEdge(count + last, count + row, last, row);
        if (isWrite(row)) ownWrites.push(row);
      } else if (last !== -1) {
        pairs += 1;
        if (!linksReadsAndWrites) addEdge(sourceOf(last), write, last, row);
        else if (isWrite(row) || write < 0 || processOf(write) !== processOf(row))
          addEdge(count + last, write, last, row);
        else
          for (const ownWrite of ownWrites.splice(0, ownWrites.length, write)) addEdge(ownWrite, write, ownWrite, row);
      }
    }
    label += 1;
  }
  final?.acknowledged.forEach((write) => addEdge(write, final.write, write, final.read));

  const { isLeft } = sortTopologically(from.subarray(0, edgeCount), to.subarray(0, edgeCount));
  const edges = [] as (Edge & { at: number })[];
  for (let edge = 0; edge < edgeCount; edge++)
    if (isLeft(edge)) edges.push({ from: from[edge] ?? 0, to: to[edge] ?? 0, at: edge });
  const cycleEdges = cycleIn(edges, initialWrite)?.map(({ at }) => at) ?? [];

  // A joint is where one edge of the cycle meets the next. It "goes on" if both belong to one model and one session.
  const joints = cycleEdges.map((edge, index) => {
    const next = cycleEdges[(index + 1) % cycleEdges.length] ?? edge;
    const end = later[edge] ?? 0;
    const start = earlier[next] ?? 0;
    return { end, start, goesOn: labels[edge] === labels[next] && processOf(end) === processOf(start) && end <= start };
  });
  // Of a stretch within one session, only the ends are reported. If the stretch is the whole cycle, one joint between
  // the ends is needed too.
  const reported = joints.filter(({ goesOn }) => !goesOn);
  const inside = joints.find(({ goesOn }) => goesOn);
  if (inside && reported.length === 1) reported.push(inside);
  const cycle = reported.flatMap(({ end, start }) => [end, start]);
  return { cycle, pairs, by: models.filter((_, index) => cycleEdges.some((edge) => labels[edge] === index)) };
}
