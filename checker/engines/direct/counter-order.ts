// Builds a linearization of a counter, from one answer to the next. An "answer" here is an operation that shows the
// counter's total. Between two answers, the order needs additions whose sum is the difference of their totals. It takes
// those that must end first. An indeterminate ("unknown") addition is the last resort, because it stays available for
// ever and may be needed later.
//
// If all amounts are equal, this choice is never wrong: any other choice can be exchanged for it. With different
// amounts it can be, so at a dead end the search takes back some of its last choices, for a limited amount of work.
import { pickWhere, itemAt, lazySequence, filter, type Sequence } from "../../../history/index.js";
import { addTo, groupBy } from "../../common/values.js";
import { byCall, byEnd, type Step } from "./answer.js";
import { showsTotal } from "./counter-bounds.js";

/** What an operation adds to the counter. A get adds 0. */
export const amountOf = ({ operation }: Step): number => (operation.function === "add" ? Number(operation.input) : 0);
/** The total that was there before an answer's own addition. */
export const totalBefore = (step: Step): number => Number(step.operation.output) - amountOf(step);

/** A state of the search, just after an answer. */
interface Point {
  readonly total: number;
  /** The answers, and the acknowledged additions without a total, that have been called but are not placed yet. */
  readonly answers: readonly Step[];
  readonly adds: readonly Step[];
  /** The indices of the first answer and the first addition that these lists have not taken in yet. */
  readonly nextAnswer: number;
  readonly nextAdd: number;
  /** How many unknown additions of each amount are used up. */
  readonly used: readonly number[];
  /** The operations that were placed since the previous point. */
  readonly placed: readonly Step[];
}

/** A partial decision on which acknowledged additions come before an answer. */
interface Choice {
  /** The index of the next addition to decide on. */
  readonly next: number;
  /** The sum that is still needed to reach the answer's total. */
  readonly missing: number;
  /** An addition that is called after this time cannot come before the answer. */
  readonly untilNs: number;
  /** The amounts that were passed over. A later addition of such an amount would be no better. */
  readonly passed: readonly number[];
  /** The additions taken so far, as a linked list. */
  readonly taken: { readonly add: Step; readonly rest: Choice["taken"] } | null;
}

/** The search can take back at least this many of its last choices. */
const maxTakenBack = 256;
/** Work is counted in choices tried. The search gives up if this much of it brings no progress. */
const workPerDeadEnd = 300_000;
/** The limit for finding the additions before one answer. */
const workPerChoiceList = 4_000;
/** The limit for the whole search grows by this much with each operation. */
const workPerOperation = 60;
/** Only the unknown additions of this many different amounts are considered. */
const maxAmounts = 200;

/**
 * Returns a linearization as positions, or the operations at which the attempt got stuck. `steps` are in order of call.
 * `sign` is that of all amounts, or 0 if they have both signs. `areEqual` says that all amounts are the same.
 */
export function orderOfCounter(
  steps: Sequence<Step>,
  start: number,
  sign: number,
  areEqual: boolean,
): { readonly order: readonly number[] } | { readonly stuck: readonly Step[] } {
  const moves = new Moves(steps, sign, areEqual);
  const order: number[] = [];
  const stack: { readonly ways: Iterator<Point, void>; readonly point: Point; readonly length: number }[] = [];
  const deadEnds = new DeadEnds();
  let point: Point | null = { total: start, answers: [], adds: [], nextAnswer: 0, nextAdd: 0, used: [], placed: [] };
  let furthest = { point, length: -1, work: 0 };

  const allowed = 4 * workPerDeadEnd + workPerOperation * steps.length;
  const hasWorkLeft = (): boolean => areEqual || moves.work < Math.min(allowed, furthest.work + workPerDeadEnd);

  while (hasWorkLeft()) {
    if (point !== null) {
      for (const { position } of point.placed) order.push(position);
      const rest = moves.restAfter(point);
      if (rest !== null) return { order: order.concat(rest.map(({ position }) => position)) };
      if (order.length > furthest.length) furthest = { point, length: order.length, work: moves.work };
      if (areEqual || stack.length === 2 * maxTakenBack) stack.splice(0, maxTakenBack);
      stack.push({ ways: moves.from(point), point, length: order.length });
    }

    const last = stack.at(-1);
    if (last === undefined) break;
    order.length = last.length;
    const next = last.ways.next();
    point = next.done === true ? null : next.value;
    if (point === null) for (const dead of stack.splice(-1)) deadEnds.add(dead.point);
    else if (deadEnds.has(point)) point = null;
  }

  return { stuck: [...furthest.point.placed, ...moves.candidates(moves.loaded(furthest.point).answers)] };
}

/**
 * Remembers the points from which no order goes on. An equal point that has used more unknown additions is dead too.
 */
class DeadEnds {
  readonly #used = new Map<string, (readonly number[])[]>();
  #lastAnswer = -1;

  #keyOf({ answers, adds, nextAnswer, nextAdd, total }: Point): string {
    return `${nextAnswer} ${nextAdd} ${total} ${[...answers, ...adds].map(({ position }) => position).join()}`;
  }

  add(point: Point): void {
    if (point.nextAnswer > this.#lastAnswer + maxTakenBack) this.#used.clear();
    this.#lastAnswer = Math.max(this.#lastAnswer, point.nextAnswer);
    addTo(this.#used, this.#keyOf(point), point.used);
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
  readonly #answers: Sequence<Step>;
  readonly #adds: Sequence<Step>;
  /** The unknown additions by amount, the greatest first. */
  readonly #unknown: readonly (readonly [amount: number, adds: readonly Step[]])[];

  constructor(
    steps: Sequence<Step>,
    private readonly sign: number,
    private readonly areEqual: boolean,
  ) {
    this.#answers = pickWhere(steps, ({ operation }) => showsTotal(operation));
    this.#adds = pickWhere(steps, ({ operation, endNs }) => endNs < Infinity && !showsTotal(operation));
    const unknown = filter(steps, (step) => step.endNs === Infinity && amountOf(step) !== 0);
    this.#unknown = [...groupBy(unknown, amountOf)]
      .slice(0, maxAmounts)
      .sort(([one], [other]) => Math.abs(other) - Math.abs(one));
  }

  /** The remaining additions, if no answer remains. */
  restAfter({ answers, adds, nextAnswer, nextAdd }: Point): readonly Step[] | null {
    if (answers.length > 0 || nextAnswer < this.#answers.length) return null;
    return [...adds, ...lazySequence(this.#adds.length - nextAdd, (index) => itemAt(this.#adds, nextAdd + index))].sort(
      byCall,
    );
  }

  /** The point's lists, extended by everything that is called before the first remaining answer ends (`untilNs`). */
  loaded(point: Point) {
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

  /** The answers that may come next. A counter that moves one way passes its totals in order. */
  candidates(answers: readonly Step[]): readonly Step[] {
    if (this.sign === 0) return answers.toSorted(byEnd);
    const isBefore = (one: Step, other: Step): boolean =>
      this.sign * (totalBefore(one) - totalBefore(other) || amountOf(one) - amountOf(other)) < 0;
    return [answers.reduce((first, answer) => (isBefore(answer, first) ? answer : first))];
  }

  /** The points after one more answer, the most promising first. */
  *from(point: Point): Generator<Point, void> {
    const { answers, adds, nextAnswer, nextAdd, untilNs } = this.loaded(point);
    const candidates = this.candidates(answers);
    // The first round yields the choices that need no unknown addition. With equal amounts, one round is enough.
    for (const needsUnknown of this.areEqual ? [null] : [false, true])
      for (const answer of candidates) {
        const mustPrecede = adds.filter(({ endNs }) => endNs < answer.callNs);
        const mayPrecede = adds.slice(mustPrecede.length);
        const gap = mustPrecede.reduce((rest, add) => rest - amountOf(add), totalBefore(answer) - point.total);
        for (const choice of this.#choices(mayPrecede, gap, untilNs)) {
          if (needsUnknown === (choice.missing === 0)) continue;
          const used = choice.missing === 0 ? point.used : this.#fill(choice, point.used);
          if (used === null) continue;

          const taken = new Set<Step>();
          for (let link = choice.taken; link !== null; link = link.rest) taken.add(link.add);
          const unknown =
            used === point.used
              ? []
              : this.#unknown.flatMap(([, ofAmount], index) =>
                  ofAmount.slice(point.used[index] ?? 0, used[index] ?? 0),
                );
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

  /**
   * Yields subsets of `mayPrecede` that approach the sum `gap`. Of equal amounts, the one that ends first goes first.
   */
  *#choices(mayPrecede: readonly Step[], gap: number, untilNs: number): Generator<Choice> {
    const waiting: Choice[] = this.sign * gap < 0 ? [] : [{ next: 0, missing: gap, untilNs, passed: [], taken: null }];
    const lastWork = this.work + workPerChoiceList + mayPrecede.length;
    for (let choice = waiting.pop(); choice !== undefined; choice = waiting.pop()) {
      if (this.work++ >= lastWork) return;
      const { missing, untilNs: limitNs, passed, taken } = choice;
      const add = mayPrecede[choice.next];
      const next = choice.next + 1;
      if (add === undefined || (missing === 0 && this.sign !== 0)) {
        yield choice;
        continue;
      }

      const amount = amountOf(add);
      const isOffered = add.callNs <= limitNs && !passed.includes(amount);
      const without = isOffered ? [...passed, amount] : passed;
      waiting.push({ next, missing, untilNs: Math.min(limitNs, add.endNs), passed: without, taken });
      if (isOffered && this.sign * (missing - amount) >= 0)
        waiting.push({ next, missing: missing - amount, untilNs: limitNs, passed, taken: { add, rest: taken } });
    }
  }

  /**
   * Makes up a choice's missing sum with unknown additions. Returns the new counts of used ones, or null if it cannot.
   */
  #fill({ missing, untilNs, passed }: Choice, before: readonly number[]): readonly number[] | null {
    const used = this.#unknown.map((_, index) => before[index] ?? 0);
    const lastWork = this.work + workPerChoiceList;

    const fits = (index: number, rest: number): boolean => {
      const [amount, adds] = this.#unknown[index] ?? [0, []];
      if (rest === 0 || amount === 0 || this.work++ > lastWork) return rest === 0;
      const first = used[index] ?? 0;
      const useful = passed.includes(amount) ? 0 : Math.max(this.sign === 0 ? 1 : 0, Math.floor(rest / amount));
      let max = 0;
      while (max < useful && (adds[first + max]?.callNs ?? Infinity) <= untilNs) max += 1;
      // An amount that leads away from the sum is tried last.
      const isAway = rest / amount < 1;

      for (let tried = 0; tried <= max; tried++) {
        const count = isAway ? tried : max - tried;
        used[index] = first + count;
        if (fits(index + 1, rest - count * amount)) return true;
      }
      used[index] = first;
      return false;
    };
    return fits(0, missing) ? used : null;
  }
}
