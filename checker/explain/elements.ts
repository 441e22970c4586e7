// Finds elements that a queue or a set returned but that were never added.
import type { JsonValue, Operation } from "../../history/index.js";
import { canonical, listOf } from "../common/values.js";

/** The function that adds an element, by model. */
const putting: Readonly<Record<string, string>> = { queue: "enqueue", "unordered-queue": "enqueue", set: "add" };

export interface PhantomElement {
  readonly value: JsonValue;
  /** A failed operation that would have added the element. */
  readonly denied: Operation | null;
}

/** An element that an answer shows though nothing begun by then can have put it there. */
export function phantomElement(
  model: string,
  { function: name, input, output, returnNs }: Operation,
  operations: readonly Operation[],
  initial: JsonValue,
): PhantomElement | null {
  const put = putting[model];
  if (put === undefined) return null;
  const shown =
    name === "dequeue" && output !== null
      ? [output]
      : name === "get"
        ? listOf(output)
        : name === "contains" && output === true
          ? [input]
          : [];
  const begun = operations.filter((one) => one.function === put && one.callNs <= (returnNs ?? Infinity));
  const known = new Set(listOf(initial).map(canonical));
  for (const one of begun) if (one.outcome !== "fail") known.add(canonical(one.input));
  const value = shown.find((element) => !known.has(canonical(element)));
  if (value === undefined) return null;
  return { value, denied: begun.find((one) => canonical(one.input) === canonical(value)) ?? null };
}
