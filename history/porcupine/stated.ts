// Turns the inputs and outputs of Porcupine's operations into the `StatedOperation` that the `Interpreter` takes.
//
// Go writes all fields of a struct, so `Ok: false` or `Value: ""` may be an answer, or only a field that the program
// did not set. One operation cannot tell which. But a field means the same in all operations, so the whole file can: if
// some write has `Ok: true`, then `Ok: false` in another write says that it failed.
import type { Edn } from "../edn/cells.js";
import { ednToJson } from "../edn/values.js";
import { MalformedHistory } from "../malformed.js";
import { fieldAdvice, KeySuspects, roleOf, type ExtraField } from "../meaning/fields.js";
import { takesValue } from "../meaning/functions.js";
import { classifyAnswer } from "../meaning/answers.js";
import type { StatedOperation } from "../meaning/stated.js";
import { reasonOf } from "../meaning/reasons.js";
import type { JsonValue, Outcome } from "../operation.js";
import { guardLimits } from "../read-file.js";
import { objectionToGuess, type ParsedInput } from "./input.js";
import type { ParsedOutput } from "./output.js";
import { isZero, type Fields, type RecordedOperation } from "./record.js";

/** An operation with its input and output taken apart. Of the output's form, `record` keeps only the kind. */
export interface ParsedOperation {
  readonly record: Omit<RecordedOperation, "input" | "output"> & { readonly output: Edn["kind"] | null };
  readonly request: ParsedInput;
  readonly response: ParsedOutput;
}

const noFields: Fields = new Map();

/** Joins the parts of an operation. Drops its forms and empty maps, which would be most of its memory. */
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
  /** The functions that fill in the value of their answer. Go writes a zero into that of all others. */
  readonly #answering: ReadonlySet<string>;

  /** With `keepsZeroAnswers`, a zero value in the output of a write always counts as its answer. */
  constructor(
    all: readonly ParsedOperation[],
    private readonly keepsZeroAnswers: boolean,
  ) {
    requireGuesses(all);
    requireFields(all);
    this.#flagApplies = whereFlagApplies(all);
    const answeringOperations = all.filter(({ response }) => !isZero(response.value));
    this.#answering = new Set(answeringOperations.map(({ request }) => request.function));

    const has = (...names: readonly string[]) => all.some(({ request }) => names.includes(request.function));
    const writesBlank = all.some(({ request }) => takesValue.has(request.function) && request.input === "");
    const canBeAbsent =
      has("delete", "dequeue") ||
      all.some(
        (operation) =>
          operation.request.version !== undefined || (isRead(operation.request.function) && this.#saysNo(operation)),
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
    const input = takesValue.has(name) || name === "cas" || !isZero(request.input) ? request.input : null;
    return {
      function: name,
      process: record.client,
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
  #saysNo({ response: { reason, found, success } }: ParsedOperation): boolean {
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
      return ["ok", swapped ?? (reasonOf(value ?? null) === "mismatch" ? false : value === "" ? {} : value)];
    }

    if (reason === "absent" && (name === "delete" || name === "remove")) return ["ok", undefined];
    if (reason !== "success") return ["fail", undefined];
    // `contains`, and an operation that may change nothing, can answer in the flag.
    const isDenied = success?.isSet === false && this.#flagApplies.writes;
    if (name === "contains")
      return ["ok", operation.response.found ?? (typeof value === "boolean" ? value : success?.isSet)];

    const mayChangeNothing = ["add", "remove", "delete"].includes(name);
    if (isDenied) return mayChangeNothing ? ["ok", false] : ["fail", undefined];
    const isBare = value === false && operation.record.output === "boolean";
    const isAnswer = isBare || this.keepsZeroAnswers || (this.#answering.has(name) && !mayChangeNothing);
    return ["ok", isZero(value) && !isAnswer ? undefined : value];
  }

  /**
   * The further fields of an answer, and fields that carry what a failed cas has found, or whether a delete found its
   * key.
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
  // In Porcupine's model of etcd, only a cas sets `Ok`, and a read has `Exists`.
  const showsValue = ({ response }: ParsedOperation): boolean => !isZero(response.value);
  const tellsOtherwise = reads.some(({ response }) => response.found !== null) || reads.filter(showsValue).length > 1;
  if (!reads.some(isSet) && tellsOtherwise) return { reads: false, writes: false };
  // If only reads set the flag, it says "found". A few writes may all have failed, though.
  const [write] = writes;
  if (write === undefined || (writes.length >= 5 && reads.some(isSet))) return { reads: true, writes: false };

  const name = write.response.success?.name ?? "";
  // Only Go's `ok` often means "found".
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

/** Refuses the fields that the reader has not taken, unless they are harmless. */
function requireFields(all: readonly ParsedOperation[]): void {
  const isKeyed = all.some(({ request }) => (request.key ?? null) !== null);
  const suspects = new KeySuspects();
  /** By name: the first value of a field of an input. */
  const firstValues = new Map<string, string>();
  for (const operation of all) {
    guardLimits();
    const { record, request, response } = operation;
    if (isKeyed && request.key === undefined)
      throw malformed(operation, 'this operation has no "Key", while others have one');
    for (const fields of [request.others, response.others, record.others])
      for (const [plain, { name, form }] of fields) {
        const role = roleOf(name);
        if (role === "harmless" || plain === "previous") {
          if (!isKeyed && fields === request.others && suspects.take([name, ednToJson(form)], record.client))
            throw unknownFieldError(operation, name);
          continue;
        }

        const value = ednToJson(form);
        // An output may repeat the key, or say "ok" beside its value. A number under "Timeout" is a limit.
        const hasValue = !isRead(request.function) || response.value !== undefined;
        const isEcho =
          fields !== request.others &&
          (role === "key" ? value === request.key : role === "value" && hasValue && classifyAnswer(value) === "yes");
        if (isEcho || (role === "unknown" && typeof value === "number")) continue;

        const text = JSON.stringify(value);
        if (fields === request.others && !firstValues.has(name)) firstValues.set(name, text);
        const mayBeKey =
          !isKeyed &&
          (fields === request.others ? firstValues.get(name) !== text : suspects.take([name, value], record.client));
        const isFlag = typeof value === "boolean" && (fields !== record.others || !value);
        const isReason = typeof value === "string" && !["success", "other"].includes(reasonOf(value));
        const isUsed = fields === response.others && role === "observed" && request.function === "cas";
        const isNamed = (role !== null || plain.endsWith(" again")) && !isZero(value) && !isUsed;
        const isReadWithoutValue = isRead(request.function) && response.value === undefined;
        const mayReplaceOutput =
          fields === record.others ? record.output === null : fields === response.others && isReadWithoutValue;
        if (mayBeKey || isFlag || isReason || isNamed || (mayReplaceOutput && record.returned !== null))
          throw unknownFieldError(operation, name);
      }
  }
}

function unknownFieldError(operation: ParsedOperation, name: string): MalformedHistory {
  const role = roleOf(name);
  const likely =
    role === "value" || role === "key" || role === "previous"
      ? [role]
      : (["key", "value", "success", "error"] as const);
  return malformed(operation, `Minos does not know the field "${name}": ${fieldAdvice(name, ...likely)}`);
}
