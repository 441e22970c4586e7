// The input and the output of the `Interpreter` (understand.ts). Each reader of another tool's files turns an operation
// into a `StatedOperation`, which is what the file says about it, and gets back a `Meaning`, which is what goes into
// the history. This file also has the errors with which an unclear operation is refused.
import {
  deniesSuccess,
  fieldAdvice,
  fieldHoldingValue,
  flagOf,
  isBlank,
  jsonToEdn,
  MalformedHistory,
  reasonIn,
  roleOf,
  type ExtraField,
  type HistoryDocument,
  type JsonValue,
  type Outcome,
  type ReadOptions,
  type TextPlace,
} from "../../../history/index.js";

/** An operation as its file states it. A value that the file lacks is undefined. */
export interface StatedOperation {
  readonly function: string;
  readonly process: number | null;
  /** The value of the call. For a cas it is `{expected, new}`. */
  readonly input: JsonValue | undefined;
  readonly outcome: Outcome;
  /** The value of the completion. Jepsen's writes repeat their input here. */
  readonly answer: JsonValue | undefined;
  readonly error: string | null;
  /** The further fields of the call. */
  readonly callFields: readonly ExtraField[];
  /** The further fields of the completion. */
  readonly completionFields: readonly ExtraField[];
  readonly place: TextPlace;
}

/** An operation as the models expect it. */
export interface Meaning {
  readonly input: JsonValue;
  readonly outcome: Outcome;
  readonly output: JsonValue;
}

/** The options of a second reading of a file. */
export interface RereadOptions extends ReadOptions {
  /** Takes the values of a lock's calls for its owners, whatever the file suggests; see locks.ts. */
  readonly hasOwners?: true;
}

/** The options that decide what operations mean. */
export interface InterpreterOptions extends Pick<
  RereadOptions,
  "initial" | "writeAnswer" | "fields" | "keyed" | "hasOwners"
> {
  readonly model: string;
  /** Whether a failed cas without another reason means a failed comparison. */
  readonly failedCas: "unknown-reason" | "mismatch";
  /** Reads the same file with further options. */
  readonly readAgain: (options: RereadOptions) => HistoryDocument;
}

/** The beginning of a value's EDN text, for messages. */
export const valueExcerpt = (value: JsonValue | undefined): string => jsonToEdn(value ?? null).slice(0, 60);
/** An error that points to the operation's line. */
export const refusal = ({ place }: StatedOperation, problem: string) => new MalformedHistory(problem, place);
/** The value of the field with the name `wanted`, or undefined. */
export const valueOf = (extras: readonly ExtraField[], wanted: string) => extras.find(([name]) => name === wanted)?.[1];

/** Whether an answer is one that many programming languages use for no: null, false, 0, a negative number, "" or []. */
export const isFalsy = (answer: JsonValue): boolean =>
  answer === null || isBlank(answer) || flagOf(answer) === false || (typeof answer === "number" && answer < 0);

/** Refuses an operation that ends with ok, if one of its fields says otherwise. */
export function requireSuccess(stated: StatedOperation): void {
  const { error, completionFields } = stated;
  const denial =
    error !== null && reasonIn(error) !== "success" ? ["error", error] : completionFields.find(deniesSuccess);
  if (denial === undefined) return;
  const [name = "", value] = denial;
  throw refusal(
    stated,
    `this operation ends with ok, but its field "${name}" says ${valueExcerpt(value)}: record it as fail or info, or ${fieldAdvice(name)}`,
  );
}

/** Like `requireSuccess`, for a write. Also refuses a field that may be the write's result, and that says no. */
export function requireAcknowledgement(stated: StatedOperation): void {
  const { function: name, completionFields } = stated;
  requireSuccess(stated);
  // `false` may say that nothing was written. That is suspected in a field with a name such as "result", and in any
  // field of unknown purpose if the completion has no value.
  const [denying] =
    completionFields.find(([field, value]) => {
      const isResult = roleOf(field) === "value" || (roleOf(field) === null && stated.answer === undefined);
      return isResult && (value === false || deniesSuccess(["status", value]));
    }) ?? [];
  if (denying !== undefined)
    throw refusal(
      stated,
      `the field "${denying}" may say that this ${name} failed: ${fieldAdvice(denying, "value", "success")}`,
    );
}

/** The refusal of an answer that may mean several things. */
export function unclearAnswerError(stated: StatedOperation): MalformedHistory {
  const { function: name, input, answer } = stated;
  const possibleResults: Readonly<Record<string, string>> = {
    put: "the value before it",
    delete: "the value before it, or whether there was one",
    cas: "the value that it found",
    add: "the new value of a counter, or whether a set changed",
    remove: "whether the set changed",
  };

  const problem = `this ${name} is called with ${valueExcerpt(input)} and answers ${valueExcerpt(answer)}`;
  if (name === "acquire" || name === "release" || answer === null) {
    const adviceForNo =
      isFalsy(answer ?? null) && possibleResults[name] === undefined
        ? "pass --write-answer result"
        : "record it as fail";
    return refusal(
      stated,
      `${problem}, which is not plainly yes or no: ${adviceForNo} if that means no, or pass --write-answer ignored if it means yes`,
    );
  }

  const result = possibleResults[name] === undefined ? "" : `--write-answer result if it is ${possibleResults[name]}, `;
  return refusal(
    stated,
    `${problem}: pass --write-answer written if that is what it wrote, ${result}or --write-answer ignored`,
  );
}

/** The refusal of an operation that needs a value and has none. */
export function missingValueError(stated: StatedOperation): MalformedHistory {
  const carrier = fieldHoldingValue([...stated.callFields, ...stated.completionFields], true);
  const advice =
    carrier === null ? "record one in its call" : `it has the field "${carrier}": ${fieldAdvice(carrier, "value")}`;
  return refusal(stated, `this ${stated.function} has no value; ${advice}`);
}
