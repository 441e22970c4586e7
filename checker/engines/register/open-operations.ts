// Tracks the operations that are open (called, but not yet returned) at the current moment of the search for a
// register's linearization (sweep.ts). The search keeps many configurations ("rows"), each one way to linearize the
// history so far, and this is the part of its state that they all share. An "unknown" operation is indeterminate, a
// "plain" write is one that is no cas, and writes of one "kind" have the same effect. A "failed comparison" is a
// refused cas that reports no value (`not` in columns.ts).
//
// Each open operation has a slot, which is its bit in the bit sets here and in each configuration. An event is encoded
// as 2 · the index of its operation, plus 1 for a return.
import type { Scratch } from "../../common/scratch.js";
import { firstWord } from "./configurations.js";
import type { RegisterOperation } from "./normalise.js";
import type { SweepPlan, WriteKind } from "./plan.js";

export class OpenOperations {
  readonly #slotOf: Int32Array;
  /**
   * The kinds of plain writes that are available: one of their operations is open, or is unknown and has been called.
   */
  readonly plainKinds: WriteKind[] = [];
  /** The slots of the open plain writes, as a bit set. */
  readonly plain: Int32Array;
  /** The slots of the open cas. */
  readonly cas: Int32Array;
  /** The slots of the open reads, including the failed comparisons. */
  readonly reads: Int32Array;
  /** The slots of the open failed comparisons. */
  readonly failedComparisons: Int32Array;
  /** How many unknown plain writes have been called so far. */
  unknownCalled = 0;
  /** For each unknown plain write, how many others were called before it. */
  readonly unknownBefore: Int32Array;
  /** For each value, a bit set of its open reads, and one of the open failed comparisons that exclude it. */
  readonly #readsOf: Int32Array;
  readonly #comparisonsOf: Int32Array;
  readonly #readWords: number;
  /** The cache of `isWorthWriting`, with an entry for each value. It is valid at the event `#worthAt`. */
  readonly #worth: Uint8Array;
  #worthAt = -1;

  /** The arrays are allocated in `scratch`. */
  constructor(
    readonly plan: SweepPlan,
    scratch: Scratch,
  ) {
    const { layout, operations, slotOf, writersOf, hasNot } = plan;
    const { writeWords, readWords } = layout;
    this.#slotOf = slotOf;
    this.unknownBefore = scratch.int32(operations.length).fill(0);
    this.plain = scratch.int32(writeWords).fill(0);
    this.cas = scratch.int32(writeWords).fill(0);
    this.reads = scratch.int32(readWords).fill(0);
    this.failedComparisons = scratch.int32(readWords).fill(0);
    this.#readsOf = scratch.int32(writersOf.length * readWords).fill(0);
    this.#comparisonsOf = scratch.int32(hasNot ? writersOf.length * readWords : 0).fill(0);
    this.#worth = scratch.uint8(writersOf.length).fill(0);
    this.#readWords = readWords;
  }

  /** Applies the next event in time. */
  apply(event: number): void {
    if ((event & 1) === 0) this.#call(event >> 1);
    else this.#close(event >> 1);
  }

  /** Reverts the event that was applied last. */
  undo(event: number): void {
    const index = event >> 1;
    if ((event & 1) === 1) this.#open(index);
    else if (this.operation(index).return === Infinity) this.#uncallUnknown(index);
    else this.#close(index);
  }

  #call(index: number): void {
    if (this.operation(index).return !== Infinity) return this.#open(index);
    const kind = this.#kind(index);
    if (!kind.isCas) {
      this.unknownBefore[index] = this.unknownCalled++;
      if (isIdle(kind)) this.plainKinds.push(kind);
    }
    kind.called += 1;
  }

  #uncallUnknown(index: number): void {
    const kind = this.#kind(index);
    kind.called -= 1;
    if (kind.isCas) return;
    this.unknownCalled -= 1;
    if (isIdle(kind)) this.plainKinds.splice(this.plainKinds.indexOf(kind), 1);
  }

  #open(index: number): void {
    const { kindOf, deadline } = this.plan;
    // A bit set has 32 slots to a word. The shift uses only the lowest 5 bits of `slot`.
    const slot = this.#slotOf[index] ?? 0;
    const word = slot >>> 5;
    const bit = 1 << slot;
    const kind = kindOf[index] ?? null;

    if (kind === null) {
      const { kind: name, value } = this.operation(index);
      setBit(this.reads, word, bit);
      setBit(name === "read" ? this.#readsOf : this.#comparisonsOf, value * this.#readWords + word, bit);
      if (name === "not") setBit(this.failedComparisons, word, bit);
      return;
    }

    setBit(kind.isCas ? this.cas : this.plain, word, bit);
    if (!kind.isCas && isIdle(kind)) this.plainKinds.push(kind);

    const ownDeadline = deadline[index] ?? 0;
    let insertAt = kind.open.length;
    while (insertAt > 0 && (deadline[kind.open[insertAt - 1] ?? 0] ?? 0) > ownDeadline) insertAt -= 1;
    kind.open.splice(insertAt, 0, index);
  }

  #close(index: number): void {
    const slot = this.#slotOf[index] ?? 0;
    const word = slot >>> 5;
    const bit = 1 << slot;
    const kind = this.plan.kindOf[index] ?? null;

    if (kind === null) {
      const { kind: name, value } = this.operation(index);
      clearBit(this.reads, word, bit);
      clearBit(name === "read" ? this.#readsOf : this.#comparisonsOf, value * this.#readWords + word, bit);
      if (name === "not") clearBit(this.failedComparisons, word, bit);
      return;
    }

    clearBit(kind.isCas ? this.cas : this.plain, word, bit);
    kind.open.splice(kind.open.indexOf(index), 1);
    if (!kind.isCas && isIdle(kind)) this.plainKinds.splice(this.plainKinds.indexOf(kind), 1);
  }

  operation(index: number): RegisterOperation {
    const operation = this.plan.operations[index];
    if (operation === undefined)
      throw new Error(`the checker expected an operation with the index ${index}, but found none`);
    return operation;
  }

  #kind(index: number): WriteKind {
    const kind = this.plan.kindOf[index] ?? null;
    if (kind === null) throw new Error("the checker expected a write, but was asked to order an indeterminate read");
    return kind;
  }

  /** One word of the bit set of the open reads and failed comparisons that are legal at this value. */
  satisfied(value: number, word: number): number {
    const reads = this.#readsOf[value * this.#readWords + word] ?? 0;
    if (!this.plan.hasNot) return reads;
    return reads | ((this.failedComparisons[word] ?? 0) & ~(this.#comparisonsOf[value * this.#readWords + word] ?? 0));
  }

  /** Whether an unknown operation of this kind has been called that the row has not used yet. */
  hasUnknown(row: Int32Array, kind: WriteKind): boolean {
    return kind.cell !== -1 && (row[kind.cell] ?? 0) < kind.called;
  }

  /** The index of the kind's open operation that returns first among those that the row has not linearized, or -1. */
  firstOpen(row: Int32Array, kind: WriteKind): number {
    for (const index of kind.open) {
      const slot = this.#slotOf[index] ?? 0;
      if (((row[firstWord + (slot >>> 5)] ?? 0) & (1 << slot)) === 0) return index;
    }
    return -1;
  }

  /** Whether the row can still linearize some cas from this value. */
  casPossible(row: Int32Array, value: number): boolean {
    for (const kind of this.plan.casFrom[value] ?? [])
      if (this.hasUnknown(row, kind) || this.firstOpen(row, kind) !== -1) return true;
    return false;
  }

  /** Whether the row must still linearize some open cas from this value, other than `except`. */
  casNeeds(row: Int32Array, value: number, except: number): boolean {
    for (const kind of this.plan.casFrom[value] ?? []) {
      for (const index of kind.open) {
        const slot = this.#slotOf[index] ?? 0;
        if (index !== except && ((row[firstWord + (slot >>> 5)] ?? 0) & (1 << slot)) === 0) return true;
      }
    }
    return false;
  }

  /**
   * Whether writing this value can be of use, because a chain of cas leads from it to an open cas or an open read. The
   * answer is shared by all configurations, so it may be true although one of them has used up those cas.
   * `now` is the index of the current event.
   */
  isWorthWriting(value: number, now: number): boolean {
    if (this.#worthAt !== now) this.#findWorth();
    this.#worthAt = now;
    return this.#worth[value] === 1;
  }

  /** Fills `#worth`. The expected value of a cas is worth writing if that cas is open, or if its result is of use. */
  #findWorth(): void {
    const worth = this.#worth;
    worth.fill(0);
    const active = this.plan.casKinds.filter(({ open, called }) => open.length > 0 || called > 0);
    const hasFailedComparison = this.failedComparisons.some((bits) => bits !== 0);

    for (let changed = true; changed;) {
      changed = false;
      for (const { open, expected, value } of active) {
        if (worth[expected] === 1) continue;
        if (open.length === 0 && !hasFailedComparison && worth[value] !== 1 && !this.#isReadNow(value)) continue;
        worth[expected] = 1;
        changed = true;
      }
    }
  }

  #isReadNow(value: number): boolean {
    for (let word = 0; word < this.#readWords; word++)
      if ((this.#readsOf[value * this.#readWords + word] ?? 0) !== 0) return true;
    return false;
  }
}

/** Whether a kind has no operation to offer: none is open, and no unknown one has been called. */
function isIdle({ open, called }: WriteKind): boolean {
  return open.length === 0 && called === 0;
}

function setBit(words: Int32Array, word: number, bit: number): void {
  words[word] = (words[word] ?? 0) | bit;
}

function clearBit(words: Int32Array, word: number, bit: number): void {
  words[word] = (words[word] ?? 0) & ~bit;
}
