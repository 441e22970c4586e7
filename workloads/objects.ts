// Stores a set, counter or lock as a string in one key. A cas replaces the string.
// Each string begins with the unique number of the put that created the object (`7:…`). A put with
// an indeterminate outcome may take effect late and legally erase later additions. The number shows that
// this is a different object, so checkers do not report a loss.
import type { ClientReply, ClientRequest, JsonValue } from "../cluster/index.js";
import { fieldOf, type Operation } from "../history/index.js";
import { getOf } from "./generator.js";

/** A parsed object string. */
export interface ObjectText {
  readonly made: number;
  /** What follows the number. */
  readonly rest: string;
}

/** Parses an object string; null for any other value. */
function parseObject(value: JsonValue | undefined): ObjectText | null {
  if (typeof value !== "string") return null;
  const found = /^(\d+):(.*)$/.exec(value);
  return found === null ? null : { made: Number(found[1]), rest: found[2] ?? "" };
}

export const objectText = (made: number, rest: string): string => `${made}:${rest}`;

export const numberIn = (text: string): number | null => (/^\d+$/.test(text) ? Number(text) : null);

/** What an `ok` answer says: the key's value after the step, whether the step wrote it, and when. */
export interface Answer {
  readonly seen: JsonValue;
  readonly swapped: boolean;
  readonly atMs: number;
}

/** A client's program. Each `yield` sends a request and gives its answer. Any other outcome than `ok` ends it. */
export type Steps<Result = void> = Generator<ClientRequest, Result, Answer>;

export const casOf = (key: string, expected: JsonValue, next: JsonValue): ClientRequest => ({
  function: "cas",
  key,
  input: { expected, new: next },
});

/** Returns the string that replaces the object, or null for no change. `seenMs` is the time of its answer. */
export type Change = (object: ObjectText, seenMs: number) => string | null;

/**
 * Reads a key and applies `change` by cas; returns whether it did. `known` saves the read. Retries
 * only after a mismatch: after an indeterminate operation, a second cas could apply the change twice.
 */
export function* swap(key: string, change: Change, known: Answer | null = null): Steps<boolean> {
  const casAfter = ({ seen, atMs }: Answer): ClientRequest | null => {
    const object = parseObject(seen);
    const next = object === null ? null : change(object, atMs);
    return next === null ? null : casOf(key, seen, next);
  };
  let step: ClientRequest | null = (known === null ? null : casAfter(known)) ?? getOf(key);
  while (step !== null) {
    const answer: Answer = yield step;
    if (answer.swapped) return true;
    step = casAfter(answer);
  }
  return false;
}

/** Null unless the step was ok. */
export function answerOf({ outcome, output }: ClientReply, step: ClientRequest, atMs: number): Answer | null {
  if (outcome !== "ok") return null;
  if (step.function === "get") return { seen: output, swapped: false, atMs };
  if (step.function === "put") return { seen: step.input, swapped: true, atMs };
  return fieldOf(output, "status") === "ok"
    ? { seen: fieldOf(step.input, "new") ?? null, swapped: true, atMs }
    : { seen: fieldOf(output, "observed") ?? null, swapped: false, atMs };
}

/** An operation of the store saw a state of an object, or tried a cas between two of its states. */
export interface Transition<State> {
  readonly operation: Operation;
  /** Names the object: its key and its number. */
  readonly object: readonly [key: JsonValue, made: number];
  /** A get, a refused cas, or a put's previous value. Its effect is `done`, and its states are equal. */
  readonly isRead: boolean;
  /** `none`: it certainly changed nothing. */
  readonly effect: "done" | "unknown" | "none";
  readonly from: State;
  readonly to: State;
}

/** The transitions of all objects whose text `stateOf` can parse, in the order of the operations. */
export function transitionsOf<State>(
  operations: Iterable<Operation>,
  stateOf: (text: string) => State | null,
): readonly Transition<State>[] {
  const transitions: Transition<State>[] = [];
  for (const operation of operations) {
    const { function: name, key, input, output, outcome } = operation;
    const add = (isRead: boolean, effect: Transition<State>["effect"], ...values: (JsonValue | undefined)[]): void => {
      const [before, after] = values.map(parseObject);
      if (before == null || after?.made !== before.made) return;
      const from = stateOf(before.rest);
      const to = stateOf(after.rest);
      if (from !== null && to !== null)
        transitions.push({ operation, object: [key, before.made], isRead, effect, from, to });
    };
    const isSwapped = name === "cas" && outcome === "ok" && fieldOf(output, "status") === "ok";
    const seen = name === "get" ? output : fieldOf(output, name === "put" ? "previous" : "observed");
    if (outcome === "ok" && !isSwapped) add(true, "done", seen, seen);
    const effect = outcome === "info" ? "unknown" : isSwapped ? "done" : "none";
    if (name === "cas") add(false, effect, fieldOf(input, "expected"), fieldOf(input, "new"));
  }
  return transitions;
}

/** The cas among the transitions that had this effect. */
export const swapsThat = <One extends Transition<unknown>>(all: readonly One[], effect: One["effect"]): One[] =>
  all.filter((one) => !one.isRead && one.effect === effect);
