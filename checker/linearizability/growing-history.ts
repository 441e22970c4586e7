// Judges a history again and again while it grows, so that a run can stop at its first violation.
//
// Operations that are still open count as indeterminate. If such a prefix has no linearization, no longer history has
// one. To keep each check short, the older part of a key's linearization is cut off afterwards, and only the model's
// state at the cut is kept. If the rest has a linearization from that state, the whole key has one. If it has none, the
// cut may have fixed a wrong order. So the key is then judged from its start, and only that check reports a violation.
import { withMoreCapacity, type JsonValue, type Operation, type ReadonlyList } from "../../history/index.js";
import { Budget, withinBudget, type BudgetLimits } from "../common/budget.js";
import { ByValue } from "../common/by-value.js";
import { refusedOperation } from "../common/keys.js";
import type { AnyModel, Model } from "../common/model.js";
import { show } from "../common/values.js";
import { resultOf, systemViolation, type CheckerResult, type UnknownReason } from "../common/verdict.js";
import { judgeOperations } from "../engines/engine.js";
import { seconds } from "../explain/moments.js";
import { casRegister } from "../models/index.js";

/** One key, or one part of a model's partition. Operations are given by their index in the history. */
interface Part {
  readonly key: JsonValue;
  /** A growing buffer, whose first `size` entries are all operations of the part. */
  all: Int32Array;
  size: number;
  /** The indices of the operations after the cut, which the next check judges. */
  rest: number[];
  /** The indeterminate operations that the linearization has placed before the cut. */
  spent: number[];
  /** The model's state at the cut. Null before the first cut. */
  cut: { readonly state: unknown } | null;
  /**
   * Set if the last check could not decide: the reason, and the `size` that the part must reach before the next try.
   */
  stuck: { readonly reason: UnknownReason; readonly untilSize: number } | null;
  /**
   * A set or a queue gets no cut, so each check of a long one is slow. Such a part is therefore not judged again until
   * its `size` has reached this number.
   */
  restsUntilSize: number;
  /** Whether the last check saw an open operation. */
  hasOpen: boolean;
}

/** A search may visit `minConfigurations` configurations, plus `configurationsPerOperation` for each operation. */
const minConfigurations = 10_000;
const configurationsPerOperation = 20;
/**
 * The time limit of a search is the caller's limit times a factor. The factor is 1, plus 1 for every
 * `operationsPerTimeLimit` operations, and at most `maxTimeFactor`.
 */
const operationsPerTimeLimit = 2_000;
const maxTimeFactor = 12;
/** Judging a part with more operations than this from its start would delay the run, so it is avoided if possible. */
const longPartSize = 20_000;

/** Whether an operation has no completion yet, not even an `info`. */
const isOpen = ({ returnEvent }: Operation): boolean => returnEvent === null;

export class GrowingHistory {
  readonly #parts = new ByValue<Part>();
  /** The parts that got a call since their last check, or had an open operation then. */
  readonly #due = new Set<Part>();
  /** How many operations of the history have been assigned to their parts. */
  #taken = 0;

  /**
   * `initial` is the initial value of every key. The last `margin` operations of a linearization are never cut off,
   * because later reads may still decide their order.
   */
  constructor(
    private readonly model: AnyModel,
    private readonly initial: JsonValue,
    private readonly margin = 30,
  ) {}

  /**
   * Judges all operations so far, which must be in order of call. Since the last check, open operations may have ended
   * and new ones may have come. `limits` gives the time and memory for the search of one short key.
   * A violation only names its key, because the check of the finished history explains and verifies it.
   */
  check(operations: ReadonlyList<Operation>, limits: BudgetLimits = {}): CheckerResult {
    for (let next = operations.at(this.#taken); next !== undefined; next = operations.at(this.#taken)) {
      this.#addToPart(next, this.#taken);
      this.#taken += 1;
    }

    const unknown: UnknownReason[] = [];
    for (const part of this.#due) {
      const isWaiting = part.size < (part.stuck?.untilSize ?? part.restsUntilSize);
      if (!isWaiting && !this.#judgePart(part, operations, limits)) return violated(part, operations);
      if (part.stuck !== null) unknown.push(part.stuck.reason);
      else if (!isWaiting && !part.hasOpen) this.#due.delete(part);
    }
    return resultOf("linearizability", [], undefined, unknown);
  }

  #addToPart(operation: Operation, index: number): void {
    const key = this.model.partition?.(operation) ?? operation.key;
    const part = this.#parts.get(key) ?? this.#parts.set(key, emptyPart(key));
    if (part.size === part.all.length) part.all = withMoreCapacity(part.all);
    part.all[part.size++] = index;
    part.rest.push(index);
    this.#due.add(part);
  }

  /**
   * Judges the operations after the cut, and then moves the cut. Returns false if the whole part has no linearization.
   */
  #judgePart(part: Part, history: ReadonlyList<Operation>, limits: BudgetLimits): boolean {
    const operations = pick(history, part.rest);
    part.hasOpen = operations.some(isOpen);
    const refused = refusedOperation(operations, this.model);
    const order = refused === null ? withinBudget(() => this.#search(operations, part.cut, limits)) : null;

    if (order === "none") {
      if (part.cut === null) return false;
      loosenCut(part);
      return this.#judgePart(part, history, limits);
    }

    if (order === null) {
      const message = `key ${show(part.key)}: ${refused?.message ?? "the search ran out of its budget"}`;
      const reason = { code: refused === null ? "budget" : "malformed", message } as const;
      part.stuck = { reason, untilSize: part.size + operations.length };
    } else {
      part.stuck = null;
      // The state of a set or a queue is as large as its history, so a cut would save nothing.
      const hasSmallState = this.model.specificationInPlace === undefined;
      if (hasSmallState) this.model.open((opened) => this.#moveCut(part, opened, operations, order));
      else if (part.size > operationsPerTimeLimit) part.restsUntilSize = 1.25 * part.size;
    }
    return true;
  }

  /** Finds a linearization from the state at the cut, as indices into `operations`. Throws BudgetExhausted. */
  #search(operations: readonly Operation[], cut: Part["cut"], limits: BudgetLimits): readonly number[] | "none" {
    const configurations = minConfigurations + configurationsPerOperation * operations.length;
    const translated = this.model.asRegister?.(operations) ?? null;
    const judged = translated === null ? this.model : casRegister;
    const model = cut === null ? judged : startingAt(judged, cut.state);
    // The engines of registers and strings ignore the model's `initial` and start from the value that they are given.
    // For these models the state is just that value, so the state at the cut is passed as the initial value.
    const initial = cut === null ? this.initial : (cut.state as JsonValue);

    const timeFactor = Math.min(maxTimeFactor, 1 + operations.length / operationsPerTimeLimit);
    const budget = new Budget({ ...limits, configurations, timeMs: timeFactor * (limits.timeMs ?? Infinity) });
    const { answer } = judgeOperations(translated ?? operations, model, initial, budget);
    return answer.valid ? Array.from(answer.order) : "none";
  }

  /** Moves the cut along the linearization `order`, as far as open operations and the margin allow. */
  #moveCut<State>(part: Part, model: Model<State>, operations: readonly Operation[], order: readonly number[]): void {
    // An open read may still answer with any value that the key has had since its call. So only operations that ended
    // before the first open operation was called may be cut off.
    const untilNs = operations.find(isOpen)?.callNs ?? Infinity;
    const ordered = pick(operations, order);
    const firstLate = ordered.findIndex(({ callNs, returnNs }) => (returnNs ?? callNs) >= untilNs);
    const settledCount = firstLate < 0 ? order.length : firstLate;
    const beforeCut = new Set(ordered.slice(0, Math.max(0, settledCount - this.margin)));

    let state = part.cut === null ? model.initial(this.initial) : (part.cut.state as State);
    for (const operation of beforeCut) {
      const after = model.step(state, operation);
      if (after === "illegal") return;
      state = after.state;
    }

    // Failed operations and reads that ended as `info` constrain nothing, so they are dropped as well.
    const matters = (operation: Operation | undefined): boolean => {
      if (operation === undefined || operation.outcome === "fail" || beforeCut.has(operation)) return false;
      return operation.outcome === "ok" || isOpen(operation) || !model.isRead(operation);
    };
    for (const { index, outcome } of beforeCut) if (outcome === "info") part.spent.push(index);
    part.rest = part.rest.filter((_, position) => matters(operations[position]));
    if (beforeCut.size > 0) part.cut = { state };
  }
}

/** Gives a part more freedom, after the operations behind its cut have turned out to have no linearization. */
function loosenCut(part: Part): void {
  if (part.size > longPartSize && part.spent.length > 0) {
    // The cut may have used an indeterminate write that a later read needs. Instead of starting over, offer those
    // writes again. A write may then count twice. That can only hide a violation, which the check of the finished
    // history still finds.
    part.rest = [...part.spent, ...part.rest].sort((left, right) => left - right);
  } else {
    // The cut may have fixed a wrong order, so the part is judged again from its start.
    part.rest = allOf(part);
    part.cut = null;
  }
  part.spent = [];
}

function emptyPart(key: JsonValue): Part {
  const all = new Int32Array(16);
  return { key, all, size: 0, hasOpen: false, rest: [], spent: [], cut: null, stuck: null, restsUntilSize: 0 };
}

const allOf = ({ all, size }: Part): number[] => Array.from(all.subarray(0, size));

function pick(operations: ReadonlyList<Operation>, indices: readonly number[]): readonly Operation[] {
  return indices.map((index) => operations.at(index)).filter((operation) => operation !== undefined);
}

/** The same model with another initial state, which must be one of its states. */
function startingAt(model: AnyModel, state: unknown): AnyModel {
  return { ...model, open: (use) => model.open((opened) => use({ ...opened, initial: () => state as never })) };
}

function violated(part: Part, history: ReadonlyList<Operation>): CheckerResult {
  const { key } = part;
  const timeNs = pick(history, allOf(part)).reduce((latest, { returnNs }) => Math.max(latest, returnNs ?? 0), 0);
  const message = `key ${show(key)}: no order explains the operations that had returned by ${seconds(timeNs)}`;
  const violation = systemViolation("wrong answer", "linearizability", "prefix", timeNs, message);
  return resultOf("linearizability", [{ ...violation, key }]);
}
