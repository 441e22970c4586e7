// A signature is what a workload declares about one function that it calls: whether it only reads, which values it
// writes, and what form its answer has. Client commands are checked against it (cluster/clients/command/outputs.ts).
import type { JudgedSignature } from "../../checker/index.js";
import type { JsonValue } from "../../history/index.js";

/** Returns what is wrong with the form of a value, as a clause that begins with "but", or null. */
export type FormCheck = (value: JsonValue) => string | null;

/** The key of a request, with checks that compare an answer to what clients have written to that key. */
export interface WrittenKey {
  readonly key: JsonValue;
  /**
   * Whether Minos knows all values that were written. That ends late in a run, or with a function that may write any
   * value. `problemOfValue` then accepts everything.
   */
  readonly isKnown: boolean;
  /** Finds a value that the client has not decoded: no value of its JSON type was written to the key. */
  readonly problemOfValue: FormCheck;
  /** Requires a list, and applies `problemOfValue` to each element. */
  readonly problemOfList: FormCheck;
}

export interface Signature extends JudgedSignature {
  /** The function changes nothing, so an unknown outcome counts as `fail`. A predicate decides that for each input. */
  readonly reads?: true | ((input: JsonValue) => boolean);
  /** The values that the function may write to its key. Without `stores` and `reads`, it may write any value. */
  readonly stores?: (input: JsonValue) => readonly JsonValue[];
  /**
   * Checks the form of an answer of `--client`, because a checker would blame the system for a value that the client
   * has garbled. It must accept a wrong answer of the right form. Default: it accepts any answer.
   */
  readonly answer?: (output: JsonValue, written: WrittenKey) => string | null;
}

/** The signatures of a workload, by the name of the function. */
export type Signatures = ReadonlyMap<string, Signature>;

/** The first problem that any of the items has, or null. */
export const firstProblem = <Item>(items: readonly Item[], problemOf: (item: Item, index: number) => string | null) =>
  items.map(problemOf).find((problem) => problem !== null) ?? null;
