// Groups the operations of a register into chains. A chain is a write, its reads, the cas that replaced its value, the
// reads of that cas, and so on:
//
//   put 1, get 1, get 1, cas 1→2, get 2
//
// This engine takes only histories in which each value that an operation observes is written once (writers.ts). Such a
// value is current for one interval, which ends with the next write or with the cas that expects the value. A chain is
// therefore contiguous in every linearization, and only reads of the same value can change places. This file checks
// that real time allows the order within each chain, and zones.ts orders the chains. A "row" is one operation, and
// values are numbered, with 0 for the initial value (../register/columns.ts).
import { casKind, readKind, writeKind, type RegisterColumns } from "../register/columns.js";
import type { Scratch } from "../../common/scratch.js";
import { violation, type NoSearchAnswer } from "./answer.js";
import { hasHappened, type Writers } from "./writers.js";

/** The chains of one key. Chain 0 starts with the virtual write of the initial value: row -1, at the time -Infinity. */
export type Chains = Pick<ChainBuilder, "count" | "members" | "start" | "minReturnRow" | "greatestCallRow">;

export function callOf(columns: RegisterColumns, row: number): number {
  return row === -1 ? -Infinity : (columns.call[row] ?? 0);
}

export function returnOf(columns: RegisterColumns, row: number): number {
  return row === -1 ? -Infinity : (columns.return[row] ?? 0);
}

/**
 * Returns the chains, or a violation if the order within a chain contradicts real time, or if some cas form a cycle.
 */
export function buildChains(columns: RegisterColumns, writers: Writers, scratch: Scratch): Chains | NoSearchAnswer {
  return new ChainBuilder(columns, writers, scratch).build();
}

class ChainBuilder {
  /** The number of finished chains. */
  count = 0;
  /** The rows of all chains, each chain in the order of effect. Chain `c` runs from `start[c]` up to `start[c + 1]`. */
  readonly members: Int32Array;
  readonly start: Int32Array;
  /** For each chain, the rows with its earliest return and its latest call. */
  readonly minReturnRow: Int32Array;
  readonly greatestCallRow: Int32Array;
  /** How many entries of `members` are filled, and how many of those are a cas. */
  #placed = 0;
  #placedCas = 0;
  /**
   * The rows with the earliest return and the latest call in the chain that is being built. The fields hold rows and
   * not the times themselves, because V8 may allocate memory whenever a field is set to such a large number.
   */
  #minReturnRow = -1;
  #greatestCallRow = -1;
  /** `#reads` holds the rows of all reads. Those of value `v` run from `#readStart[v]` up to `#readStart[v + 1]`. */
  readonly #readStart: Int32Array;
  readonly #reads: Int32Array;

  constructor(
    readonly columns: RegisterColumns,
    readonly writers: Writers,
    scratch: Scratch,
  ) {
    const { count, kind, value, values } = columns;

    // A counting sort groups the reads by value. The same pass counts the puts, each of which may begin a chain.
    let maxChains = 1;
    const readStart = scratch.int32(values.size + 1).fill(0);
    for (let row = 0; row < count; row++) {
      const rowValue = value[row] ?? 0;
      if (kind[row] === readKind) readStart[rowValue] = (readStart[rowValue] ?? 0) + 1;
      else if (kind[row] === writeKind) maxChains += 1;
    }
    let sum = 0;
    for (let number = 0; number <= values.size; number++) {
      sum += readStart[number] ?? 0;
      readStart[number] = sum;
    }
    this.#reads = scratch.int32(sum);

    // Each entry of `readStart` is now the end of its value's range. Filling the range backwards moves it to the start.
    for (let row = count - 1; row >= 0; row--) {
      if (kind[row] !== readKind) continue;
      const rowValue = value[row] ?? 0;
      const index = (readStart[rowValue] ?? 0) - 1;
      readStart[rowValue] = index;
      this.#reads[index] = row;
    }
    this.#readStart = readStart;

    this.members = scratch.int32(count);
    this.start = scratch.int32(maxChains + 1);
    this.start[0] = 0;
    this.minReturnRow = scratch.int32(maxChains);
    this.greatestCallRow = scratch.int32(maxChains);
  }

  build(): Chains | NoSearchAnswer {
    const { columns, writers } = this;
    let lateRow = this.#placeChainFrom(0);
    for (let row = 0; row < columns.count && lateRow === -1; row++) {
      if (columns.kind[row] !== writeKind || !hasHappened(columns, writers.evidence, row)) continue;
      this.members[this.#placed++] = row;
      this.#minReturnRow = row;
      this.#greatestCallRow = row;
      lateRow = this.#placeChainFrom(columns.value[row] ?? 0);
    }

    if (lateRow !== -1) return violation(columns, writers.evidence, "order", [this.#greatestCallRow, lateRow]);
    if (this.#placedCas !== writers.casCount) return violation(columns, writers.evidence, "cycle", this.#findCycle());
    return this;
  }

  /**
   * Places the rest of the current chain, from the reads of the value `first` to its end. Returns -1 on success.
   * Otherwise returns the row that comes too late: it returned before a row that precedes it in the chain was called.
   */
  #placeChainFrom(first: number): number {
    const { columns, writers } = this;
    let value = first;
    // The loop ends, because a chain never comes back to a value. That would take a second write of the value, and
    // writers.ts lets no history through in which a cas expects a value that is written twice.
    for (;;) {
      const lateRow = this.#placeReads(value);
      if (lateRow !== -1) return lateRow;
      const cas = writers.next[value] ?? -1;
      if (cas === -1) break;
      if (returnOf(columns, cas) < callOf(columns, this.#greatestCallRow)) return cas;
      this.#place(cas);
      this.#placedCas += 1;
      value = columns.value[cas] ?? 0;
    }

    const chain = this.count++;
    this.minReturnRow[chain] = this.#minReturnRow;
    this.greatestCallRow[chain] = this.#greatestCallRow;
    this.start[chain + 1] = this.#placed;
    return -1;
  }

  /** Places the reads of a value in order of call. Returns -1, or the read that comes too late. */
  #placeReads(value: number): number {
    const end = this.#readStart[value + 1] ?? 0;
    for (let index = this.#readStart[value] ?? 0; index < end; index++) {
      const row = this.#reads[index] ?? 0;
      if (returnOf(this.columns, row) < callOf(this.columns, this.#greatestCallRow)) return row;
      this.#place(row);
    }
    return -1;
  }

  #place(row: number): void {
    const { columns } = this;
    if (returnOf(columns, row) < returnOf(columns, this.#minReturnRow)) this.#minReturnRow = row;
    if (callOf(columns, row) > callOf(columns, this.#greatestCallRow)) this.#greatestCallRow = row;
    this.members[this.#placed++] = row;
  }

  /**
   * Finds the rows of a cycle of cas, such as `cas 1→2` and `cas 2→1`. Every cas that happened but is in no chain is in
   * a cycle: another such cas wrote its expected value, and at most one cas replaces each value.
   */
  #findCycle(): readonly number[] {
    const { columns, writers } = this;
    const placed = new Uint8Array(columns.count);
    for (const row of this.members.subarray(0, this.#placed)) placed[row] = 1;
    const isUnreached = (row: number): boolean =>
      columns.kind[row] === casKind && placed[row] === 0 && hasHappened(columns, writers.evidence, row);
    let first = 0;
    while (!isUnreached(first)) first += 1;

    const predecessorOf = (row: number): number => writers.writer[columns.expected[row] ?? 0] ?? -1;
    const members = [first];
    for (let row = predecessorOf(first); row !== first; row = predecessorOf(row)) members.push(row);
    return members;
  }
}
