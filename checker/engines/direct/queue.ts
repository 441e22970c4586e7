// Decides whether a queue with distinct values is linearizable, in O(n log n). By Henzinger, Sezgin and Vafeiadis
// ("Aspect-oriented linearizability proofs", 2013), it is iff:
// - no value comes out too early or twice (messages.ts);
// - no value overtakes another, unless the queue is unordered (queue-order.ts);
// - each dequeue that finds nothing has a moment at which no value must be inside.
//
// An indeterminate ("unknown") dequeue can only have taken a value that no other dequeue returned. The first such
// dequeue is given the value that was acknowledged first, and so on, because no other choice frees the queue sooner.
//
// If values repeat, it is a guess which enqueue a dequeue belongs to. A guess can prove linearizability, but it cannot
// refute it, so a violation is then looked for only among the values that are enqueued once.
//
// A "drain" is one request that empties the queue. The history has it as several dequeues, whose input gives their
// order within the drain, called their "turn".
import { countWhile } from "../../../common/index.js";
import { drainPlaceOf, pickWhere, toArray } from "../../../history/index.js";
import type { JsonValue, Operation, Sequence } from "../../../history/index.js";
import { groupBy } from "../../common/values.js";
import type { Claim } from "../../explain/claims.js";
import { byCall, byEnd, compareTimes, violationFrom, LazyStep, findingWithoutReason } from "./answer.js";
import type { DirectAnswer, Found, Step } from "./answer.js";
import { copiesOf, messagesOf, wronglyTaken, type Message } from "./messages.js";
import { explainEmptyDequeue, explainOvertaking } from "./queue-findings.js";
import { linearizeUnordered, linearizeFifo, type Stay } from "./queue-order.js";

const weakerProperty =
  "no value comes out too early or too often, none is missing when the queue is last found empty, and the values that are enqueued once are linearizable";

/** Judges the validated operations of one key. `isOrdered` says that the queue is first in, first out. */
export function judgeQueue(operations: Sequence<Operation>, initial: JsonValue, isOrdered: boolean): DirectAnswer {
  const messages = messagesOf(operations, initial);
  const unknown: Step[] = [];
  const empties: Step[] = [];
  for (let position = 0; position < operations.length; position++) {
    const operation = operations.at(position);
    if (operation?.function !== "dequeue" || operation.outcome === "fail") continue;
    if (operation.returnNs === null) unknown.push(new LazyStep(operations, position));
    else if (operation.output === null) empties.push(new LazyStep(operations, position));
  }
  unknown.sort(byCall);

  const wrong = [...wronglyTaken(messages, operations)];
  const judge = (subset: Iterable<Message>) => judgeStays(staysOf(subset, unknown), empties, unknown, isOrdered);
  const whole = wrong.length === 0 ? judge(messages) : null;
  if (whole !== null && "order" in whole) return { kind: "linearizable", order: whole.order };

  // A linearizable history stays so if all operations on some values are removed. So a violation of a part counts.
  const unambiguous = pickWhere(
    messages,
    (message) => copiesOf(message) === 1 && message.takes.length <= 1 && !isTakenEarly(message),
  );
  const part = whole !== null && unambiguous.length === messages.length ? whole : judge(unambiguous);
  const found = [...wrong, ...("found" in part ? part.found : [])];
  const last = empties.toSorted(byCall).at(-1);
  if (found.length === 0 && last !== undefined) found.push(...missingAt(last, toArray(messages), unknown));
  return violationFrom(found) ?? { kind: "undecided", proved: weakerProperty };
}

const isTakenEarly = ({ puts: [put], takes: [take] }: Message): boolean =>
  put !== undefined && take !== undefined && take.endNs < put.callNs;

/** A finding if more copies were inside at an empty dequeue than other dequeues can have taken. */
function missingAt(empty: Step, messages: readonly Message[], unknown: readonly Step[]): readonly Found[] {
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

/** An invented time for the enqueue of an initial value. They follow each other, before any time of a history. */
const initialNs = (index: number): number => -(2 ** 60) + 1024 * index;

/** At most this many enqueues of one value are tried for a dequeue. */
const maxTried = 32;

/** Pairs enqueues with dequeues. An unknown enqueue that no dequeue needs did not happen. */
function staysOf(messages: Iterable<Message>, unknown: readonly Step[]): readonly Stay[] {
  const stays: Stay[] = [];
  const add = (put: Step | null, take: Step | undefined, sinceNs = 0): void => {
    const inFromNs = put?.callNs ?? sinceNs;
    const outByNs = take?.endNs ?? Infinity;
    const inByNs = put?.endNs ?? sinceNs;
    const outFromNs = take?.callNs ?? Infinity;
    stays.push({ put, take: take ?? null, inFromNs, inByNs, outFromNs, outByNs });
  };

  for (const { initially, puts, takes } of messages) {
    for (const [count, index] of initially.entries()) add(null, takes[count], initialNs(index));
    // The last of the list is the enqueue that returned first. The indeterminate ones stand at its start.
    const waiting = puts.length === 1 ? [...puts] : puts.toSorted(byEnd).reverse();
    for (const take of initially.length === 0 ? takes : takes.slice(initially.length)) {
      const isBegun = ({ callNs }: Step): boolean => callNs <= take.endNs;
      const unknownCount = countWhile(waiting.length, (index) => waiting[index]?.endNs === Infinity);
      const from = Math.max(unknownCount, waiting.length - maxTried);
      const near = waiting.slice(from).findLastIndex(isBegun);
      const [put = null] = waiting.splice(near === -1 ? Math.max(0, unknownCount - 1) : from + near, 1);
      add(put, take);
    }
    for (const put of waiting) if (put.endNs < Infinity) add(put, undefined);
  }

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
  empties: readonly Step[],
  unknown: readonly Step[],
  isOrdered: boolean,
): { readonly order: readonly number[] } | { readonly found: readonly Found[] } {
  const moments = empties.map((take): Stay => {
    const { callNs, endNs } = take;
    return { put: null, take, inFromNs: callNs, inByNs: endNs, outFromNs: callNs, outByNs: endNs, isEmpty: true };
  });
  const all = [...stays, ...moments];

  const drained = all.filter(({ take }) => take !== null && take.endNs < Infinity && take.operation.input !== null);
  const drains = [...groupBy(drained, (stay) => drainPlaceOfStay(stay)?.drain).values()].map((ofDrain) =>
    turnsOf(ofDrain, isOrdered),
  );
  for (const stay of stays) narrow(stay);
  const context = { stays, unknown };

  const swap = isOrdered ? drains.map(findSwap).find((pair) => pair !== null) : undefined;
  if (swap !== undefined) return { found: [explainOvertaking(...swap, context)] };

  for (const turns of drains) followTurns(turns, isOrdered);
  const impossible = stays.find((stay) => stay.inFromNs > stay.inByNs || stay.outFromNs > stay.outByNs);
  if (impossible !== undefined) return { found: [findingWithoutReason([impossible.put, impossible.take])] };

  const blocked = placeMoments(moments, stays);
  if (blocked.length > 0) {
    // The last blocked dequeue tells best how many values are lost.
    const last = explainEmptyDequeue(blocked.at(-1), context);
    return { found: last[0]?.kind === "lost" ? last : explainEmptyDequeue(blocked[0], context) };
  }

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

/** The dequeues of one drain, in groups that follow each other. */
type Turns = readonly (readonly Stay[])[];

function turnsOf(stays: readonly Stay[], isOrdered: boolean): Turns {
  for (const stay of stays) {
    if (stay.isEmpty === true) stay.turn = Infinity;
    else stay.turn = isOrdered ? (drainPlaceOfStay(stay)?.place ?? 0) : 0;
  }
  const sorted = stays.toSorted((one, other) => compareTimes(one.turn ?? 0, other.turn ?? 0));
  return [...groupBy(sorted, ({ turn }) => turn).values()];
}

/** Finds two values that a drain lists against the order of their enqueues. The older one comes first. */
function findSwap(turns: Turns): readonly [older: Stay, newer: Stay] | null {
  let newest: Stay | undefined;
  for (const turn of turns) {
    const older = turn.find((stay) => stay.isEmpty !== true && stay.inByNs < (newest?.inFromNs ?? -Infinity));
    if (older !== undefined && newest !== undefined) return [older, newest];
    for (const stay of turn) if (stay.inFromNs > (newest?.inFromNs ?? -Infinity)) newest = stay;
  }
  return null;
}

/** Narrows the intervals, so that no bound of a turn is earlier than that of the turn before. */
function followTurns(turns: Turns, isOrdered: boolean): void {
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

/** Gives each empty dequeue the first moment at which no value must be inside. Returns those without one. */
function placeMoments(moments: readonly Stay[], stays: readonly Stay[]): readonly Stay[] {
  const inside = stays.filter(({ inByNs, outFromNs }) => inByNs < outFromNs);
  inside.sort((one, other) => one.inByNs - other.inByNs);

  const blocked: Stay[] = [];
  let next = 0;
  let freeNs = -Infinity;
  for (const moment of moments.toSorted((one, other) => one.outFromNs - other.outFromNs)) {
    freeNs = Math.max(freeNs, moment.outFromNs);
    for (let stay = inside[next]; stay !== undefined && stay.inByNs < freeNs; stay = inside[++next])
      freeNs = Math.max(freeNs, stay.outFromNs);
    if (freeNs > moment.outByNs) {
      blocked.push(moment);
      continue;
    }
    moment.inFromNs = freeNs;
    moment.inByNs = freeNs;
    moment.outFromNs = freeNs;
    moment.outByNs = freeNs;
  }
  return blocked;
}
