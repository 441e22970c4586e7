// Checks the levels from monotonic atomic view to causal consistency, where the order of versions is known.
//
// At these levels, a reader must not miss a write of a transaction in its past. `LevelRule.mustSee` says how far that
// past reaches. It begins with the reader's sources: the transactions whose writes it reads. A read of a list has the
// writers of all its elements as sources.
import type { Budget } from "../../../../checker/index.js";
import { edgeOfSteps, type Cycle, type Edge } from "../common/engine.js";
import { emptyColumn } from "../common/facts.js";
import { kinds, positionsIn } from "../common/graph.js";
import type { LevelRule } from "../common/levels.js";
import { edgeOf } from "./dependencies.js";
import { writerAt, type Versions } from "./versions.js";

/**
 * Searches backwards through the past of each reader. The search stops at the position, in a topological order, of the
 * earliest write that the reader misses, because the reader misses no write of a transaction before that position.
 */
export class MissedWrites {
  /** By transaction: its position in the topological order. */
  readonly #position: Int32Array;
  /** By key: the least position of a transaction with an unseen append, which no read shows (see versions.ts). */
  readonly #earliestUnseen: Int32Array;
  /** By key: the first read of it in the latest transaction so far that reads it. */
  readonly #firstRead: Int32Array;
  /** By step of a read: its transaction's next read of the key. */
  readonly #nextRead: Int32Array;
  /** By transaction: the latest reader in whose past it is, and the next transaction on the path to that reader. */
  readonly #inPastOf: Int32Array;
  readonly #nextTowardsReader: Int32Array;
  /** By transaction that a read shows: the first such read, and the write that it shows. */
  readonly #shownBy: Int32Array;
  readonly #shownWrite: Int32Array;

  /** `order` is a topological order of the graph without its rw edges. */
  constructor(
    private readonly versions: Versions,
    order: Int32Array,
    private readonly mustSee: NonNullable<LevelRule["mustSee"]>,
  ) {
    const { count, keyCount } = versions.facts.history;
    this.#position = positionsIn(order);
    this.#earliestUnseen = versions.firstUnseen.map((first, key) => {
      let earliest = order.length;
      for (let index = first; index < (versions.firstWrite[key + 1] ?? 0); index++)
        earliest = Math.min(earliest, this.#positionAt(index));
      return earliest;
    });
    this.#firstRead = emptyColumn(keyCount);
    this.#inPastOf = emptyColumn(count);
    this.#nextTowardsReader = new Int32Array(count);
    this.#nextRead = new Int32Array(versions.versionIndex.length);
    this.#shownBy = new Int32Array(count);
    this.#shownWrite = new Int32Array(count);
  }

  /** Returns the cycle of the first read that misses a write that it must see, or null if there is none. */
  find(budget: Budget): Cycle | null {
    for (let reader = 0; reader < this.#inPastOf.length; reader++) {
      const earliest = this.#noteReads(reader);
      const past: number[] = [];
      this.#addSources(reader, reader, earliest, past);
      for (const writer of past) {
        const missed = this.#missedWrite(reader, writer);
        if (missed !== null) return this.#cycleFrom(missed);
        if (this.mustSee === "past") this.#addSources(reader, writer, earliest, past);
      }
      budget.spend(past.length);
    }
    return null;
  }

  /** The position of the transaction that made the write at this index of `Versions.writes`. */
  #positionAt(index: number): number {
    return this.#position[writerAt(this.versions, index)] ?? 0;
  }

  /** Indexes a transaction's reads by key. Returns the least position of a writer that the transaction misses. */
  #noteReads(reader: number): number {
    const { versionIndex, firstUnseen } = this.versions;
    const { history } = this.versions.facts;
    let earliest = this.#position.length;
    for (let step = (history.firstStep[reader + 1] ?? 0) - 1; step >= (history.firstStep[reader] ?? 0); step--) {
      const key = history.key[step] ?? 0;
      const missed = versionIndex[step] ?? -1;
      if (history.isWrite[step] === 1 || missed < 0) continue;
      this.#nextRead[step] = this.#firstRead[key] ?? -1;
      this.#firstRead[key] = step;
      earliest = Math.min(
        earliest,
        missed < (firstUnseen[key] ?? 0) ? this.#positionAt(missed) : (this.#earliestUnseen[key] ?? 0),
      );
    }
    return earliest;
  }

  /**
   * Adds the direct predecessors of `transaction` to the reader's `past`, unless they lie before the position
   * `earliest`.
   */
  #addSources(reader: number, transaction: number, earliest: number, past: number[]): void {
    const { versionIndex, writes, firstWrite } = this.versions;
    const { history, previousInSession } = this.versions.facts;
    const add = (source: number, read = -1, write = -1): void => {
      if (source === reader || this.#inPastOf[source] === reader) return;
      this.#inPastOf[source] = reader;
      this.#nextTowardsReader[source] = transaction;
      this.#shownBy[source] = read;
      this.#shownWrite[source] = write;
      past.push(source);
    };

    const previous = this.mustSee === "past" ? (previousInSession[transaction] ?? -1) : -1;
    if (previous >= 0 && (this.#position[previous] ?? 0) >= earliest) add(previous);
    for (let step = history.firstStep[transaction] ?? 0; step < (history.firstStep[transaction + 1] ?? 0); step++) {
      if (history.isWrite[step] === 1) continue;
      const last = (versionIndex[step] ?? 0) - 1;
      const first = Math.max(firstWrite[history.key[step] ?? 0] ?? 0, history.model === "list-append" ? 0 : last);
      for (let index = last; index >= first && this.#positionAt(index) >= earliest; index--)
        add(writerAt(this.versions, index), step, writes[index]);
    }
  }

  /** The rw edge for a write of `writer` that `reader` misses, or null if it misses none. */
  #missedWrite(reader: number, writer: number): Edge | null {
    const { versionIndex } = this.versions;
    const { history } = this.versions.facts;
    const first = history.firstStep[reader] ?? 0;
    const bound = this.mustSee === "earlier sources" ? (this.#shownBy[writer] ?? 0) : first;
    for (let step = history.firstStep[writer] ?? 0; step < (history.firstStep[writer + 1] ?? 0); step++) {
      if (history.isWrite[step] === 0) continue;
      for (let read = this.#firstRead[history.key[step] ?? 0] ?? -1; read >= first; read = this.#nextRead[read] ?? -1)
        if (read >= bound && (versionIndex[step] ?? -1) >= (versionIndex[read] ?? 0))
          return { from: reader, to: writer, kind: "rw", fromStep: read, toStep: step };
    }
    return null;
  }

  /** The cycle of an rw edge, and of the path by which its writer is in the reader's past. */
  #cycleFrom(missed: Edge): Cycle {
    const edges = [missed];
    if (this.mustSee === "earlier sources") {
      // At this level, the proof needs a read that showed the writer before the read that missed it. So the edge names
      // the first such read. `edgeOf` might choose a later one.
      edges.push(edgeOfSteps(this.versions.facts, "wr", this.#shownWrite[missed.to], this.#shownBy[missed.to]));
      return { edges, support: [] };
    }
    for (let from = missed.to; from !== missed.from; from = this.#nextTowardsReader[from] ?? 0) {
      const to = this.#nextTowardsReader[from] ?? 0;
      const isSession = this.mustSee === "past" && this.versions.facts.previousInSession[to] === from;
      edges.push(edgeOf(this.versions, { from, to, kind: isSession ? kinds.process : kinds.wr }));
    }
    return { edges, support: [] };
  }
}
