// Decides whether a queue with distinct values is linearizable, in O(n log n). By Henzinger, Sezgin and Vafeiadis
// ("Aspect-oriented linearizability proofs", 2013), it is linearizable exactly if:
// - no value comes out too early or twice (messages.ts);
// - no value overtakes another, unless the queue is unordered (queue-order.ts);
// - each dequeue that finds nothing has a moment at which no value must be inside.
//
// An indeterminate ("unknown") dequeue can only have taken a value that no other dequeue returned. Of these values, the
// unknown dequeue that was called first is given the one whose enqueue returned first, and so on, because no other
// choice empties the queue sooner. Each value thus gets a "stay", the pair of its enqueue and its dequeue (see
// queue-order.ts).
//
// If values repeat, it is a guess which enqueue a dequeue belongs to. A guess can prove linearizability, but it cannot
// refute it, so a violation is then looked for only among the values that are enqueued once.
//
// A "drain" is one request that empties the queue. The history has it as several dequeues, whose input gives their
// order within the drain, called their "turn".
import { countWhile } from "../../../common/index.js";
import { drainPlaceOf, pickWhere, toArray } from "../../../history/index.js";
import type { JsonValue, Operation, ReadonlyList } from "../../../history/index.js";
import type { Claim, DirectAnswer, Found } from "../../../checker/index.js";
import { byCall, byEnd, compareTimes, violationFrom, LazyInterval, findingWithoutReason } from "./answer.js";
import type { OperationInterval } from "./answer.js";
import { copiesOf, messagesOf, wronglyTaken, type Message } from "./messages.js";
import { explainEmptyDequeue, explainOvertaking } from "./queue-findings.js";
import { linearizeUnordered, linearizeFifo, type Stay } from "./queue-order.js";

/** What is proved if the result is "undecided". */
const weakerProperty =
  "no value comes out too early or too often, none is missing when the queue is last found empty, and the values that are enqueued once are linearizable";

/** Judges the validated operations of one key. `isOrdered` says that the queue is first in, first out. */
export function judgeQueue(operations: ReadonlyList<Operation>, initial: JsonValue, isOrdered: boolean): DirectAnswer {
  const messages = messagesOf(operations, initial);
  const unknown: OperationInterval[] = [];
  const empties: OperationInterval[] = [];
  for (let position = 0; position < operations.length; position++) {
    const operation = operations.at(position);
    if (operation?.function !== "dequeue" || operation.outcome === "fail") continue;
    if (operation.returnNs === null) unknown.push(new LazyInterval(operations, position));
    else if (operation.output === null) empties.push(new LazyInterval(operations, position));
  }
  unknown.sort(byCall);

  const wrongDequeues = [...wronglyTaken(messages, operations)];
  const judge = (subset: Iterable<Message>) => judgeStays(staysOf(subset, unknown), empties, unknown, isOrdered);
  const resultForAll = wrongDequeues.length === 0 ? judge(messages) : null;
  if (resultForAll !== null && "order" in resultForAll) return { kind: "linearizable", order: resultForAll.order };

  // A linearizable history stays linearizable if all operations on some values are removed. So a violation among the
  // values that need no guess is a violation of the whole history.
  const unambiguous = pickWhere(
    messages,
    (message) => copiesOf(message) === 1 && message.takes.length <= 1 && !isTakenEarly(message),
  );
  const resultForUnambiguous =
    resultForAll !== null && unambiguous.length === messages.length ? resultForAll : judge(unambiguous);
  const found = [...wrongDequeues, ...("found" in resultForUnambiguous ? resultForUnambiguous.found : [])];
  const lastEmpty = empties.toSorted(byCall).at(-1);
  if (found.length === 0 && lastEmpty !== undefined) found.push(...missingAt(lastEmpty, toArray(messages), unknown));
  return violationFrom(found) ?? { kind: "undecided", proved: weakerProperty };
}

const isTakenEarly = ({ puts: [put], takes: [take] }: Message): boolean =>
  put !== undefined && take !== undefined && take.endNs < put.callNs;

/** Returns a finding if more values were inside when `empty` found nothing than unknown dequeues can have taken. */
function missingAt(
  empty: OperationInterval,
  messages: readonly Message[],
  unknown: readonly OperationInterval[],
): readonly Found[] {
  // The enqueues that were acknowledged before `empty` began, and whose values no answered dequeue can have taken yet.
  const left = messages.flatMap(({ puts, takes }) =>
    puts.filter(({ endNs }) => endNs < empty.callNs).slice(takes.filter(({ callNs }) => callNs <= empty.endNs).length),
  );
  const maxTaken = unknown.filter(({ callNs }) => callNs <= empty.endNs).length;
  if (left.length <= maxTaken) return [];

  const { operations } = findingWithoutReason([...left, empty]);
  const claim: Claim = { says: "copies left", operation: empty.operation.index, count: left.length, unknown: maxTaken };
  const isLost = messages.some(({ puts, takes }) => puts.filter(({ endNs }) => endNs < Infinity).length > takes.length);
  return [{ kind: "left", name: isLost ? "lost write" : "wrong answer", operations, claims: [claim] }];
}

/**
 * An invented time for the enqueue of the initial value at this index. Such times lie before any time of a history, and
 * are 1024 apart because smaller steps would be lost to rounding at this magnitude.
 */
const initialNs = (index: number): number => -(2 ** 60) + 1024 * index;

/** At most this many enqueues of one value are tried for a dequeue. */
const maxTried = 32;

/** Pairs enqueues with dequeues. An unknown enqueue that no dequeue needs is taken not to have happened. */
function staysOf(messages: Iterable<Message>, unknown: readonly OperationInterval[]): readonly Stay[] {
  const stays: Stay[] = [];
  /** Adds a stay. A value of the initial list has no enqueue, and enters at `initialTimeNs`. */
  const add = (put: OperationInterval | null, take: OperationInterval | undefined, initialTimeNs = 0): void => {
    const inFromNs = put?.callNs ?? initialTimeNs;
    const outByNs = take?.endNs ?? Infinity;
    const inByNs = put?.endNs ?? initialTimeNs;
    const outFromNs = take?.callNs ?? Infinity;
    stays.push({ put, take: take ?? null, inFromNs, inByNs, outFromNs, outByNs });
  };

  for (const { initially, puts, takes } of messages) {
    for (const [count, index] of initially.entries()) add(null, takes[count], initialNs(index));

    // Each dequeue gets the acknowledged enqueue that returned first among those that had begun in time, or else an
    // unknown one. `waiting` has the unknown enqueues first, and then the others from the last return to the first.
    const waiting = puts.length === 1 ? [...puts] : puts.toSorted(byEnd).reverse();
    for (const take of initially.length === 0 ? takes : takes.slice(initially.length)) {
      const isBegun = ({ callNs }: OperationInterval): boolean => callNs <= take.endNs;
      const unknownCount = countWhile(waiting.length, (index) => waiting[index]?.endNs === Infinity);
      const from = Math.max(unknownCount, waiting.length - maxTried);
      const lastBegun = waiting.slice(from).findLastIndex(isBegun);
      const [put = null] = waiting.splice(lastBegun === -1 ? Math.max(0, unknownCount - 1) : from + lastBegun, 1);
      add(put, take);
    }
    for (const put of waiting) if (put.endNs < Infinity) add(put, undefined);
  }

  // The unknown dequeues take the values that no other dequeue returned, the oldest value first.
  const undelivered = stays.filter(({ take }) => take === null).sort((one, other) => one.inByNs - other.inByNs);
  for (const [count, stay] of undelivered.entries()) {
    stay.take = unknown[count] ?? null;
    stay.outFromNs = stay.take?.callNs ?? Infinity;
  }
  return stays;
}

/** Orders the stays and the dequeues that found nothing (`empties`), or says why they have no order. */
function judgeStays(
  stays: readonly Stay[],
  empties: readonly OperationInterval[],
  unknown: readonly OperationInterval[],
  isOrdered: boolean,
): { readonly order: readonly number[] } | { readonly found: readonly Found[] } {
  const emptyStays = empties.map((take): Stay => {
    const { callNs, endNs } = take;
    return { put: null, take, inFromNs: callNs, inByNs: endNs, outFromNs: callNs, outByNs: endNs, isEmpty: true };
  });
  const all = [...stays, ...emptyStays];

  // Only the dequeues of a drain have an input.
  const drained = all.filter(({ take }) => take !== null && take.endNs < Infinity && take.operation.input !== null);
  const drains = [...Map.groupBy(drained, (stay) => drainPlaceOfStay(stay)?.drain).values()].map((ofDrain) =>
    turnsOf(ofDrain, isOrdered),
  );
  for (const stay of stays) narrow(stay);
  const context = { stays, unknown };

  const swap = isOrdered ? drains.map(findSwap).find((pair) => pair !== null) : undefined;
  if (swap !== undefined) return { found: [explainOvertaking(...swap, context)] };

  for (const turns of drains) followTurns(turns, isOrdered);
  const impossible = stays.find((stay) => stay.inFromNs > stay.inByNs || stay.outFromNs > stay.outByNs);
  if (impossible !== undefined) return { found: [findingWithoutReason([impossible.put, impossible.take])] };

  const blocked = placeEmptyDequeues(emptyStays, stays);
  if (blocked.length > 0) {
    // The `blocked` dequeues found nothing although the queue was never empty during them. The last of them comes after
    // the most enqueues, so it tells best how many values are lost. If no value is lost, the first one is reported.
    const last = explainEmptyDequeue(blocked.at(-1), context);
    return { found: last[0]?.kind === "lost" ? last : explainEmptyDequeue(blocked[0], context) };
  }

  // Placing the empty dequeues has narrowed their intervals, which the other turns of their drains must follow.
  for (const turns of drains) followTurns(turns, isOrdered);
  if (!isOrdered) return { order: linearizeUnordered(all) };
  const ordered = linearizeFifo(all);
  return "order" in ordered ? ordered : { found: [explainOvertaking(ordered.ahead, ordered.behind, context)] };
}

const drainPlaceOfStay = ({ take }: Stay) => drainPlaceOf(take?.operation.input ?? null);

/** Narrows the intervals of a stay by the rule that a value is enqueued before it is dequeued. */
function narrow(stay: Stay): void {
  stay.inByNs = Math.min(stay.inByNs, stay.outByNs);
  stay.outFromNs = Math.max(stay.outFromNs, stay.inFromNs);
}

/** The dequeues of one drain, grouped by turn, in order of turn. */
type Turns = readonly (readonly Stay[])[];

/**
 * Sets the `turn` of a drain's dequeues. The one that finds nothing is last, and in an unordered queue all others tie.
 */
function turnsOf(stays: readonly Stay[], isOrdered: boolean): Turns {
  for (const stay of stays) {
    if (stay.isEmpty === true) stay.turn = Infinity;
    else stay.turn = isOrdered ? (drainPlaceOfStay(stay)?.place ?? 0) : 0;
  }
  const sorted = stays.toSorted((one, other) => compareTimes(one.turn ?? 0, other.turn ?? 0));
  return [...Map.groupBy(sorted, ({ turn }) => turn).values()];
}

/** Finds two values that a drain returned in the opposite order of their enqueues. */
function findSwap(turns: Turns): readonly [older: Stay, newer: Stay] | null {
  let newest: Stay | undefined;
  for (const turn of turns) {
    const older = turn.find((stay) => stay.isEmpty !== true && stay.inByNs < (newest?.inFromNs ?? -Infinity));
    if (older !== undefined && newest !== undefined) return [older, newest];
    for (const stay of turn) if (stay.inFromNs > (newest?.inFromNs ?? -Infinity)) newest = stay;
  }
  return null;
}

/**
 * Makes the intervals of a drain's stays agree with the order of its turns. A stay's interval is narrowed so that it
 * neither begins before the intervals of earlier turns begin, nor ends after those of later turns end.
 */
function followTurns(turns: Turns, isOrdered: boolean): void {
  /** Goes through the turns of `list`, and limits each stay's `field` by the maximum or minimum of the turns before. */
  const propagate = (field: "inFromNs" | "inByNs" | "outFromNs" | "outByNs", pick: Math["max"], list: Turns): void => {
    let bound: number | null = null;
    for (const turn of list) {
      for (const stay of turn) stay[field] = pick(stay[field], bound ?? stay[field]);
      for (const stay of turn) bound = pick(stay[field], bound ?? stay[field]);
    }
  };

  propagate("outFromNs", Math.max, turns);
  propagate("outByNs", Math.min, turns.toReversed());
  if (isOrdered) propagate("inFromNs", Math.max, turns);
  if (isOrdered) propagate("inByNs", Math.min, turns.toReversed());
  for (const turn of turns) for (const stay of turn) narrow(stay);
}

/**
 * Narrows the interval of each dequeue that found nothing to the first moment at which no value must be inside.
 * Returns the dequeues that have no such moment.
 */
function placeEmptyDequeues(emptyStays: readonly Stay[], stays: readonly Stay[]): readonly Stay[] {
  const inside = stays.filter(({ inByNs, outFromNs }) => inByNs < outFromNs);
  inside.sort((one, other) => one.inByNs - other.inByNs);

  const blocked: Stay[] = [];
  let next = 0;
  // The first moment, from the call of the current dequeue on, at which no value must be inside.
  let freeNs = -Infinity;
  for (const empty of emptyStays.toSorted((one, other) => one.outFromNs - other.outFromNs)) {
    freeNs = Math.max(freeNs, empty.outFromNs);
    for (let stay = inside[next]; stay !== undefined && stay.inByNs < freeNs; stay = inside[++next])
      freeNs = Math.max(freeNs, stay.outFromNs);
    if (freeNs > empty.outByNs) {
      blocked.push(empty);
      continue;
    }
    empty.inFromNs = freeNs;
    empty.inByNs = freeNs;
    empty.outFromNs = freeNs;
    empty.outByNs = freeNs;
  }
  return blocked;
}
