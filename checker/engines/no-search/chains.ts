// Groups the operations of a register into chains. A chain is a write, its reads, the cas that replaced its value, the
// reads of that cas, and so on:
//
//   put 1, get 1, get 1, cas 1→2, get 2
//
// Each value is written once, so it is current for one interval, which the cas from it ends. A chain is therefore
// contiguous in every linearization, and only reads of the same value can change places. This file checks that real
// time allows the order within each chain, and zones.ts orders the chains.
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

export function buildChains(columns: RegisterColumns, writers: Writers, scratch: Scratch): Chains | NoSearchAnswer {
  return new ChainBuilder(columns, writers, scratch).build();
}

class ChainBuilder {
  /** The number of finished chains. */
  count = 0;
  /** Rows in the order of effect. Chain `c` runs from `start[c]` to `start[c + 1]`. */
  readonly members: Int32Array;
  readonly start: Int32Array;
  /** For each chain, the rows with its earliest return and its latest call. */
  readonly minReturnRow: Int32Array;
  readonly greatestCallRow: Int32Array;
  #placed = 0;
  #placedCas = 0;
  /** The same two rows for the current chain. Rows are stored and not times, because V8 would allocate each time. */
  #minReturnRow = -1;
  #greatestCallRow = -1;
  /** The reads of value `v` run from `readStart[v]` to `readStart[v + 1]`, in order of call. */
  readonly #readStart: Int32Array;
  readonly #reads: Int32Array;

  constructor(
    readonly columns: RegisterColumns,
    readonly writers: Writers,
    scratch: Scratch,
  ) {
    const { count, kind, value, values } = columns;

    // A counting sort groups the reads by value. Each plain write is the root of at most one chain.
    let roots = 1;
    const readStart = scratch.int32(values.size + 1).fill(0);
    for (let row = 0; row < count; row++) {
      const rowValue = value[row] ?? 0;
      if (kind[row] === readKind) readStart[rowValue] = (readStart[rowValue] ?? 0) + 1;
      else if (kind[row] === writeKind) roots += 1;
    }
    let sum = 0;
    for (let number = 0; number <= values.size; number++) {
      sum += readStart[number] ?? 0;
      readStart[number] = sum;
    }
    this.#reads = scratch.int32(sum);

    // Fill backwards, so that each value's start ends up at its first read.
    for (let row = count - 1; row >= 0; row--) {
      if (kind[row] !== readKind) continue;
      const rowValue = value[row] ?? 0;
      const index = (readStart[rowValue] ?? 0) - 1;
      readStart[rowValue] = index;
      this.#reads[index] = row;
    }
    this.#readStart = readStart;

    this.members = scratch.int32(count);
    this.start = scratch.int32(roots + 1);
    this.start[0] = 0;
    this.minReturnRow = scratch.int32(roots);
    this.greatestCallRow = scratch.int32(roots);
  }

  build(): Chains | NoSearchAnswer {
    const { columns, writers } = this;
    let late = this.#walk(0);
    for (let row = 0; row < columns.count && late === -1; row++) {
      if (columns.kind[row] !== writeKind || !hasHappened(columns, writers.evidence, row)) continue;
      this.members[this.#placed++] = row;
      this.#minReturnRow = row;
      this.#greatestCallRow = row;
      late = this.#walk(columns.value[row] ?? 0);
    }

    if (late !== -1) return violation(columns, writers.evidence, "order", [this.#greatestCallRow, late]);
    if (this.#placedCas !== writers.casCount) return violation(columns, writers.evidence, "cycle", this.#cycle());
    return this;
  }

  /** Follows a chain to its end. Returns a row that returned before an earlier call, or -1. */
  #walk(first: number): number {
    const { columns, writers } = this;
    let value = first;
    // The loop ends, because a chain from a root never repeats a value. A value with several
    // writers has no reads and no cas from it, so it ends its chain.
    for (;;) {
      const late = this.#placeReads(value);
      if (late !== -1) return late;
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

  /** Places the reads of a value in order of call. Returns one that returned before an earlier call, or -1. */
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
   * Finds the members of a cycle of cas.
   * Every unreached cas is in a cycle: another unreached cas wrote its expected value, and at most
   * one cas leaves each value.
   */
  #cycle(): readonly number[] {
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
