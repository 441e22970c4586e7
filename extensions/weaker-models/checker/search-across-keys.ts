// A depth-first search for one order of the operations of all keys. It serves the histories that the engines of
// transactions cannot take as they are, because a value was written twice or an answer only excludes a value.
//
// The acknowledged operations of each session form a queue, and the head of any queue may come next. Three rules keep
// the search small, and none of them loses an order:
//
// - A read is taken as soon as it is legal, because it changes nothing and so waiting gains nothing.
// - A value is not replaced while some operation still has to see it, unless another write can bring it back.
// - Nothing has to follow an indeterminate write. So it is tried only directly before an operation that can see it.
//
// A "row" is the position of an operation in operation-columns.ts.
import { indicesBelow } from "../../../history/index.js";
import { BudgetExhausted, withinBudget, type Budget } from "../../../checker/index.js";
import { workBudget } from "../../transactions/checker/common/cycles.js";
import type { OrderRules } from "./as-transactions.js";
import type { OrderAnswer } from "./ask-engine.js";
import { noValue, type OperationColumns } from "./operation-columns.js";

/** The limit of work for making a refuted history smaller. */
const maxShrinkingWork = 1_000_000;

/** Decides whether the operations have one order that keeps each session, meets the rules and explains every answer. */
export function searchAcrossKeys(columns: OperationColumns, rules: OrderRules, budget: Budget): OrderAnswer {
  const isRelevant = (row: number): boolean => columns.isAcknowledged(row) || columns.wrote[row] !== noValue;
  const rows = Array.from(indicesBelow(columns.count)).filter(isRelevant);

  try {
    const order = new Search(columns, rows, rules).run(budget);
    if (order !== null) return { holds: true, order: Int32Array.from(order) };
    return { holds: false, refutation: () => ({ rows: shrink(columns, rows, rules), cycle: [], assumesOrder: false }) };
  } catch (error) {
    if (!(error instanceof BudgetExhausted)) throw error;
    return { holds: "unknown", reason: `the search gave up (${error.message})` };
  }
}

/** Makes a set of rows without an order smaller. Tries to drop half of them at a time, then a quarter, and so on. */
function shrink(columns: OperationColumns, refuted: readonly number[], rules: OrderRules): readonly number[] {
  const budget = workBudget(maxShrinkingWork);
  const hasNoOrder = (candidate: readonly number[]): boolean | null =>
    withinBudget(() => {
      budget.spend(candidate.length + (columns.valueCount >> 6));
      return new Search(columns, candidate, rules).run(budget) === null;
    });

  let rows = refuted;
  for (let length = Math.ceil(rows.length / 2); length >= 1; length >>= 1) {
    for (let end = rows.length; end > 0;) {
      const start = Math.max(0, end - length);
      const rest = without(columns, rows, rows.slice(start, end));
      const isRefuted = hasNoOrder(rest);
      if (isRefuted === null) return rows;
      if (isRefuted) rows = rest;
      end = Math.min(start, rows.length);
    }
  }
  return rows;
}

/**
 * Drops some rows, and each row that may have seen a dropped write. An order of all rows is then also an order of the
 * rest, so a rest without an order still proves the violation.
 */
function without(columns: OperationColumns, rows: readonly number[], dropped: readonly number[]): readonly number[] {
  const { key, saw, excluded, wrote } = columns;
  let rest = rows;

  for (let gone = new Set(dropped); gone.size > 0;) {
    const writes = [...gone].filter((row) => wrote[row] !== noValue);
    const values = new Set(writes.map((row) => wrote[row]));
    const keys = new Set(writes.map((row) => key[row]));
    const mayHaveSeen = (row: number): boolean =>
      saw[row] === noValue ? excluded[row] !== noValue && keys.has(key[row]) : values.has(saw[row]);

    const goneNow = gone;
    rest = rest.filter((row) => !goneNow.has(row));
    gone = new Set(rest.filter(mayHaveSeen));
  }
  return rest;
}

/** The acknowledged operations of one session, of which the first `taken` are in the order. */
interface Queue {
  readonly rows: number[];
  taken: number;
}

/** An indeterminate write, which follows the first `after` operations of its session. */
interface OptionalWrite {
  readonly row: number;
  readonly queue: Queue;
  readonly after: number;
}

/** A point at which several writes may come next. */
interface Branch {
  /** The length of the order at this point. */
  readonly depth: number;
  /** The rows of the writes that are still to try, the most likely one last. */
  readonly untried: number[];
}

class Search {
  readonly #queues = new Map<number | undefined, Queue>();
  readonly #optional: OptionalWrite[] = [];
  readonly #finalRows: ReadonlySet<number>;
  readonly #order: number[] = [];
  /** For each entry of `#order`: the value that its key had before. */
  readonly #replaced: number[] = [];
  /** The indeterminate writes in `#order`. */
  readonly #takenOptional = new Set<number>();
  /** By key: its value at the end of `#order`. */
  readonly #current: Int32Array;
  /** The next four fields count the operations that are not in the order yet. */
  #acknowledgedLeft = 0;
  /** By key. */
  readonly #acknowledgedWritesLeft: Int32Array;
  /** By value: the acknowledged operations that saw it, and all that may write it. */
  readonly #readersLeft: Int32Array;
  readonly #writersLeft: Int32Array;

  constructor(
    private readonly columns: OperationColumns,
    rows: readonly number[],
    private readonly rules: OrderRules,
  ) {
    this.#finalRows = new Set(rules.finalRows);
    // The initial value of a key has the number of that key.
    this.#current = indicesBelow(columns.keys.length);
    this.#acknowledgedWritesLeft = new Int32Array(columns.keys.length);
    this.#readersLeft = new Int32Array(columns.valueCount);
    this.#writersLeft = new Int32Array(columns.valueCount);

    for (const row of rows) {
      const queue = this.#queues.getOrInsertComputed(columns.session[row], (): Queue => ({ rows: [], taken: 0 }));
      if (columns.isAcknowledged(row)) queue.rows.push(row);
      else this.#optional.push({ row, queue, after: queue.rows.length });
      this.#countAsLeft(row, 1);
    }
  }

  /** Returns the rows in an order, or null if there is none. Throws BudgetExhausted. */
  run(budget: Budget): readonly number[] | null {
    const workPerStep = 1 + ((this.#queues.size + this.#optional.length + this.#current.length) >> 3);
    const visited = new Set<string>();
    const branches: Branch[] = [];

    for (;;) {
      budget.spend(workPerStep);
      this.#takeReads();
      if (this.#acknowledgedLeft === 0) return this.#order;

      const untried = this.#possibleWrites();
      // A point with one way on is cheap to pass again, so only the others are remembered.
      const isRepeated = untried.length > 1 && visited.size === visited.add(this.#stateAsText()).size;
      if (!isRepeated) branches.push({ depth: this.#order.length, untried });

      while (branches.at(-1)?.untried.length === 0) branches.pop();
      const branch = branches.at(-1);
      const write = branch?.untried.pop();
      if (branch === undefined || write === undefined) return null;

      while (this.#order.length > branch.depth) this.#undoLast();
      this.#take(write);
    }
  }

  #takeReads(): void {
    for (const queue of this.#queues.values()) {
      for (let row = queue.rows[queue.taken]; row !== undefined; row = queue.rows[queue.taken]) {
        const key = this.columns.key[row] ?? 0;
        const mustWait = this.#finalRows.has(row) && this.#acknowledgedWritesLeft[key] !== 0;
        if (this.columns.wrote[row] !== noValue || mustWait || !this.#accepts(row, this.#current[key])) break;
        this.#take(row);
      }
    }
  }

  /** The writes that may come next. Most histories are nearly in order of time, so the earliest one is the last. */
  #possibleWrites(): number[] {
    const { key, saw, wrote, callNs, returnNs } = this.columns;
    const heads = [...this.#queues.values()].flatMap(({ rows, taken }) => rows[taken] ?? []);
    const firstReturnNs = heads.reduce((first, row) => Math.min(first, returnNs[row] ?? 0), Infinity);
    const isInTime = (row: number): boolean => !this.rules.writesFollowRealTime || (callNs[row] ?? 0) <= firstReturnNs;
    const choices = heads
      .filter((row) => wrote[row] !== noValue && isInTime(row) && this.#mayWrite(row))
      .map((row) => ({ row, timeNs: returnNs[row] ?? 0 }));

    const available = this.#optional
      .filter(({ row, queue, after }) => queue.taken >= after && !this.#takenOptional.has(row) && isInTime(row))
      .map(({ row }) => row);
    const observers = [...heads, ...available].filter((row) => this.#observes(row));
    // Of several available writes with the same effect, any one serves.
    const effects = new Set<string>();
    for (const row of available) {
      if (wrote[row] === this.#current[key[row] ?? 0] || !this.#mayWrite(row)) continue;
      const observer = observers.find((other) => key[other] === key[row] && this.#accepts(other, wrote[row]));
      if (observer === undefined || effects.size === effects.add(`${saw[row]} ${wrote[row]}`).size) continue;
      choices.push({ row, timeNs: Math.max(callNs[row] ?? 0, returnNs[observer] ?? 0) });
    }

    return choices.sort((one, other) => other.timeNs - one.timeNs || other.row - one.row).map(({ row }) => row);
  }

  #observes(row: number): boolean {
    return this.columns.saw[row] !== noValue || this.columns.excluded[row] !== noValue;
  }

  /** Whether the answer of an operation is right if its key has this value. */
  #accepts(row: number, value: number | undefined): boolean {
    const { saw, excluded } = this.columns;
    return (saw[row] === noValue || saw[row] === value) && excluded[row] !== value;
  }

  /** Whether a write is legal now, and replaces no value for good that another operation still has to see. */
  #mayWrite(row: number): boolean {
    const { key, saw } = this.columns;
    const value = this.#current[key[row] ?? 0] ?? 0;
    const ownReads = saw[row] === value && this.columns.isAcknowledged(row) ? 1 : 0;
    return this.#accepts(row, value) && (this.#readersLeft[value] === ownReads || this.#writersLeft[value] !== 0);
  }

  #take(row: number): void {
    const { key, wrote } = this.columns;
    this.#order.push(row);
    this.#replaced.push(this.#current[key[row] ?? 0] ?? 0);
    if (wrote[row] !== noValue) this.#current[key[row] ?? 0] = wrote[row] ?? 0;
    this.#countAsLeft(row, -1);

    const queue = this.#queueOf(row);
    if (queue === undefined) this.#takenOptional.add(row);
    else queue.taken += 1;
  }

  #undoLast(): void {
    const row = this.#order.pop() ?? 0;
    this.#current[this.columns.key[row] ?? 0] = this.#replaced.pop() ?? 0;
    this.#countAsLeft(row, 1);

    const queue = this.#queueOf(row);
    if (queue === undefined) this.#takenOptional.delete(row);
    else queue.taken -= 1;
  }

  /** The queue that holds a row. An indeterminate write is in none. */
  #queueOf(row: number): Queue | undefined {
    return this.columns.isAcknowledged(row) ? this.#queues.get(this.columns.session[row]) : undefined;
  }

  #countAsLeft(row: number, change: 1 | -1): void {
    const seen = this.columns.saw[row] ?? noValue;
    const written = this.columns.wrote[row] ?? noValue;
    if (written !== noValue) addAt(this.#writersLeft, written, change);
    if (!this.columns.isAcknowledged(row)) return;

    this.#acknowledgedLeft += change;
    if (seen !== noValue) addAt(this.#readersLeft, seen, change);
    if (written !== noValue) addAt(this.#acknowledgedWritesLeft, this.columns.key[row] ?? 0, change);
  }

  /** Two points of the search with the same text have the same continuations. */
  #stateAsText(): string {
    const taken = Array.from(this.#queues.values(), (queue) => queue.taken);
    const takenOptional = [...this.#takenOptional].sort((one, other) => one - other);
    return `${taken.join()} ${this.#current.join()} ${takenOptional.join()}`;
  }
}

function addAt(counts: Int32Array, index: number, change: number): void {
  counts[index] = (counts[index] ?? 0) + change;
}
