// What a model declares about itself, and the rules that follow from it for every model.
// The defaults are the strict ones: a model that declares nothing takes no option.
import { some, emptyValueOf, type JsonValue, type Operation } from "../../history/index.js";
import type { Checker } from "./checker.js";
import { sequencesOf } from "./packed-run.js";
import { canonical, arrayOrEmpty, show } from "./values.js";
import type { Result, UnknownReason } from "./verdict.js";

/** The values with which an object can begin, beside null. */
export interface InitialValues {
  readonly fits: (value: JsonValue) => boolean;
  /** Completes "its initial value is". */
  readonly what: string;
}

/** The options of `minos check` that only some models use. */
export type ModelOption = "consistency" | "failedCas" | "writeAnswer";

export interface ModelTraits {
  /** Default: it begins empty. */
  readonly initial?: InitialValues | undefined;
  /** Default: none. */
  readonly options?: readonly ModelOption[];
  /**
   * Whether an answered operation proves that a write took effect. An acknowledged write does. A read that shows
   * an indeterminate write does so only if the model then forbids to lose it. Default: all but `get`.
   */
  readonly provesWrite?: (operation: Operation, initial: JsonValue) => boolean;
}

export const anyValue: InitialValues = { fits: () => true, what: "any value" };
export const listOfElements: InitialValues = { fits: Array.isArray, what: "a list of elements" };
export const emptyList: InitialValues = { fits: (value) => canonical(value) === "[]", what: "the empty list" };

export const isEnqueue = ({ function: name }: Operation): boolean => name === "enqueue";

/** For sets whose reads list all elements. */
export function addsOrShowsElement({ function: name, input, output }: Operation, initial: JsonValue): boolean {
  if (name === "contains" || name === "remove") return name === "remove";
  const first = new Set(arrayOrEmpty(initial).map(canonical));
  return (name === "get" ? arrayOrEmpty(output) : [input]).some((element) => !first.has(canonical(element)));
}

/** Why a model cannot begin with this value, or null. `values` are those that it declares. */
export function problemOfInitial(model: string, values: InitialValues | undefined, value: JsonValue): string | null {
  const isEmpty = value === null || canonical(value) === canonical(emptyValueOf(model));
  if (isEmpty || values?.fits(value) === true) return null;
  return values === undefined
    ? `the model ${model} takes no initial value, and cannot use ${show(value)}: leave out the option \`initial\` (--initial)`
    : `the initial value of the model ${model} is ${values.what}, not ${show(value)}: correct the option \`initial\` (--initial)`;
}

export const unacknowledged: UnknownReason = {
  code: "nothing-to-judge",
  message: "no write that changes anything was acknowledged, so none could be lost",
  advice: "find out why no write succeeded, and let the test go on until some do",
};

/** Turns a valid result into unknown, unless an answer proves that a write took effect. */
export function unknownUnlessWritten<Judged extends Result>(
  result: Judged,
  operations: Iterable<Operation>,
  initial: JsonValue,
  provesWrite: ModelTraits["provesWrite"] = ({ function: name }) => name !== "get",
): Judged {
  if (result.valid !== true || some(operations, (one) => one.outcome === "ok" && provesWrite(one, initial)))
    return result;
  return { ...result, valid: "unknown", unknown: [unacknowledged] };
}

/**
 * Makes a checker the model of this name for `minos check`. It is never valid without an acknowledged write.
 * A copy such as `{ ...checker, check }` has no model, or `minos check` would skip the new code and say valid.
 */
export function withModel(model: string | undefined, checker: Checker): Checker {
  const check: Checker["check"] = (run) =>
    unknownUnlessWritten(checker.check(run), sequencesOf(run).operations, run.initial, checker.traits?.provesWrite);
  return Object.defineProperty({ ...checker, check }, "model", { value: model, enumerable: false });
}
