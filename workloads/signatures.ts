// A signature tells Minos about one function of a client: whether it only reads, which values it stores, which answers
// are well-formed, and what counts as its effect (effects.ts). This file has helpers to declare signatures, and the
// signatures of get, put, cas and transactions, which most workloads share.
import { anyAnswer } from "../checker/index.js";
import type { Signature } from "../cluster/index.js";
import { fieldOf, transactionFunction, type JsonValue } from "../history/index.js";
import { commitsWrite, returns, swaps } from "./effects.js";

/**
 * The signatures of a built-in workload, by the name of their function. Each must have an `effect`, which a user's
 * workload may leave out.
 */
export type DeclaredFunctions = Readonly<Record<string, Signature & Required<Pick<Signature, "effect">>>>;

/** Returns the fields of a workload that follow from the signatures of its functions. */
export function declareFunctions(signatures: DeclaredFunctions) {
  const functions = Object.keys(signatures);
  const reads = functions.filter((name) => signatures[name]?.reads !== undefined);
  return { functions, reads, signatures: new Map(Object.entries(signatures)) };
}

/**
 * Checks the form of an answer that should be one of the written values. `written` knows what the run's clients have
 * written.
 */
export const answersValue: NonNullable<Signature["answer"]> = (output, written) => written.problemOfValue(output);

/** The signature of a function that stores its input, and answers nothing. `name` is its name in error messages. */
export const plainWrite = (name: string): DeclaredFunctions[string] => ({
  effect: anyAnswer,
  stores: (input) => [input],
  answer: (output) => (typeof output === "object" && !Array.isArray(output) ? null : `but ${name} answers "ok":null`),
});

/** The inner lists of an answer that should be a list of lists. Anything else is skipped, and left to the checker. */
export const rowsIn = (value: JsonValue | undefined): readonly (readonly JsonValue[])[] =>
  Array.isArray(value) ? value.filter((row) => Array.isArray(row)) : [];

const casStatuses: readonly JsonValue[] = ["ok", "mismatch", "not-found"];

/** The signatures of the functions that several workloads call. */
export const sharedSignatures = declareFunctions({
  [transactionFunction]: { effect: commitsWrite },
  get: { reads: true, effect: returns("a value"), answer: answersValue },
  put: plainWrite("put"),
  delete: { effect: anyAnswer, stores: () => [] },
  cas: {
    effect: swaps,
    stores: (input) => [fieldOf(input, "new") ?? null],
    answer: (output, written) =>
      casStatuses.includes(fieldOf(output, "status") ?? null)
        ? written.problemOfValue(fieldOf(output, "observed") ?? null)
        : 'but cas answers "ok":{"status":…} with "ok", "mismatch" or "not-found"',
  },
}).signatures;
