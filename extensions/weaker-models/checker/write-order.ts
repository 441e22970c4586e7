// The four session guarantees on one register, and sequential consistency of its gets and puts. The guarantees come
// from Terry and others ("Session Guarantees for Weakly Consistent Replicated Data", 1994). The definitions follow
// Viotti and Vukolić ("Consistency in Non-Transactional Distributed Storage Systems", 2016), as those of jepsen.io do.
// In this form, the guarantees only explain a violation of linearizability on one key. A system that promises one of
// them is judged across keys, by session-judge.ts.
//
// All writes have one order. Each read returns the latest write visible to it, or the initial value. No read sees a
// later write of its own session. The guarantees require:
//
//   read your writes     the writes that its session made before are visible to a read;
//   monotonic reads      what was visible to a read is visible to the later reads of its session;
//   monotonic writes     the writes of a session stand in the session's order;
//   writes follow reads  what was visible to a read stands before the later writes of its session.
//
// The checker may choose which writes are visible to a read. Each further visible write only adds a constraint, so it
// chooses just those that a guarantee demands. A guarantee then comes down to pairs of writes, of which the first must
// precede the second. For example, if a session reads the value of write A and then that of write B, monotonic reads
// requires that A precedes B. Several guarantees hold together exactly if all their pairs form no cycle.
//
// An indeterminate write follows the earlier rows of its session, but constrains no later one (history/session.ts).
// A "row" is the index of an operation in the table `Accesses`.
import { isGuarantee, type WeakerModel } from "../../../checker/index.js";
import { cycleIn, sortTopologically, type Edge } from "./graph.js";
import { initialWrite } from "./sessions.js";

/** Stands for the source of a read whose value was written several times. Such a read constrains no write. */
export const uncertain = -2;

/** The reads and writes of one key as a table. The rows of each session are in order of call. */
export interface Accesses {
  /**
   * For a read, the row of the write whose value it returned, or `initialWrite` or `uncertain`. For a write, its own
   * row. This is called the row's "source".
   */
  readonly source: Int32Array;
  /**
   * For a cas, or a put that reports the previous value, the row of the write whose value it replaced.
   * The entry is negative if that row is not known.
   */
  readonly replaced?: Int32Array;
  readonly isWrite: (row: number) => boolean;
  readonly isIndeterminate: (row: number) => boolean;
  readonly sessionOf: (row: number) => number | undefined;
}

/** A final read (see final-reads.ts), which shows the write that must stand last in the order. All numbers are rows. */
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
  /** How many rows were constrained by an earlier row of their session. If none was, the models were hardly tested. */
  readonly pairs: number;
  /** The models that contribute an edge to the cycle. */
  readonly by: readonly WeakerModel[];
}

/** Decides whether one order of the writes satisfies all `models` and the final read. Takes linear time. */
export function orderWrites(accesses: Accesses, models: readonly WeakerModel[], final?: FinalRead): WriteOrderResult {
  // A model adds at most three times as many edges as there are rows. The final read adds at most one for each row.
  const graph = new WriteGraph(accesses.source.length * (3 * models.length + 1));
  let pairs = 0;
  for (const model of models) {
    pairs += addEdgesOfModel(graph, accesses, model);
    graph.currentModel += 1;
  }
  final?.acknowledged.forEach((write) => graph.addEdge(write, final.write, write, final.read));

  const cycleEdges = graph.findCycle();
  return {
    cycle: rowsThatShowCycle(graph, cycleEdges, accesses),
    pairs,
    by: models.filter((_, index) => cycleEdges.some((edge) => graph.modelOf[edge] === index)),
  };
}

/** A graph whose edges say that one write precedes another. Each array has an entry for each edge. */
class WriteGraph {
  /** The two rows that are the reason for the edge, such as two reads of one session. */
  readonly earlierRow: Int32Array;
  readonly laterRow: Int32Array;
  /** The index of the model that demands the edge. The final read counts as one more model after the last. */
  readonly modelOf: Int32Array;
  /** The index of the model whose edges are being added. */
  currentModel = 0;
  readonly #from: Int32Array;
  readonly #to: Int32Array;
  #edgeCount = 0;

  constructor(maxEdges: number) {
    this.earlierRow = new Int32Array(maxEdges);
    this.laterRow = new Int32Array(maxEdges);
    this.modelOf = new Int32Array(maxEdges);
    this.#from = new Int32Array(maxEdges);
    this.#to = new Int32Array(maxEdges);
  }

  /** Notes that the write `from` precedes the write `to`, unless both are the same write. */
  addEdge(from: number, to: number, earlierRow: number, laterRow: number): void {
    // The initial value precedes every write anyway.
    if (from === initialWrite || from === to) return;

    const edge = this.#edgeCount++;
    this.#from[edge] = from;
    // No write can precede the initial value. Such a demand is stored as an edge from the write to itself, so that it
    // is found as a cycle.
    this.#to[edge] = to === initialWrite ? from : to;
    this.earlierRow[edge] = earlierRow;
    this.laterRow[edge] = laterRow;
    this.modelOf[edge] = this.currentModel;
  }

  /** Returns the indices of the edges of a short cycle, or an empty list if there is no cycle. */
  findCycle(): readonly number[] {
    const from = this.#from.subarray(0, this.#edgeCount);
    const to = this.#to.subarray(0, this.#edgeCount);
    const { isLeftOver } = sortTopologically(from, to);

    // Only the edges that the sort left over can be on a cycle, so only they become objects.
    const suspects: (Edge & { index: number })[] = [];
    for (let index = 0; index < from.length; index++)
      if (isLeftOver(index)) suspects.push({ from: from[index] ?? 0, to: to[index] ?? 0, index });
    return cycleIn(suspects, initialWrite)?.map(({ index }) => index) ?? [];
  }
}

/** What `addEdgesOfModel` remembers about the rows of one session that it has passed. */
interface SessionSoFar {
  /** The latest row that constrains later rows, or -1. */
  last: number;
  /** For read your writes: the session's writes that its next read of one of them must be compared with. */
  ownWrites: number[];
}

/**
 * Adds the edges that one model demands, and returns its share of `WriteOrderResult.pairs`.
 * In each session, a model lets the rows of one kind constrain the later rows of one kind:
 *
 *   model                 earlier row   later row
 *   the sequential ones   any           any
 *   monotonic-reads       read          read
 *   monotonic-writes      write         write
 *   read-your-writes      write         read
 *   writes-follow-reads   read          write
 *
 * The source of the earlier row must then be the source of the later row, or precede it.
 */
function addEdgesOfModel(graph: WriteGraph, accesses: Accesses, model: WeakerModel): number {
  const { source, replaced, isWrite, isIndeterminate, sessionOf } = accesses;
  const count = source.length;
  const earlierIsWrite = model === "read-your-writes" || model === "monotonic-writes";
  const kindsDiffer = model === "read-your-writes" || model === "writes-follow-reads";
  // A cas has read the value that it replaces. Only these models put a write after what its session has read.
  const ordersAll = !isGuarantee(model);
  const followsReplacedWrite = ordersAll || model === "writes-follow-reads";
  const sessions = new Map<number | undefined, SessionSoFar>();
  let pairs = 0;

  for (let row = 0; row < count; row++) {
    const write = source[row] ?? uncertain;
    // A read of a later write of the same session breaks every model, so it gets an edge that no order can satisfy.
    const isOwnWrite = write >= 0 && sessionOf(write) === sessionOf(row);
    if (isOwnWrite && write > row && !isIndeterminate(row)) graph.addEdge(write, initialWrite, row, write);

    const replacedWrite = followsReplacedWrite ? (replaced?.[row] ?? uncertain) : uncertain;
    if (replacedWrite >= 0) graph.addEdge(replacedWrite, row, replacedWrite, row);

    const hasEarlierKind = ordersAll || isWrite(row) === earlierIsWrite;
    if (write === uncertain || !(hasEarlierKind || kindsDiffer)) continue;

    const session = sessions.getOrInsertComputed(sessionOf(row), () => ({ last: -1, ownWrites: [] }));
    const { last } = session;
    if (hasEarlierKind && !isIndeterminate(row)) session.last = row;

    if (kindsDiffer && hasEarlierKind) {
      if (isIndeterminate(row)) continue;

      // A later row must follow all such rows of the session, and an edge for each pair would take quadratic time. So
      // the extra node `count + row` follows the source of this row and the extra node of the previous one, and a
      // later row needs only one edge, from the newest extra node.
      graph.addEdge(write, count + row, row, row);
      if (last !== -1) graph.addEdge(count + last, count + row, last, row);
      if (isWrite(row)) session.ownWrites.push(row);
      continue;
    }
    if (last === -1) continue;

    pairs += 1;
    if (!kindsDiffer) graph.addEdge(source[last] ?? uncertain, write, last, row);
    else if (!isOwnWrite || write >= row || isIndeterminate(write)) graph.addEdge(count + last, write, last, row);
    else {
      // The read returned an acknowledged write of its own session. The extra node already follows that write, so an edge from it
      // would make a false cycle. Each of the session's writes gets a direct edge to `write` instead. They all precede
      // `write` now, so later reads need to be compared only with `write`.
      for (const ownWrite of session.ownWrites) graph.addEdge(ownWrite, write, ownWrite, row);
      session.ownWrites = [write];
    }
  }
  return pairs;
}

/** Chooses the rows that show a cycle to the user. `cycleEdges` are the indices of its edges, in order. */
function rowsThatShowCycle(graph: WriteGraph, cycleEdges: readonly number[], accesses: Accesses): number[] {
  const { sessionOf, isIndeterminate, replaced } = accesses;
  // A joint is where one edge of the cycle meets the next: the later row of the one, and the earlier row of the next.
  const joints = cycleEdges.map((edge, index) => {
    const next = cycleEdges[(index + 1) % cycleEdges.length] ?? edge;
    const end = graph.laterRow[edge] ?? 0;
    const start = graph.earlierRow[next] ?? 0;
    const isSameModel = graph.modelOf[edge] === graph.modelOf[next];
    // The edge from a write to the indeterminate cas that replaced it does not come from the order of a session.
    const nextEnd = graph.laterRow[next] ?? 0;
    const leadsToCas = isIndeterminate(nextEnd) && replaced?.[nextEnd] === start;
    const isInOrder = !leadsToCas && (end === start || (end < start && !isIndeterminate(end)));
    return { end, start, staysInSession: isSameModel && sessionOf(end) === sessionOf(start) && isInOrder };
  });

  // Where the cycle just moves on through one session, the first and the last row of that stretch say it all, so the
  // joints between them are left out.
  const shown = joints.filter(({ staysInSession }) => !staysInSession);
  // If the whole cycle is one such stretch, its ends have the same source and show no contradiction, as in "get 1,
  // get 2, get 1". So one joint from the middle is kept.
  const middle = joints.find(({ staysInSession }) => staysInSession);
  if (middle !== undefined && shown.length === 1) shown.push(middle);

  return shown.flatMap(({ end, start }) => [end, start]);
}
