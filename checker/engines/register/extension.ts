// One step of the search for a register's linearization (the "sweep", sweep.ts): advances a configuration past a
// return. A configuration is one way in which the history so far can have been linearized. It is extended in every
// relevant way until the returning operation is linearized. configurations.ts gives its layout, called a "row".
// An "open" operation is called and has not returned, an "unknown" one is indeterminate, and a "plain" write is one
// that is no cas. Writes of one "kind" have the same effect. An operation's "deadline" is its return.
//
// These rules keep the sets of configurations small:
// - A read that the value satisfies is linearized at once.
// - Unknown operations of one kind are interchangeable, so only their number counts.
// - Among open operations of one kind the earliest deadline goes first, and unknown ones go last.
// - A configuration is dropped if it is "dominated": another one allows every future that it allows.
// - The current value is not replaced if an operation must still see it, and no operation can write it again.
// - Decisions about the gap are deferred.
//
// The gap is the place just before the last plain write of a configuration. Any plain write that was open at that time
// can still be inserted there, with reads of its value, and no later operation would notice. So such a write or read is
// put into the gap only when a return needs it. Until then, the write could also be appended at the end, so leaving it
// open keeps more options. Only the last gap matters, because every open operation that fits an earlier gap fits it
// too.
//
// Why these rules lose no linearization: take a linearization L with the fewest unknown operations, in which operations
// of one kind stand in order of deadline. A "move" appends a plain write or a cas, or puts a plain write into the gap.
// The invariant is that some configuration in the set can reach, by moves, one that dominates the current prefix of L.
// When an operation x returns, the extension makes these moves as far as x, with two shortcuts:
// - A plain write directly before another plain write is skipped, because it and its reads fit into the gap of the
//   later one. So within an extension, a cas must follow every plain write but the last (`mustCas`).
// - An unknown cas is used only if a read or a cas of its value follows. Otherwise L would not need it.
//
// If x goes into the gap instead, the other moves can still be made at a later return. By then more operations have
// been called, and the gap is no earlier. The operations that the moves need are still open then, because one that had
// returned would itself have been the x of an earlier extension.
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
  /** The operations that are open at the current event. */
  readonly open: OpenOperations;
  readonly log: WriteLog;
  /** The offset in a row of the bit set of linearized reads. */
  readonly #reads: number;
  /** The rows of this step in which the returning operation is not linearized yet. */
  readonly #entered: ConfigurationSet;
  /** The row that is being extended. */
  readonly #from: Int32Array;
  /** The row that is being built from it. */
  readonly #to: Int32Array;
  /** Receives the rows in which the returning operation is linearized. */
  #survivors: ConfigurationSet;
  /** The index of the current return in `plan.events`, and the number of returns up to and including it. */
  #now = -1;
  #level = 0;
  /** The index of the returning operation. */
  #returning = -1;
  /** The cell and the bit of a row that mark the returning operation as linearized. */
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

  /** Adds to `rows` the configuration before all events, in which every cell is 0. */
  putFirst(rows: ConfigurationSet): void {
    rows.add(this.#from.fill(0), this.open.cas);
  }

  /**
   * Starts the step for the return with the number `level`, counted from 0. All earlier events must have been applied
   * to `open`. Then call `offer` for each row, and `finish`. The results are added to `survivors`.
   */
  begin(level: number, survivors: ConfigurationSet): void {
    const now = this.plan.returns[level] ?? -1;
    const index = (this.plan.events[now] ?? 0) >> 1;
    const { layout, kindOf, slotOf } = this.plan;
    const isRead = (kindOf[index] ?? null) === null;
    const slot = slotOf[index] ?? 0;

    this.#now = now;
    this.#level = level + 1;
    this.#returning = index;
    // A shift uses only the lowest 5 bits of `slot`, and `slot >>> 5` selects the cell.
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

  /** Queues `#to` for further extension. Returns false if a queued row dominates it. */
  #enter(): boolean {
    return this.#entered.add(this.#to, this.open.cas);
  }

  /** Tries each write that may follow `#from`. */
  #successors(): void {
    // The value cell holds 2 · value, plus 1 if only a cas may follow.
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
   * Whether some open plain write is neither linearized nor fits into the present gap, or some open read is not
   * linearized. Appending a plain write makes a new gap, which could take such an operation. If there is none, a plain
   * write is useless unless something depends on its value.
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

  /**
   * Whether the returning plain write fits the gap, and appending it would gain nothing. `state` is the current value.
   */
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

  /** The index of the kind's first unknown operation that `#from` has not used. */
  #nextUnknown(kind: WriteKind): number {
    const index = kind.unknown[this.#from[kind.cell] ?? 0];
    if (index === undefined)
      throw new Error("the checker expected another indeterminate write in its list, but the list is used up");
    return index;
  }

  /** Linearizes the write with this index at the end of `#from`, and keeps the new row unless it is useless. */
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

  /** Notes in `#to` that the plain write just appended has a gap before it, with room for all open plain writes. */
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

  /**
   * Whether the current value must not be replaced by the value `next`, because an operation other than `leaving` (the
   * write that would replace it) still needs it, and nothing can write it again.
   */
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
