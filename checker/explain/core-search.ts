// Decides whether a small set of register operations is a "core": inconsistent, whatever the other operations did.
//
// The writes outside the core are its context. They may happen any number of times, either within their own intervals
// ("own-window") or at any time ("any-time"). Both rules only allow more orders, so an inconsistent core proves the
// whole history inconsistent. A core under "any-time" is self-contained: it must include the writes of the values that
// it reads, because otherwise the context could supply them.
//
// The search places one operation after the other. Such a sequence respects real time exactly if no operation returns
// before the latest call among those placed so far. So a configuration of the search consists only of the placed
// operations, the register's value and that latest call. If two configurations differ only in that call, the one with
// the earlier call allows more, and the other is skipped. Writes of the context that make the same change are merged,
// and only the union of their intervals matters. Values are the numbers of engines/register/normalise.ts.
import { countWhile } from "../../common/index.js";
import { itemAt } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import { isWrite, observedValue, type RegisterOperation } from "../engines/register/normalise.js";

/**
 * A change of the register's value that writes outside the core can make. `moments` lists the start and end of each
 * interval in which the change can happen.
 */
interface ContextMove {
  readonly isCas: boolean;
  readonly expected: number;
  readonly value: number;
  readonly moments: readonly number[];
}

export type CoreContext = "own-window" | "any-time";

/** All operations of a key, with an index of the writes by value. It supplies the context of a core. */
export class WriteIndex {
  /**
   * The writes of each value form a linked list: `#first` is indexed by value, `#next` by operation, and -1 ends it.
   */
  readonly #first: Int32Array;
  readonly #next: Int32Array;

  constructor(readonly operations: readonly RegisterOperation[]) {
    let greatest = 0;
    for (const { value } of operations) if (value > greatest) greatest = value;
    this.#first = new Int32Array(greatest + 1).fill(-1);
    this.#next = new Int32Array(operations.length);
    for (let index = operations.length - 1; index >= 0; index--) {
      const operation = operations[index];
      if (operation === undefined || !isWrite(operation)) continue;
      this.#next[index] = this.#first[operation.value] ?? -1;
      this.#first[operation.value] = index;
    }
  }

  writersOf(value: number): readonly RegisterOperation[] {
    const writers: RegisterOperation[] = [];
    for (let index = this.#first[value] ?? -1; index !== -1; index = this.#next[index] ?? -1) {
      const operation = this.operations[index];
      if (operation !== undefined) writers.push(operation);
    }
    return writers;
  }

  /** The writes outside the core that can lead to a value that the core needs. */
  movesAround(core: readonly RegisterOperation[], context: CoreContext): readonly ContextMove[] {
    const inside = new Set(core);
    // A refused cas of the kind `not` is explained by any other value.
    const needsAllValues = core.some(({ kind }) => kind === "not");
    const needed = new Set(
      needsAllValues ? this.#first.keys() : core.flatMap((operation) => observedValue(operation) ?? []),
    );

    const byTransition = new Map<string, RegisterOperation[]>();
    // The loop also visits the values that it adds: a cas can write its value only if its expected value is there.
    for (const value of needed) {
      for (const write of this.writersOf(value)) {
        if (inside.has(write)) continue;
        if (write.kind === "cas") needed.add(write.expected);
        byTransition.getOrInsert(`${write.expected}>${write.value}`, []).push(write);
      }
    }

    return [...byTransition.values()].map((same) => {
      const { kind, expected, value } = itemAt(same, 0);
      const moments = context === "any-time" ? [-Infinity, Infinity] : union(same);
      return { isCas: kind === "cas", expected, value, moments };
    });
  }
}

/** Merges the intervals of the operations into disjoint ones: `[start, end, start, end, …]`. */
function union(operations: readonly RegisterOperation[]): readonly number[] {
  const sorted = operations.toSorted((one, other) => one.call - other.call);
  const ends: number[] = [];
  for (const { call, return: end } of sorted) {
    const last = ends.at(-1);
    if (last === undefined || call > last) ends.push(call, end);
    else if (end > last) ends[ends.length - 1] = end;
  }
  return ends;
}

/** The earliest time in these intervals (see `union`) that is not before `time`, or Infinity if there is none. */
function firstMoment(moments: readonly number[], time: number): number {
  const endedIntervals = countWhile(moments.length >> 1, (interval) => (moments[2 * interval + 1] ?? Infinity) < time);
  const start = moments[2 * endedIntervals];
  return start === undefined ? Infinity : Math.max(start, time);
}

/**
 * Whether a core is inconsistent. Also false if the search needs more than this many `configurations`, or two seconds.
 */
export function isInconsistentCore(
  core: readonly RegisterOperation[],
  writeIndex: WriteIndex,
  context: CoreContext,
  configurations: number,
): boolean {
  const budget = new Budget({ configurations, timeMs: 2_000 });
  return withinBudget(() => new Placement(core, writeIndex.movesAround(core, context), budget).explains()) === false;
}

/** A state of the search. */
interface Configuration {
  /** All operations of `Placement.#required` before this index are placed. */
  readonly from: number;
  /** The indices after `from` whose operations are placed too, in ascending order. */
  readonly ahead: readonly number[];
  /** The indices into `Placement.#indeterminate` of the operations that are placed, in ascending order. */
  readonly used: readonly number[];
  readonly value: number;
  readonly latestCall: number;
}

/** A depth-first search for an order of the core that explains all of its answers. */
class Placement {
  /** The operations of the core that returned, and so must be placed, in order of call. */
  readonly #required: readonly RegisterOperation[];
  readonly #indeterminate: readonly RegisterOperation[];
  /** For each visited combination of placed operations and value, the least `latestCall` with which it was reached. */
  readonly #earliestCall = new Map<string, number>();
  readonly #stack: Configuration[] = [];

  constructor(
    core: readonly RegisterOperation[],
    private readonly moves: readonly ContextMove[],
    private readonly budget: Budget,
  ) {
    const inOrder = core.toSorted((one, other) => one.call - other.call);
    this.#required = inOrder.filter(({ required }) => required);
    this.#indeterminate = inOrder.filter(({ required }) => !required);
  }

  /** Whether all required operations can be placed. Throws BudgetExhausted. */
  explains(): boolean {
    this.#visit({ from: 0, ahead: [], used: [], value: 0, latestCall: -Infinity });
    for (let configuration = this.#stack.pop(); configuration !== undefined; configuration = this.#stack.pop()) {
      if (configuration.from === this.#required.length) return true;
      this.#extend(configuration);
    }
    return false;
  }

  #visit(configuration: Configuration): void {
    this.budget.spend(1);
    const key = `${configuration.value}|${configuration.from}|${configuration.ahead.join()}|${configuration.used.join()}`;
    const known = this.#earliestCall.get(key);
    if (known !== undefined && known <= configuration.latestCall) return;
    this.#earliestCall.set(key, configuration.latestCall);
    this.#stack.push(configuration);
  }

  /** Visits each configuration that follows by one operation of the core or one write of the context. */
  #extend(configuration: Configuration): void {
    const { value, latestCall } = configuration;
    // The next operation must be called before the deadline, which is the first return among those not yet placed.
    const waiting: number[] = [];
    let deadline = Infinity;
    for (let index = configuration.from; index < this.#required.length; index++) {
      const operation = this.#required[index];
      if (operation === undefined || operation.call > deadline) break;
      if (configuration.ahead.includes(index)) continue;
      deadline = Math.min(deadline, operation.return);
      waiting.push(index);
    }
    if (latestCall > deadline) return;

    const candidates: { index: number; operation: RegisterOperation; after: number }[] = [];
    for (const index of waiting) {
      const operation = itemAt(this.#required, index);
      const after = operation.call > deadline ? null : valueAfter(value, operation);
      if (after !== null) candidates.push({ index, operation, after });
    }

    // Placing a legal read that was called by `latestCall` changes neither the value nor `latestCall`. It therefore
    // rules out no order, and no alternative needs to be tried.
    const safeRead = candidates.find(
      ({ operation }) => (operation.kind === "read" || operation.kind === "not") && operation.call <= latestCall,
    );
    if (safeRead !== undefined) {
      this.#place(configuration, safeRead.index, value, latestCall);
      return;
    }

    for (const { index, operation, after } of candidates)
      this.#place(configuration, index, after, Math.max(latestCall, operation.call));

    for (const [index, operation] of this.#indeterminate.entries()) {
      if (operation.call > deadline) break;
      const after = configuration.used.includes(index) ? null : valueAfter(value, operation);
      if (after === null || after === value) continue;
      const used = [...configuration.used, index].sort((one, other) => one - other);
      this.#visit({ ...configuration, used, value: after, latestCall: Math.max(latestCall, operation.call) });
    }

    for (const move of this.moves) {
      this.budget.spend(1);
      if (move.value === value || (move.isCas && move.expected !== value)) continue;
      const moment = firstMoment(move.moments, latestCall);
      if (moment <= deadline && moment !== Infinity)
        this.#visit({ ...configuration, value: move.value, latestCall: moment });
    }
  }

  /** Visits the configuration in which the required operation with this index is placed too. */
  #place(configuration: Configuration, index: number, value: number, latestCall: number): void {
    let { from } = configuration;
    const ahead = [...configuration.ahead, index].sort((one, other) => one - other);
    while (ahead[0] === from) {
      ahead.shift();
      from += 1;
    }
    this.#visit({ ...configuration, from, ahead, value, latestCall });
  }
}

/** The register's value after the operation, or null if the operation is impossible at this value. */
function valueAfter(value: number, operation: RegisterOperation): number | null {
  switch (operation.kind) {
    case "read":
      return operation.value === value ? value : null;
    case "not":
      return operation.value === value ? null : value;
    case "write":
      return operation.value;
    case "cas":
      return operation.expected === value ? operation.value : null;
  }
}
