// Decides whether a small set of register operations is inconsistent, whatever the others did.
//
// Operations outside the core may happen any number of times, either within their intervals or at
// any time. This only weakens the history, so an inconsistent core proves the history inconsistent.
// "Any time" is weakest. Such a core is self-contained, because it includes the writes of the
// values that it reads.
//
// A sequence of intervals respects real time iff none ends before the latest call so far. So a
// partial order needs only the placed operations, the value and that call, where earlier is better.
// A repeatable write matters only through the few disjoint intervals in which its kind may happen.
import { countWhile } from "../../common/index.js";
import { itemAt } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import { addTo } from "../common/values.js";
import { isWrite, observedValue, type RegisterOperation } from "../engines/register/normalise.js";

/** A write outside the core. `moments` alternates the starts and ends of its closed intervals. */
interface ContextMove {
  readonly isCas: boolean;
  readonly expected: number;
  readonly value: number;
  readonly moments: readonly number[];
}

export type CoreContext = "own-window" | "any-time";

/** The writes of a key, found by the value that they write. */
export class Surroundings {
  /** A linked list of the writes of each value. -1 ends a list. */
  readonly #first: Int32Array;
  readonly #next: Int32Array;

  constructor(readonly operations: readonly RegisterOperation[]) {
    let greatest = 0;
    for (const { value } of operations) if (value > greatest) greatest = value;
    this.#first = new Int32Array(greatest + 1).fill(-1);
    this.#next = new Int32Array(operations.length);
    for (let place = operations.length - 1; place >= 0; place--) {
      const operation = operations[place];
      if (operation === undefined || !isWrite(operation)) continue;
      this.#next[place] = this.#first[operation.value] ?? -1;
      this.#first[operation.value] = place;
    }
  }

  writersOf(value: number): readonly RegisterOperation[] {
    const writers: RegisterOperation[] = [];
    for (let place = this.#first[value] ?? -1; place !== -1; place = this.#next[place] ?? -1) {
      const operation = this.operations[place];
      if (operation !== undefined) writers.push(operation);
    }
    return writers;
  }

  /** The writes outside the core that can lead to a value that the core needs. */
  movesAround(core: readonly RegisterOperation[], context: CoreContext): readonly ContextMove[] {
    const inside = new Set(core);
    const everything = core.some(({ kind }) => kind === "not");
    const needed = new Set(everything ? this.#first.keys() : core.flatMap((one) => observedValue(one) ?? []));
    const kinds = new Map<string, RegisterOperation[]>();
    // The set grows during the loop, so the expected values of comparisons are visited too.
    for (const value of needed) {
      for (const one of this.writersOf(value)) {
        if (inside.has(one)) continue;
        if (one.kind === "cas") needed.add(one.expected);
        addTo(kinds, `${one.expected}>${one.value}`, one);
      }
    }
    return [...kinds.values()].map((same) => {
      const { kind, expected, value } = itemAt(same, 0);
      const moments = context === "any-time" ? [-Infinity, Infinity] : union(same);
      return { isCas: kind === "cas", expected, value, moments };
    });
  }
}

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

/** The earliest of these moments that is not before `time`; Infinity when there is none. */
function firstMoment(moments: readonly number[], time: number): number {
  const over = countWhile(moments.length >> 1, (place) => (moments[2 * place + 1] ?? Infinity) < time);
  const start = moments[2 * over];
  return start === undefined ? Infinity : Math.max(start, time);
}

/** Whether a core is inconsistent. Also false if the budget runs out. */
export function isInconsistentCore(
  core: readonly RegisterOperation[],
  surroundings: Surroundings,
  context: CoreContext,
  configurations: number,
): boolean {
  const budget = new Budget({ configurations, timeMs: 2_000 });
  return withinBudget(() => new Placement(core, surroundings.movesAround(core, context), budget).explains()) === false;
}

/** The placed operations: answered ones before `from` or in `ahead`, and unknown ones in `used`. */
interface Label {
  readonly from: number;
  readonly ahead: readonly number[];
  readonly used: readonly number[];
  readonly value: number;
  readonly latestCall: number;
}

class Placement {
  readonly #due: readonly RegisterOperation[];
  readonly #free: readonly RegisterOperation[];
  readonly #best = new Map<string, number>();
  readonly #stack: Label[] = [];

  constructor(
    core: readonly RegisterOperation[],
    private readonly moves: readonly ContextMove[],
    private readonly budget: Budget,
  ) {
    const inOrder = core.toSorted((one, other) => one.call - other.call);
    this.#due = inOrder.filter(({ required }) => required);
    this.#free = inOrder.filter(({ required }) => !required);
  }

  /** Can every answered operation be placed? Throws BudgetExhausted. */
  explains(): boolean {
    this.#meet({ from: 0, ahead: [], used: [], value: 0, latestCall: -Infinity });
    for (let label = this.#stack.pop(); label !== undefined; label = this.#stack.pop()) {
      if (label.from === this.#due.length) return true;
      this.#extend(label);
    }
    return false;
  }

  #meet(label: Label): void {
    this.budget.spend(1);
    const key = `${label.value}|${label.from}|${label.ahead.join()}|${label.used.join()}`;
    const known = this.#best.get(key);
    if (known !== undefined && known <= label.latestCall) return;
    this.#best.set(key, label.latestCall);
    this.#stack.push(label);
  }

  #extend(label: Label): void {
    const { value, latestCall } = label;
    const waiting: number[] = [];
    let deadline = Infinity;
    for (let at = label.from; at < this.#due.length; at++) {
      const operation = this.#due[at];
      if (operation === undefined || operation.call > deadline) break;
      if (label.ahead.includes(at)) continue;
      deadline = Math.min(deadline, operation.return);
      waiting.push(at);
    }
    if (latestCall > deadline) return;
    const candidates = waiting.flatMap((at) => {
      const operation = this.#due[at];
      const after = operation === undefined || operation.call > deadline ? null : valueAfter(value, operation);
      return operation === undefined || after === null ? [] : [{ at, operation, after }];
    });
    // Placing such a read is always safe, so no alternative is needed.
    const free = candidates.find(
      ({ operation }) => (operation.kind === "read" || operation.kind === "not") && operation.call <= latestCall,
    );
    if (free !== undefined) {
      this.#place(label, free.at, value, latestCall);
      return;
    }
    for (const { at, operation, after } of candidates)
      this.#place(label, at, after, Math.max(latestCall, operation.call));
    for (const [at, operation] of this.#free.entries()) {
      if (operation.call > deadline) break;
      const after = label.used.includes(at) ? null : valueAfter(value, operation);
      if (after === null || after === value) continue;
      const used = [...label.used, at].sort((one, other) => one - other);
      this.#meet({ ...label, used, value: after, latestCall: Math.max(latestCall, operation.call) });
    }
    for (const move of this.moves) {
      this.budget.spend(1);
      if (move.value === value || (move.isCas && move.expected !== value)) continue;
      const moment = firstMoment(move.moments, latestCall);
      if (moment <= deadline && moment !== Infinity) this.#meet({ ...label, value: move.value, latestCall: moment });
    }
  }

  #place(label: Label, at: number, value: number, latestCall: number): void {
    let { from } = label;
    const ahead = [...label.ahead, at].sort((one, other) => one - other);
    while (ahead[0] === from) {
      ahead.shift();
      from += 1;
    }
    this.#meet({ ...label, from, ahead, value, latestCall });
  }
}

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
