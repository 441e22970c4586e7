// Stores a set, counter or lock as a string in one key. A cas replaces the string.
// Each string begins with the unique number of the put that created the object (`7:…`). A put with
// an unknown outcome may take effect late and legally erase later additions. The number shows that
// this is a different object, so checkers do not report a loss.
import type { ClientReply, JsonValue } from "../cluster/index.js";
import { fieldOf, type Operation } from "../history/index.js";
import { getOf, type Task, type TaskStep } from "./task-load.js";

/** A parsed object string. */
export interface ObjectText {
  readonly made: number;
  /** What follows the number. */
  readonly rest: string;
}

/** Parses an object string; null for any other value. */
export function parseObject(value: JsonValue | undefined): ObjectText | null {
  if (typeof value !== "string") return null;
  const found = /^(\d+):(.*)$/.exec(value);
  return found === null ? null : { made: Number(found[1]), rest: found[2] ?? "" };
}

export const objectText = (made: number, rest: string): string => `${made}:${rest}`;

export const numberIn = (text: string): number | null => (/^\d+$/.test(text) ? Number(text) : null);

/** Creates the objects of a run, each by one put, and tracks which exist. */
export class Objects {
  readonly #made = new Map<JsonValue, "being made" | "there">();
  #last = 0;

  constructor(
    readonly keys: readonly string[],
    /** What a new object holds. */
    readonly empty: (key: string, place: number) => string,
  ) {}

  /** The number of the next object. */
  nextNumber(): number {
    this.#last += 1;
    return this.#last;
  }

  /** A task that creates the next missing object; null if none is missing. */
  make(): Task | null {
    const key = this.keys.find((one) => !this.#made.has(one));
    if (key === undefined) return null;
    this.#made.set(key, "being made");
    return {
      first: { function: "put", key, input: objectText(this.nextNumber(), this.empty(key, this.keys.indexOf(key))) },
      after: ({ outcome }) => {
        if (outcome === "ok") this.#made.set(key, "there");
        else this.#made.delete(key);
        return null;
      },
    };
  }

  /** Keys that hold an object. */
  get there(): readonly string[] {
    return this.keys.filter((key) => this.#made.get(key) === "there");
  }
}

/** Returns the string that replaces the object, or null for no change. */
export type Change = (object: ObjectText) => string | null;

/**
 * Reads a key and applies `change` by cas. `known` saves the read. Retries only after a mismatch:
 * after an unknown outcome, a second cas could apply the change twice.
 */
export function swapTask(key: string, change: Change, known: string | null): Task {
  const swap = (seen: JsonValue): TaskStep | null => {
    const object = parseObject(seen);
    const next = object === null ? null : change(object);
    return next === null ? null : { function: "cas", key, input: { expected: seen, new: next } };
  };
  return {
    first: swap(known) ?? getOf(key),
    after(reply, step) {
      const answer = answerOf(reply, step);
      return answer === null || answer.swapped ? null : swap(answer.seen);
    },
  };
}

/** The key's value after a step, and whether the step wrote it; null unless the step was ok. */
export function answerOf(
  { outcome, output }: ClientReply,
  step: TaskStep,
): { readonly seen: JsonValue; readonly swapped: boolean } | null {
  if (outcome !== "ok") return null;
  if (step.function === "get") return { seen: output, swapped: false };
  if (step.function === "put") return { seen: step.input, swapped: true };
  return fieldOf(output, "status") === "ok"
    ? { seen: fieldOf(step.input, "new") ?? null, swapped: true }
    : { seen: fieldOf(output, "observed") ?? null, swapped: false };
}

/** The object that an operation observed: by a get, a refused cas, or a put's previous value. */
export function sightings(operation: Operation): readonly ObjectText[] {
  const { function: name, output, outcome } = operation;
  if (outcome !== "ok") return [];
  if (name === "get") return listOf(parseObject(output));
  if (name === "put") return listOf(parseObject(fieldOf(output, "previous")));
  return fieldOf(output, "status") === "ok" ? [] : listOf(parseObject(fieldOf(output, "observed")));
}

const listOf = <T>(value: T | null): readonly T[] => (value === null ? [] : [value]);

/** A cas between two states of the same object. */
export interface Swap {
  readonly operation: Operation;
  readonly made: number;
  readonly from: string;
  readonly to: string;
  /** `none`: it certainly changed nothing. */
  readonly effect: "done" | "unknown" | "none";
}

/** Parses a cas within one object; null for any other operation. */
export function swapOf(operation: Operation): Swap | null {
  if (operation.function !== "cas") return null;
  const from = parseObject(fieldOf(operation.input, "expected"));
  const to = parseObject(fieldOf(operation.input, "new"));
  if (from === null || to === null || from.made !== to.made) return null;
  const { outcome, output } = operation;
  const done = outcome === "ok" && fieldOf(output, "status") === "ok";
  const effect = outcome === "info" ? "unknown" : done ? "done" : "none";
  return { operation, made: from.made, from: from.rest, to: to.rest, effect };
}
