// Helpers of the `Interpreter` (understand.ts) for writes: which values a history writes, and what the answer of a
// write says about its value.
import {
  canonical,
  classifyAnswer,
  fieldOf,
  functionsWithInput,
  isSameJson,
  reasonIn,
  roleOf,
  stringOf,
  type ExtraField,
  type JsonValue,
} from "../../../history/index.js";
import { type Meaning, type StatedOperation } from "./stated.js";

/**
 * The canonical texts of all values that a history writes. An answer such as "timeout" is an ordinary value if it is
 * among them. A positive number never looks like an error, so those are left out.
 */
export function writtenValuesIn(all: Iterable<StatedOperation>, initial: JsonValue): ReadonlySet<string> {
  const written = new Set([initial].flat().map(canonical));
  const add = (value: JsonValue = null): void => {
    const isPositiveNumber = typeof value === "number" && value > 0;
    if (!isPositiveNumber) written.add(canonical(value));
  };

  for (const { function: name, input, answer = null } of all) {
    if (name === "cas") for (const field of ["new", "expected"]) add(fieldOf(input, field));
    else if (name === "acquire") add(input);
    else if (functionsWithInput.has(name)) add(input ?? (isWrittenValue(answer) ? answer : null));
  }
  return written;
}

/**
 * For a write whose call has no value: whether its answer is the value that it wrote, and not a word for its outcome.
 */
export function isWrittenValue(answer: JsonValue): boolean {
  const text = stringOf(answer);
  if (text === null) return answer !== null && typeof answer !== "boolean";
  return classifyAnswer(answer) !== "yes" && !["unknown", "refused"].includes(reasonIn(text));
}

/** Whether an indeterminate write has an error in place of its value: `{:code 7}`, `[:timeout 5]`, `false`. */
export function isErrorInsteadOfValue(input: JsonValue, answer: JsonValue): boolean {
  if (Array.isArray(answer)) return !Array.isArray(input) && stringOf((answer as readonly JsonValue[])[0]) !== null;
  return typeof answer !== typeof input && typeof answer !== "number";
}

/**
 * The value that a refused cas has found, or undefined if the file does not say. `answered` are the further fields of
 * the completion. The cas cannot have found the value that it expected. If the file records that value, the client must
 * have got it from a later read, so it does not count.
 */
export function valueFoundByCas(input: JsonValue, answered: readonly ExtraField[]): JsonValue | undefined {
  const [, found] = answered.find(([name]) => roleOf(name) === "observed") ?? [];
  return found === undefined || found === null || isSameJson(found, fieldOf(input, "expected") ?? null)
    ? undefined
    : found;
}

/** The meaning of a cas whose comparison failed. To the models, that is an answer, so its outcome is ok. */
export function mismatch(input: JsonValue, answered: readonly ExtraField[]): Meaning {
  const observed = valueFoundByCas(input, answered);
  return { input, outcome: "ok", output: { status: "mismatch", ...(observed === undefined ? {} : { observed }) } };
}
