// Turns the inputs and outputs of Porcupine's operations into the `StatedOperation` that the `Interpreter` takes.
//
// Go writes all fields of a struct, so `Ok: false` or `Value: ""` may be an answer, or only a field that the program
// did not set. A single operation does not show which. But a field means the same in all operations, so the whole file
// can show it: if some write has `Ok: true`, then `Ok: false` in another write says that this write failed.
import {
  classifyAnswer,
  ednToJson,
  fieldAdvice,
  functionsWithInput,
  guardLimits,
  KeySuspects,
  MalformedHistory,
  reasonOf,
  roleOf,
  type Edn,
  type ExtraField,
  type JsonValue,
  type Outcome,
} from "../../../history/index.js";
import type { StatedOperation } from "../meaning/stated.js";
import { objectionToGuess, type ParsedInput } from "./input.js";
import type { ParsedOutput } from "./output.js";
import { isZero, type Fields, type RecordedOperation } from "./record.js";

/**
 * An operation with its input and output taken apart. Of the parsed output, `record` keeps only its kind, such as "map"
 * or "boolean".
 */
export interface ParsedOperation {
  readonly record: Omit<RecordedOperation, "input" | "output"> & { readonly output: Edn["kind"] | null };
  readonly request: ParsedInput;
  readonly response: ParsedOutput;
}

const noFields: Fields = new Map();

/**
 * Joins the parts of an operation. To save memory, it drops the parsed JSON, and lets all empty maps share one object.
 */
export function parsedOf(recorded: RecordedOperation, request: ParsedInput, response: ParsedOutput): ParsedOperation {
  const { place, client, call, returned, output, others } = recorded;
  const kept = (fields: Fields): Fields => (fields.size === 0 ? noFields : fields);
  const record = { place, client, call, returned, output: output?.kind ?? null, others: kept(others) };
  return {
    record,
    request: Object.assign(request, { others: kept(request.others) }),
    response: Object.assign(response, { others: kept(response.others) }),
  };
}

const isRead = (name: string): boolean => name === "get" || name === "dequeue";
const malformed = ({ record }: ParsedOperation, problem: string) => new MalformedHistory(problem, record.place);
const none: readonly ExtraField[] = [];

/** Knows the conventions of one file. The constructor and the methods throw MalformedHistory. */
export class FileConventions {
  /** The first read that may have failed, or have found nothing. */
  firstEmptyRead: ParsedOperation | null = null;
  /** Whether a false flag such as `Ok` means anything in reads, and in writes. */
  readonly #flagApplies: { readonly reads: boolean; readonly writes: boolean };
  /** Whether "" is how a read says that there is no value. */
  readonly #isBlankAbsent: boolean;
  /** The functions that at least once answer a value other than Go's zero value. For any other, a zero is no answer. */
  readonly #functionsWithAnswers: ReadonlySet<string>;

  /** With `keepsZeroAnswers`, a zero value in the output of a write always counts as its answer. */
  constructor(
    all: readonly ParsedOperation[],
    private readonly keepsZeroAnswers: boolean,
  ) {
    requireGuesses(all);
    requireFields(all);
    this.#flagApplies = whereFlagApplies(all);
    const answeringOperations = all.filter(({ response }) => !isZero(response.value));
    this.#functionsWithAnswers = new Set(answeringOperations.map(({ request }) => request.function));

    // "" means "no value" only if keys can be absent in this file, and no operation could have made the value "".
    const has = (...names: readonly string[]) => all.some(({ request }) => names.includes(request.function));
    const writesBlank = all.some(({ request }) => functionsWithInput.has(request.function) && request.input === "");
    const canBeAbsent =
      has("delete", "dequeue") ||
      all.some(
        (operation) =>
          operation.request.version !== undefined ||
          (isRead(operation.request.function) && this.#reportsNoValue(operation)),
      );
    this.#isBlankAbsent = canBeAbsent && !writesBlank && !has("append");
  }

  /**
   * What the file states about an operation. `emptyRead` is what a read without a value means, and `failed` is the
   * outcome of an operation whose status says only "failed".
   */
  statedOf(operation: ParsedOperation, emptyRead: "absent" | "failed", failed: "fail" | "info"): StatedOperation {
    guardLimits();
    const { record, request, response } = operation;
    const { function: name } = request;
    const [outcome, answer] = this.#outcomeAndAnswer(operation, emptyRead, failed);
    const input = functionsWithInput.has(name) || name === "cas" || !isZero(request.input) ? request.input : null;
    return {
      function: name,
      process: record.client ?? 0,
      input: isRead(name) ? null : input,
      outcome,
      answer,
      error: outcome === "ok" ? null : response.error,
      callFields: extrasOf(request.others),
      completionFields: outcome === "ok" ? this.#extras(operation, answer) : none,
      place: record.place,
    };
  }

  #outcomeAndAnswer(
    operation: ParsedOperation,
    emptyRead: "absent" | "failed",
    failed: "fail" | "info",
  ): readonly [Outcome, JsonValue | undefined] {
    const { record, request, response } = operation;
    if (record.returned === null) return ["info", undefined];
    if (response.reason === "unknown") return [response.failedIn === null ? "info" : failed, undefined];
    return isRead(request.function) ? this.#read(operation, emptyRead) : this.#write(operation);
  }

  /** Whether a read's error or flags say that it has no value. */
  #reportsNoValue({ response: { reason, found, success } }: ParsedOperation): boolean {
    return reason !== "success" || found === false || (success?.isSet === false && this.#flagApplies.reads);
  }

  /** The outcome and the answer of a get or a dequeue that has returned. */
  #read(operation: ParsedOperation, emptyRead: "absent" | "failed"): readonly [Outcome, JsonValue | undefined] {
    const { record, request, response } = operation;
    const { value, reason, found, success } = response;
    const isDenied = success?.isSet === false && this.#flagApplies.reads;
    if (reason === "absent" || reason === "empty" || (found === false && !isDenied && reason === "success"))
      return ["ok", null];
    if (reason !== "success") return ["fail", undefined];
    if (!isDenied && value !== undefined) return ["ok", value === "" && this.#isBlankAbsent ? null : value];
    if (!isDenied && (record.output === null || found === true || !isZero(request.input)))
      throw malformed(operation, `expected the "Output" of a ${request.function} to have its value`);

    // The read has a false flag or no value. It may have found nothing, or have failed, and `emptyRead` decides which.
    this.firstEmptyRead ??= operation;
    // A dequeue that failed in an unknown way may have taken an element.
    return emptyRead === "absent" ? ["ok", null] : [request.function === "get" ? "fail" : "info", undefined];
  }

  /** The outcome and the answer of any other operation that has returned. */
  #write(operation: ParsedOperation): readonly [Outcome, JsonValue | undefined] {
    const { value, reason, success } = operation.response;
    const { function: name } = operation.request;
    if (name === "cas") {
      if (reason === "mismatch" || reason === "absent") return ["ok", false];
      if (reason !== "success") return ["fail", undefined];
      const swapped = typeof value === "boolean" && success?.isSet !== false ? value : success?.isSet;
      if (swapped === undefined && operation.record.output !== "string")
        throw malformed(operation, `expected the "Output" of a cas to say whether it wrote`);
      if (swapped !== undefined) return ["ok", swapped];
      // The whole output is a text. An empty one reports no error, and becomes `{}`, which says neither yes nor no.
      if (reasonOf(value ?? null) === "mismatch") return ["ok", false];
      return ["ok", value === "" ? {} : value];
    }

    if (reason === "absent" && (name === "delete" || name === "remove")) return ["ok", undefined];
    if (reason !== "success") return ["fail", undefined];
    // For `contains`, a flag such as `Ok` is the answer. For an add, a remove or a delete, a false flag may mean that
    // there was nothing to change, so it is passed on as the answer too. Any other write with a false flag has failed.
    const isDenied = success?.isSet === false && this.#flagApplies.writes;
    if (name === "contains")
      return ["ok", operation.response.found ?? (typeof value === "boolean" ? value : success?.isSet)];

    const mayChangeNothing = ["add", "remove", "delete"].includes(name);
    if (isDenied) return mayChangeNothing ? ["ok", false] : ["fail", undefined];
    // A zero value is usually a field that the program did not set. But an output that is just `false` is an answer.
    const isBare = value === false && operation.record.output === "boolean";
    const isAnswer = isBare || this.keepsZeroAnswers || (this.#functionsWithAnswers.has(name) && !mayChangeNothing);
    return ["ok", isZero(value) && !isAnswer ? undefined : value];
  }

  /**
   * The further fields of an output, for the `Interpreter`. Two fields may be added to those of the file: "current" for
   * the value that a refused cas has found, and "minos/output" for whether a delete or a remove found its key.
   */
  #extras(
    { request: { function: name }, response: { others, value, reason, found } }: ParsedOperation,
    answer: JsonValue | undefined,
  ) {
    const extras = extrasOf(others).filter(([, extra]) => !isZero(extra));
    if (name === "cas" && answer === false && typeof value !== "boolean" && !isZero(value))
      return [...extras, ["current", value ?? null] as const];

    if ((name !== "delete" && name !== "remove") || (reason !== "absent" && found !== true)) return extras;
    const changed = reason !== "absent";
    const output = name === "remove" ? changed : { status: changed ? "ok" : "not-found" };
    return [...extras, ["minos/output", output] as const];
  }
}

function extrasOf(fields: Fields): readonly ExtraField[] {
  if (fields.size === 0) return none;
  return [...fields].map(([plain, { name, form }]) => [plain === "previous" ? plain : name, ednToJson(form)]);
}

/** Whether a flag such as `Ok` says something about reads, and about writes other than a cas. */
function whereFlagApplies(all: readonly ParsedOperation[]): { readonly reads: boolean; readonly writes: boolean } {
  const flagged = all.filter(
    ({ record, response }) => response.success !== null && response.reason === "success" && record.returned !== null,
  );
  const reads = flagged.filter(({ request }) => isRead(request.function) || request.function === "contains");
  const writes = flagged.filter(
    ({ request }) => request.function !== "cas" && request.function !== "contains" && !isRead(request.function),
  );

  const isSet = ({ response }: ParsedOperation): boolean => response.success?.isSet === true;
  if (writes.some(isSet) || flagged.some(({ response }) => response.success?.isConfirmedByUser === true))
    return { reads: true, writes: true };
  // In Porcupine's model of etcd, only a cas sets `Ok`, and a read has `Exists`. So the flag is taken to mean nothing
  // if no read sets it, while the reads have such a second flag, or several of them return a value all the same.
  const showsValue = ({ response }: ParsedOperation): boolean => !isZero(response.value);
  const tellsOtherwise = reads.some(({ response }) => response.found !== null) || reads.filter(showsValue).length > 1;
  if (!reads.some(isSet) && tellsOtherwise) return { reads: false, writes: false };
  // If only reads set the flag, it means "found", and says nothing about writes. This conclusion needs at least five
  // writes, because fewer might really all have failed.
  const [write] = writes;
  if (write === undefined || (writes.length >= 5 && reads.some(isSet))) return { reads: true, writes: false };

  const name = write.response.success?.name ?? "";
  // Go programs often use the name `ok` for "found", so the user must say. A flag of any other name means success.
  if (name.toLowerCase() !== "ok") return { reads: true, writes: true };
  throw malformed(
    write,
    `"${name}" is false in every write, so it may be meant for reads only: ${fieldAdvice(name, "found", "success")}`,
  );
}

/** Refuses the file if its data contradicts the guessed meaning of a function's number (see input.ts). */
function requireGuesses(all: readonly ParsedOperation[]): void {
  const puts = all.filter(({ request }) => request.guessedFrom !== null && request.function === "put");
  const isPutBlank = puts.every(
    ({ request, response }) => request.input === "" && response.others.size + request.others.size === 0,
  );
  for (const operation of all) {
    const { guessedFrom, function: name } = operation.request;
    if (guessedFrom === null) continue;
    const objection =
      objectionToGuess(operation.request, operation.response.value) ??
      (name === "put" && isPutBlank ? "it never has a value" : null);
    if (objection !== null)
      throw malformed(
        operation,
        `in Porcupine's examples the "Op" ${guessedFrom} is ${name === "append" ? "an" : "a"} ${name}, but here ${objection}: say what each means, as in --function ${guessedFrom}=delete`,
      );
  }
}

/** Refuses the file if it has a field that the reader has not used, and that may be a key or may change the meaning. */
function requireFields(all: readonly ParsedOperation[]): void {
  const isKeyed = all.some(({ request }) => (request.key ?? null) !== null);
  const suspects = new KeySuspects();
  /** By name: the first value of a field of an input. */
  const firstValues = new Map<string, string>();

  /** In a file without keys, an unknown field of an input may be the key as soon as it has a second value. */
  const hasVaried = (name: string, value: JsonValue): boolean => {
    const text = JSON.stringify(value);
    if (!firstValues.has(name)) firstValues.set(name, text);
    return firstValues.get(name) !== text;
  };

  const requireHarmless = (operation: ParsedOperation, part: FieldPart, fields: Fields): void => {
    const { client } = operation.record;
    for (const [plain, { name, form }] of fields) {
      if (roleOf(name) === "harmless" || plain === "previous") {
        if (!isKeyed && part === "input" && suspects.take([name, ednToJson(form)], client))
          throw unknownFieldError(operation, name);
        continue;
      }

      const value = ednToJson(form);
      if (addsNothing(operation, part, name, value)) continue;
      const mayBeKey = !isKeyed && (part === "input" ? hasVaried(name, value) : suspects.take([name, value], client));
      if (mayBeKey || mayChangeMeaning(operation, part, plain, name, value)) throw unknownFieldError(operation, name);
    }
  };

  for (const operation of all) {
    guardLimits();
    const { record, request, response } = operation;
    if (isKeyed && request.key === undefined)
      throw malformed(operation, 'this operation has no "Key", while others have one');
    requireHarmless(operation, "input", request.others);
    requireHarmless(operation, "output", response.others);
    requireHarmless(operation, "record", record.others);
  }
}

/** Where a field stands: in the "Input", in the "Output", or beside the two in the record of the operation. */
type FieldPart = "input" | "output" | "record";

/** Whether a field only repeats the key, only says "ok" beside a value, or is a time limit such as `"Timeout": 500`. */
function addsNothing({ request, response }: ParsedOperation, part: FieldPart, name: string, value: JsonValue): boolean {
  const role = roleOf(name);
  if (role === "unknown") return typeof value === "number";
  if (part === "input") return false;
  if (role === "key") return value === request.key;
  const hasValue = !isRead(request.function) || response.value !== undefined;
  return role === "value" && hasValue && classifyAnswer(value) === "yes";
}

/** Whether an unused field may say something about the outcome or the answer. `plain` is its name in `Fields`. */
function mayChangeMeaning(
  { record, request, response }: ParsedOperation,
  part: FieldPart,
  plain: string,
  name: string,
  value: JsonValue,
): boolean {
  const isFlag = typeof value === "boolean" && (part !== "record" || !value);
  const isReason = typeof value === "string" && !["success", "other"].includes(reasonOf(value));

  // The interpreter uses the value that a cas has observed. `FieldNames` appends " again" to a name that is repeated.
  const role = roleOf(name);
  const isUsedLater = part === "output" && role === "observed" && request.function === "cas";
  const hasTellingName = (role !== null || plain.endsWith(" again")) && !isZero(value) && !isUsedLater;

  const isReadWithoutValue = isRead(request.function) && response.value === undefined;
  const mayReplaceOutput = part === "record" ? record.output === null : part === "output" && isReadWithoutValue;
  return isFlag || isReason || hasTellingName || (mayReplaceOutput && record.returned !== null);
}

function unknownFieldError(operation: ParsedOperation, name: string): MalformedHistory {
  const role = roleOf(name);
  const likely =
    role === "value" || role === "key" || role === "previous"
      ? [role]
      : (["key", "value", "success", "error"] as const);
  return malformed(operation, `Minos does not know the field "${name}": ${fieldAdvice(name, ...likely)}`);
}
