// Jepsen's tests of queues end with a `:drain`, which dequeues until the queue is empty and returns all it got.
// The models of queues know only single dequeues. So a drain becomes one dequeue for each element, and a last one that
// finds nothing. Other clients may act in between, so each dequeue has its own process and spans the whole drain.
// The input of each dequeue (a `DrainPlace`) records its position within the drain.
import { nil, printEdn, type DrainPlace, type Edn, type JsonValue } from "../../../history/index.js";
import type { Calls, Call } from "./calls.js";
import { itemsIn } from "./entry.js";

/** The dequeues of a drain. Null stands for a dequeue whose outcome is unknown. */
export type DrainDequeues = readonly ({ readonly input: DrainPlace; readonly output: Edn } | null)[];

/**
 * The dequeues of each drain, by the index of its call. A drain that failed took nothing, and is left out. One that did
 * not finish gets an indeterminate dequeue for each element that it may have taken, and at least one. `initial` lists
 * the elements that each queue has at first.
 */
export function drainsIn(calls: Calls, initial: JsonValue = null): ReadonlyMap<number, DrainDequeues> {
  const drains = new Map<number, DrainDequeues>();
  if (!calls.entries.some((shape) => shape.function === "drain")) return drains;

  const unfinished: Call[] = [];
  for (const operation of calls) {
    const { call, completion } = operation;
    if (call.function !== "drain" || completion?.type === "fail") continue;

    const value = completion?.value ?? null;
    // A drain that was aborted may list what it had got by then.
    const items = itemsIn(value, "vector", "list", "set");
    // All dequeues of this drain share its number and its client.
    const origin = { drain: drains.size, client: call.process ?? 0 };
    // A set has no order, so all its elements get the place 0.
    const answers = (items ?? [])
      .filter(({ kind }) => kind !== "nil")
      .map((output, index) => ({ input: { ...origin, place: value?.kind === "set" ? 0 : index }, output }));
    // A finished drain ends with a dequeue that finds nothing.
    if (completion?.type === "ok" && value !== null)
      answers.push({ input: { ...origin, place: answers.length }, output: nil });
    else unfinished.push(operation);
    drains.set(operation.index, answers);
  }

  const leftByKey = unfinished.length === 0 ? null : countLeftElements(calls, drains);
  for (const { index, call } of unfinished) {
    const count = Math.max(1, (leftByKey?.get(textOf(call.key)) ?? 0) + (Array.isArray(initial) ? initial.length : 0));
    drains.set(index, [...(drains.get(index) ?? []), ...Array.from({ length: count }, () => null)]);
  }
  return drains;
}

const textOf = (form: Edn | null | undefined): string => printEdn(form ?? nil);

/** For each key, how many enqueued elements no dequeue returned. An unfinished drain may have taken them all. */
function countLeftElements(calls: Calls, drains: ReadonlyMap<number, DrainDequeues>): ReadonlyMap<string, number> {
  // By key and by element: how often it was enqueued, minus how often it was dequeued.
  const queues = new Map<string, Map<string, number>>();
  for (const { index, call, completion } of calls) {
    const copies = queues.get(textOf(call.key)) ?? new Map<string, number>();
    queues.set(textOf(call.key), copies);
    const count = (value: Edn | null, change: number) =>
      copies.set(textOf(value), (copies.get(textOf(value)) ?? 0) + change);
    if (call.function === "enqueue" && completion?.type !== "fail") count(call.value, 1);
    if (call.function === "dequeue" && completion?.type === "ok") count(completion.value, -1);
    for (const answer of drains.get(index) ?? []) count(answer?.output ?? null, -1);
  }

  const sumOf = (copies: ReadonlyMap<string, number>) =>
    [...copies.values()].reduce((sum, count) => sum + Math.max(0, count), 0);
  return new Map([...queues].map(([key, copies]) => [key, sumOf(copies)]));
}
