// A signature is what a workload declares about one function that it calls: whether it only reads, which values it
// writes, and what form its answer has. If the client is a program in another language (`--client`), Minos checks its
// answers against the signatures (cluster/clients/command/outputs.ts).
import type { JudgedSignature } from "../../checker/index.js";
import type { JsonValue } from "../../history/index.js";

/** Returns what is wrong with the form of a value, as a clause that begins with "but", or null. */
export type FormCheck = (value: JsonValue) => string | null;

/** The key of a request, with checks that compare an answer to what clients have written to that key. */
export interface WrittenKey {
  readonly key: JsonValue;
  /**
   * Whether Minos still knows all values that were written. It stops recording them after many writes, and when a
   * function is called that may write any value. From then on, `problemOfValue` accepts everything.
   */
  readonly isKnown: boolean;
  /**
   * Reports a value that the client seems to have garbled, because no value of its JSON type was written to the key.
   */
  readonly problemOfValue: FormCheck;
  /** Requires a list, and applies `problemOfValue` to each element. */
  readonly problemOfList: FormCheck;
}

export interface Signature extends JudgedSignature {
  /**
   * The function changes nothing, so an indeterminate call of it is recorded as `fail`. If that depends on the input,
   * give a predicate.
   */
  readonly reads?: true | ((input: JsonValue) => boolean);
  /** The values that the function may write to its key. Without `stores` and `reads`, it may write any value. */
  readonly stores?: (input: JsonValue) => readonly JsonValue[];
  /**
   * The client's process goes on acting after this call, as a candidate of an election does. So it never serves another
   * client, and ends with its own.
   */
  readonly keepsProcess?: true;
  /**
   * Checks the form of an answer of `--client`, because a checker would blame the system for a value that the client
   * has garbled. Returns what is wrong, or null. It must accept a wrong answer of the right form, which is for the
   * checker to judge. Default: any answer is accepted.
   */
  readonly answer?: (output: JsonValue, written: WrittenKey) => string | null;
}

/** The signatures of a workload, by the name of the function. */
export type Signatures = ReadonlyMap<string, Signature>;

/** The first problem that any of the items has, or null. */
export const firstProblem = <Item>(items: readonly Item[], problemOf: (item: Item, index: number) => string | null) =>
  items.map(problemOf).find((problem) => problem !== null) ?? null;
