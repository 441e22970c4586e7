// The depth-first strategy of the search for a register's linearization (the "sweep", sweep.ts). A configuration is one
// way in which the history so far can have been linearized, and is stored as a "row" (configurations.ts).
//
// This strategy expands only the deepest and most promising configurations, while the others wait at their level (the
// number of returns that they have passed). At a dead end it backtracks to the waiting ones. So it finds a
// linearization early even among very many configurations, and never restarts. The "width" is how many configurations
// are expanded together. It grows at each dead end, and each time that the search resumes after the breadth-first
// strategy has had its turn.
//
// Each new configuration is compared with all others of its level, and is expanded at most once. So if none is waiting,
// there is no linearization. That conclusion does not hold if waiting configurations were dropped to save memory, and
// the search then gives up without an answer.
import type { Budget } from "../../common/budget.js";
import type { EngineAnswer } from "../engine.js";
import { doubled, firstWord, levelCell, logCell, superseded, type ConfigurationSet } from "./configurations.js";
import { Extension } from "./extension.js";
import type { SweepPlan } from "./plan.js";
import type { SweepMemory } from "./sweep-memory.js";
import { placeReads } from "./write-log.js";

/** The width grows by this factor each time that the search resumes. */
const turnWidening = 2;
/** The width grows by this factor at each dead end. */
const deadEndWidening = 1.5;
/** The number of rows for which `#next` has room at first. */
const minRows = 256;
/** If the rows take more integers than this, the search drops some of them. */
const defaultMaxCells = 2 ** 24;

export class DepthFirst {
  readonly #extension: Extension;
  readonly #rows: ConfigurationSet;
  /**
   * For each level, a linked list of its waiting rows: `#heads` is indexed by level, and `#next` by row.
   * An entry is a row's index + 1, and 0 ends the list.
   */
  readonly #heads: Int32Array;
  #next: Int32Array;
  /** How many calls and returns have been applied to `#extension.open`. */
  #applied = 0;
  #level = 0;
  /** The deepest level that a configuration has reached. */
  #deepest = 0;
  /** The width to which the search returns whenever it gets deeper than before. */
  #minWidth = 1;
  #width = 1;
  /** Whether the pass that `widen` started is still on its way to the deepest level. */
  #isInWidePass = false;
  /** Whether waiting rows were dropped to save memory. */
  #hasForgotten = false;
  /** Whether the search has ended without an answer. */
  gaveUp = false;

  /** Each search needs a plan of its own, because it notes in the plan which operations are open. */
  constructor(
    readonly plan: SweepPlan,
    readonly budget: Budget,
    memory: SweepMemory,
    readonly maxCells: number = defaultMaxCells,
  ) {
    this.#extension = new Extension(plan, budget, memory);
    this.#rows = memory.current;
    this.#rows.reset(plan.layout);
    this.#heads = memory.scratch.int32(plan.returns.length + 1).fill(0);
    this.#next = memory.scratch.int32(minRows);
    this.#extension.putFirst(this.#rows);
    this.#enqueue(0);
  }

  /** The share of returns processed. */
  get reached(): number {
    return this.#deepest / Math.max(1, this.plan.returns.length);
  }

  /** Goes on for about this many configurations. Returns null if it has no answer by then. Throws BudgetExhausted. */
  run(configurations: number): EngineAnswer | null {
    const end = this.budget.spent + configurations;
    while (!this.gaveUp && this.budget.spent <= end) {
      if (this.#level === this.plan.returns.length && this.#heads[this.#level] !== 0) return this.#linearization();
      const chosen = this.#choose();
      if (chosen.length > 0) this.#advance(chosen);
      else if (!this.#goForward() && !this.#goBack()) {
        if (!this.#hasForgotten) return { valid: false, stuck: this.#stuck() };
        this.gaveUp = true;
      }
    }
    return null;
  }

  #linearization(): EngineAnswer {
    const row = (this.#heads[this.#level] ?? 0) - 1;
    const newest = this.#rows.rows[row * this.plan.layout.size + logCell] ?? 0;
    return { valid: true, order: placeReads(this.plan, this.#extension.log.writes(this.plan, newest)) };
  }

  /** The position of the operation whose return no configuration has survived. */
  #stuck(): number | null {
    const { events, operations, returns } = this.plan;
    return operations[(events[returns[this.#deepest] ?? 0] ?? 0) >> 1]?.position ?? null;
  }

  #enqueue(row: number): void {
    while (row >= this.#next.length) this.#next = doubled(this.#next);
    const level = this.#rows.rows[row * this.plan.layout.size + levelCell] ?? 0;
    this.#next[row] = this.#heads[level] ?? 0;
    this.#heads[level] = row + 1;
  }

  /** Takes the most promising rows that wait at this level. */
  #choose(): readonly number[] {
    const { rows } = this.#rows;
    const { size } = this.plan.layout;
    const waiting: number[] = [];
    for (let member = this.#heads[this.#level] ?? 0; member !== 0; member = this.#next[member - 1] ?? 0)
      if (rows[(member - 1) * size] !== superseded) waiting.push(member - 1);
    this.#heads[this.#level] = 0;

    if (waiting.length <= this.#width) return waiting;
    if (this.#width === 1) return [this.#chooseOne(waiting)];
    const ranked = waiting.map((row) => ({ row, usedUp: this.#usedUp(row * size) }));
    ranked.sort((one, other) => one.usedUp - other.usedUp || one.row - other.row);
    const chosen = ranked.splice(0, this.#width);
    for (const { row } of ranked) this.#enqueue(row);
    return chosen.map(({ row }) => row);
  }

  /** Returns the most promising row, and lets the others wait again. */
  #chooseOne(waiting: readonly number[]): number {
    const { size } = this.plan.layout;
    let best = -1;
    let min = Infinity;
    for (const row of waiting) {
      const used = this.#usedUp(row * size);
      if (used > min || (used === min && row > best)) continue;
      best = row;
      min = used;
    }
    for (const row of waiting) if (row !== best) this.#enqueue(row);
    return best;
  }

  /**
   * Scores how much the configuration at this offset has used up. A lower score leaves more options. Each used unknown
   * operation and each linearized open write adds 1. Each linearized open read, and each open write that still fits
   * into the gap before the last plain write, subtracts 1. configurations.ts defines these terms.
   */
  #usedUp(offset: number): number {
    const { rows } = this.#rows;
    const { writeWords, readWords, counts, size } = this.plan.layout;
    let used = 0;
    for (let cell = offset + counts; cell < offset + size; cell++) used += rows[cell] ?? 0;
    let cell = offset + firstWord;
    for (let word = 0; word < writeWords; word++, cell++)
      used += bitCount(rows[cell] ?? 0) - bitCount(rows[cell + writeWords] ?? 0);
    cell += writeWords;
    for (let word = 0; word < readWords; word++, cell++) used -= bitCount(rows[cell] ?? 0);
    return used;
  }

  /** Advances these rows past the next return. */
  #advance(chosen: readonly number[]): void {
    const { events, returns, layout } = this.plan;
    const { open, log } = this.#extension;
    const eventIndex = returns[this.#level] ?? 0;
    for (; this.#applied < eventIndex; this.#applied++) open.apply(events[this.#applied] ?? 0);

    const from = this.#rows.length;
    this.#extension.begin(this.#level, this.#rows);
    for (const row of chosen) this.#extension.offer(this.#rows.rows, row * layout.size);
    this.#extension.finish();

    open.apply(events[this.#applied++] ?? 0);
    this.#level += 1;
    for (let row = from; row < this.#rows.length; row++)
      if (this.#rows.rows[row * layout.size] !== superseded) this.#enqueue(row);

    if (this.#level > this.#deepest && this.#heads[this.#level] !== 0) {
      this.#deepest = this.#level;
      this.#width = this.#minWidth;
      this.#isInWidePass = false;
    }

    if (this.#rows.length * layout.size > this.maxCells) this.#forget();
    if (log.isLarge) log.compact(this.#rows.rows, layout.size, logCell, this.#rows.length);
  }

  /**
   * Starts a wider pass from the first level that has a waiting row, and not from the deepest one, because the wrong
   * choice may lie long before the dead end.
   */
  widen(): void {
    this.#minWidth *= turnWidening;
    this.#width = this.#minWidth;
    const first = this.#heads.findIndex((head) => head !== 0);
    if (first !== -1) this.#moveTo(first);
    this.#isInWidePass = true;
  }

  #moveTo(level: number): void {
    const { events, returns } = this.plan;
    const { open } = this.#extension;
    const applied = level === 0 ? 0 : (returns[level - 1] ?? 0) + 1;
    while (this.#applied > applied) open.undo(events[--this.#applied] ?? 0);
    while (this.#applied < applied) open.apply(events[this.#applied++] ?? 0);
    this.#level = level;
  }

  /** During the pass that `widen` started, moves to the next level with a waiting row. False if there is none. */
  #goForward(): boolean {
    if (!this.#isInWidePass) return false;
    let level = this.#level;
    while (level <= this.#deepest && this.#heads[level] === 0) level += 1;
    this.#isInWidePass = level <= this.#deepest;
    if (this.#isInWidePass) this.#moveTo(level);
    return this.#isInWidePass;
  }

  /** Backtracks to the last level with a waiting row. False if there is none. */
  #goBack(): boolean {
    let level = this.#level;
    while (level >= 0 && this.#heads[level] === 0) level -= 1;
    if (level < 0) return false;
    this.#moveTo(level);
    this.#width = Math.ceil(this.#width * deadEndWidening);
    return true;
  }

  /** Drops about half of the rows, from the earliest levels. Gives up if that is not enough. */
  #forget(): void {
    const { size } = this.plan.layout;
    const before = this.#rows.length;
    const isWaiting = new Uint8Array(before);
    const rowsOfLevel = new Int32Array(this.#heads.length);
    for (let row = 0; row < before; row++) {
      const level = this.#rows.rows[row * size + levelCell] ?? 0;
      rowsOfLevel[level] = (rowsOfLevel[level] ?? 0) + 1;
    }

    let firstKeptLevel = 0;
    for (let left = before; firstKeptLevel < this.#level && 2 * left > before; firstKeptLevel++)
      left -= rowsOfLevel[firstKeptLevel] ?? 0;
    for (const [level, head] of this.#heads.entries()) {
      for (let member = head; member !== 0; member = this.#next[member - 1] ?? 0) {
        isWaiting[member - 1] = 1;
        if (level < firstKeptLevel && this.#rows.rows[(member - 1) * size] !== superseded) this.#hasForgotten = true;
      }
    }

    const kept = this.#rows.forgetBefore(firstKeptLevel);
    this.#heads.fill(0);
    for (const [row, old] of kept.entries()) if (isWaiting[old] === 1) this.#enqueue(row);
    if (4 * this.#rows.length * size > 3 * this.maxCells) this.gaveUp = true;
  }
}

/** How many bits are set in a word of 32 (the sum of neighbouring bits, pairs, nibbles, bytes). */
function bitCount(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
