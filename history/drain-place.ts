// A drain is recorded as dequeues that all span its interval. Their inputs keep their order.
import { fieldOf } from "./field-of.js";
import type { JsonValue } from "./operation.js";

/** The input of a dequeue that is part of a drain. */
export type DrainPlace = {
  /** Equal for the dequeues of one drain. */
  readonly drain: number;
  /** A dequeue with a smaller place came first. One that finds nothing came last. */
  readonly place: number;
  /** The client that drained. Each dequeue has a process of its own. */
  readonly client?: number;
};

/** Null for any other input. */
export function drainPlaceOf(input: JsonValue): DrainPlace | null {
  if (input === null) return null;
  const drain = fieldOf(input, "drain");
  const place = fieldOf(input, "place");
  if (typeof drain !== "number" || typeof place !== "number") return null;
  const client = fieldOf(input, "client");
  return typeof client === "number" ? { drain, place, client } : { drain, place };
}
