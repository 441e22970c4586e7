// The request of a cas, and what the answers to get, put and cas tell a load about a key.
import type { ClientReply, ClientRequest, JsonValue } from "../cluster/index.js";
import { fieldOf } from "../history/index.js";

export const casOf = (key: string, expected: JsonValue, next: JsonValue): ClientRequest => ({
  function: "cas",
  key,
  input: { expected, new: next },
});

/** What an `ok` answer to get, put or cas says about its key. */
export interface Answer {
  /** The value of the key after the operation. */
  readonly seen: JsonValue;
  /** Whether the operation wrote that value. */
  readonly swapped: boolean;
  /** When the answer arrived. */
  readonly atMs: number;
}

/** Interprets the reply to a get, put or cas. Returns null unless its outcome is `ok`. */
export function answerOf({ outcome, output }: ClientReply, step: ClientRequest, atMs: number): Answer | null {
  if (outcome !== "ok") return null;
  if (step.function === "get") return { seen: output, swapped: false, atMs };
  if (step.function === "delete") return { seen: null, swapped: true, atMs };
  if (step.function === "put") return { seen: step.input, swapped: true, atMs };
  return fieldOf(output, "status") === "ok"
    ? { seen: fieldOf(step.input, "new") ?? null, swapped: true, atMs }
    : { seen: fieldOf(output, "observed") ?? null, swapped: false, atMs };
}
