// Validates a history that a caller hands to the library, and turns it into operations.
//
// The caller may write JavaScript, where no compiler catches a misspelt field. If Minos ignored `result` where it
// expects `output`, it would judge another history than the caller meant, and might accuse a correct system. So each
// field that may bear on the meaning is either used or refused with a message. history/meaning/ has the rules that
// recognise such fields.
import { messageOf } from "../common/index.js";
import {
  contradictionOfSuccess,
  contradictionIn,
  extrasOf,
  foundQueueEmpty,
  KeySuspects,
  MalformedHistory,
  misplacedValueIn,
  emptyValueOf,
  notJsonIn,
  knownEventFields,
  notJsonMessage,
  operationsOf,
  outcomes,
  problemOfEvent,
  functionsWithInput,
  unclearDequeue,
  type ExtraField,
  type Fields,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type Operation,
} from "../history/index.js";
import type { AnyModel } from "./common/model.js";
import type { AnyFunctions, FunctionTable } from "./models/define-model.js";
import { modelNamed } from "./models/index.js";

/**
 * One operation, as your test or tool records it.
 * Times are safe integers from one clock. Use nanoseconds, so that messages show correct seconds.
 * `returnNs` is null if the operation got no answer and it is indeterminate.
 */
export type RecordedOperation<Functions extends FunctionTable<Functions> = AnyFunctions> = {
  [Name in keyof Functions & string]: {
    /** The sequential client. A client must not call again after an indeterminate operation. */
    readonly process: number;
    /**
     * If the client keeps its past after an indeterminate operation: the number of its first process.
     * Null if the session is not known. Default: the process.
     */
    readonly session?: number | null;
    readonly function: Name;
    /** Default null: one object only. */
    readonly key?: JsonValue;
    readonly input: Functions[Name]["input"];
    readonly callNs: number;
  } & (
    | { readonly outcome?: "ok"; readonly output: Functions[Name]["output"]; readonly returnNs: number }
    /** An operation that certainly did not happen. */
    | { readonly outcome: "fail"; readonly returnNs: number }
    | { readonly outcome?: "info"; readonly returnNs: null }
  );
}[keyof Functions & string];

/** The accepted forms of a history. An `Operation` that was read from a file also passes as a `RecordedOperation`. */
export type GivenHistory = HistoryDocument | readonly HistoryEvent[] | readonly RecordedOperation[];

/** Whether the history is a document, which `readHistory` makes from a file, and not a plain list. */
export function isDocument(history: GivenHistory): history is HistoryDocument {
  return !Array.isArray(history);
}

/** The initial value in a history's header, or null without a header. */
export function initialOf(history: GivenHistory): JsonValue {
  if (isDocument(history)) return history.initial;
  const [first] = history;
  return first !== undefined && "type" in first && first.type === "header" ? first.initial : null;
}

/** Throws an Error for an unknown option. To ignore one, such as `initialValue`, could accuse a correct system. */
export function requireKnownOptions(options: { readonly budget?: object }, names: readonly string[]): void {
  for (const [name, limit = 0] of Object.entries<unknown>({ ...options.budget })) {
    const isKnownLimit = ["timeMs", "memoryMb", "configurations"].includes(name);
    if (!isKnownLimit || typeof limit !== "number" || Number.isNaN(limit))
      throw new Error(
        `budget.${name} is not a valid limit; a budget has the fields timeMs, memoryMb and configurations, and each is a number`,
      );
  }

  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`unknown option "${unknown}"; the known options are ${names.join(", ")}`);
}

/** Throws MalformedHistory if the value holds anything that JSON cannot, such as a Map. `subject` names the value. */
export function requireJson(value: unknown, subject: string): void {
  const found = notJsonIn(value);
  if (found !== null) throw new MalformedHistory(notJsonMessage(subject, found));
}

/** The operations of a history in any accepted form. Throws MalformedHistory. */
export function operationsIn(history: GivenHistory, model?: AnyModel): readonly Operation[] {
  if (history instanceof Error) throw new MalformedHistory(history.message);
  if (isDocument(history)) {
    if (!Array.isArray(history.operations))
      throw new MalformedHistory("a history is an array of operations or of events, or the result of `readHistory`");
    if (history.reading.keyed !== "unclear" || model === undefined) return history.operations;
    throw new MalformedHistory(
      "its values are pairs: read it with `keyed: true` if each is [key value], or with `keyed: false`",
    );
  }

  const events: HistoryEvent[] = [];
  const recorded: RecordedOperation[] = [];
  for (const item of history) {
    if (Object(item) !== item)
      throw new MalformedHistory(`item ${events.length + recorded.length} of the history is not an object`);
    if ("type" in item && !("callNs" in item)) events.push(item);
    else recorded.push(item as RecordedOperation);
  }

  if (events.length > 0 && recorded.length > 0) {
    if (recorded.some((item) => "callNs" in item))
      throw new Error("this history mixes events and operations; pass a list of only one of the two");
    throw new MalformedHistory(`event ${history.findIndex((item) => !("type" in item))}: \`type\` is missing`);
  }

  // Minos knows which functions need an input or an output only for built-in models, so it checks only those.
  const isBuiltIn = model !== undefined && modelNamed(model.name) === model;
  const validator = new RecordValidator(isBuiltIn);
  const operations =
    events.length > 0
      ? operationsOf(events.map((event, index) => validator.toEvent(event, index)))
      : recorded.map((operation, index) => validator.toOperation(operation, index));
  // A model with its own `partition` does not split the history by `key`, so a missing key does no harm there.
  if (model !== undefined && model.partition === undefined) validator.requireKeysOnAllOrNone();

  if (!isBuiltIn || model.register) return operations;
  return operations.map((operation) => normaliseEmptyAnswer(operation, model.name));
}

/**
 * Gives the answer "there is nothing" one form. A dequeue that "fails" on an empty queue becomes a successful dequeue
 * of null. A counter or a set that reads as null before its first add is taken to be 0 or the empty set.
 */
function normaliseEmptyAnswer(operation: Operation, model: string): Operation {
  const { function: name, outcome, output } = operation;
  if (foundQueueEmpty(model, outcome, operation)) return { ...operation, outcome: "ok", output: null };

  const readsNull = name === "get" && outcome === "ok" && output === null;
  return readsNull ? { ...operation, output: emptyValueOf(model) } : operation;
}

/** Whether a value is undefined, or holds undefined at any depth. */
const hasUndefined = (value: unknown): boolean =>
  value === undefined || (typeof value === "object" && value !== null && Object.values(value).some(hasUndefined));

/** Drops the undefined fields of a value that `notJsonIn` has accepted. Undefined itself becomes null. */
export function asJson(value: unknown): JsonValue {
  return (hasUndefined(value) ? JSON.parse(JSON.stringify(value ?? null)) : value) as JsonValue;
}

const requiredFields = ["process", "function", "callNs", "returnNs"] as const;
const optionalFields = [
  "index",
  "session",
  "key",
  "input",
  "output",
  "outcome",
  "error",
  "node",
  "callEvent",
  "returnEvent",
];
const knownFields: ReadonlySet<string> = new Set([...requiredFields, ...optionalFields]);
const readFunctions: readonly unknown[] = ["get", "dequeue", "contains"];

const isOutcome = (value: unknown): boolean => outcomes.some((outcome) => outcome === value);
const quoteNames = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(", ");

/**
 * Names the required fields that an operation lacks, or returns null if it lacks none. The text also names `extras`,
 * the fields that Minos does not know, because one of them may be a missing field under another name.
 */
function describeMissingFields(fields: Fields, outcome: string, extras: readonly ExtraField[]): string | null {
  const mayBeOmitted = (name: string): boolean => name === "returnNs" && outcome === "info";
  const missing: string[] = requiredFields.filter((name) => fields[name] === undefined && !mayBeOmitted(name));
  if (missing.length === 0) return null;

  // `input` is optional. But if it is absent and there are unknown fields, one of them may be the input, so the message
  // names `input` too.
  if (extras.length > 0 && fields["input"] === undefined) missing.push("input");
  const verb = missing.length === 1 ? "is" : "are";
  const found = extras.length === 0 ? "" : `; found ${quoteNames(extras.map(([name]) => name))}`;
  return `${quoteNames(missing)} ${verb} missing${found}`;
}

/**
 * Describes an unknown field (one of `extras`) that contradicts the outcome, or that seems to hold the input or the
 * output, such as `result`. Returns null if there is no such field.
 */
function describeMisleadingField(fields: Fields, outcome: string, extras: readonly ExtraField[]): string | null {
  // A failed operation matters only if it is a dequeue, whose failure may mean that the queue was empty.
  if (outcome === "fail") return unclearDequeue(fields, knownFields);

  const contradiction = outcome === "ok" ? contradictionOfSuccess(fields, extras) : null;
  if (contradiction !== null) return contradiction;

  const { function: name, input, output } = fields;
  const mayHaveInput = name !== "get" && name !== "dequeue";
  if (mayHaveInput && (input === undefined || functionsWithInput.has(String(name)))) {
    const misplacedInput = misplacedValueIn("input", input, extras);
    if (misplacedInput !== null) return misplacedInput;
  }

  const mayLackOutput = outcome === "ok" && (readFunctions.includes(name) || !("output" in fields));
  return mayLackOutput ? misplacedValueIn("output", output, extras) : null;
}

/** Validates the records of one history, which are all events or all operations. Methods throw MalformedHistory. */
class RecordValidator {
  /** What error messages call a record. */
  #recordNoun = "operation";
  /** Whether any record so far has a key other than null. */
  #hasKeys = false;
  /** The index of the first record without the field `key`. */
  #firstWithoutKey: number | null = null;
  /** The name of the first unknown field that looks like a key. */
  #suspectedKeyField: string | null = null;
  /** Watches the values of the unknown fields, to find one that behaves like a key. */
  readonly #keySuspects = new KeySuspects();

  constructor(private readonly isBuiltInModel: boolean) {}

  /** Validates an event, and drops what is undefined in its key, input and output. */
  toEvent(event: HistoryEvent, index: number): HistoryEvent {
    this.#recordNoun = "event";
    const fields: Fields = { ...event };
    const { type } = fields;
    if (event.type === "header" || event.type === "phase") return event;
    if (event.type === "fault" || event.type === "node" || event.type === "runner") {
      this.#rejectIf(index, problemOfEvent(event));
      return event;
    }

    if (type !== "invoke" && !isOutcome(type))
      throw this.#malformed(index, `\`type\` must be "invoke", "ok", "fail" or "info", found ${String(type)}`);
    if (typeof fields["function"] !== "string") throw this.#malformed(index, "`function` is missing");
    this.#rejectIf(index, contradictionIn(fields));
    if (type === "invoke") this.#lookForKeyField(extrasOf(fields, knownEventFields), fields["process"]);
    this.#validateValues(fields, index, type === "invoke", type === "ok");

    const input = type === "invoke" ? { input: asJson(fields["input"]) } : {};
    const output = type === "ok" && "output" in fields ? { output: asJson(fields["output"]) } : {};
    return { ...event, key: asJson(fields["key"]), ...input, ...output };
  }

  /** Validates an operation, and fills in the fields that a user's history may omit. */
  toOperation(recorded: RecordedOperation, index: number): Operation {
    const fields: Fields = recorded;
    const { process, function: name, key = null, callNs, returnNs } = recorded;
    const outcome = recorded.outcome ?? (returnNs === null ? "info" : "ok");
    const extras = extrasOf(fields, knownFields);

    this.#rejectIf(index, describeMissingFields(fields, outcome, extras));
    if (!isOutcome(outcome))
      throw this.#malformed(index, `\`outcome\` must be "ok", "fail" or "info", found ${outcome}`);
    this.#rejectIf(index, describeMisleadingField(fields, outcome, extras));
    this.#lookForKeyField(extras, process);
    this.#validateValues(fields, index, outcome !== "fail", outcome === "ok");

    // An operation that was read from a file has these fields already.
    const {
      node = null,
      error = null,
      callEvent = index,
      returnEvent = null,
      index: operationIndex = index,
    } = recorded as Partial<Operation>;
    return {
      index: operationIndex,
      node,
      // A caller may pass what it has caught.
      error: error === null || typeof error === "string" ? error : messageOf(error),
      callEvent,
      returnEvent,
      process,
      ...(recorded.session !== undefined && { session: recorded.session }),
      function: name,
      key: asJson(key),
      input: asJson(recorded.input),
      output: outcome === "ok" && "output" in recorded ? asJson(recorded.output) : null,
      outcome,
      callNs,
      returnNs: outcome === "info" ? null : returnNs,
    };
  }

  /**
   * Throws if only some records have a key, or if none has one and an unknown field looks like one. Call this after the
   * last record. Without this check, an operation whose key was forgotten would be judged apart from all others. And if
   * the key's field had another name, all operations would be judged as if they were on one object.
   */
  requireKeysOnAllOrNone(): void {
    if (this.#hasKeys && this.#firstWithoutKey !== null)
      throw this.#malformed(this.#firstWithoutKey, "`key` is missing, while others have one; null is a key of its own");
    if (!this.#hasKeys && this.#suspectedKeyField !== null)
      throw new MalformedHistory(
        `the field \`${this.#suspectedKeyField}\` may be the key: call it \`key\`, or remove it`,
      );
  }

  /** Notes the name of an unknown field if its values behave like keys. `process` is the record's client. */
  #lookForKeyField(extras: readonly ExtraField[], process: unknown): void {
    for (const extra of extras) {
      const [name, value] = extra;
      if (notJsonIn(value) === null && this.#keySuspects.take(extra, process)) this.#suspectedKeyField ??= name;
    }
  }

  /** Requires that the key, the input and the output are JSON, and that they are present where the model needs them. */
  #validateValues(fields: Fields, index: number, hasInput: boolean, hasOutput: boolean): void {
    const { function: name, key, input, output } = fields;
    if (key === undefined) this.#firstWithoutKey ??= index;
    else if (key !== null) this.#hasKeys = true;

    if (this.isBuiltInModel) {
      if (hasInput && input === undefined && functionsWithInput.has(String(name)))
        throw this.#malformed(index, `\`input\` of a ${String(name)} is undefined; write null if that is the value`);
      if (hasOutput && !("output" in fields) && readFunctions.includes(name))
        throw this.#malformed(index, `\`output\` of a ${String(name)} is missing; write null if there was no value`);
    }

    const notJson =
      notJsonIn(key ?? null) ?? notJsonIn(input ?? null) ?? (hasOutput ? notJsonIn(output ?? null) : null);
    if (notJson !== null) throw new MalformedHistory(notJsonMessage(`${this.#recordNoun} ${index}`, notJson));
  }

  #rejectIf(index: number, problem: string | null): void {
    if (problem !== null) throw this.#malformed(index, problem);
  }

  #malformed(index: number, problem: string): MalformedHistory {
    return new MalformedHistory(`${this.#recordNoun} ${index}: ${problem}`);
  }
}
