// Judges a counter without a general search. counter-order.ts tries to build a linearization. If that fails, a few
// rules look for an answer that is certainly wrong. An "answer" here is an operation that shows the counter's total.
//
// If all additions are equal, the result is exact. With different amounts, the question contains the subset-sum
// problem. An order may then stay undiscovered although no rule is broken, and the result is "undecided".
import { pickWhere, itemAt, findLast, toArray, lazyList, filter } from "../../../history/index.js";
import type { JsonValue, Operation, ReadonlyList } from "../../../history/index.js";
import type { Claim, DirectAnswer, Found } from "../../../checker/index.js";
import { byEnd, maxShown, violationFrom, stepAt, findingWithoutReason } from "./answer.js";
import type { OperationInterval } from "./answer.js";
import { outOfBounds, showsTotal } from "./counter-bounds.js";
import { amountOf, orderOfCounter, totalBefore } from "./counter-order.js";

/** What is proved if the result is "undecided". */
const withinBounds =
  "each answer lies between the sum of the additions that surely happened and of those that may have happened";

/** Judges the validated operations of one key. Unless `initial` is a number, the counter starts at 0. */
export function judgeCounter(operations: ReadonlyList<Operation>, initial: JsonValue): DirectAnswer {
  const start = typeof initial === "number" ? initial : 0;
  const notFailed = pickWhere(operations, ({ outcome }) => outcome !== "fail").indices;
  const callNs = (position: number): number => itemAt(operations, position).callNs;
  // A history from a run or a file is in order of call, but an array of operations need not be.
  if (Array.isArray(operations)) notFailed.sort((one, other) => callNs(one) - callNs(other) || one - other);
  const steps = lazyList(notFailed.length, (index) => stepAt(operations, notFailed[index] ?? -1));

  const amounts = new Set(lazyList(steps.length, (index) => amountOf(itemAt(steps, index))));
  amounts.delete(0);
  const signs = new Set([...amounts].map(Math.sign));
  // The direction in which the counter moves: 1, -1, or 0 for both.
  const [commonSign = 1] = signs;
  const sign = signs.size > 1 ? 0 : commonSign;
  // With equal amounts, `orderOfCounter` finds an order whenever one exists, so its failure proves a violation.
  const isExact = amounts.size <= 1;

  const attempt = orderOfCounter(steps, start, sign, isExact);
  if ("order" in attempt) return { kind: "linearizable", order: attempt.order };

  // `outside` is the finding for the first answer that is out of its bounds.
  const [outside] = outOfBounds(operations, start);
  if (outside !== undefined) return { kind: "violation", found: [reclassify(outside, operations, start)] };

  const all = toArray(steps);
  const answers = all.filter(({ operation }) => showsTotal(operation));
  const oneWayFinding = sign === 0 ? null : (fellBehind(all, answers, sign) ?? jumpedOver(answers, sign));
  const explained = oneWayFinding ?? unreachableTotal(answers, start, amounts);
  const found = explained ?? (isExact ? findingWithoutReason(attempt.stuck) : null);
  const proved = sign === 0 ? withinBounds : `${withinBounds}, and none falls behind an earlier answer`;
  return violationFrom(found === null ? [] : [found]) ?? { kind: "undecided", proved };
}

/**
 * Refines the class of an answer that is out of bounds. A read that misses additions is only stale, and not a lost
 * write, if the key's last answer is within its bounds. A total far from all possible sums is a value from nowhere.
 */
function reclassify(found: Found, operations: ReadonlyList<Operation>, start: number): Found {
  const [wrong] = found.operations;
  if (wrong === undefined) return found;

  const total = Number(wrong.output);
  const begun = [...filter(operations, (add) => add.function === "add" && add.callNs <= (wrong.returnNs ?? Infinity))];
  /** The sum of the positive amounts (`side` 1), or the magnitude of the sum of the negative ones (`side` -1). */
  const sumOf = (adds: readonly Operation[], side: number): number =>
    adds.reduce((sum, { input }) => sum + Math.max(0, side * Number(input)), 0);
  const side = found.kind === "below" ? -1 : 1;
  const possible = begun.filter(({ outcome }) => outcome !== "fail");
  // How far the total lies beyond what the counter could reach if only the additions in that direction had happened.
  const excess = side * (total - start) - sumOf(possible, side);

  if (excess > 0) {
    // A single failed addition that is large enough would explain the total, so it is shown with the answer.
    const denied = begun.findLast(({ outcome, input }) => outcome === "fail" && side * Number(input) >= excess);
    if (denied !== undefined) return { ...found, name: "wrong answer", operations: [denied, wrong] };
    // The total is from nowhere if not even a repetition of every addition so far reaches it.
    return { ...found, name: excess > sumOf(possible, side) ? "value from nowhere" : "resurrected write" };
  }

  const last = findLast(operations, showsTotal);
  const hasLaterAnswer = wrong.function === "get" && last !== undefined && last.callNs > (wrong.returnNs ?? Infinity);
  const isLastRight = [...outOfBounds(operations, start)].at(-1)?.operations[0]?.index !== last?.index;
  return { ...found, name: hasLaterAnswer && isLastRight ? "stale read" : "lost write" };
}

/**
 * A "floor" is an answer that has returned. Its total, plus the additions that were called after its return and have
 * returned too, is a lower bound for later answers.
 */
interface Floor {
  readonly step: OperationInterval;
  /** The floor's "lead": by how much its bound exceeds the bound of the floor before it. */
  above: number;
}

/**
 * The least total that a counter which only grows can show, given the operations that have returned so far.
 * For a counter that only shrinks, `sign` is -1, and all totals and amounts are negated.
 */
class LowerBound {
  /** The bound of the newest floor, which is the highest. */
  min = -Infinity;
  /**
   * The floors in order of return. An addition that raises one floor also raises all older ones, so a newer floor that
   * an older one has caught up with can never matter again, and is removed.
   */
  readonly #floors: Floor[] = [];

  constructor(private readonly sign: number) {}

  /** The answer from which `min` derives. */
  get answer(): OperationInterval | undefined {
    return this.#floors.at(-1)?.step;
  }

  /** Takes in an operation. The operations must come in order of return. */
  add(step: OperationInterval): void {
    const { callNs, operation } = step;
    const floors = this.#floors;

    // The addition raises the floors that returned before its call, and thereby reduces the lead of the newer floors.
    // What is left of it after it has used up all their leads raises the bound.
    const firstNotRaised = floors.findLastIndex((floor) => floor.step.endNs < callNs) + 1;
    let gain = firstNotRaised === 0 ? 0 : this.sign * amountOf(step);
    for (let floor = floors[firstNotRaised]; floor !== undefined && gain > 0; floor = floors[firstNotRaised]) {
      const used = Math.min(gain, floor.above);
      gain -= used;
      floor.above -= used;
      if (floor.above === 0) floors.splice(firstNotRaised, 1);
    }
    this.min += gain;

    const total = showsTotal(operation) ? this.sign * Number(operation.output) : -Infinity;
    if (total > this.min) floors.push({ step, above: total - this.min });
    this.min = Math.max(this.min, total);
  }
}

/** Finds an answer below an earlier answer plus the additions that lie wholly between the two. */
function fellBehind(
  steps: readonly OperationInterval[],
  answers: readonly OperationInterval[],
  sign: number,
): Found | null {
  const ended = steps.filter(({ endNs }) => endNs < Infinity).sort(byEnd);
  const bound = new LowerBound(sign);
  let next = 0;

  for (const answer of answers) {
    for (let step = ended[next]; step !== undefined && step.endNs < answer.callNs; step = ended[++next])
      bound.add(step);

    const earlier = bound.answer;
    if (earlier === undefined || sign * totalBefore(answer) >= bound.min) continue;
    return behindFinding(earlier, answer, ended);
  }
  return null;
}

/** The finding that `answer` fell behind `earlier`. `ended` are all operations that returned, in order of return. */
function behindFinding(
  earlier: OperationInterval,
  answer: OperationInterval,
  ended: readonly OperationInterval[],
): Found {
  const between = ended.filter(
    (step) => step.callNs > earlier.endNs && step.endNs < answer.callNs && amountOf(step) !== 0,
  );
  const added = between.reduce((sum, step) => sum + amountOf(step), 0);
  const claim: Claim = { says: "behind", operation: answer.operation.index, since: earlier.operation.index, added };

  const lastBetween = between.slice(-(maxShown - 2));
  const operations = [earlier, ...lastBetween, answer].map(({ operation }) => operation);
  const name = answer.operation.function === "get" ? "stale read" : "wrong answer";
  return { kind: "behind", name, operations, claims: [claim] };
}

const greatestCommonDivisor = (left: number, right: number): number =>
  right === 0 ? Math.abs(left) : greatestCommonDivisor(right, left % right);

/** Finds a total whose distance from `start` is no multiple of the greatest common divisor of all amounts. */
function unreachableTotal(
  answers: readonly OperationInterval[],
  start: number,
  amounts: ReadonlySet<number>,
): Found | null {
  const divisor = [...amounts].reduce(greatestCommonDivisor, 0) || 1;
  const unreachable = answers.find(({ operation }) => (Number(operation.output) - start) % divisor !== 0);
  return unreachable === undefined ? null : findingWithoutReason([unreachable]);
}

/**
 * Finds a total that another addition jumped over. For example, no read can return 4 if an `add 5` went from 2 to 7.
 */
function jumpedOver(answers: readonly OperationInterval[], sign: number): Found | null {
  const sorted = answers.toSorted(
    (one, other) => sign * (totalBefore(one) - totalBefore(other) || amountOf(one) - amountOf(other)),
  );
  const jumpedIndex = sorted.findIndex(
    (step, index) => index > 0 && sign * totalBefore(step) < sign * Number(sorted[index - 1]?.operation.output),
  );
  return jumpedIndex === -1 ? null : findingWithoutReason([sorted[jumpedIndex - 1], sorted[jumpedIndex]]);
}
