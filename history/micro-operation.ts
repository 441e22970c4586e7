// A transaction as clients send and record it: a list of steps, which Jepsen calls micro-operations. For example,
// `[["append", "x", 3], ["r", "y", null]]` appends 3 to the list x, and reads y.
import { fieldOf } from "./field-of.js";
import { MalformedHistory } from "./malformed.js";
import type { JsonValue, Operation } from "./operation.js";

/**
 * The function of an operation that is a transaction. Its key is null. Its input is a list of
 * micro-operations, and its output is the same list with the values of the reads.
 */
export const transactionFunction = "transaction";

/**
 * One step of a transaction, as in Jepsen. The value of a read is null until it is answered.
 * `version` is the database's own number for a register's value; later values have larger ones.
 */
export type MicroOperation =
  | readonly [action: "r" | "w" | "append", key: JsonValue, value: JsonValue]
  | readonly [action: "r" | "w", key: JsonValue, value: JsonValue, version: Version];

/**
 * The database's version number of a value. A number with more digits than a double holds is given as a string of its
 * digits, or as `{edn: digits}`, which is what the readers of files make of it.
 */
export type Version = number | string | { readonly edn: string };

/** The digits of a version that is no double. Null for any other value. */
export function digitsOf(value: JsonValue | undefined): string | null {
  const text = typeof value === "string" ? value : fieldOf(value, "edn");
  return typeof text === "string" && /^-?\d{1,60}(?:\.\d{1,60})?$/.test(text) ? text : null;
}

export function isVersion(value: JsonValue | undefined): value is Version {
  return Number.isFinite(value) || digitsOf(value) !== null;
}

/**
 * The two kinds of keys: lists that transactions append to, and registers that they overwrite. The workloads that test
 * them have the same two names.
 */
export const transactionModels = ["list-append", "rw-register"] as const;

export const isTransactionModel = (model: string): boolean => transactionModels.some((known) => known === model);
export type TransactionModel = (typeof transactionModels)[number];

/** Checks that a value is a list of steps. Throws MalformedHistory, without a place. */
export function microOperationsIn(value: JsonValue | undefined): readonly MicroOperation[] {
  const malformed = (found: JsonValue): MalformedHistory =>
    new MalformedHistory(
      `expected steps like [r key value], [w key value] or [append key element], found ${JSON.stringify(found).slice(0, 60)}`,
    );
  if (!Array.isArray(value)) throw malformed(value ?? null);
  for (const step of value as readonly JsonValue[]) if (!isMicroOperation(step)) throw malformed(step);
  return value as readonly MicroOperation[];
}

export function isMicroOperation(step: JsonValue): step is MicroOperation {
  if (!Array.isArray(step) || step.includes(undefined)) return false;
  if (step[0] !== "r" && step[0] !== "w") return step[0] === "append" && step.length === 3;
  return step.length === 3 || (step.length === 4 && isVersion(step[3] as JsonValue));
}

/** The model of the first write. Null if all steps are reads. */
export function modelOfSteps(steps: readonly MicroOperation[]): TransactionModel | null {
  const write = steps.find(([action]) => action !== "r");
  if (write === undefined) return null;
  return write[0] === "w" ? "rw-register" : "list-append";
}

/** The model of operations that are all transactions. Null for any others. */
export function transactionModelOf(operations: readonly Operation[]): TransactionModel | null {
  if (operations.length === 0 || operations.some(({ function: name }) => name !== transactionFunction)) return null;
  const steps = operations.flatMap(({ input, output }) => output ?? input).filter(isMicroOperation);
  return modelOfSteps(steps) ?? (steps.some((step) => Array.isArray(step[2])) ? "list-append" : "rw-register");
}
