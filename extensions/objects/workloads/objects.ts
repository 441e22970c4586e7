// Stores an object, such as a set, a counter or a lock, as a string in one key. A client changes the object by
// replacing the string with cas. The string is `objectId:content`. For example, `7:1,2,3` is a set with three elements.
//
// Each put that creates an object gives it a new id. The id is needed because a put with an indeterminate outcome may
// take effect late, and legally erase later additions. The id then shows that the key holds a different object, so
// checkers do not report a loss.
//
// The first half of this file helps clients to change objects. The second half finds their changes in a history.
import type { ClientRequest, JsonValue } from "../../../cluster/index.js";
import { fieldOf, type Operation } from "../../../history/index.js";
import { casOf, getOf, type Answer } from "../../../workloads/index.js";

/** A parsed object string. */
export interface ObjectText {
  readonly objectId: number;
  readonly content: string;
}

const objectPattern = /^(\d+):(.*)$/;

/** Parses an object string; null for any other value. */
function parseObject(value: JsonValue | undefined): ObjectText | null {
  if (typeof value !== "string") return null;
  const found = objectPattern.exec(value);
  return found === null ? null : { objectId: Number(found[1]), content: found[2] ?? "" };
}

export const objectText = (objectId: number, content: string): string => `${objectId}:${content}`;

/** Parses the content of an object that holds a natural number; null for any other content. */
export const parseNumber = (text: string): number | null => (/^\d+$/.test(text) ? Number(text) : null);

/**
 * The requests of one client, written as a JavaScript generator. Each `yield` sends a request and evaluates to its
 * answer. After any other outcome than `ok`, the generator is not resumed.
 */
export type Steps<Result = void> = Generator<ClientRequest, Result, Answer>;

/** Returns the string that replaces the object, or null for no change. `seenMs` is when the client saw the object. */
export type Change = (object: ObjectText, seenMs: number) => string | null;

/**
 * Reads a key and applies `change` by cas. Returns whether it did. With `known`, an earlier answer for the key, the
 * read is skipped. The cas is retried only after a mismatch, with the value that the mismatch showed. After an
 * indeterminate outcome, a second cas could apply the change twice.
 */
export function* swap(key: string, change: Change, known: Answer | null = null): Steps<boolean> {
  const casAfter = ({ seen, atMs }: Answer): ClientRequest | null => {
    const object = parseObject(seen);
    const next = object === null ? null : change(object, atMs);
    return next === null ? null : casOf(key, seen, next);
  };

  const casWithoutRead = known === null ? null : casAfter(known);
  let step: ClientRequest | null = casWithoutRead ?? getOf(key);
  while (step !== null) {
    const answer: Answer = yield step;
    if (answer.swapped) return true;
    step = casAfter(answer);
  }
  return false;
}

/**
 * What a recorded operation says about an object: it saw a state, or it tried to get from one state to another by cas.
 */
export interface Transition<State> {
  readonly operation: Operation;
  /** Identifies the object. */
  readonly object: readonly [key: JsonValue, objectId: number];
  /**
   * True if the operation only saw a state: a get, a refused cas, or a put that returns the previous value. The effect
   * of a read is `done`, and `from` equals `to`.
   */
  readonly isRead: boolean;
  /**
   * Whether the transition certainly happened (`done`), may have happened (`unknown`), or certainly did not (`none`).
   */
  readonly effect: "done" | "unknown" | "none";
  readonly from: State;
  readonly to: State;
}

/**
 * The transitions of all objects whose content `stateOf` can parse, in the order of the operations. A refused cas gives
 * two: a read of the value that it found, and a change without effect.
 */
export function transitionsOf<State>(
  operations: Iterable<Operation>,
  stateOf: (text: string) => State | null,
): readonly Transition<State>[] {
  const transitions: Transition<State>[] = [];
  for (const operation of operations) {
    const { function: name, key, input, output, outcome } = operation;
    /** Adds a transition of this operation from one stored value to another. */
    const add = (
      isRead: boolean,
      effect: Transition<State>["effect"],
      valueBefore: JsonValue | undefined,
      valueAfter: JsonValue | undefined,
    ): void => {
      const before = parseObject(valueBefore);
      const after = parseObject(valueAfter);
      // Values that are no objects give no transition. Nor does a cas that replaces an object by one with another id.
      if (before === null || after?.objectId !== before.objectId) return;

      const from = stateOf(before.content);
      const to = stateOf(after.content);
      if (from !== null && to !== null)
        transitions.push({ operation, object: [key, before.objectId], isRead, effect, from, to });
    };

    const isSwapped = name === "cas" && outcome === "ok" && fieldOf(output, "status") === "ok";
    if (outcome === "ok" && !isSwapped) {
      const seenField = name === "put" ? "previous" : "observed";
      const seen = name === "get" ? output : fieldOf(output, seenField);
      add(true, "done", seen, seen);
    }
    if (name === "cas") {
      const definiteEffect = isSwapped ? "done" : "none";
      add(false, outcome === "info" ? "unknown" : definiteEffect, fieldOf(input, "expected"), fieldOf(input, "new"));
    }
  }
  return transitions;
}

/** The transitions that are no reads, and had this effect. */
export const swapsWithEffect = <T extends Transition<unknown>>(transitions: readonly T[], effect: T["effect"]): T[] =>
  transitions.filter((transition) => !transition.isRead && transition.effect === effect);
