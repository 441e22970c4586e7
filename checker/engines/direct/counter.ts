// Judges a counter without a general search. counter-order.ts tries to build a linearization. If that fails, a few
// rules look for an answer that is certainly wrong.
//
// If all additions are equal, the result is exact. With different amounts, the question contains the subset-sum
// problem. An order may then stay undiscovered although no rule is broken, and the result is "undecided".
import { pickWhere, itemAt, findLast, toArray, lazySequence, filter } from "../../../history/index.js";
import type { JsonValue, Operation, Sequence } from "../../../history/index.js";
import type { Claim } from "../../explain/claims.js";
import { byEnd, maxShown, violationFrom, stepAt, findingWithoutReason } from "./answer.js";
import type { DirectAnswer, Found, Step } from "./answer.js";
import { outOfBounds, showsTotal } from "./counter-bounds.js";
import { amountOf, orderOfCounter, totalBefore } from "./counter-order.js";

const withinBounds =
  "each answer lies between the sum of the additions that surely happened and of those that may have happened";

/** Judges the validated operations of one key. Unless `initial` is a number, the counter starts at 0. */
export function judgeCounter(operations: Sequence<Operation>, initial: JsonValue): DirectAnswer {
  const start = typeof initial === "number" ? initial : 0;
  const happened = pickWhere(operations, ({ outcome }) => outcome !== "fail").places;
  const callNs = (position: number): number => itemAt(operations, position).callNs;
  // A packed history is always in order of call, but an array need not be.
  if (Array.isArray(operations)) happened.sort((one, other) => callNs(one) - callNs(other) || one - other);
  const steps = lazySequence(happened.length, (index) => stepAt(operations, happened[index] ?? -1));

  const amounts = new Set(lazySequence(steps.length, (index) => amountOf(itemAt(steps, index))));
  amounts.delete(0);
  const signs = new Set([...amounts].map(Math.sign));
  // The direction in which the counter moves: 1, -1, or 0 for both.
  const [commonSign = 1] = signs;
  const sign = signs.size > 1 ? 0 : commonSign;
  const isExact = amounts.size <= 1;

  const attempt = orderOfCounter(steps, start, sign, isExact);
  if ("order" in attempt) return { kind: "linearizable", order: attempt.order };

  const [outside] = outOfBounds(operations, start);
  if (outside !== undefined) return { kind: "violation", found: [classified(outside, operations, start)] };

  const all = toArray(steps);
  const seen = all.filter(({ operation }) => showsTotal(operation));
  const ofOneWayCounter = sign === 0 ? null : (fellBehind(all, seen, sign) ?? overlap(seen, sign));
  const explained = ofOneWayCounter ?? unreachableTotal(seen, start, amounts);
  const found = explained ?? (isExact ? findingWithoutReason(attempt.stuck) : null);
  const proved = sign === 0 ? withinBounds : `${withinBounds}, and none falls behind an earlier answer`;
  return violationFrom(found === null ? [] : [found]) ?? { kind: "undecided", proved };
}

/**
 * Refines the class of an answer that is out of bounds. A read that misses additions is only stale, if the last answer
 * is within its bounds again. A total that is far from all possible sums is a value from nowhere.
 */
function classified(found: Found, operations: Sequence<Operation>, start: number): Found {
  const [wrong] = found.operations;
  if (wrong === undefined) return found;

  const total = Number(wrong.output);
  const begun = [...filter(operations, (add) => add.function === "add" && add.callNs <= (wrong.returnNs ?? Infinity))];
  const sumOf = (adds: readonly Operation[], side: number): number =>
    adds.reduce((sum, { input }) => sum + Math.max(0, side * Number(input)), 0);
  const side = found.kind === "below" ? -1 : 1;
  const possible = begun.filter(({ outcome }) => outcome !== "fail");
  const excess = side * (total - start) - sumOf(possible, side);

  if (excess > 0) {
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

/** An earlier answer, which sets a lower bound (a floor) for later totals. */
interface Floor {
  readonly step: Step;
  /** By how much its bound exceeds that of the floor before it. */
  above: number;
}

/** Finds an answer below an earlier answer plus the additions that lie wholly between the two. */
function fellBehind(steps: readonly Step[], seen: readonly Step[], sign: number): Found | null {
  const ended = steps.filter(({ endNs }) => endNs < Infinity).sort(byEnd);
  // An older floor gains whatever a newer one gains, so a newer one is kept only while it is higher.
  const floors: Floor[] = [];
  let min = -Infinity;
  let next = 0;

  for (const answer of seen) {
    for (let step = ended[next]; step !== undefined && step.endNs < answer.callNs; step = ended[++next]) {
      const { callNs, operation } = step;
      const index = floors.findLastIndex((floor) => floor.step.endNs < callNs) + 1;
      let gain = index === 0 ? 0 : sign * amountOf(step);
      for (let floor = floors[index]; floor !== undefined && gain > 0; floor = floors[index]) {
        const used = Math.min(gain, floor.above);
        gain = gain - used;
        floor.above = floor.above - used;
        if (floor.above === 0) floors.splice(index, 1);
      }

      min += gain;
      const total = showsTotal(operation) ? sign * Number(operation.output) : -Infinity;
      if (total > min) floors.push({ step, above: total - min });
      min = Math.max(min, total);
    }

    const since = floors.at(-1)?.step;
    if (since === undefined || sign * totalBefore(answer) >= min) continue;

    const between = ended.filter(
      (step) => step.callNs > since.endNs && step.endNs < answer.callNs && amountOf(step) !== 0,
    );
    const added = between.reduce((sum, step) => sum + amountOf(step), 0);
    const claim: Claim = { says: "behind", operation: answer.operation.index, since: since.operation.index, added };
    const operations = [since, ...between.slice(2 - maxShown), answer].map(({ operation }) => operation);
    const name = answer.operation.function === "get" ? "stale read" : "wrong answer";
    return { kind: "behind", name, operations, claims: [claim] };
  }
  return null;
}

const greatestCommonDivisor = (left: number, right: number): number =>
  right === 0 ? Math.abs(left) : greatestCommonDivisor(right, left % right);

/** Finds a total that no sum of the amounts gives, because they have a common divisor. */
function unreachableTotal(seen: readonly Step[], start: number, amounts: ReadonlySet<number>): Found | null {
  const divisor = [...amounts].reduce(greatestCommonDivisor, 0) || 1;
  const unreachable = seen.find(({ operation }) => (Number(operation.output) - start) % divisor !== 0);
  return unreachable === undefined ? null : findingWithoutReason([unreachable]);
}

/**
 * Finds a total that another addition jumped over. For example, no read can return 4 if an `add 5` went from 2 to 7.
 */
function overlap(seen: readonly Step[], sign: number): Found | null {
  const sorted = seen.toSorted(
    (one, other) => sign * (totalBefore(one) - totalBefore(other) || amountOf(one) - amountOf(other)),
  );
  const found = sorted.findIndex(
    (step, index) => index > 0 && sign * totalBefore(step) < sign * Number(sorted[index - 1]?.operation.output),
  );
  return found === -1 ? null : findingWithoutReason([sorted[found - 1], sorted[found]]);
}
