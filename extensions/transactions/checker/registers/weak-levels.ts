// Decides the levels up to causal consistency for registers. These need no search (Biswas and Enea, "On the Complexity
// of Checking Transactional Consistency", 2019).
//
// Each level says which writes a reader must see (`LevelRule.mustSee`). If a reader must see one write of a key but
// returns another, then the returned write must be the later one. That gives an edge between the two writers. The level
// holds if the graph has no cycle with these edges. A source of a transaction is a transaction from which it reads a
// value.
import type { Budget } from "../../../../checker/index.js";
import { emptyColumn, roles, stepsIn } from "../common/facts.js";
import { topologicalOrder, positionsIn } from "../common/graph.js";
import {
  groupsOf,
  knownGraph,
  lastBelow,
  pairsByVersionNumber,
  sessionsFrom,
  type Accesses,
  type Requirement,
  type Groups,
} from "./accesses.js";
import type { Decision } from "./proof-graph.js";

/** Reports that the transaction of a read must see this write of the same key. */
type MustSee = (read: number, write: number) => void;

export function decideWeakLevel(accesses: Accesses, requirement: Requirement, budget: Budget): Decision {
  const { history, transactionOf, shownWrite, committed } = accesses;
  const graph = knownGraph(accesses, requirement);
  let order = topologicalOrder(graph);
  if (order !== null && requirement.mustSee !== undefined) {
    // An explanation must show how a write became visible to a reader. The edges of version numbers do not show that.
    // They are the newest edges, so the paths use only the edges before them.
    const before = graph.edgeCount - [...pairsByVersionNumber(accesses)].length;
    graph.explainNext((read, write) => {
      const reader = transactionOf[read] ?? 0;
      const writer = transactionOf[write] ?? 0;
      if (requirement.mustSee === "past")
        return { steps: [read, write], edges: graph.path(writer, reader, { before }) ?? [] };
      const showing = stepsIn(history, reader).find(
        (step) => history.isWrite[step] === 0 && transactionOf[shownWrite[step] ?? -1] === writer,
      );
      return { steps: [read, write, showing ?? -1], edges: [] };
    });

    const mustSee: MustSee = (read, write) => {
      const writer = transactionOf[write] ?? 0;
      // If the read returned the initial value, no write can be earlier than that. So the edge leads from the reader to
      // the writer instead. It closes a cycle, because the writer already precedes the reader.
      if (shownWrite[read] === -1) graph.link(transactionOf[read] ?? 0, writer, read, write);
      else graph.link(writer, transactionOf[shownWrite[read] ?? 0] ?? 0, read, write);
    };

    const previous = requirement.precedence === "none" ? emptyColumn(history.count) : accesses.previousInSession;
    if (requirement.mustSee !== "past")
      reportWritesOfSources(accesses, mustSee, requirement.mustSee === "sources", budget);
    else new CausalPast(accesses, previous, order, mustSee).reportWrites(budget);
    order = topologicalOrder(graph);
  }

  if (order === null) return graph.refutedByCycle();
  // Grouping by `committed` keeps only the committed transactions, in a fraction of the time that `filter` takes.
  const { first, items } = groupsOf(order, committed, 2);
  return { holds: true, order: items.subarray(first[1]) };
}

/**
 * If a source has more than this many steps for each read of its reader, its writes are found by binary search, and not
 * by visiting all its steps.
 */
const maxStepsPerRead = 16;

/**
 * Reports, for each read, the writes of its key by the sources of its transaction. A source counts for the first read
 * that shows it, and for all later ones. With `countsForEarlierReads`, it counts for all reads of the transaction.
 */
function reportWritesOfSources(
  accesses: Accesses,
  mustSee: MustSee,
  countsForEarlierReads: boolean,
  budget: Budget,
): void {
  const { history, reads, writes, shownWrite, transactionOf, role } = accesses;
  const { count, keyCount, key, firstStep } = history;
  /** By key: the index in `reads` of its latest read so far. */
  const readOfKey = emptyColumn(keyCount);
  /** By index in `reads`: the index of the previous read of the same key. */
  const readBefore = new Int32Array(reads.length);
  /** By transaction: the latest reader for which it has been handled as a source. */
  const lastReader = emptyColumn(count);
  let byKey: Groups | undefined;
  /** Reports the source's write of the read's key, if it has one. */
  const bisect = (read: number, source: number): void => {
    byKey ??= groupsOf(writes, key, keyCount);
    const { first, items } = byKey;
    const from = first[key[read] ?? 0] ?? 0;
    const index = lastBelow(items, from, first[(key[read] ?? 0) + 1] ?? 0, firstStep[source + 1] ?? 0);
    if (index >= from && transactionOf[items[index] ?? 0] === source) mustSee(read, items[index] ?? 0);
  };

  // Each round handles one transaction, whose reads are those from the index `from` to before `to`.
  for (let from = 0, to = 0; from < reads.length; from = to) {
    const reader = transactionOf[reads[from] ?? 0] ?? 0;
    for (; to < reads.length && transactionOf[reads[to] ?? 0] === reader; to++) {
      readBefore[to] = readOfKey[key[reads[to] ?? 0] ?? 0] ?? -1;
      readOfKey[key[reads[to] ?? 0] ?? 0] = to;
    }

    for (let index = from; index < to; index++) {
      const write = shownWrite[reads[index] ?? 0] ?? -1;
      const source = write < 0 ? -1 : (transactionOf[write] ?? 0);
      if (source < 0 || lastReader[source] === reader) continue;
      lastReader[source] = reader;

      const end = firstStep[source + 1] ?? 0;
      const bound = countsForEarlierReads ? from : index;
      if (end - (firstStep[source] ?? 0) > maxStepsPerRead * (to - from)) {
        for (let readIndex = bound; readIndex < to; readIndex++) bisect(reads[readIndex] ?? 0, source);
        continue;
      }
      for (let step = firstStep[source] ?? 0; step < end; step++) {
        if (role[step] !== roles.finalWrite) continue;
        for (
          let readIndex = readOfKey[key[step] ?? 0] ?? -1;
          readIndex >= bound;
          readIndex = readBefore[readIndex] ?? -1
        )
          mustSee(reads[readIndex] ?? 0, step);
      }
    }
    budget.spend(1);
  }
}

/**
 * Reports, for each read, the writes of its key in its transaction's causal past.
 *
 * The class computes one component of the vector clocks, that of one session, at a time, so memory does not grow with
 * the number of sessions. Only a session's latest visible write of a key needs an edge (Møldrup and Pavlogiannis,
 * "AWDIT", 2025). A position is a transaction's index in the topological order, from 1. Position 0 stands for the
 * initial values.
 */
class CausalPast {
  /** By transaction: its position. */
  readonly #position: Int32Array;
  /** By position minus 1: the position of the previous transaction of the same session, or 0. */
  readonly #previous: Int32Array;
  /** The reads, grouped by position. `#key` and `#source` have the key and the position of the source of each. */
  readonly #reads: Groups;
  readonly #key: Int32Array;
  readonly #source: Int32Array;
  /** The writes, grouped by session and sorted by key. `#writer` has the position of each. */
  readonly #writes: Groups;
  readonly #writer: Int32Array;
  /** By position: the position of the current session's latest writer in that transaction's past, or in itself. */
  readonly #clock: Int32Array;
  /** By key: the current session's writes of it are those of `#writes.items` from `#from` to before `#to`. */
  readonly #from: Int32Array;
  readonly #to: Int32Array;

  constructor(
    private readonly accesses: Accesses,
    previous: Int32Array,
    order: Int32Array,
    private readonly mustSee: MustSee,
  ) {
    const { history, reads, writes, shownWrite, transactionOf } = accesses;
    const { count, keyCount, key } = history;
    this.#position = positionsIn(order).map((position) => position + 1);
    const positionOfStep = gather(transactionOf, this.#position);
    this.#previous = gather(gather(order, previous), this.#position);
    this.#reads = groupsOf(reads, positionOfStep, count + 1);
    this.#key = gather(this.#reads.items, key);
    this.#source = gather(gather(this.#reads.items, shownWrite), positionOfStep);
    const sessionOfStep = gather(transactionOf, sessionsFrom(previous));
    this.#writes = groupsOf(groupsOf(writes, key, keyCount).items, sessionOfStep, count);
    this.#writer = gather(this.#writes.items, positionOfStep);
    this.#clock = new Int32Array(count + 1);
    this.#from = new Int32Array(keyCount);
    this.#to = new Int32Array(keyCount);
  }

  reportWrites(budget: Budget): void {
    const { count, key } = this.accesses.history;
    const { first, items } = this.#writes;
    for (let session = 0; session < count; session++) {
      if (first[session] === first[session + 1]) continue;
      this.#clock.fill(0);
      this.#to.fill(0);
      for (let index = first[session] ?? 0; index < (first[session + 1] ?? 0); index++) {
        const written = key[items[index] ?? 0] ?? 0;
        if (this.#to[written] === 0) this.#from[written] = index;
        this.#to[written] = index + 1;
        this.#clock[this.#writer[index] ?? 0] = this.#writer[index] ?? 0;
      }
      for (let position = this.#position[session] ?? 0; position <= count; position++) this.#visit(position);
      budget.spend(count >> 4);
    }
  }

  /** Computes the clock of one transaction, and reports the current session's writes that its reads must see. */
  #visit(position: number): void {
    const clock = this.#clock;
    const source = this.#source;
    const start = this.#reads.first[position] ?? 0;
    const end = this.#reads.first[position + 1] ?? 0;
    let latest = clock[this.#previous[position - 1] ?? 0] ?? 0;
    for (let read = start; read < end; read++) latest = Math.max(latest, clock[source[read] ?? 0] ?? 0);
    clock[position] ||= latest;

    // A write that is in the past of the read's source needs no edge, because the graph already puts the write before
    // that source.
    for (let read = start; read < end; read++) {
      const known = clock[source[read] ?? 0] ?? 0;
      if (known === latest) continue;
      const key = this.#key[read] ?? 0;
      const from = this.#from[key] ?? 0;
      const index = lastBelow(this.#writer, from, this.#to[key] ?? 0, latest + 1);
      if (index >= from && (this.#writer[index] ?? 0) > known)
        this.mustSee(this.#reads.items[read] ?? 0, this.#writes.items[index] ?? 0);
    }
  }
}

/** For each of `indices`, the entry of `column` at that index. The index -1 gives 0. */
function gather(indices: Int32Array, column: Int32Array): Int32Array {
  const entries = new Int32Array(indices.length);
  for (let index = 0; index < indices.length; index++)
    if (indices[index] !== -1) entries[index] = column[indices[index] ?? 0] ?? 0;
  return entries;
}
