// Judges a counter. If all additions are equal, the answer is exact. With other amounts the question
// contains the subset-sum problem, so an order may stay undiscovered although all bounds hold.
import { pickWhere, itemAt, findLast, toArray, lazySequence, filter } from "../../../history/index.js";
import type { JsonValue, Operation, Sequence } from "../../../history/index.js";
import type { Claim } from "../../explain/claims.js";
import { byEnd, maxShown, refuted, stepAt, unexplained } from "./answer.js";
import type { DirectAnswer, Found, Step } from "./answer.js";
import { outOfBounds, showsTotal } from "./counter-bounds.js";
import { amountOf, orderOfCounter, totalBefore } from "./counter-order.js";

const withinBounds =
  "each answer lies between the sum of the additions that surely happened and of those that may have happened";

export function judgeCounter(operations: Sequence<Operation>, initial: JsonValue): DirectAnswer {
  const start = typeof initial === "number" ? initial : 0;
  const happened = pickWhere(operations, ({ outcome }) => outcome !== "fail").places;
  const callNs = (position: number): number => itemAt(operations, position).callNs;
  // Only an array may be out of order.
  if (Array.isArray(operations)) happened.sort((one, other) => callNs(one) - callNs(other) || one - other);
  const steps = lazySequence(happened.length, (at) => stepAt(operations, happened[at] ?? -1));
  const amounts = new Set(lazySequence(steps.length, (at) => amountOf(itemAt(steps, at))));
  amounts.delete(0);
  const signs = new Set([...amounts].map(Math.sign));
  const [sign = 1] = signs.size > 1 ? [0] : signs;
  const isExact = amounts.size <= 1;
  const tried = orderOfCounter(steps, start, sign, isExact);
  if ("order" in tried) return { kind: "linearizable", order: tried.order };
  const [beyond] = outOfBounds(operations, start);
  if (beyond !== undefined) return { kind: "violation", found: [named(beyond, operations, start)] };
  const all = toArray(steps);
  const seen = all.filter(({ operation }) => showsTotal(operation));
  const found =
    (sign === 0 ? null : (fellBehind(all, seen, sign) ?? overlap(seen, sign))) ??
    offTheGrid(seen, start, amounts) ??
    (isExact ? unexplained(tried.stuck) : null);
  const proved = sign === 0 ? withinBounds : `${withinBounds}, and none falls behind an earlier answer`;
  return refuted(found === null ? [] : [found]) ?? { kind: "undecided", proved };
}

/** A read that misses additions is only stale if the last answer has them. A total far from all sums is garbage. */
function named(found: Found, operations: Sequence<Operation>, start: number): Found {
  const [wrong] = found.operations;
  if (wrong === undefined) return found;
  const total = Number(wrong.output);
  const begun = [...filter(operations, (one) => one.function === "add" && one.callNs <= (wrong.returnNs ?? Infinity))];
  const sumOf = (adds: readonly Operation[], side: number): number =>
    adds.reduce((sum, { input }) => sum + Math.max(0, side * Number(input)), 0);
  const side = found.kind === "below" ? -1 : 1;
  const possible = begun.filter(({ outcome }) => outcome !== "fail");
  const excess = side * (total - start) - sumOf(possible, side);
  if (excess > 0) {
    const denied = begun.findLast(({ outcome, input }) => outcome === "fail" && side * Number(input) >= excess);
    if (denied !== undefined) return { ...found, name: "wrong answer", operations: [denied, wrong] };
    // No repetition of all additions so far reaches it.
    return { ...found, name: excess > sumOf(possible, side) ? "value from nowhere" : "resurrected write" };
  }
  const last = findLast(operations, showsTotal);
  const isMadeUp = wrong.function === "get" && last !== undefined && last.callNs > (wrong.returnNs ?? Infinity);
  const isLastRight = [...outOfBounds(operations, start)].at(-1)?.operations[0]?.index !== last?.index;
  return { ...found, name: isMadeUp && isLastRight ? "stale read" : "lost write" };
}

/** An answer, and by how much it raises the least total above that of the floor before it. */
interface Floor {
  readonly step: Step;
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
      const at = floors.findLastIndex((floor) => floor.step.endNs < callNs) + 1;
      let gain = at === 0 ? 0 : sign * amountOf(step);
      for (let floor = floors[at]; floor !== undefined && gain > 0; floor = floors[at]) {
        const used = Math.min(gain, floor.above);
        gain = gain - used;
        floor.above = floor.above - used;
        if (floor.above === 0) floors.splice(at, 1);
      }
      min += gain;
      const total = showsTotal(operation) ? sign * Number(operation.output) : -Infinity;
      if (total > min) floors.push({ step, above: total - min });
      min = Math.max(min, total);
    }
    const since = floors.at(-1)?.step;
    if (since === undefined || sign * totalBefore(answer) >= min) continue;
    const between = ended.filter((one) => one.callNs > since.endNs && one.endNs < answer.callNs && amountOf(one) !== 0);
    const added = between.reduce((sum, one) => sum + amountOf(one), 0);
    const claim: Claim = { says: "behind", operation: answer.operation.index, since: since.operation.index, added };
    const operations = [since, ...between.slice(2 - maxShown), answer].map(({ operation }) => operation);
    const name = answer.operation.function === "get" ? "stale read" : "wrong answer";
    return { kind: "behind", name, operations, claims: [claim] };
  }
  return null;
}

const divisorOf = (one: number, other: number): number => (other === 0 ? Math.abs(one) : divisorOf(other, one % other));

/** Finds a total that no sum of the amounts gives, because they have a common divisor. */
function offTheGrid(seen: readonly Step[], start: number, amounts: ReadonlySet<number>): Found | null {
  const divisor = [...amounts].reduce(divisorOf, 0) || 1;
  const odd = seen.find(({ operation }) => (Number(operation.output) - start) % divisor !== 0);
  return odd === undefined ? null : unexplained([odd]);
}

/** Finds an answer inside the range that another addition says it crossed. */
function overlap(seen: readonly Step[], sign: number): Found | null {
  const sorted = seen.toSorted(
    (one, other) => sign * (totalBefore(one) - totalBefore(other) || amountOf(one) - amountOf(other)),
  );
  const at = sorted.findIndex(
    (step, place) => place > 0 && sign * totalBefore(step) < sign * Number(sorted[place - 1]?.operation.output),
  );
  return at === -1 ? null : unexplained([sorted[at - 1], sorted[at]]);
}
