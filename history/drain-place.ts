// A *drain* empties a queue at the end of a test, and returns all remaining messages at once. The history records it as
// one dequeue for each message, and a last one that finds nothing. These dequeues all span the drain's whole interval,
// so their inputs say in which order they came.
import { fieldOf } from "./field-of.js";
import type { JsonValue } from "./operation.js";

/** The input of a dequeue that is part of a drain. */
export type DrainPlace = {
  /** Equal for the dequeues of one drain. */
  readonly drain: number;
  /** The dequeue's position within the drain. A dequeue that finds nothing is the last. */
  readonly place: number;
  /**
   * The client that drained. The process does not tell that: the dequeues overlap, so each has a process of its own.
   */
  readonly client?: number;
};

/** Reads the input of a dequeue. Null if the dequeue is not part of a drain. */
export function drainPlaceOf(input: JsonValue): DrainPlace | null {
  if (input === null) return null;
  const drain = fieldOf(input, "drain");
  const place = fieldOf(input, "place");
  if (typeof drain !== "number" || typeof place !== "number") return null;

  const client = fieldOf(input, "client");
  return typeof client === "number" ? { drain, place, client } : { drain, place };
}
