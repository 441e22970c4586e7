// Turns the inputs and outputs of Porcupine's operations into the `Stated` that the `Interpreter` takes.
//
// Go writes all fields of a struct, so `Ok: false` or `Value: ""` may be an answer, or only a field that the program did
// not set. One operation cannot tell which. But a field means the same in all operations, so the whole file can: if some
// write has `Ok: true`, then `Ok: false` in another write says that it failed.
import type { Edn } from "../edn/cells.js";
import { ednToJson } from "../edn/values.js";
import { MalformedHistory } from "../malformed.js";
import { askAbout, KeySuspects, roleOf, type Extra } from "../meaning/fields.js";
import { takesValue } from "../meaning/functions.js";
import { saidBy } from "../meaning/answers.js";
import type { Stated } from "../meaning/stated.js";
import { reasonOf } from "../meaning/reasons.js";
import type { JsonValue, Outcome } from "../operation.js";
import { guardLimits } from "../read-file.js";
import { againstGuess, type Asked } from "./input.js";
import type { Answered } from "./output.js";
import { isZero, type Fields, type Recorded } from "./record.js";

/** An operation with its input and output taken apart. Of the output's form, `record` keeps only the kind. */
export interface Parsed {
  readonly record: Omit<Recorded, "input" | "output"> & { readonly output: Edn["kind"] | null };
  readonly asked: Asked;
  readonly answered: Answered;
}

const noFields: Fields = new Map();

/** Joins the parts of an operation. Drops its forms and empty maps, which would be most of its memory. */
export function parsedOf(recorded: Recorded, asked: Asked, answered: Answered): Parsed {
  const { place, client, call, returned, output, others } = recorded;
  const kept = (fields: Fields): Fields => (fields.size === 0 ? noFields : fields);
  const record = { place, client, call, returned, output: output?.kind ?? null, others: kept(others) };
  return {
    record,
    asked: Object.assign(asked, { others: kept(asked.others) }),
    answered: Object.assign(answered, { others: kept(answered.others) }),
  };
}

const isRead = (name: string): boolean => name === "get" || name === "dequeue";
const malformed = ({ record }: Parsed, problem: string) => new MalformedHistory(problem, record.place);
const none: readonly Extra[] = [];

/** Knows the conventions of one file. The constructor and the methods throw MalformedHistory. */
export class Statements {
  /** The first read that may have failed, or have found nothing. */
  firstEmptyRead: Parsed | null = null;
  /** Whether a false flag such as `Ok` means anything in reads, and in writes. */
  readonly #flagApplies: { readonly reads: boolean; readonly writes: boolean };
  /** Whether "" is how a read says that there is no value. */
  readonly #isBlankAbsent: boolean;
  /** The functions that fill in the value of their answer. Go writes a zero into that of all others. */
  readonly #answering: ReadonlySet<string>;

  /** With `keepsZeroAnswers`, a zero value in the output of a write always counts as its answer. */
  constructor(
    all: readonly Parsed[],
    private readonly keepsZeroAnswers: boolean,
  ) {
    requireGuesses(all);
    requireFields(all);
    this.#flagApplies = whereFlagApplies(all);
    const answeringOperations = all.filter(({ answered }) => !isZero(answered.value));
    this.#answering = new Set(answeringOperations.map(({ asked }) => asked.function));

    const has = (...names: readonly string[]) => all.some(({ asked }) => names.includes(asked.function));
    const writesBlank = all.some(({ asked }) => takesValue.has(asked.function) && asked.input === "");
    const canBeAbsent =
      has("delete", "dequeue") ||
      all.some(
        (operation) =>
          operation.asked.version !== undefined || (isRead(operation.asked.function) && this.#saysNo(operation)),
      );
    this.#isBlankAbsent = canBeAbsent && !writesBlank && !has("append");
  }

  /**
   * What the file states about an operation. `emptyRead` is what a read without a value means, and `failed` is the
   * outcome of an operation whose status says only "failed".
   */
  of(operation: Parsed, emptyRead: "absent" | "failed", failed: "fail" | "info"): Stated {
    guardLimits();
    const { record, asked, answered } = operation;
    const { function: name } = asked;
    const [outcome, answer] = this.#outcomeAndAnswer(operation, emptyRead, failed);
    const input = takesValue.has(name) || name === "cas" || !isZero(asked.input) ? asked.input : null;
    return {
      function: name,
      process: record.client,
      input: isRead(name) ? null : input,
      outcome,
      answer,
      error: outcome === "ok" ? null : answered.error,
      called: extrasOf(asked.others),
      answered: outcome === "ok" ? this.#extras(operation, answer) : none,
      place: record.place,
    };
  }

  #outcomeAndAnswer(
    operation: Parsed,
    emptyRead: "absent" | "failed",
    failed: "fail" | "info",
  ): readonly [Outcome, JsonValue | undefined] {
    const { record, asked, answered } = operation;
    if (record.returned === null) return ["info", undefined];
    if (answered.reason === "unknown") return [answered.failedIn === null ? "info" : failed, undefined];
    return isRead(asked.function) ? this.#read(operation, emptyRead) : this.#write(operation);
  }

  /** Whether a read's error or flags say that it has no value. */
  #saysNo({ answered: { reason, found, success } }: Parsed): boolean {
    return reason !== "success" || found === false || (success?.isSet === false && this.#flagApplies.reads);
  }

  #read(operation: Parsed, emptyRead: "absent" | "failed"): readonly [Outcome, JsonValue | undefined] {
    const { record, asked, answered } = operation;
    const { value, reason, found, success } = answered;
    const isDenied = success?.isSet === false && this.#flagApplies.reads;
    if (reason === "absent" || reason === "empty" || (found === false && !isDenied && reason === "success"))
      return ["ok", null];
    if (reason !== "success") return ["fail", undefined];
    if (!isDenied && value !== undefined) return ["ok", value === "" && this.#isBlankAbsent ? null : value];
    if (!isDenied && (record.output === null || found === true || !isZero(asked.input)))
      throw malformed(operation, `expected the "Output" of a ${asked.function} to have its value`);

    this.firstEmptyRead ??= operation;
    // A dequeue that failed in an unknown way may have taken an element.
    return emptyRead === "absent" ? ["ok", null] : [asked.function === "get" ? "fail" : "info", undefined];
  }

  #write(operation: Parsed): readonly [Outcome, JsonValue | undefined] {
    const { value, reason, success } = operation.answered;
    const { function: name } = operation.asked;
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
      return ["ok", operation.answered.found ?? (typeof value === "boolean" ? value : success?.isSet)];

    const mayChangeNothing = ["add", "remove", "delete"].includes(name);
    if (isDenied) return mayChangeNothing ? ["ok", false] : ["fail", undefined];
    const isBare = value === false && operation.record.output === "boolean";
    const isAnswer = isBare || this.keepsZeroAnswers || (this.#answering.has(name) && !mayChangeNothing);
    return ["ok", isZero(value) && !isAnswer ? undefined : value];
  }

  /** The further fields of an answer, and fields that carry what a failed cas has found, or whether a delete found its key. */
  #extras(
    { asked: { function: name }, answered: { others, value, reason, found } }: Parsed,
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

function extrasOf(fields: Fields): readonly Extra[] {
  if (fields.size === 0) return none;
  return [...fields].map(([plain, { name, form }]) => [plain === "previous" ? plain : name, ednToJson(form)]);
}

/** Whether a flag such as `Ok` says something about reads, and about writes other than a cas. */
function whereFlagApplies(all: readonly Parsed[]): { readonly reads: boolean; readonly writes: boolean } {
  const flagged = all.filter(
    ({ record, answered }) => answered.success !== null && answered.reason === "success" && record.returned !== null,
  );
  const reads = flagged.filter(({ asked }) => isRead(asked.function) || asked.function === "contains");
  const writes = flagged.filter(
    ({ asked }) => asked.function !== "cas" && asked.function !== "contains" && !isRead(asked.function),
  );

  const isSet = ({ answered }: Parsed): boolean => answered.success?.isSet === true;
  if (writes.some(isSet) || flagged.some(({ answered }) => answered.success?.isTold === true))
    return { reads: true, writes: true };
  // In Porcupine's model of etcd, only a cas sets `Ok`, and a read has `Exists`.
  const showsValue = ({ answered }: Parsed): boolean => !isZero(answered.value);
  const tellsOtherwise = reads.some(({ answered }) => answered.found !== null) || reads.filter(showsValue).length > 1;
  if (!reads.some(isSet) && tellsOtherwise) return { reads: false, writes: false };
  // If only reads set the flag, it says "found". A few writes may all have failed, though.
  const [write] = writes;
  if (write === undefined || (writes.length >= 5 && reads.some(isSet))) return { reads: true, writes: false };

  const name = write.answered.success?.name ?? "";
  // Only Go's `ok` often means "found".
  if (name.toLowerCase() !== "ok") return { reads: true, writes: true };
  throw malformed(
    write,
    `"${name}" is false in every write, so it may be meant for reads only: ${askAbout(name, "found", "success")}`,
  );
}

/** Refuses the file if its data contradicts the guessed meaning of a function's number (see input.ts). */
function requireGuesses(all: readonly Parsed[]): void {
  const puts = all.filter(({ asked }) => asked.guessedFrom !== null && asked.function === "put");
  const isPutBlank = puts.every(
    ({ asked, answered }) => asked.input === "" && answered.others.size + asked.others.size === 0,
  );
  for (const operation of all) {
    const { guessedFrom, function: name } = operation.asked;
    if (guessedFrom === null) continue;
    const objection =
      againstGuess(operation.asked, operation.answered.value) ??
      (name === "put" && isPutBlank ? "it never has a value" : null);
    if (objection !== null)
      throw malformed(
        operation,
        `in Porcupine's examples the "Op" ${guessedFrom} is ${name === "append" ? "an" : "a"} ${name}, but here ${objection}: say what each means, as in --function ${guessedFrom}=delete`,
      );
  }
}

/** Refuses the fields that the reader has not taken, unless they are harmless. */
function requireFields(all: readonly Parsed[]): void {
  const isKeyed = all.some(({ asked }) => (asked.key ?? null) !== null);
  const suspects = new KeySuspects();
  /** By name: the first value of a field of an input. */
  const firstValues = new Map<string, string>();
  for (const operation of all) {
    guardLimits();
    const { record, asked, answered } = operation;
    if (isKeyed && asked.key === undefined)
      throw malformed(operation, 'this operation has no "Key", while others have one');
    for (const fields of [asked.others, answered.others, record.others])
      for (const [plain, { name, form }] of fields) {
        const role = roleOf(name);
        if (role === "harmless" || plain === "previous") {
          if (!isKeyed && fields === asked.others && suspects.take([name, ednToJson(form)], record.client))
            throw unknownFieldError(operation, name);
          continue;
        }

        const value = ednToJson(form);
        // An output may repeat the key, or say "ok" beside its value. A number under "Timeout" is a limit.
        const hasValue = !isRead(asked.function) || answered.value !== undefined;
        const isEcho =
          fields !== asked.others &&
          (role === "key" ? value === asked.key : role === "value" && hasValue && saidBy(value) === "yes");
        if (isEcho || (role === "unknown" && typeof value === "number")) continue;

        const text = JSON.stringify(value);
        if (fields === asked.others && !firstValues.has(name)) firstValues.set(name, text);
        const mayBeKey =
          !isKeyed &&
          (fields === asked.others ? firstValues.get(name) !== text : suspects.take([name, value], record.client));
        const isFlag = typeof value === "boolean" && (fields !== record.others || !value);
        const isReason = typeof value === "string" && !["success", "other"].includes(reasonOf(value));
        const isUsed = fields === answered.others && role === "observed" && asked.function === "cas";
        const isNamed = (role !== null || plain.endsWith(" again")) && !isZero(value) && !isUsed;
        const isReadWithoutValue = isRead(asked.function) && answered.value === undefined;
        const mayReplaceOutput =
          fields === record.others ? record.output === null : fields === answered.others && isReadWithoutValue;
        if (mayBeKey || isFlag || isReason || isNamed || (mayReplaceOutput && record.returned !== null))
          throw unknownFieldError(operation, name);
      }
  }
}

function unknownFieldError(operation: Parsed, name: string): MalformedHistory {
  const role = roleOf(name);
  const likely =
    role === "value" || role === "key" || role === "previous"
      ? [role]
      : (["key", "value", "success", "error"] as const);
  return malformed(operation, `Minos does not know the field "${name}": ${askAbout(name, ...likely)}`);
}
