// What a model declares about itself (its *traits*), and two rules that use the traits and hold for every model:
// - An initial value or an option that the model cannot use is refused, and not ignored.
// - A history in which no write took effect is never valid, because it could not have shown a lost write.
//
// The defaults are strict: a model that declares nothing takes no initial value and no option.
import { some, emptyValueOf, type JsonValue, type Operation } from "../../history/index.js";
import type { Checker } from "./checker.js";
import { listsOf } from "./packed-run.js";
import { canonical, arrayOrEmpty, show } from "./values.js";
import type { Result, UnknownReason } from "./verdict.js";

/** The values with which an object can begin, beside null. */
export interface InitialValues {
  readonly fits: (value: JsonValue) => boolean;
  /** Describes the values. The text completes the sentence "the initial value of the model is …". */
  readonly what: string;
}

/** The options of `minos check` that only some models use. */
export type ModelOption = "consistency" | "convergence" | "failedCas" | "writeAnswer";

/**
 * The bugs that a workload cannot find: for each id, such as `stale-reads`, a sentence that says why. Every run lists
 * them as not tested. A workload that misses `lost-writes` cannot test recovery, fsyncs or disks either, whatever its
 * faults. You may also add ids of your own.
 */
export type MissedBugs = Readonly<Record<string, string>>;

export interface ModelTraits {
  /** The values with which an object can begin. Default: an object always begins empty. */
  readonly initial?: InitialValues | undefined;
  /** The options that the model uses. Default: none. */
  readonly options?: readonly ModelOption[];
  /** The only values of `consistency` that the model takes, beginning with its default. Default: no such limit. */
  readonly levels?: readonly string[];
  /**
   * Whether a successful operation proves that some write took effect. An acknowledged write proves that. So does a
   * read that shows the value of an indeterminate write, but only if the model forbids losing that value afterwards.
   * Default: every function but `get` counts as a write.
   */
  readonly provesWrite?: (operation: Operation, initial: JsonValue) => boolean;
  /** The bugs that the model cannot reveal under a consistency model, whatever the workload. Default: none. */
  readonly missedBugs?: (consistency?: string) => MissedBugs;
}

export const anyValue: InitialValues = { fits: () => true, what: "any value" };
export const listOfElements: InitialValues = { fits: Array.isArray, what: "a list of elements" };
export const emptyList: InitialValues = { fits: (value) => canonical(value) === "[]", what: "the empty list" };

export const isEnqueue = ({ function: name }: Operation): boolean => name === "enqueue";

/** The `provesWrite` of sets: an add or a remove proves a write, and so does a read that shows a new element. */
export function addsOrShowsElement({ function: name, input, output }: Operation, initial: JsonValue): boolean {
  if (name === "remove") return true;
  if (name === "contains") return false;

  const initialElements = new Set(arrayOrEmpty(initial).map(canonical));
  const elements = name === "get" ? arrayOrEmpty(output) : [input];
  return elements.some((element) => !initialElements.has(canonical(element)));
}

/**
 * Why a model cannot begin with `value`, or null if it can. `values` are the initial values that the model declares.
 */
export function problemOfInitial(model: string, values: InitialValues | undefined, value: JsonValue): string | null {
  const isEmpty = value === null || canonical(value) === canonical(emptyValueOf(model));
  if (isEmpty || values?.fits(value) === true) return null;
  return values === undefined
    ? `the model ${model} takes no initial value, and cannot use ${show(value)}: leave out the option \`initial\` (--initial)`
    : `the initial value of the model ${model} is ${values.what}, not ${show(value)}: correct the option \`initial\` (--initial)`;
}

/** Why a model with these traits cannot be judged at `level`, or null if it can. */
export function problemOfLevel(model: string, { levels }: ModelTraits, level: string | undefined): string | null {
  if (level === undefined || levels === undefined || levels.includes(level)) return null;
  return `${model} has the isolation levels ${levels.join(" and ")}, and not ${level}`;
}

/** The reason why a history without an effective write is unknown. */
export const noWriteReason: UnknownReason = {
  code: "nothing-to-judge",
  message: "no write that changes anything was acknowledged, so none could be lost",
  advice: "find out why no write succeeded, and run the test until some writes succeed",
};

/** Turns a valid result into unknown, unless an answer proves that a write took effect. */
export function unknownUnlessWritten<Judged extends Result>(
  result: Judged,
  operations: Iterable<Operation>,
  initial: JsonValue,
  provesWrite: ModelTraits["provesWrite"] = ({ function: name }) => name !== "get",
): Judged {
  if (result.valid !== true) return result;
  const hasWrite = some(operations, (operation) => operation.outcome === "ok" && provesWrite(operation, initial));
  return hasWrite ? result : { ...result, valid: "unknown", unknown: [noWriteReason] };
}

/**
 * Marks a checker as the one that `minos check` uses for the model of this name, and makes it require a write.
 *
 * The field `model` is not enumerable, so a user's variant such as `{ ...checker, check }` does not inherit it.
 * Otherwise `minos check` would judge the stored history without the user's code, and could call it valid.
 */
export function withModel(model: string | undefined, checker: Checker): Checker {
  const check: Checker["check"] = (run) =>
    unknownUnlessWritten(checker.check(run), listsOf(run).operations, run.initial, checker.traits?.provesWrite);
  return Object.defineProperty({ ...checker, check }, "model", { value: model, enumerable: false });
}
