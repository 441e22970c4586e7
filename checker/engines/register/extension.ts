// The step of the sweep: advances a configuration past a return. The configuration is extended in every relevant way
// until the returning operation is linearized. sweep.ts defines the terms, and configurations.ts the layout of a row.
//
// These rules keep the sets of configurations small:
// - A read that the value satisfies is linearized at once.
// - Unknown operations of one kind are interchangeable, so only their number counts.
// - Among open operations of one kind the earliest deadline goes first, and unknown ones go last.
// - A dominated configuration is dropped (configurations.ts).
// - A value stays if it must still be seen and no operation can write it again.
// - Decisions about the gap are deferred.
//
// The gap is the place just before the last plain write. Any plain write that was open then can
// still go there, with reads of its value, and nothing later changes. So such a write or read moves
// into the gap only when a return needs it. Until then the write can also be used visibly, so
// keeping it open dominates using it up. Only the last gap counts, because every open operation
// that fits an earlier gap fits it too.
//
// Why this loses no linearization: take one with the fewest unknown operations, and with equal
// operations in order of deadline. At every moment, some configuration in the set has moves that
// lead to one that dominates this linearization's prefix. A move appends a plain write or a cas, or
// puts a plain write into the gap. At the return of x, the moves are followed up to x:
// - A plain write directly before another plain write is skipped, because it and its reads fit into
//   the later gap. So within an extension, a cas must follow every plain write but the last
//   (`mustCas`).
// - A read or a cas that depends on its value follows each unknown cas. Otherwise the unknown cas
//   would be unnecessary.
//
// If x goes into the gap, the other moves remain possible. They only come later, when more
// operations have been called and the gap is no earlier. The operations that they still need are
// open, or those would have been x earlier.
import type { Budget } from "../../common/budget.js";
import {
  type ConfigurationSet,
  edgeCell,
  firstWord,
  levelCell,
  logCell,
  superseded,
  valueCell,
} from "./configurations.js";
import type { RegisterOperation } from "./normalise.js";
import { OpenOperations } from "./open-operations.js";
import type { SweepPlan, WriteKind } from "./plan.js";
import type { SweepMemory } from "./sweep-memory.js";
import type { WriteLog } from "./write-log.js";

export class Extension {
  readonly open: OpenOperations;
  readonly log: WriteLog;
  /** The offset of the reads in a row. */
  readonly #reads: number;
  /** The rows of this step in which the returning operation is not linearized yet. */
  readonly #entered: ConfigurationSet;
  /** The row being extended, and the result. */
  readonly #from: Int32Array;
  readonly #to: Int32Array;
  /** Receives the rows in which the returning operation is linearized. */
  #survivors: ConfigurationSet;
  /** The current event, and the number of returns up to it. */
  #now = -1;
  #level = 0;
  /** The index of the returning operation. */
  #returning = -1;
  /** The cell and the bit that mark it as linearized. */
  #word = 0;
  #bit = 0;
  /** The cell in which the same bit says that it fits into the gap. */
  #fitWord = 0;

  constructor(
    readonly plan: SweepPlan,
    readonly budget: Budget,
    { entered, survivors, log, scratch }: SweepMemory,
  ) {
    const { layout } = plan;
    this.open = new OpenOperations(plan, scratch);
    this.#reads = firstWord + 2 * layout.writeWords;
    this.#entered = entered;
    this.#survivors = survivors;
    this.log = log;
    this.log.clear();
    this.#from = scratch.int32(layout.size);
    this.#to = scratch.int32(layout.size);
  }

  /** Adds the configuration before all events. */
  putFirst(rows: ConfigurationSet): void {
    rows.add(this.#from.fill(0), this.open.cas);
  }

  /** Starts on return number `level`, from 0. `open` must reflect all earlier events. */
  begin(level: number, survivors: ConfigurationSet): void {
    const now = this.plan.returns[level] ?? -1;
    const index = (this.plan.events[now] ?? 0) >> 1;
    const { layout, kindOf, slotOf } = this.plan;
    const isRead = (kindOf[index] ?? null) === null;
    const slot = slotOf[index] ?? 0;

    this.#now = now;
    this.#level = level + 1;
    this.#returning = index;
    this.#bit = 1 << slot;
    this.#word = (isRead ? this.#reads : firstWord) + (slot >>> 5);
    this.#fitWord = this.#word + (isRead ? layout.readWords : layout.writeWords);
    this.#survivors = survivors;
    this.#entered.reset(layout);
  }

  /** Takes a row from the previous level. A row that needs an extension waits for `finish`. */
  offer(rows: Int32Array, offset: number): void {
    this.budget.spend(1);
    const from = this.#from;
    const { size, readWords } = this.plan.layout;
    for (let cell = 0; cell < size; cell++) from[cell] = rows[offset + cell] ?? 0;
    from[levelCell] = this.#level;

    // The current value may satisfy reads that were called since the last return.
    const value = (from[valueCell] ?? 0) >> 1;
    for (let word = 0, cell = this.#reads; word < readWords; word++, cell++)
      from[cell] = (from[cell] ?? 0) | this.open.satisfied(value, word);

    this.#copyRow();
    if (((from[this.#word] ?? 0) & this.#bit) !== 0) {
      this.#survive();
      return;
    }

    if (((from[this.#fitWord] ?? 0) & this.#bit) !== 0) {
      const kind = this.plan.kindOf[this.#returning] ?? null;
      if (kind === null) this.#putReadIntoGap(this.open.operation(this.#returning));
      else this.#putIntoGap(kind, this.#returning, false);
      this.#copyRow();
    }
    this.#enter();
  }

  /** Extends the offered rows, breadth first, until the returning operation is linearized. */
  finish(): void {
    const { size } = this.plan.layout;
    for (let row = 0; row < this.#entered.length; row++) {
      const { rows } = this.#entered;
      const offset = row * size;
      if (rows[offset] === superseded) continue;
      for (let cell = 0; cell < size; cell++) this.#from[cell] = rows[offset + cell] ?? 0;
      this.#successors();
    }
  }

  #copyRow(): void {
    const { size } = this.plan.layout;
    for (let cell = 0; cell < size; cell++) this.#to[cell] = this.#from[cell] ?? 0;
  }

  /** Frees the returning operation's slot in `#to`, and adds the row to the survivors. */
  #survive(): boolean {
    this.#to[this.#word] = (this.#to[this.#word] ?? 0) & ~this.#bit;
    this.#to[this.#fitWord] = (this.#to[this.#fitWord] ?? 0) & ~this.#bit;
    return this.#survivors.add(this.#to, this.open.cas);
  }

  #enter(): boolean {
    return this.#entered.add(this.#to, this.open.cas);
  }

  /** Tries each write that may follow `#from`. */
  #successors(): void {
    const coded = this.#from[valueCell] ?? 0;
    const state = coded >> 1;
    for (const kind of this.plan.casFrom[state] ?? []) this.#tryKind(kind);
    if ((coded & 1) === 1) return;

    const { kind: name, value } = this.open.operation(this.#returning);
    const gapHelps = this.#gapHelps();
    for (const kind of this.open.plainKinds) {
      if (kind.open[0] === this.#returning) {
        if (!this.#mayGoUnseen(kind, state, gapHelps)) this.#append(kind, this.#returning, false);
        continue;
      }
      const satisfiesReturning = name === "read" ? kind.value === value : name === "not" && kind.value !== value;
      if (satisfiesReturning) this.#tryKind(kind);
      else if ((kind.value !== state || gapHelps) && this.open.isWorthWriting(kind.value, this.#now))
        this.#tryKind(kind);
    }
  }

  /**
   * Whether a later gap would fit more open plain writes or reads.
   * If not, a plain write is useless unless something depends on its value.
   */
  #gapHelps(): boolean {
    const { writeWords, readWords } = this.plan.layout;
    for (let word = 0; word < writeWords; word++) {
      const cell = firstWord + word;
      const placed = (this.#from[cell] ?? 0) | (this.#from[cell + writeWords] ?? 0);
      if (((this.open.plain[word] ?? 0) & ~placed) !== 0) return true;
    }
    for (let word = 0; word < readWords; word++)
      if (((this.open.reads[word] ?? 0) & ~(this.#from[this.#reads + word] ?? 0)) !== 0) return true;
    return false;
  }

  /** Whether the returning plain write fits the gap, and appending it would gain nothing. */
  #mayGoUnseen(kind: WriteKind, state: number, gapHelps: boolean): boolean {
    if (gapHelps || ((this.#from[this.#fitWord] ?? 0) & this.#bit) === 0) return false;
    if (kind.value === state) return true;
    if (this.plan.hasNot || (this.plan.lastPossibleObserver[kind.value] ?? -1) > this.#now) return false;
    return !this.open.casPossible(this.#from, kind.value);
  }

  /** Appends the kind's open operation with the earliest deadline, or else an unknown one. */
  #tryKind(kind: WriteKind): void {
    const index = this.open.firstOpen(this.#from, kind);
    if (index !== -1) this.#append(kind, index, false);
    else if (this.open.hasUnknown(this.#from, kind)) this.#append(kind, this.#nextUnknown(kind), true);
  }

  #nextUnknown(kind: WriteKind): number {
    const index = kind.unknown[this.#from[kind.cell] ?? 0];
    if (index === undefined) throw new Error("invariant: an unknown operation was called but is not listed");
    return index;
  }

  /** Linearizes an operation at the end of `#from`. */
  #append(kind: WriteKind, index: number, unknown: boolean): void {
    const to = this.#to;
    const { value } = kind;
    if (this.#mustStay(value, index)) return;

    this.#copyRow();
    this.#take(kind, index, unknown);
    if (!kind.isCas) this.#openGap();
    const satisfiedReads = this.#linearizeReads(value, !kind.isCas);
    const entry = this.log.push(index, false, to[logCell] ?? 0);
    to[logCell] = entry;
    this.budget.spend(1);

    to[valueCell] = 2 * value;
    if (((to[this.#word] ?? 0) & this.#bit) !== 0) {
      if (!this.#survive()) this.log.drop(entry);
      return;
    }

    const mustCas = !kind.isCas || (unknown && !satisfiedReads);
    if (mustCas) to[valueCell] = 2 * value + 1;
    const isDeadEnd = mustCas && !(this.open.isWorthWriting(value, this.#now) && this.open.casPossible(to, value));
    if (isDeadEnd || !this.#enter()) this.log.drop(entry);
  }

  /** Marks a write as used in `#to`. */
  #take(kind: WriteKind, index: number, unknown: boolean): void {
    const to = this.#to;
    if (unknown) {
      to[kind.cell] = (to[kind.cell] ?? 0) + 1;
      return;
    }

    const { writeWords } = this.plan.layout;
    const slot = this.plan.slotOf[index] ?? 0;
    const cell = firstWord + (slot >>> 5);
    to[cell] = (to[cell] ?? 0) | (1 << slot);
    to[cell + writeWords] = (to[cell + writeWords] ?? 0) & ~(1 << slot);
  }

  /** The plain write just taken has a gap before it, with room for all open plain writes. */
  #openGap(): void {
    const to = this.#to;
    const { writeWords } = this.plan.layout;
    for (let word = 0, cell = firstWord; word < writeWords; word++, cell++)
      to[cell + writeWords] = (this.open.plain[word] ?? 0) & ~(to[cell] ?? 0);
    to[edgeCell] = this.open.unknownCalled;
  }

  /**
   * Linearizes the open reads that the value satisfies, and returns whether there were any.
   * After a plain write, the other open reads fit into its gap.
   */
  #linearizeReads(value: number, newGap: boolean): boolean {
    const to = this.#to;
    const { readWords } = this.plan.layout;
    let satisfiedReads = false;
    for (let word = 0, cell = this.#reads; word < readWords; word++, cell++) {
      const done = to[cell] ?? 0;
      const satisfied = this.open.satisfied(value, word);
      if ((satisfied & ~done) !== 0) satisfiedReads = true;
      to[cell] = done | satisfied;
      to[cell + readWords] =
        (newGap ? (this.open.reads[word] ?? 0) : (to[cell + readWords] ?? 0)) & ~(done | satisfied);
    }
    return satisfiedReads;
  }

  /** Puts the returning read into the gap, with each kind of plain write that can satisfy it. */
  #putReadIntoGap({ kind: name, value }: RegisterOperation): void {
    if (name === "read") for (const kind of this.plan.plainOf[value] ?? []) this.#tryInGap(kind);
    else for (const kind of this.open.plainKinds) if (kind.value !== value) this.#tryInGap(kind);
  }

  /** Puts a write of this kind into the gap, if one fits: an open one, or else an unknown one. */
  #tryInGap(kind: WriteKind): void {
    const { writeWords } = this.plan.layout;
    const base = firstWord + writeWords;
    for (const index of kind.open) {
      const slot = this.plan.slotOf[index] ?? 0;
      if (((this.#from[base + (slot >>> 5)] ?? 0) & (1 << slot)) === 0) continue;
      this.#putIntoGap(kind, index, false);
      return;
    }

    if (!this.open.hasUnknown(this.#from, kind)) return;
    const index = this.#nextUnknown(kind);
    if ((this.open.unknownBefore[index] ?? 0) < (this.#from[edgeCell] ?? 0)) this.#putIntoGap(kind, index, true);
  }

  /** Puts a plain write into the gap of `#from`, with the reads of its value that fit there. */
  #putIntoGap(kind: WriteKind, index: number, unknown: boolean): void {
    const to = this.#to;
    const { readWords } = this.plan.layout;
    this.#copyRow();
    this.#take(kind, index, unknown);
    for (let word = 0, cell = this.#reads; word < readWords; word++, cell++) {
      const satisfied = this.open.satisfied(kind.value, word) & (to[cell + readWords] ?? 0);
      to[cell] = (to[cell] ?? 0) | satisfied;
      to[cell + readWords] = (to[cell + readWords] ?? 0) & ~satisfied;
    }

    const entry = this.log.push(index, true, to[logCell] ?? 0);
    to[logCell] = entry;
    this.budget.spend(1);
    if (!this.#survive()) this.log.drop(entry);
  }

  /** Whether another operation still needs the current value, and nothing can write it again. */
  #mustStay(next: number, leaving: number): boolean {
    const value = (this.#from[valueCell] ?? 0) >> 1;
    if (next === value || (this.plan.lastWriter[value] ?? -1) > this.#now) return false;
    const isNeeded = (this.plan.lastObserver[value] ?? -1) > this.#now;
    if (!isNeeded && !this.open.casNeeds(this.#from, value, leaving)) return false;
    for (const kind of this.plan.writersOf[value] ?? [])
      if (this.open.hasUnknown(this.#from, kind) || this.open.firstOpen(this.#from, kind) !== -1) return false;
    return true;
  }
}
