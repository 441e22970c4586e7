// Decides what the operations of another tool's file mean.
//
// Tests record the same thing in many ways. A read that finds nothing may be `:ok` with nil, or `:fail` with the error
// `:not-found`. A write that did not happen may be `:fail`, or `:ok` with the answer `false`. The `Interpreter` turns
// what a file states (see stated.ts) into the input, outcome and output that Minos' models expect. Where that is not
// certain, it refuses the file, and names the option with which the user can say what is meant.
//
// The readers of all such formats pass through here, so that one rule holds for all: a field that bears on the meaning
// is either used, or makes Minos refuse the file. Fields named `minos/…` are those that Minos itself writes into
// history.edn.
import {
  answeringFunctions,
  canonical,
  classifyAnswer,
  deniesSuccess,
  emptyValueOf,
  fieldAdvice,
  fieldHoldingValue,
  fieldOf,
  fieldsIn,
  filter,
  flagOf,
  functionsWithInput,
  guardLimits,
  idIn,
  isBlank,
  isComposite,
  isCounter,
  isErrorCode,
  isSameJson,
  MalformedHistory,
  otherWritingFunctions,
  reasonIn,
  roleOf,
  some,
  stringOf,
  Unjudged,
  writingFunctions,
  type Ambiguity,
  type AnswerKind,
  type ExtraField,
  type JsonValue,
  type Reason,
} from "../../../history/index.js";
import { ambiguitiesOfTokens, answersOnlyCodes, lockValuesOf, tokenIn, type LockValues } from "./locks.js";
import { valueFoundByCas, isWrittenValue, isErrorInsteadOfValue, mismatch, writtenValuesIn } from "./writes.js";
import {
  isFalsy,
  missingValueError,
  refusal,
  requireAcknowledgement,
  requireSuccess,
  valueExcerpt,
  unclearAnswerError,
  valueOf,
  type Meaning,
  type StatedOperation,
  type InterpreterOptions,
} from "./stated.js";

/**
 * The functions whose answer counts even if it equals their input. For other functions, such an answer is dropped,
 * because Jepsen's completions repeat the value of their call.
 */
const functionsThatMayAnswerInput: ReadonlySet<string> = new Set(["echo", "send", "poll"]);

/** Takes the operations of one file in turn. The methods throw MalformedHistory. */
export class Interpreter {
  /** Whether some operation so far was the acquire of a lock. */
  #hasAcquires = false;
  /** The cache of `#acquires`. */
  #acquireList: readonly StatedOperation[] | null = null;
  /** Whether some write names its value only in its completion. */
  #callsLackValues = false;
  /** The first indeterminate write whose value is nil. */
  #infoWithoutValue: StatedOperation | null = null;
  // The next four are facts about the whole file, which are computed when a rule first needs them.
  /** The result of `#areTotalsObserved`. */
  #observesTotals: boolean | null = null;
  /** The result of `answersOnlyCodes`. */
  #hasOnlyCodes: boolean | null = null;
  /** The result of `writtenValuesIn`. */
  #written: ReadonlySet<string> | null = null;
  /** The result of `lockValuesOf`. */
  #lockValues: LockValues | null = null;
  /** By function: the kinds of its answers, apart from nil and from those that repeat the call. */
  readonly #answerKinds = new Map<string, Set<AnswerKind>>();
  /** By function: the types of its answers, such as "number", apart from nil and from those that repeat the call. */
  readonly #answerTypes = new Map<string, Set<string>>();
  /** What a read of nil stands for in the model, such as 0 for a counter. */
  readonly #emptyValue: JsonValue;

  /** `all` are the operations that `take` will get. Some rules need to look at all of them. */
  constructor(
    private readonly all: Iterable<StatedOperation>,
    private readonly options: InterpreterOptions,
    private readonly unjudged = new Unjudged(options.fields),
  ) {
    this.#emptyValue = emptyValueOf(options.model);
  }

  /** The meaning of the next operation. Null for a read that was answered without a value, and so shows nothing. */
  take(stated: StatedOperation): Meaning | null {
    guardLimits();
    const meaning = this.#meaningOf(stated);
    const { function: name, input = null, answer = null, callFields, completionFields, place } = stated;
    this.#hasAcquires ||= name === "acquire";

    // Hand the fields that no model will see to `unjudged`, which warns of those that may matter.
    const hasFields = callFields.length + completionFields.length > 0 || isComposite(input) || isComposite(answer);
    if (!hasFields || meaning?.outcome === "fail") return meaning;
    const isAnswerJudged =
      meaning === null || isSameJson(answer, meaning.input) || (writingFunctions.has(name) && meaning.output !== null);
    // A call often has nil in the fields that its completion will fill, so such fields of the call are dropped.
    const extras =
      callFields.length === 0
        ? completionFields
        : callFields.filter(([, value]) => value !== null).concat(completionFields);
    this.unjudged.take(name, extras, input, isAnswerJudged ? null : answer, `line ${place.line}`);
    return meaning;
  }

  /** Chooses the rules for an operation by its outcome and its function. */
  #meaningOf(stated: StatedOperation): Meaning | null {
    const { function: name, input = null, outcome, answer = null } = stated;
    if (outcome === "fail") return this.#meaningOfFailure(stated);
    if (answeringFunctions.includes(name)) return this.#meaningOfRead(stated);
    if (writingFunctions.has(name)) return this.#meaningOfWrite(stated);
    if (outcome === "info") return { input, outcome, output: null };

    // What remains ends with ok, and is neither a common read nor a common write: for example a bank's transfer.
    requireSuccess(stated);
    const recordedOutput = valueOf(stated.completionFields, "minos/output");
    if (recordedOutput !== undefined) return { input, outcome, output: recordedOutput };

    const repeats = isSameJson(answer, input) && !this.#mayAnswerInput(name, answer);
    const answerKind =
      otherWritingFunctions.has(name) && (answer === null || !repeats) ? this.#answerKindOf(stated) : "value";
    // The answer no means that the write failed. The exception is a set-add, which also answers false if the element
    // was there already.
    if (answerKind === "no" && name !== "set-add") return { input, outcome: "fail", output: null };
    if (otherWritingFunctions.has(name) && this.options.writeAnswer === "ignored")
      return { input, outcome, output: null };

    if (this.#mayMeanFailure(name, answer, answerKind))
      throw refusal(
        stated,
        `this ${name} ends with ok, but answers ${valueExcerpt(answer)}, which may mean that it failed: record it as fail or info`,
      );

    // The function may be one of a user's own model, so its answer is passed on.
    if (name === "generate") return { input, outcome, output: idIn(answer) };
    return { input, outcome, output: repeats ? null : answer };
  }

  /**
   * Whether an answer that equals the input is a true answer, and no mere repetition of the call. That is so if the
   * function gives other answers of the same type: if `increment 1` answers 2 elsewhere, then it can also answer 1.
   */
  #mayAnswerInput(name: string, answer: JsonValue): boolean {
    if (functionsThatMayAnswerInput.has(name)) return true;
    if (answer === null || otherWritingFunctions.has(name)) return false;

    let types = this.#answerTypes.get(name);
    if (types === undefined) {
      types = new Set();
      this.#answerTypes.set(name, types);
      for (const { function: otherName, outcome, input = null, answer: otherAnswer = null } of this.all)
        if (otherName === name && outcome === "ok" && otherAnswer !== null && !isSameJson(otherAnswer, input))
          types.add(typeof otherAnswer);
    }
    return types.has(typeof answer);
  }

  /** Whether the answer of an operation that ends with ok may be the test's way to say that it failed. */
  #mayMeanFailure(name: string, answer: JsonValue, answerKind: AnswerKind): boolean {
    if (name === "generate")
      return isBlank(answer) || answer === -1 || ["unknown", "refused"].includes(this.#reasonInAnswer(answer));
    if (name === "lease-acquire") return typeof answer === "number" && answer <= 0;
    return answerKind === "unclear" && (answer === null || (name !== "counter-add" && isErrorCode(answer)));
  }

  /** Whether an answer means yes or no (see `AnswerKind`). For nil and "", the function's other answers decide that. */
  #answerKindOf({ function: name, answer, place }: StatedOperation): AnswerKind {
    if (answer === undefined) return "yes";
    if (isErrorCode(answer)) {
      this.#hasOnlyCodes ??= answersOnlyCodes(this.#acquires);
      if (this.#hasOnlyCodes) return "unclear";
    }
    if (answer !== null && answer !== "") return classifyAnswer(answer);

    let otherKinds = this.#answerKinds.get(name);
    if (otherKinds === undefined) {
      otherKinds = new Set();
      this.#answerKinds.set(name, otherKinds);
      for (const { function: otherName, outcome, input = null, answer: otherAnswer = null } of this.all)
        if (otherName === name && outcome === "ok" && otherAnswer !== null && !isSameJson(otherAnswer, input))
          otherKinds.add(classifyAnswer(otherAnswer));
    }

    // Many clients answer nil for no, as Redis does for a SET NX. So nil is unclear if other answers of the function
    // say yes, or name the id or token that a successful acquire has granted. But if the client says no in another way,
    // such as `false`, then it does not mean no by nil.
    const namesGrants = name === "acquire" && otherKinds.has("value");
    if (answer === null) return !otherKinds.has("no") && (otherKinds.has("yes") || namesGrants) ? "unclear" : "yes";
    if (!namesGrants) return "unclear";
    this.unjudged.note("", () => `line ${place.line}: an acquire that answers "" got no grant, as others name theirs`);
    return "no";
  }

  get #acquires(): readonly StatedOperation[] {
    this.#acquireList ??= [...filter(this.all, ({ function: name }) => name === "acquire")];
    return this.#acquireList;
  }

  /** Makes the checks that need the whole file. Returns the warnings about what was not judged, and any ambiguities. */
  finish(): { readonly warnings: readonly string[]; readonly ambiguities: readonly Ambiguity[] } {
    if (this.options.writeAnswer === "token" && !this.#hasAcquires)
      throw new MalformedHistory("--write-answer token applies only to the acquire of a lock: leave it out");
    if (this.#callsLackValues && this.#infoWithoutValue !== null)
      throw refusal(
        this.#infoWithoutValue,
        "this write is indeterminate and does not say what it writes, while others name their value only when they end: record the value in each call",
      );

    const { warnings, ambiguities } = this.unjudged.result();
    if (this.#lockValues === null) return { warnings, ambiguities };

    const { warning, ambiguities: ofValues } = this.#lockValues;
    return {
      warnings: warning === null ? warnings : [...warnings, warning],
      ambiguities: [...ambiguities, ...ofValues, ...ambiguitiesOfTokens(this.#acquires, this.options)],
    };
  }

  /**
   * The meaning of an operation that the file records as failed. To the models, some failures are answers with the
   * outcome ok: the queue was empty, the key had no value, or the comparison of a cas failed.
   */
  #meaningOfFailure(stated: StatedOperation): Meaning {
    const { function: name, input = null, error, completionFields } = stated;
    if (name === "cas") return this.#meaningOfFailedCas(stated);
    if (name !== "get" && name !== "dequeue") return { input, outcome: "fail", output: null };

    const reason = error ?? firstTextIn(completionFields);
    const reasonKind = reason === undefined ? null : reasonIn(reason);
    // If the keys start with a value, "not found" may come from a read before the test had created them. That read
    // stays a failure, because as an answer it would look like a lost value.
    const isNothing = name === "dequeue" ? reasonKind === "empty" : reasonKind === "absent" && !this.#startsWithValue();
    if (!isNothing) return { input: name === "get" ? null : input, outcome: "fail", output: null };
    return { input: null, outcome: "ok", output: name === "get" ? this.#emptyValue : null };
  }

  /** Whether the user has given the keys an initial value other than null. */
  #startsWithValue(): boolean {
    return (this.options.initial ?? null) !== null;
  }

  /**
   * The meaning of a cas that the file records as failed. If the cas got as far as comparing the value, it becomes a
   * refused cas, whose outcome is ok. Otherwise it stays a failure.
   */
  #meaningOfFailedCas({ input = null, error, completionFields }: StatedOperation): Meaning {
    const observed = valueOf(completionFields, "observed");
    const observedField = observed === undefined ? {} : { observed };
    // `slice` drops the colon of the keyword.
    const status = stringOf(valueOf(completionFields, "minos/status"))?.slice(1);
    if (status === "mismatch" || status === "not-found")
      return { input, outcome: "ok", output: { status, ...observedField } };

    if (observed !== undefined) return { input, outcome: "ok", output: { status: "mismatch", observed } };
    const isCompared = error === null || reasonIn(error) === "mismatch";
    const isMismatch =
      isCompared && (this.options.failedCas === "mismatch" || valueFoundByCas(input, completionFields) !== undefined);
    return isMismatch ? mismatch(input, completionFields) : { input, outcome: "fail", output: null };
  }

  #meaningOfRead(stated: StatedOperation): Meaning | null {
    const { function: name, outcome, answer, error, completionFields } = stated;
    const input = name === "get" ? null : (stated.input ?? null);
    if (outcome !== "ok") return { input, outcome, output: null };
    if (name === "contains" && stated.input === undefined) throw missingValueError(stated);

    const answerReason = this.#reasonInAnswer(answer);
    if (answerReason === "unknown" || answerReason === "refused")
      throw refusal(stated, `this read ends with ok, but answers ${valueExcerpt(answer)}: record it as fail or info`);
    // An answer such as `false` or -1 may mean that the queue was empty, unless some client has enqueued that value.
    const element = name === "dequeue" ? (answer ?? null) : null;
    if (element !== null && isFalsy(element) && !this.#isWritten(element))
      throw refusal(stated, `this dequeue answers ${valueExcerpt(answer)}: record nil if the queue was empty`);

    // An error such as "not found" agrees with an answer of nil. Any other error contradicts the outcome ok.
    const isNil = (answer ?? null) === null || answerReason === (name === "dequeue" ? "empty" : "absent");
    const errorSaysNothingFound = isNil && ["absent", "empty"].includes(reasonIn(error ?? ""));
    if (!errorSaysNothingFound) requireSuccess(stated);
    // A read without a value may have that value in another field, `carrier`.
    const carrier = isNil ? fieldHoldingValue(completionFields, answer === undefined) : null;
    if (carrier !== null)
      throw refusal(stated, `this read has no value, but the field "${carrier}": ${fieldAdvice(carrier, "value")}`);

    if (answer === undefined && name === "get" && (stated.input ?? null) !== null)
      throw refusal(
        stated,
        `the call of this read has the value ${valueExcerpt(stated.input)}, and its answer has none`,
      );
    // A dequeue that does not report what it took may have taken anything, so it is indeterminate. Any other read
    // without an answer has no information.
    if (answer === undefined && !errorSaysNothingFound)
      return name === "dequeue" ? { input, outcome: "info", output: null } : null;
    const denial = isNil
      ? undefined
      : completionFields.find(([field, value]) => roleOf(field) === "found" && value === false);
    if (denial !== undefined)
      throw refusal(
        stated,
        `this read returns ${valueExcerpt(answer)}, but "${denial[0]}" is false: ${fieldAdvice(denial[0])}`,
      );

    if (!isNil) return { input, outcome, output: answer ?? null };
    return { input, outcome, output: name === "get" ? this.#emptyValue : null };
  }

  /** What an answer such as `:empty`, "timeout" or `{:error 7}` says, unless some operation writes it as a value. */
  #reasonInAnswer(answer: JsonValue | undefined): Reason {
    const text = this.options.model === "kv-append" ? null : stringOf(answer);
    const isWord = text !== null && /^:?[a-z][a-z _-]{3,30}$/i.test(text);
    let reason: Reason = "other";
    if (isWord) reason = reasonIn(text);
    else if (fieldsIn(answer)?.some(deniesSuccess) === true) reason = "unknown";
    return reason === "other" || this.#isWritten(answer ?? null) ? "other" : reason;
  }

  /** Whether some operation of the file writes this value, or it is the initial value. */
  #isWritten(value: JsonValue): boolean {
    this.#written ??= writtenValuesIn(this.all, this.options.initial ?? null);
    return this.#written.has(canonical(value));
  }

  #meaningOfWrite(stated: StatedOperation): Meaning {
    const { function: name, outcome, answer = null, completionFields } = stated;
    if (name === "acquire" || name === "release") return this.#meaningOfLock(stated);
    const input =
      functionsWithInput.has(name) && (stated.input ?? null) === null
        ? this.#valueChosenLater(stated)
        : (stated.input ?? null);

    const [condition] =
      stated.callFields.find(
        ([field, value]) => roleOf(field) === "condition" && value !== null && flagOf(value) !== false,
      ) ?? [];
    if (condition !== undefined)
      throw refusal(stated, `no model knows the field "${condition}" of this ${name}: ${fieldAdvice(condition)}`);

    const { writeAnswer } = this.options;
    const repeats = answer === null || isSameJson(answer, input);
    if (outcome === "info") {
      if (repeats || isErrorInsteadOfValue(input, answer) || writeAnswer === "ignored" || writeAnswer === "result")
        return { input, outcome, output: null };
      if (writeAnswer === "written") return { input: answer, outcome, output: null };
      throw unclearAnswerError(stated);
    }

    const isDenied =
      name === "cas" && completionFields.some(([field, value]) => roleOf(field) === "success" && value === false);
    if (isDenied || (name === "cas" && reasonIn(stated.error ?? "") === "mismatch"))
      return mismatch(input, completionFields);
    requireAcknowledgement(stated);
    return this.#meaningOfOkWrite(stated, input, repeats);
  }

  #meaningOfLock(stated: StatedOperation): Meaning {
    const { function: name, outcome, input: statedInput = null, answer = null, place } = stated;
    const { writeAnswer } = this.options;
    const input = this.#ownerOf(name, statedInput);
    if (outcome === "info") return { input, outcome, output: null };
    requireAcknowledgement(stated);

    const isEcho = answer !== null && isSameJson(answer, statedInput);
    // If another client holds the lock, an acquire may answer with that holder's name, or with an empty grant such as
    // `{:token nil}`. Both look like a value, and so would pass for a success. They count as unclear instead.
    const isHolder = stringOf(answer) !== null && this.#isWritten(answer);
    const isEmpty = name === "acquire" && fieldsIn(answer)?.every(([, value]) => isFalsy(value)) === true;
    const mayBeTaken = isHolder || (isEmpty && classifyAnswer(answer) === "value");
    let answerKind: AnswerKind = "yes";
    if (!isEcho) answerKind = mayBeTaken ? "unclear" : this.#answerKindOf(stated);
    if (answerKind === "no" || (answerKind === "unclear" && writeAnswer === "result" && isFalsy(answer)))
      return { input, outcome: "fail", output: null };

    const recordedOutput = valueOf(stated.completionFields, "minos/output") ?? null;
    if (name === "acquire" && writeAnswer === "token") {
      const token = tokenIn(recordedOutput ?? answer);
      if (token !== null) return { input, outcome, output: { token } };
      throw refusal(
        stated,
        `this acquire answers ${valueExcerpt(answer)}, which is no token: record a refusal as fail`,
      );
    }
    if (writeAnswer === "written" && answer !== null) return { input: answer, outcome, output: recordedOutput };
    if (answerKind === "unclear" && writeAnswer !== "ignored") throw unclearAnswerError(stated);

    const mayBeToken = name === "acquire" && (answerKind === "value" || (!isEcho && Array.isArray(answer)));
    if (mayBeToken && writeAnswer !== "ignored")
      this.unjudged.note(
        name,
        () =>
          `the answers of acquire, such as ${valueExcerpt(answer)} on line ${place.line}, count only as grants: pass --write-answer token if they are fencing tokens`,
      );
    return { input, outcome, output: recordedOutput };
  }

  /** The owner that an acquire or a release with this input names, or null if it names none. */
  #ownerOf(name: string, input: JsonValue): JsonValue {
    const isOfLock = (stated: StatedOperation): boolean =>
      stated.function === "acquire" || stated.function === "release";
    this.#lockValues ??= lockValuesOf([...filter(this.all, isOfLock)], this.options);
    return this.#lockValues.ownerOf(name, input);
  }

  /** The meaning of a write that ends with ok. `repeats` says that its answer is nil, or repeats its input. */
  #meaningOfOkWrite(stated: StatedOperation, input: JsonValue, repeats: boolean): Meaning {
    const { function: name, outcome, answer = null, completionFields } = stated;
    const { writeAnswer } = this.options;
    const succeeded: Meaning = { input, outcome, output: this.#outputIn(stated) };
    if (writeAnswer === "result" && stated.answer !== undefined && !(name === "cas" && repeats))
      return this.#meaningWithResult(stated, succeeded, answer);
    if (writeAnswer === "ignored" || (answer !== null && repeats)) return succeeded;
    if (writeAnswer === "written") return { ...succeeded, input: answer ?? input };

    const answerKind = this.#answerKindOf(stated);
    // If the test writes booleans or words, an answer such as `false` or "no" may be a value and not a yes or a no.
    const mayBeValue =
      answer !== null && (typeof answer === "boolean" ? typeof input === "boolean" : this.#isWritten(answer));
    if (answerKind === "yes" && !mayBeValue) return succeeded;
    // An add, a remove or a delete may also answer false because it had nothing to change. So its no is unclear too.
    if (answerKind !== "no" || mayBeValue || ["add", "remove", "delete"].includes(name))
      throw unclearAnswerError(stated);
    const isCompared = name === "cas" && flagOf(answer) === false;
    return isCompared ? mismatch(input, completionFields) : { input, outcome: "fail", output: null };
  }

  /**
   * The value of a write whose call has none. A client may choose the value while the write runs, and then record it
   * only in the completion.
   */
  #valueChosenLater(stated: StatedOperation): JsonValue {
    const { function: name, input, outcome, answer = null, callFields, completionFields } = stated;
    const isValue = isWrittenValue(answer);
    // An add to a counter without an amount may add 1 and answer the new total, so its answer need not be the amount.
    if (isValue && name === "add" && isCounter(this.options.model) && this.options.writeAnswer !== "written")
      throw refusal(
        stated,
        `this add has no amount and answers ${valueExcerpt(answer)}: pass --write-answer written if that is the amount`,
      );
    if (isValue && this.options.writeAnswer !== "result" && this.options.writeAnswer !== "ignored") {
      this.#callsLackValues = true;
      return answer;
    }
    if (input === undefined || fieldHoldingValue([...callFields, ...completionFields], false) !== null)
      throw missingValueError(stated);
    if (outcome === "info") this.#infoWithoutValue ??= stated;
    return null;
  }

  /** The output of a write, from fields such as `:observed` and `:previous`. */
  #outputIn(stated: StatedOperation): JsonValue {
    const { function: name, completionFields } = stated;
    if (completionFields.length === 0) return name === "cas" ? { status: "ok" } : null;
    const observed = valueOf(completionFields, "observed");
    if (name === "cas") return observed === undefined ? { status: "ok" } : { status: "ok", observed };

    const recordedOutput = valueOf(completionFields, "minos/output");
    if (recordedOutput !== undefined) return recordedOutput;
    const previous = valueOf(completionFields, "previous");
    if (previous !== undefined) return { previous };

    if (name === "add" && typeof observed === "number" && isCounter(this.options.model)) {
      if (this.options.writeAnswer === "result" || this.#areTotalsObserved()) return observed;
      throw refusal(
        stated,
        `this add has observed ${observed}: pass --write-answer result if that is the new value, or --field observed=ignored`,
      );
    }

    const [previousField] =
      completionFields.find(([field, value]) => roleOf(field) === "previous" && value !== null) ?? [];
    if (previousField !== undefined && (name === "put" || name === "delete"))
      throw refusal(stated, `this write has the field "${previousField}": ${fieldAdvice(previousField, "previous")}`);
    return null;
  }

  /**
   * Whether the `:observed` of a counter's adds is the total after the add, and not the one before it. The first add
   * shows which: it observes either its own amount, or 0.
   */
  #areTotalsObserved(): boolean {
    const hasAdd = (holds: (total: JsonValue | undefined, input: JsonValue | undefined) => boolean): boolean =>
      some(
        this.all,
        ({ function: name, input, completionFields }) =>
          name === "add" && holds(valueOf(completionFields, "observed"), input),
      );
    this.#observesTotals ??= hasAdd((total, input) => total === input) && !hasAdd((total) => total === 0);
    return this.#observesTotals;
  }

  /** With `--write-answer result`, the answer is the old value, the new total, or whether anything changed. */
  #meaningWithResult(stated: StatedOperation, succeeded: Meaning, answer: JsonValue): Meaning {
    const { function: name } = stated;
    const { input } = succeeded;
    const flag = typeof answer === "boolean" ? answer : null;
    if (name === "put") return { ...succeeded, output: { previous: answer } };
    if (name === "add" || name === "remove") return { ...succeeded, output: answer };
    if (name === "delete")
      return { ...succeeded, output: flag === null ? { previous: answer } : { status: flag ? "ok" : "not-found" } };
    if (name === "cas") {
      const status = (flag ?? isSameJson(answer, fieldOf(input, "expected") ?? null)) ? "ok" : "mismatch";
      return { ...succeeded, output: flag === null ? { status, observed: answer } : { status } };
    }

    const answerKind = answer !== null && isSameJson(answer, input) ? "yes" : this.#answerKindOf(stated);
    if (answerKind === "no" || (answerKind === "unclear" && isFalsy(answer)))
      return { input, outcome: "fail", output: null };
    if (answerKind === "yes" || flagOf(answer) === true) return succeeded;
    throw refusal(stated, `no model judges the result of ${name}: pass --write-answer ignored`);
  }
}

/** The first text in a field that may bear on the meaning. In a failed operation, that may be the reason. */
function firstTextIn(fields: readonly ExtraField[]): string | undefined {
  for (const [field, value] of fields) {
    const text = roleOf(field) === "harmless" ? null : stringOf(value);
    if (text !== null) return text;
  }
  return undefined;
}
