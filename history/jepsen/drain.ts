// Expands a drain into one dequeue per element, and one that finds nothing. Other clients may act
// in between, so each dequeue has its own process and spans the whole drain.
import type { Edn } from "../edn/parse.js";
import type { Calls, Call } from "./calls.js";
import { itemsIn } from "./entry.js";

/** The answer of each dequeue in a drain, or null if unknown. A failed drain took nothing. */
export type Answers = readonly (Edn | null)[];

const nil: Edn = { at: 0, kind: "nil" };

export function drainsIn({ parts }: Calls): ReadonlyMap<Call["call"], Answers> {
  const drains = new Map<Call["call"], Answers>();
  /** The elements not known to be dequeued. An unanswered drain may have taken them. */
  let left = 0;
  const lost: Call["call"][] = [];
  for (const { entry, operation } of parts) {
    if (operation === null || entry.type !== "invoke") continue;
    const { call, completion } = operation;
    const isDone = completion?.type === "ok";
    if (call.function === "enqueue" && completion?.type !== "fail") left += 1;
    if (call.function === "dequeue" && isDone) left -= 1;
    if (call.function !== "drain" || completion?.type === "fail") continue;
    if (isDone && completion.value !== null) {
      // Some tools answer `:exhausted`, and write each dequeue by itself.
      const items = itemsIn(completion.value, "vector", "list", "set") ?? [];
      left -= items.length;
      drains.set(call, [...items, nil]);
    } else lost.push(call);
  }
  for (const call of lost)
    drains.set(
      call,
      Array.from({ length: Math.max(1, left) }, () => null),
    );
  return drains;
}
