// Builds a linearization of a counter from one answer to the next. Between two answers it needs
// additions whose sum is the difference. It takes those that must end first, and an indeterminate
// addition only as a last resort, because that one stays available for ever.
//
// With equal amounts this choice is never wrong: any other choice can be exchanged for it. With
// other amounts, a dead end takes back some of the last choices, for a limited amount of work.
import { pickWhere, itemAt, lazySequence, filter, type Sequence } from "../../../history/index.js";
import { addTo, grouped } from "../../common/values.js";
import { byCall, byEnd, type Step } from "./answer.js";
import { showsTotal } from "./counter-bounds.js";

export const amountOf = ({ operation }: Step): number => (operation.function === "add" ? Number(operation.input) : 0);
/** The total that an answer says was there before its operation. */
export const totalBefore = (step: Step): number => Number(step.operation.output) - amountOf(step);

/** The state after some answers. The lists hold what was called by then and is not placed yet. */
interface Point {
  readonly total: number;
  readonly answers: readonly Step[];
  readonly adds: readonly Step[];
  readonly nextAnswer: number;
  readonly nextAdd: number;
  /** How many unknown additions of each amount are used up. */
  readonly used: readonly number[];
  /** The operations since the point before. */
  readonly placed: readonly Step[];
}

/** A part of the acknowledged additions that may come before an answer. */
interface Choice {
  readonly next: number;
  readonly missing: number;
  /** What is called after this cannot come before the answer. */
  readonly untilNs: number;
  readonly passed: readonly number[];
  readonly taken: { readonly add: Step; readonly rest: Choice["taken"] } | null;
}

/** So many of the last choices can be taken back. */
const maxTakenBack = 256;
/** The work for one dead end, for one list of choices, and on average for one operation. */
const workOfDeadEnd = 300_000;
const workOfChoices = 4_000;
const workOfOperation = 60;
const maxAmounts = 200;

/**
 * A linearization as positions, or the operations at which the attempt got stuck. `steps` are in
 * order of call. `sign` is that of all amounts, or 0 if they have both signs.
 */
export function orderOfCounter(
  steps: Sequence<Step>,
  start: number,
  sign: number,
  areEqual: boolean,
): { readonly order: readonly number[] } | { readonly stuck: readonly Step[] } {
  const moves = new Moves(steps, sign, areEqual);
  const order: number[] = [];
  const open: { readonly ways: Iterator<Point, void>; readonly point: Point; readonly length: number }[] = [];
  const deadEnds = new DeadEnds();
  let point: Point | null = { total: start, answers: [], adds: [], nextAnswer: 0, nextAdd: 0, used: [], placed: [] };
  let furthest = { point, length: -1, work: 0 };
  const allowed = 4 * workOfDeadEnd + workOfOperation * steps.length;
  const hasWorkLeft = (): boolean => areEqual || moves.work < Math.min(allowed, furthest.work + workOfDeadEnd);
  while (hasWorkLeft()) {
    if (point !== null) {
      for (const { position } of point.placed) order.push(position);
      const rest = moves.restAfter(point);
      if (rest !== null) return { order: order.concat(rest.map(({ position }) => position)) };
      if (order.length > furthest.length) furthest = { point, length: order.length, work: moves.work };
      if (areEqual || open.length === 2 * maxTakenBack) open.splice(0, maxTakenBack);
      open.push({ ways: moves.from(point), point, length: order.length });
    }
    const last = open.at(-1);
    if (last === undefined) break;
    order.length = last.length;
    const way = last.ways.next();
    point = way.done === true ? null : way.value;
    if (point === null) for (const dead of open.splice(-1)) deadEnds.add(dead.point);
    else if (deadEnds.has(point)) point = null;
  }
  return { stuck: [...furthest.point.placed, ...moves.candidates(moves.loaded(furthest.point).answers)] };
}

/** The points from which no order goes on. To have used more unknown additions never helps. */
class DeadEnds {
  readonly #used = new Map<string, (readonly number[])[]>();
  #lastAnswer = -1;

  #nameOf({ answers, adds, nextAnswer, nextAdd, total }: Point): string {
    return `${nextAnswer} ${nextAdd} ${total} ${[...answers, ...adds].map(({ position }) => position).join()}`;
  }

  add(point: Point): void {
    if (point.nextAnswer > this.#lastAnswer + maxTakenBack) this.#used.clear();
    this.#lastAnswer = Math.max(this.#lastAnswer, point.nextAnswer);
    addTo(this.#used, this.#nameOf(point), point.used);
  }

  has(point: Point): boolean {
    const dead = point.nextAnswer > this.#lastAnswer ? undefined : this.#used.get(this.#nameOf(point));
    return dead?.some((used) => used.every((count, at) => count <= (point.used[at] ?? 0))) ?? false;
  }
}

class Moves {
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
    this.#unknown = [...grouped(unknown, amountOf)]
      .slice(0, maxAmounts)
      .sort(([one], [other]) => Math.abs(other) - Math.abs(one));
  }

  /** The remaining additions, if no answer remains. */
  restAfter({ answers, adds, nextAnswer, nextAdd }: Point): readonly Step[] | null {
    if (answers.length > 0 || nextAnswer < this.#answers.length) return null;
    return [...adds, ...lazySequence(this.#adds.length - nextAdd, (at) => itemAt(this.#adds, nextAdd + at))].sort(
      byCall,
    );
  }

  /** Takes in all that is called before the first remaining answer ends. */
  loaded(point: Point) {
    const answers = [...point.answers];
    const adds = [...point.adds];
    let { nextAnswer, nextAdd } = point;
    let untilNs = answers.reduce((min, { endNs }) => Math.min(min, endNs), Infinity);
    for (let one = this.#answers.at(nextAnswer); one !== undefined && one.callNs <= untilNs;) {
      answers.push(one);
      untilNs = Math.min(untilNs, one.endNs);
      one = this.#answers.at(++nextAnswer);
    }
    for (let one = this.#adds.at(nextAdd); one !== undefined && one.callNs <= untilNs; one = this.#adds.at(++nextAdd))
      adds.push(one);
    if (nextAdd > point.nextAdd) adds.sort(byEnd);
    return { answers, adds, nextAnswer, nextAdd, untilNs };
  }

  /** The answers that may come next. A counter that moves one way passes its totals in order. */
  candidates(answers: readonly Step[]): readonly Step[] {
    if (this.sign === 0) return answers.toSorted(byEnd);
    const isBefore = (one: Step, other: Step): boolean =>
      this.sign * (totalBefore(one) - totalBefore(other) || amountOf(one) - amountOf(other)) < 0;
    return [answers.reduce((first, one) => (isBefore(one, first) ? one : first))];
  }

  /** The points after one more answer, the most promising first. */
  *from(point: Point): Generator<Point, void> {
    const { answers, adds, nextAnswer, nextAdd, untilNs } = this.loaded(point);
    const candidates = this.candidates(answers);
    for (const needsUnknown of this.areEqual ? [null] : [false, true])
      for (const answer of candidates) {
        const due = adds.filter(({ endNs }) => endNs < answer.callNs);
        const free = adds.slice(due.length);
        const gap = due.reduce((rest, add) => rest - amountOf(add), totalBefore(answer) - point.total);
        for (const choice of this.#choices(free, gap, untilNs)) {
          if (needsUnknown === (choice.missing === 0)) continue;
          const used = choice.missing === 0 ? point.used : this.#fill(choice, point.used);
          if (used === null) continue;
          const taken = new Set<Step>();
          for (let link = choice.taken; link !== null; link = link.rest) taken.add(link.add);
          const unknown =
            used === point.used
              ? []
              : this.#unknown.flatMap(([, own], at) => own.slice(point.used[at] ?? 0, used[at] ?? 0));
          yield {
            total: Number(answer.operation.output),
            answers: answers.filter((one) => one !== answer),
            adds: taken.size === 0 ? free : free.filter((add) => !taken.has(add)),
            nextAnswer,
            nextAdd,
            used,
            placed: [...[...due, ...taken, ...unknown].sort(byCall), answer],
          };
        }
      }
  }

  /** `free` is in order of return. Of equal amounts, the one that ends first is taken first. */
  *#choices(free: readonly Step[], gap: number, untilNs: number): Generator<Choice> {
    const waiting: Choice[] = this.sign * gap < 0 ? [] : [{ next: 0, missing: gap, untilNs, passed: [], taken: null }];
    const lastWork = this.work + workOfChoices + free.length;
    for (let choice = waiting.pop(); choice !== undefined; choice = waiting.pop()) {
      if (this.work++ >= lastWork) return;
      const { missing, untilNs: limitNs, passed, taken } = choice;
      const add = free[choice.next];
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

  /** Makes up what a choice misses with unknown additions. Returns how many of each are then used. */
  #fill({ missing, untilNs, passed }: Choice, before: readonly number[]): readonly number[] | null {
    const used = this.#unknown.map((_, at) => before[at] ?? 0);
    const lastWork = this.work + workOfChoices;
    const fits = (at: number, rest: number): boolean => {
      const [amount, adds] = this.#unknown[at] ?? [0, []];
      if (rest === 0 || amount === 0 || this.work++ > lastWork) return rest === 0;
      const first = used[at] ?? 0;
      const useful = passed.includes(amount) ? 0 : Math.max(this.sign === 0 ? 1 : 0, Math.floor(rest / amount));
      let max = 0;
      while (max < useful && (adds[first + max]?.callNs ?? Infinity) <= untilNs) max += 1;
      // An amount that leads away from the sum is tried last.
      const isAway = rest / amount < 1;
      for (let tried = 0; tried <= max; tried++) {
        const count = isAway ? tried : max - tried;
        used[at] = first + count;
        if (fits(at + 1, rest - count * amount)) return true;
      }
      used[at] = first;
      return false;
    };
    return fits(0, missing) ? used : null;
  }
}
