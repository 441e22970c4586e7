// Builds partial linearizations, which show how far a violated history can be explained.
//
// The "core" of a violation is the few operations that contradict each other. Each partial linearization omits one
// operation of the core, orders all others up to the time of the violation, and says why the omitted one fits nowhere.
// The first omits the culprit, the operation whose answer is blamed. For a register, the later ones reuse the beginning
// of that first order and search only its tail, which saves time in a long history.
import type { JsonValue, Operation } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import { CertificateMismatch } from "../common/certificate.js";
import { judgeOperations } from "../engines/engine.js";
import type { AnyModel, Model } from "../common/model.js";
import type { PartialLinearization } from "../common/verdict.js";
import { subject } from "./describe-claims.js";

export interface ViolatedKey {
  readonly model: AnyModel;
  readonly initial: JsonValue;
  /** All operations on the key, as they were judged, which may be after a translation into register operations. */
  readonly operations: readonly Operation[];
  /** The same operations as the clients sent them. */
  readonly asked: readonly Operation[];
  /** The time limit for explaining. */
  readonly timeMs: number;
}

export interface PartialsInput extends ViolatedKey {
  /** The operations that contradict each other, each given by its `Operation.index`. */
  readonly core: readonly number[];
  /** The `Operation.index` of the operation whose answer is blamed. */
  readonly culprit: number;
  /** When the violation became certain. */
  readonly timeNs: number;
}

const maxPartials = 4;
/** The text of a state is cut off after this many characters. */
const maxStateText = 80;
/** The most operations listed for one order. */
const maxListed = 16;
/** Once this many operations were judged in all, no further order is searched from the start of the history. */
const maxJudged = 15_000;
/** The tail begins this many operations before the earliest place of any operation of the core. */
const reorderMargin = 64;

/** An order that starts in state `begin`, after `before` other operations. */
interface Order<State> {
  readonly begin: State;
  readonly before: number;
  readonly order: readonly Operation[];
}

/** The tail of the order that omits the culprit. */
interface Tail<State> {
  /** The state at the start of the tail, after `before` operations. */
  readonly begin: State;
  readonly before: number;
  /** The operations of the tail, the culprit, and the indeterminate ones that no order has used yet. */
  readonly available: ReadonlySet<Operation>;
}

/** Returns the partial linearizations, longest first. */
export function partialLinearizations(input: PartialsInput): readonly PartialLinearization[] {
  return input.model.open((model) => new Partials(model, input).all());
}

class Partials<State> {
  /** The history as it was known at the time of the violation. */
  readonly #known: readonly Operation[];
  readonly #deadlineMs: number;
  /** How many operations all searches so far were given. */
  #judged = 0;

  constructor(
    private readonly model: Model<State>,
    private readonly input: PartialsInput,
  ) {
    this.#known = knownAt(input.operations, input.timeNs);
    this.#deadlineMs = performance.now() + input.timeMs;
  }

  all(): readonly PartialLinearization[] {
    const { culprit, core } = this.input;
    const found: PartialLinearization[] = [];
    let tail: Tail<State> | null = null;

    for (const suspect of new Set([culprit, ...core])) {
      if (found.length >= maxPartials || performance.now() > this.#deadlineMs) break;
      const omitted = this.#known.find(({ index }) => index === suspect);
      if (omitted === undefined) continue;
      const order: Order<State> | null =
        (tail === null ? null : this.#reorderTail(tail, omitted)) ?? this.#reorderAll(omitted);
      if (order === null) continue;
      found.push(describeOrder(this.model, order, omitted, this.input.asked));
      if (suspect === culprit) tail = this.#tailOf(order.order);
    }

    const length = ({ before, order }: PartialLinearization): number => before + order.length;
    return found.sort((one, other) => length(other) - length(one));
  }

  /** Searches an order of the whole history without `omitted`. */
  #reorderAll(omitted: Operation): Order<State> | null {
    if (omitted.index !== this.input.culprit && this.#judged + this.#known.length > maxJudged) return null;
    const operations = this.#known.filter((operation) => operation !== omitted);
    const order = this.#orderOf(operations, this.input.initial);
    return order === null ? null : { begin: this.model.initial(this.input.initial), before: 0, order };
  }

  /**
   * Cuts the tail off an order, so that nothing before the tail overlaps the core. Null for a model that is no
   * register.
   */
  #tailOf(order: readonly Operation[]): Tail<State> | null {
    const { model, input } = this;
    if (!input.model.register) return null;

    const members = this.#known.filter(({ index }) => index === input.culprit || input.core.includes(index));
    const first = members
      .map((operation) => earliestSlot(order, operation))
      .reduce((min, slot) => Math.min(min, slot), Infinity);
    const before = Math.max(0, first - reorderMargin);

    let begin = model.initial(input.initial);
    for (const operation of order.slice(0, before)) begin = stateAfter(model, begin, operation);
    const used = new Set(order.slice(0, before));
    return { begin, before, available: new Set(this.#known.filter((operation) => !used.has(operation))) };
  }

  /** Searches an order of only the tail, with the culprit and without `omitted`. */
  #reorderTail({ begin, before, available }: Tail<State>, omitted: Operation): Order<State> | null {
    const operations = this.#known.filter((operation) => operation !== omitted && available.has(operation));
    // A register's state is its value, and `identify` gives the JSON of that.
    const found = this.#orderOf(operations, JSON.parse(this.model.identify(begin)) as JsonValue);
    return found === null ? null : { begin, before, order: found };
  }

  #orderOf(operations: readonly Operation[], initial: JsonValue): readonly Operation[] | null {
    this.#judged += operations.length;
    const budget = new Budget({ timeMs: Math.max(1, this.#deadlineMs - performance.now()), configurations: 100_000 });
    const answer = withinBudget(() => judgeOperations(operations, this.input.model, initial, budget).answer);
    return answer?.valid === true ? Array.from(answer.order).flatMap((position) => operations[position] ?? []) : null;
  }
}

/** The operations that were called by a time. Those that had not returned by then become indeterminate. */
function knownAt(operations: readonly Operation[], timeNs: number): readonly Operation[] {
  const asKnown = (operation: Operation): Operation =>
    (operation.returnNs ?? Infinity) <= timeNs
      ? operation
      : { ...operation, outcome: "info", output: null, returnNs: null };
  return operations.filter(({ callNs }) => callNs <= timeNs).map(asKnown);
}

function describeOrder<State>(
  model: Model<State>,
  { begin, before, order }: Order<State>,
  omitted: Operation,
  asked: readonly Operation[],
): PartialLinearization {
  let state = begin;
  const states = [begin];
  for (const operation of order) {
    state = stateAfter(model, state, operation);
    states.push(state);
  }

  const describe = (shown: State): string => (model.describe?.(shown) ?? model.identify(shown)).slice(0, maxStateText);
  const listed = order.slice(-maxListed);
  return {
    order: listed.map(({ index }) => index),
    before: before + order.length - listed.length,
    state: describe(state),
    notPlaced: [{ operation: omitted.index, reason: reasonAgainst(model, states, order, omitted, describe, asked) }],
  };
}

function stateAfter<State>(model: Model<State>, state: State, operation: Operation): State {
  const next = model.step(state, operation);
  if (next === "illegal")
    throw new CertificateMismatch(`a partial linearization does not explain operation ${operation.index}`);
  return next.state;
}

/**
 * Explains why `omitted` fits at no point of `order` within its interval. `states[i]` is the state before `order[i]`.
 */
function reasonAgainst<State>(
  model: Model<State>,
  states: readonly State[],
  order: readonly Operation[],
  omitted: Operation,
  describe: (state: State) => string,
  asked: readonly Operation[],
): string {
  // The states in which `omitted` is illegal, and the later operations that it makes illegal where it does fit.
  const statesFound = new Set<string>();
  const blocked = new Set<string>();
  const first = earliestSlot(order, omitted);

  for (const [slot, state] of states.slice(0, latestSlot(order, omitted) + 1).entries()) {
    if (slot < first) continue;
    const fits = model.step(state, omitted);
    const next = fits === "illegal" ? null : firstIllegal(model, fits.state, order.slice(slot));
    if (next === null) statesFound.add(describe(state));
    else blocked.add(subject(asked.find(({ index }) => index === next.index) ?? next));
  }

  if (blocked.size > 0) return `where it fits, ${oneOf(blocked)} could not have been answered so afterwards`;
  return `while it was under way there was only ${oneOf(statesFound)}`;
}

/** Lists the first few alternatives. */
function oneOf(strings: ReadonlySet<string>): string {
  const few = [...strings].slice(0, 4).join(" or ");
  return strings.size > 4 ? `${few} or others` : few;
}

/** The earliest place for an operation: after the last one that returned before its call. */
function earliestSlot(order: readonly Operation[], { callNs }: Operation): number {
  return order.findLastIndex((operation) => (operation.returnNs ?? Infinity) < callNs) + 1;
}

/** The latest place for an operation: before the first one called after its return. */
function latestSlot(order: readonly Operation[], { returnNs }: Operation): number {
  const behind = order.findIndex((operation) => operation.callNs > (returnNs ?? Infinity));
  return behind === -1 ? order.length : behind;
}

/** Replays `order`, and returns its first illegal operation. An indeterminate one is skipped if it is illegal. */
function firstIllegal<State>(model: Model<State>, begin: State, order: readonly Operation[]): Operation | null {
  let state = begin;
  for (const operation of order) {
    const next = model.step(state, operation);
    if (next !== "illegal") state = next.state;
    else if (operation.outcome !== "info") return operation;
  }
  return null;
}
