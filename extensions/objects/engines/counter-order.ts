// Builds a linearization of a counter, from one answer to the next. An "answer" here is an operation that shows the
// counter's total. Between two answers, the order needs additions whose sum is the difference of their totals. It
// prefers the acknowledged additions that return first. An indeterminate ("unknown") addition is the last resort,
// because it stays available for ever and may be needed later.
//
// If all amounts are equal, this choice is never wrong: an order that chose other additions stays valid if they are
// exchanged for these. With different amounts the choice can be wrong, so at a dead end the search takes back some of
// its last choices, for a limited amount of work.
import { pickWhere, itemAt, lazyList, filter, type ReadonlyList } from "../../../history/index.js";
import { byCall, byEnd, type OperationInterval } from "./answer.js";
import { showsTotal } from "./counter-bounds.js";

/** What an operation adds to the counter. A get adds 0. */
export const amountOf = ({ operation }: OperationInterval): number =>
  operation.function === "add" ? Number(operation.input) : 0;
/** The total that was there before an answer's own addition. */
export const totalBefore = (step: OperationInterval): number => Number(step.operation.output) - amountOf(step);

/** A state of the search, just after an answer. */
interface Point {
  /** The counter's value. */
  readonly total: number;
  /** The answers that have been called but are not placed in the order yet. */
  readonly answers: readonly OperationInterval[];
  /** The acknowledged additions that show no total, and have been called but not placed yet, in order of return. */
  readonly adds: readonly OperationInterval[];
  /** The indices in `Moves.#answers` and `Moves.#adds` of the first operations that the two lists have not taken in. */
  readonly nextAnswer: number;
  readonly nextAdd: number;
  /** How many unknown additions of each amount are used up. The amounts are in the order of `Moves.#unknown`. */
  readonly used: readonly number[];
  /** The operations that were placed since the previous point. */
  readonly placed: readonly OperationInterval[];
}

/** A point on the search's current path. */
interface Visit {
  readonly point: Point;
  /** The successors of the point that have not been tried yet. */
  readonly successors: Iterator<Point, void>;
  /** The length of the order at this point. */
  readonly length: number;
}

/** A partial decision on which acknowledged additions come before an answer. */
interface Choice {
  /** The index of the next addition to decide on. */
  readonly next: number;
  /** The sum that is still needed to reach the answer's total. */
  readonly missing: number;
  /** An addition that is called after this time cannot come before the answer. */
  readonly untilNs: number;
  /**
   * The amounts of the additions that were left out. No further addition of such an amount is taken: it returns later,
   * so taking it would be no better than taking the one that was left out.
   */
  readonly passed: readonly number[];
  /** The additions taken so far, as a linked list. */
  readonly taken: { readonly add: OperationInterval; readonly rest: Choice["taken"] } | null;
}

/** The search can take back at least this many of its last choices. */
const maxTakenBack = 256;
/** Work is counted in choices tried. The search gives up if this much of it brings no progress. */
const workPerDeadEnd = 300_000;
/** The most work for finding the additions that go before one answer. */
const workPerChoiceList = 4_000;
/** The limit on the work of the whole search grows by this much with each operation. */
const workPerOperation = 60;
/** Only the unknown additions of this many different amounts are considered. */
const maxAmounts = 200;

/**
 * Returns a linearization as indices into the key's list of operations, or else the operations at which the attempt
 * got stuck. `steps` are in order of call, and `start` is the initial total. `sign` is 1 if all amounts are positive,
 * -1 if all are negative, and 0 otherwise. `areEqual` says that all amounts are the same.
 */
export function orderOfCounter(
  steps: ReadonlyList<OperationInterval>,
  start: number,
  sign: number,
  areEqual: boolean,
): { readonly order: readonly number[] } | { readonly stuck: readonly OperationInterval[] } {
  const moves = new Moves(steps, sign, areEqual);
  const order: number[] = [];
  const path: Visit[] = [];
  const deadEnds = new DeadEnds();
  let point: Point | null = { total: start, answers: [], adds: [], nextAnswer: 0, nextAdd: 0, used: [], placed: [] };
  // The point with the longest order so far, the length of that order, and the work that was done when it was reached.
  let furthest = { point, length: -1, work: 0 };

  const maxWork = 4 * workPerDeadEnd + workPerOperation * steps.length;
  const hasWorkLeft = (): boolean => areEqual || moves.work < Math.min(maxWork, furthest.work + workPerDeadEnd);

  while (hasWorkLeft()) {
    if (point !== null) {
      for (const { position } of point.placed) order.push(position);
      const rest = moves.restAfter(point);
      if (rest !== null) return { order: order.concat(rest.map(({ position }) => position)) };
      if (order.length > furthest.length) furthest = { point, length: order.length, work: moves.work };

      // Forget the oldest choices, to bound the memory. With equal amounts, no choice ever needs to be taken back.
      if (areEqual || path.length === 2 * maxTakenBack) path.splice(0, maxTakenBack);
      path.push({ successors: moves.successorsOf(point), point, length: order.length });
    }

    // Go on with the next successor of the newest point. If it has no more, it is a dead end.
    const last = path.at(-1);
    if (last === undefined) break;
    order.length = last.length;
    const next = last.successors.next();
    point = next.done === true ? null : next.value;
    if (point === null) {
      path.pop();
      deadEnds.add(last.point);
    } else if (deadEnds.has(point)) point = null;
  }

  const { answers } = moves.withCalledOperations(furthest.point);
  return { stuck: [...furthest.point.placed, ...moves.candidates(answers)] };
}

/**
 * Remembers the points from which no order goes on. An equal point that has used more unknown additions is dead too.
 */
class DeadEnds {
  /** For each key (see `#keyOf`), the `used` counts with which such a point was a dead end. */
  readonly #used = new Map<string, (readonly number[])[]>();
  /** The greatest `nextAnswer` of any dead end. */
  #lastAnswer = -1;

  #keyOf({ answers, adds, nextAnswer, nextAdd, total }: Point): string {
    return `${nextAnswer} ${nextAdd} ${total} ${[...answers, ...adds].map(({ position }) => position).join()}`;
  }

  add(point: Point): void {
    // The search will hardly return to dead ends that lie so far behind, so they are dropped to save memory.
    if (point.nextAnswer > this.#lastAnswer + maxTakenBack) this.#used.clear();
    this.#lastAnswer = Math.max(this.#lastAnswer, point.nextAnswer);
    this.#used.getOrInsert(this.#keyOf(point), []).push(point.used);
  }

  has(point: Point): boolean {
    const dead = point.nextAnswer > this.#lastAnswer ? undefined : this.#used.get(this.#keyOf(point));
    return dead?.some((used) => used.every((count, index) => count <= (point.used[index] ?? 0))) ?? false;
  }
}

/** Generates the successors of a point. */
class Moves {
  /** How many choices were tried so far. */
  work = 0;
  readonly #answers: ReadonlyList<OperationInterval>;
  /** The acknowledged additions that show no total. */
  readonly #adds: ReadonlyList<OperationInterval>;
  /** The unknown additions, grouped by amount. The amount with the greatest absolute value comes first. */
  readonly #unknown: readonly (readonly [amount: number, adds: readonly OperationInterval[]])[];

  constructor(
    steps: ReadonlyList<OperationInterval>,
    private readonly sign: number,
    private readonly areEqual: boolean,
  ) {
    this.#answers = pickWhere(steps, ({ operation }) => showsTotal(operation));
    this.#adds = pickWhere(steps, ({ operation, endNs }) => endNs < Infinity && !showsTotal(operation));
    const unknown = filter(steps, (step) => step.endNs === Infinity && amountOf(step) !== 0);
    this.#unknown = [...Map.groupBy(unknown, amountOf)]
      .slice(0, maxAmounts)
      .sort(([one], [other]) => Math.abs(other) - Math.abs(one));
  }

  /** If all answers are placed, returns the remaining additions, which complete the order. Otherwise returns null. */
  restAfter({ answers, adds, nextAnswer, nextAdd }: Point): readonly OperationInterval[] | null {
    if (answers.length > 0 || nextAnswer < this.#answers.length) return null;

    const uncalled = lazyList(this.#adds.length - nextAdd, (index) => itemAt(this.#adds, nextAdd + index));
    return [...adds, ...uncalled].sort(byCall);
  }

  /**
   * Extends the lists of a point by the operations that may come next in the order. Those are all that are called by
   * `untilNs`, the earliest return of an answer that is not placed.
   */
  withCalledOperations(point: Point) {
    const answers = [...point.answers];
    const adds = [...point.adds];
    let { nextAnswer, nextAdd } = point;
    let untilNs = answers.reduce((min, { endNs }) => Math.min(min, endNs), Infinity);

    for (let answer = this.#answers.at(nextAnswer); answer !== undefined && answer.callNs <= untilNs;) {
      answers.push(answer);
      untilNs = Math.min(untilNs, answer.endNs);
      answer = this.#answers.at(++nextAnswer);
    }

    for (let add = this.#adds.at(nextAdd); add !== undefined && add.callNs <= untilNs; add = this.#adds.at(++nextAdd))
      adds.push(add);
    if (nextAdd > point.nextAdd) adds.sort(byEnd);
    return { answers, adds, nextAnswer, nextAdd, untilNs };
  }

  /**
   * The answers that may come next. If the counter moves only one way, that is just the answer with the nearest total.
   */
  candidates(answers: readonly OperationInterval[]): readonly OperationInterval[] {
    if (this.sign === 0) return answers.toSorted(byEnd);
    const isBefore = (one: OperationInterval, other: OperationInterval): boolean =>
      this.sign * (totalBefore(one) - totalBefore(other) || amountOf(one) - amountOf(other)) < 0;
    return [answers.reduce((first, answer) => (isBefore(answer, first) ? answer : first))];
  }

  /** Yields the points that follow when one more answer is placed, the most promising first. */
  *successorsOf(point: Point): Generator<Point, void> {
    const { answers, adds, nextAnswer, nextAdd, untilNs } = this.withCalledOperations(point);
    const candidates = this.candidates(answers);

    // With equal amounts, one round yields all choices. Otherwise a first round yields the choices that need no unknown
    // addition, and a second round the others.
    const rounds = this.areEqual ? allAtOnce : unknownLast;
    for (const round of rounds) {
      for (const answer of candidates) {
        const mustPrecede = adds.filter(({ endNs }) => endNs < answer.callNs);
        const mayPrecede = adds.slice(mustPrecede.length);
        const gap = mustPrecede.reduce((rest, add) => rest - amountOf(add), totalBefore(answer) - point.total);

        for (const choice of this.#choices(mayPrecede, gap, untilNs)) {
          const needsUnknown = choice.missing !== 0;
          if (round === (needsUnknown ? "without-unknown" : "with-unknown")) continue;
          const used = needsUnknown ? this.#fill(choice, point.used) : point.used;
          if (used === null) continue;

          const taken = additionsOf(choice);
          const unknown = this.#unknownUsedBetween(point.used, used);
          yield {
            total: Number(answer.operation.output),
            answers: answers.filter((open) => open !== answer),
            adds: taken.size === 0 ? mayPrecede : mayPrecede.filter((add) => !taken.has(add)),
            nextAnswer,
            nextAdd,
            used,
            placed: [...[...mustPrecede, ...taken, ...unknown].sort(byCall), answer],
          };
        }
      }
    }
  }

  /** The unknown additions that the counts `after` have used up, but the counts `before` have not. */
  #unknownUsedBetween(before: Point["used"], after: Point["used"]): readonly OperationInterval[] {
    if (after === before) return [];
    return this.#unknown.flatMap(([, ofAmount], index) => ofAmount.slice(before[index] ?? 0, after[index] ?? 0));
  }

  /**
   * Yields subsets of `mayPrecede` whose sum either is `gap`, or leaves a remainder for unknown additions to fill.
   * `mayPrecede` is in order of return, and taking an addition is tried before leaving it out.
   */
  *#choices(mayPrecede: readonly OperationInterval[], gap: number, untilNs: number): Generator<Choice> {
    const waiting: Choice[] = this.sign * gap < 0 ? [] : [{ next: 0, missing: gap, untilNs, passed: [], taken: null }];
    const workLimit = this.work + workPerChoiceList + mayPrecede.length;
    for (let choice = waiting.pop(); choice !== undefined; choice = waiting.pop()) {
      if (this.work++ >= workLimit) return;
      const { missing, untilNs: limitNs, passed, taken } = choice;
      const add = mayPrecede[choice.next];
      const next = choice.next + 1;
      if (add === undefined || (missing === 0 && this.sign !== 0)) {
        yield choice;
        continue;
      }

      // Leave the addition out. It then comes after the answer, and so does everything that is called after its return.
      const amount = amountOf(add);
      const canTake = add.callNs <= limitNs && !passed.includes(amount);
      const passedIfLeftOut = canTake ? [...passed, amount] : passed;
      waiting.push({ next, missing, untilNs: Math.min(limitNs, add.endNs), passed: passedIfLeftOut, taken });

      // Or take it, unless a counter that moves one way would then overshoot.
      if (canTake && this.sign * (missing - amount) >= 0)
        waiting.push({ next, missing: missing - amount, untilNs: limitNs, passed, taken: { add, rest: taken } });
    }
  }

  /**
   * Makes up a choice's missing sum with unknown additions. Returns the new counts of used ones, or null if it cannot.
   */
  #fill({ missing, untilNs, passed }: Choice, before: readonly number[]): readonly number[] | null {
    const used = this.#unknown.map((_, index) => before[index] ?? 0);
    const workLimit = this.work + workPerChoiceList;

    /** Whether the amounts from this index on can make up the sum `rest`. If so, `used` holds the counts. */
    const fits = (index: number, rest: number): boolean => {
      const [amount, adds] = this.#unknown[index] ?? [0, []];
      if (rest === 0 || amount === 0 || this.work++ > workLimit) return rest === 0;

      // Count how many additions of this amount could help and were called in time.
      const first = used[index] ?? 0;
      const usefulCount = passed.includes(amount) ? 0 : Math.max(this.sign === 0 ? 1 : 0, Math.floor(rest / amount));
      let maxCount = 0;
      while (maxCount < usefulCount && (adds[first + maxCount]?.callNs ?? Infinity) <= untilNs) maxCount += 1;

      // Try the greatest count first. If even one addition overshoots or has the wrong sign, begin with none.
      const beginsWithNone = rest / amount < 1;

      for (let tried = 0; tried <= maxCount; tried++) {
        const count = beginsWithNone ? tried : maxCount - tried;
        used[index] = first + count;
        if (fits(index + 1, rest - count * amount)) return true;
      }
      used[index] = first;
      return false;
    };
    return fits(0, missing) ? used : null;
  }
}

/** Which choices each round of `Moves.successorsOf` yields. */
const allAtOnce = ["all"] as const;
const unknownLast = ["without-unknown", "with-unknown"] as const;

function additionsOf({ taken }: Choice): ReadonlySet<OperationInterval> {
  const additions = new Set<OperationInterval>();
  for (let link = taken; link !== null; link = link.rest) additions.add(link.add);
  return additions;
}
