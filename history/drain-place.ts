// A drain is recorded as dequeues that all span its interval. Their inputs keep their order.
import { fieldOf } from "./field-of.js";
import type { JsonValue } from "./operation.js";

/** The input of a dequeue that is part of a drain. */
export type DrainPlace = {
  /** Equal for the dequeues of one drain. */
  readonly drain: number;
  /** A dequeue with a smaller place came first. One that finds nothing came last. */
  readonly place: number;
};

/** Null for any other input. */
export function drainPlaceOf(input: JsonValue): DrainPlace | null {
  if (input === null) return null;
  const [drain, place] = [fieldOf(input, "drain"), fieldOf(input, "place")];
  return typeof drain === "number" && typeof place === "number" ? { drain, place } : null;
}
