// What a workload declares about each function that it calls.
import type { JudgedSignature } from "../../checker/index.js";
import type { JsonValue } from "../../history/index.js";

/** Returns what is wrong with the form of a value, as a clause that begins with "but", or null. */
export type FormCheck = (value: JsonValue) => string | null;

/** A request's key, and what clients have written to it. */
export interface WrittenKey {
  readonly key: JsonValue;
  /** False once a function may have left any value, and late in a run. `problemOfValue` then accepts everything. */
  readonly isKnown: boolean;
  /** Finds a value that a client has not decoded: its JSON type is that of no written value. */
  readonly problemOfValue: FormCheck;
  readonly problemOfList: FormCheck;
}

export interface Signature extends JudgedSignature {
  /** It changes nothing, so it has failed if its outcome is not known. A function decides that by the input. */
  readonly reads?: true | ((input: JsonValue) => boolean);
  /** The values that it may write to its key. Without this and `reads`, it may leave any value. */
  readonly stores?: (input: JsonValue) => readonly JsonValue[];
  /**
   * Checks the form of an answer of `--client`, because a checker would blame the system for a value that the client
   * has garbled. It must accept a wrong answer of the right form. Default: it accepts any answer.
   */
  readonly answer?: (output: JsonValue, written: WrittenKey) => string | null;
}

/** By the names of the functions. */
export type Signatures = ReadonlyMap<string, Signature>;

export const firstProblem = <Item>(items: readonly Item[], problemOf: (item: Item, at: number) => string | null) =>
  items.map(problemOf).find((one) => one !== null) ?? null;
