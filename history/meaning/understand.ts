// Decides what the operations of another tool's file mean.
//
// Tests record the same thing in many ways. A read that finds nothing may be `:ok` with nil, or `:fail` with the error
// `:not-found`. A write that did not happen may be `:fail`, or `:ok` with the answer `false`. The `Interpreter` turns what
// a file states (see stated.ts) into the input, outcome and output that Minos' models expect. Where that is not certain,
// it refuses the file, and names the option with which the user can say what is meant.
//
// The readers of all such formats pass through here, so that one rule holds for all: a field that bears on the meaning
// is used or refused. Fields named `minos/…` are those that Minos itself writes into history.edn.
import { canonical, same } from "../canonical.js";
import { answering } from "../edn/values.js";
import { fieldOf } from "../field-of.js";
import { MalformedHistory } from "../malformed.js";
import type { JsonValue } from "../operation.js";
import { guardLimits } from "../read-file.js";
import { some, filter } from "../table/sequence.js";
import { fieldsIn, idIn, isBlank, isErrorCode, saidBy, type Said } from "./answers.js";
import { askAbout, carrierIn, deniesSuccess, roleOf } from "./fields.js";
import { acknowledging, isCounter, nothingIn, takesValue, writing } from "./functions.js";
import { ambiguityOfNames, ambiguityOfTokens, ownersIn, answersOnlyCodes, tokenIn } from "./locks.js";
import { flagOf, reasonIn, stringOf, type Reason } from "./reasons.js";
import { foundBy, isChosen, isComposite, isErrorFor, mismatch, writtenIn } from "./writes.js";
import {
  isFalsy,
  lacksValue,
  refusal,
  requireAcknowledgement,
  requireSuccess,
  shown,
  unclear,
  valueOf,
  type Meaning,
  type Stated,
  type Understanding,
} from "./stated.js";
import { Unjudged } from "./unjudged.js";

/** The functions whose answer counts even if it equals their input. For all others, that is only a repetition. */
const mayRepeat: ReadonlySet<string> = new Set(["echo", "send", "poll"]);

/** Takes the operations of one file in turn. The methods throw MalformedHistory. */
export class Interpreter {
  #hasAcquires = false;
  #acquireList: readonly Stated[] | null = null;
  /** Whether some write names its value only in its completion. */
  #callsLackValues = false;
  /** An indeterminate write whose value is nil. */
  #infoWithoutValue: Stated | null = null;
  // The next four are facts about the whole file, which are computed when a rule first needs them.
  #observesTotals: boolean | null = null;
  #hasOnlyCodes: boolean | null = null;
  #written: ReadonlySet<string> | null = null;
  #isOwner: ((input: JsonValue) => boolean) | null = null;
  /** By function: the kinds of its answers, apart from nil and from those that repeat the call. */
  readonly #answerKinds = new Map<string, Set<Said>>();
  /** What a read of nil stands for in the model, such as 0 for a counter. */
  readonly #emptyValue: JsonValue;

  /** `all` are the operations that `take` will get. Some rules need to look at all of them. */
  constructor(
    private readonly all: Iterable<Stated>,
    private readonly options: Understanding,
    private readonly unjudged = new Unjudged(options.fields),
  ) {
    this.#emptyValue = nothingIn(options.model);
  }

  /** The meaning of the next operation, or null for a read that says nothing. */
  take(stated: Stated): Meaning | null {
    guardLimits();
    const meaning = this.#meaningOf(stated);
    const { function: name, input = null, answer = null, called, answered, place } = stated;
    this.#hasAcquires ||= name === "acquire";

    // Hand the fields that no model will see to `unjudged`, which warns of those that may matter.
    const hasFields = called.length + answered.length > 0 || isComposite(input) || isComposite(answer);
    if (!hasFields || meaning?.outcome === "fail") return meaning;
    const isAnswerJudged =
      meaning === null || same(answer, meaning.input) || (writing.has(name) && meaning.output !== null);
    // A call may hold nil in place of its answer.
    const extras = called.length === 0 ? answered : called.filter(([, value]) => value !== null).concat(answered);
    this.unjudged.take(name, extras, input, isAnswerJudged ? null : answer, `line ${place.line}`);
    return meaning;
  }

  #meaningOf(stated: Stated): Meaning | null {
    const { function: name, input = null, outcome, answer = null } = stated;
    if (outcome === "fail") return this.#meaningOfFailure(stated);
    if (answering.includes(name)) return this.#meaningOfRead(stated);
    if (writing.has(name)) return this.#meaningOfWrite(stated);
    if (outcome === "info") return { input, outcome, output: null };

    requireSuccess(stated);
    const recordedOutput = valueOf(stated.answered, "minos/output");
    if (recordedOutput !== undefined) return { input, outcome, output: recordedOutput };

    const repeats = same(answer, input) && !mayRepeat.has(name);
    const answerKind = acknowledging.has(name) && (answer === null || !repeats) ? this.#answerKindOf(stated) : "value";
    // An add that changes nothing answers false too.
    if (answerKind === "no" && name !== "set-add") return { input, outcome: "fail", output: null };
    if (acknowledging.has(name) && this.options.writeAnswer === "ignored") return { input, outcome, output: null };

    if (this.#mayMeanFailure(name, answer, answerKind))
      throw refusal(
        stated,
        `this ${name} ends with ok, but answers ${shown(answer)}, which may mean that it failed: record it as fail or info`,
      );

    // The function may be one of a user's own model, so its answer is passed on.
    if (name === "generate") return { input, outcome, output: idIn(answer) };
    return { input, outcome, output: repeats ? null : answer };
  }

  /** Whether the answer of an operation that ends with ok may be the test's way to say that it failed. */
  #mayMeanFailure(name: string, answer: JsonValue, answerKind: Said): boolean {
    if (name === "generate")
      return isBlank(answer) || answer === -1 || ["unknown", "refused"].includes(this.#reasonInAnswer(answer));
    if (name === "lease-acquire") return typeof answer === "number" && answer <= 0;
    return answerKind === "unclear" && (answer === null || (name !== "counter-add" && isErrorCode(answer)));
  }

  /** What the answer says, in the light of the other answers of its function. */
  #answerKindOf({ function: name, answer, place }: Stated): Said {
    if (answer === undefined) return "yes";
    if (isErrorCode(answer)) {
      this.#hasOnlyCodes ??= answersOnlyCodes(this.#acquires);
      if (this.#hasOnlyCodes) return "unclear";
    }
    if (answer !== null && answer !== "") return saidBy(answer);

    let otherKinds = this.#answerKinds.get(name);
    if (otherKinds === undefined) {
      otherKinds = new Set();
      this.#answerKinds.set(name, otherKinds);
      for (const { function: otherName, outcome, input = null, answer: otherAnswer = null } of this.all)
        if (otherName === name && outcome === "ok" && otherAnswer !== null && !same(otherAnswer, input))
          otherKinds.add(saidBy(otherAnswer));
    }

    // Many clients answer nil for no, as Redis does for a SET NX. A client that answers false for no does not.
    const namesGrants = name === "acquire" && otherKinds.has("value");
    if (answer === null) return !otherKinds.has("no") && (otherKinds.has("yes") || namesGrants) ? "unclear" : "yes";
    if (!namesGrants) return "unclear";
    this.unjudged.note("", () => `line ${place.line}: an acquire that answers "" got no grant, as others name theirs`);
    return "no";
  }

  get #acquires(): readonly Stated[] {
    this.#acquireList ??= [...filter(this.all, ({ function: name }) => name === "acquire")];
    return this.#acquireList;
  }

  /** Makes the checks that need the whole file. Returns the warnings about what was not judged, and any ambiguity. */
  finish(): ReturnType<Unjudged["result"]> {
    if (this.options.writeAnswer === "token" && !this.#hasAcquires)
      throw new MalformedHistory("--write-answer token applies only to the acquire of a lock: leave it out");
    if (this.#callsLackValues && this.#infoWithoutValue !== null)
      throw refusal(
        this.#infoWithoutValue,
        "this write is indeterminate and does not say what it writes, while others name their value only when they end: record the value in each call",
      );

    const acquires = this.#hasAcquires ? this.#acquires : [];
    const { warnings, ambiguity: ofFields } = this.unjudged.result();
    const ambiguity = ofFields ?? ambiguityOfNames(acquires, this.options) ?? ambiguityOfTokens(acquires, this.options);
    return ambiguity === undefined ? { warnings } : { warnings, ambiguity };
  }

  /** Some failures are answers: the queue was empty, the key had no value, the comparison failed. */
  #meaningOfFailure(stated: Stated): Meaning {
    const { function: name, input = null, error, answered } = stated;
    if (name === "cas") return this.#meaningOfFailedCas(stated);
    if (name !== "get" && name !== "dequeue") return { input, outcome: "fail", output: null };

    const reason =
      error ?? answered.flatMap(([field, value]) => (roleOf(field) === "harmless" ? [] : (stringOf(value) ?? [])))[0];
    const found = reason === undefined ? null : reasonIn(reason);
    // If the keys start with a value, a test may read before it has created them.
    const isNothing = name === "dequeue" ? found === "empty" : found === "absent" && !this.#startsWithValue();
    if (!isNothing) return { input: name === "get" ? null : input, outcome: "fail", output: null };
    return { input: null, outcome: "ok", output: name === "get" ? this.#emptyValue : null };
  }

  #startsWithValue(): boolean {
    return (this.options.initial ?? null) !== null;
  }

  #meaningOfFailedCas({ input = null, error, answered }: Stated): Meaning {
    const observed = valueOf(answered, "observed");
    const seen = observed === undefined ? {} : { observed };
    const status = stringOf(valueOf(answered, "minos/status"))?.slice(1);
    if (status === "mismatch" || status === "not-found") return { input, outcome: "ok", output: { status, ...seen } };

    if (observed !== undefined) return { input, outcome: "ok", output: { status: "mismatch", observed } };
    const isCompared = error === null || reasonIn(error) === "mismatch";
    const isMismatch = isCompared && (this.options.failedCas === "mismatch" || foundBy(input, answered) !== undefined);
    return isMismatch ? mismatch(input, answered) : { input, outcome: "fail", output: null };
  }

  #meaningOfRead(stated: Stated): Meaning | null {
    const { function: name, outcome, answer, error, answered } = stated;
    const input = name === "get" ? null : (stated.input ?? null);
    if (outcome !== "ok") return { input, outcome, output: null };
    if (name === "contains" && stated.input === undefined) throw lacksValue(stated);

    const answerReason = this.#reasonInAnswer(answer);
    if (answerReason === "unknown" || answerReason === "refused")
      throw refusal(stated, `this read ends with ok, but answers ${shown(answer)}: record it as fail or info`);
    if (name === "dequeue" && (answer ?? null) !== null && isFalsy(answer ?? null) && !this.#isWritten(answer ?? null))
      throw refusal(stated, `this dequeue answers ${shown(answer)}: record nil if the queue was empty`);

    const isNil = (answer ?? null) === null || answerReason === (name === "dequeue" ? "empty" : "absent");
    const saysNil = isNil && ["absent", "empty"].includes(reasonIn(error ?? ""));
    if (!saysNil) requireSuccess(stated);
    const carrier = isNil ? carrierIn(answered, answer === undefined) : null;
    if (carrier !== null)
      throw refusal(stated, `this read has no value, but the field "${carrier}": ${askAbout(carrier, "value")}`);

    if (answer === undefined && name === "get" && (stated.input ?? null) !== null)
      throw refusal(stated, `the call of this read has the value ${shown(stated.input)}, and its answer has none`);
    // A dequeue that does not report what it took may have taken anything.
    if (answer === undefined && !saysNil) return name === "dequeue" ? { input, outcome: "info", output: null } : null;
    const denial = isNil ? undefined : answered.find(([field, value]) => roleOf(field) === "found" && value === false);
    if (denial !== undefined)
      throw refusal(stated, `this read returns ${shown(answer)}, but "${denial[0]}" is false: ${askAbout(denial[0])}`);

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

  #isWritten(value: JsonValue): boolean {
    this.#written ??= writtenIn(this.all, this.options.initial ?? null);
    return this.#written.has(canonical(value));
  }

  #meaningOfWrite(stated: Stated): Meaning {
    const { function: name, outcome, answer = null, answered } = stated;
    if (name === "acquire" || name === "release") return this.#meaningOfLock(stated);
    const input =
      takesValue.has(name) && (stated.input ?? null) === null ? this.#valueChosenLater(stated) : (stated.input ?? null);

    const [condition] =
      stated.called.find(
        ([field, value]) => roleOf(field) === "condition" && value !== null && flagOf(value) !== false,
      ) ?? [];
    if (condition !== undefined)
      throw refusal(stated, `no model knows the field "${condition}" of this ${name}: ${askAbout(condition)}`);

    const { writeAnswer } = this.options;
    const repeats = answer === null || same(answer, input);
    if (outcome === "info") {
      if (repeats || isErrorFor(input, answer) || writeAnswer === "ignored" || writeAnswer === "result")
        return { input, outcome, output: null };
      if (writeAnswer === "written") return { input: answer, outcome, output: null };
      throw unclear(stated);
    }

    const isDenied =
      name === "cas" && answered.some(([field, value]) => roleOf(field) === "success" && value === false);
    if (isDenied || (name === "cas" && reasonIn(stated.error ?? "") === "mismatch")) return mismatch(input, answered);
    requireAcknowledgement(stated);
    return this.#meaningOfOkWrite(stated, input, repeats);
  }

  #meaningOfLock(stated: Stated): Meaning {
    const { function: name, outcome, input: statedInput = null, answer = null, place } = stated;
    const { writeAnswer } = this.options;
    const input = name === "acquire" || this.#namesOwner(statedInput) ? statedInput : null;
    if (outcome === "info") return { input, outcome, output: null };
    requireAcknowledgement(stated);

    const isEcho = answer !== null && same(answer, statedInput);
    // A lock that is taken may answer with its holder, or with an empty grant such as `{:token nil}`.
    const isHolder = stringOf(answer) !== null && this.#isWritten(answer);
    const isEmpty = name === "acquire" && fieldsIn(answer)?.every(([, value]) => isFalsy(value)) === true;
    const mayBeTaken = isHolder || (isEmpty && saidBy(answer) === "value");
    let answerKind: Said = "yes";
    if (!isEcho) answerKind = mayBeTaken ? "unclear" : this.#answerKindOf(stated);
    if (answerKind === "no" || (answerKind === "unclear" && writeAnswer === "result" && isFalsy(answer)))
      return { input, outcome: "fail", output: null };

    const recordedOutput = valueOf(stated.answered, "minos/output") ?? null;
    if (name === "acquire" && writeAnswer === "token") {
      const token = tokenIn(recordedOutput ?? answer);
      if (token !== null) return { input, outcome, output: { token } };
      throw refusal(stated, `this acquire answers ${shown(answer)}, which is no token: record a refusal as fail`);
    }
    if (writeAnswer === "written" && answer !== null) return { input: answer, outcome, output: recordedOutput };
    if (answerKind === "unclear" && writeAnswer !== "ignored") throw unclear(stated);
    if (
      (answerKind === "value" || (!isEcho && Array.isArray(answer))) &&
      writeAnswer !== "ignored" &&
      name === "acquire"
    )
      this.unjudged.note(
        name,
        () =>
          `the answers of acquire, such as ${shown(answer)} on line ${place.line}, count only as grants: say --write-answer token if they are fencing tokens`,
      );
    return { input, outcome, output: recordedOutput };
  }

  /** Whether the input of a release names the owner of the lock. */
  #namesOwner(input: JsonValue): boolean {
    this.#isOwner ??= ownersIn(this.#acquires);
    return this.#isOwner(input);
  }

  /** The meaning of a write that ends with ok. `repeats` says that its answer is nil, or repeats its input. */
  #meaningOfOkWrite(stated: Stated, input: JsonValue, repeats: boolean): Meaning {
    const { function: name, outcome, answer = null, answered } = stated;
    const { writeAnswer } = this.options;
    const succeeded: Meaning = { input, outcome, output: this.#outputIn(stated) };
    if (writeAnswer === "result" && stated.answer !== undefined && !(name === "cas" && repeats))
      return this.#meaningWithResult(stated, succeeded, answer);
    if (writeAnswer === "ignored" || (answer !== null && repeats)) return succeeded;
    if (writeAnswer === "written") return { ...succeeded, input: answer ?? input };

    const answerKind = this.#answerKindOf(stated);
    // Where booleans or words are written, `false` and "no" may be values.
    const mayBeValue =
      answer !== null && (typeof answer === "boolean" ? typeof input === "boolean" : this.#isWritten(answer));
    if (answerKind === "yes" && !mayBeValue) return succeeded;
    // An add, a remove or a delete that changes nothing answers false too.
    if (answerKind !== "no" || mayBeValue || ["add", "remove", "delete"].includes(name)) throw unclear(stated);
    const isCompared = name === "cas" && flagOf(answer) === false;
    return isCompared ? mismatch(input, answered) : { input, outcome: "fail", output: null };
  }

  /** The value of a write whose call has none. A client may choose it while the write runs. */
  #valueChosenLater(stated: Stated): JsonValue {
    const { function: name, input, outcome, answer = null, called, answered } = stated;
    // An add without an amount may count by one, and answer the new value.
    const isValue = isChosen(answer);
    if (isValue && name === "add" && isCounter(this.options.model) && this.options.writeAnswer !== "written")
      throw refusal(
        stated,
        `this add has no amount and answers ${shown(answer)}: say --write-answer written if that is the amount`,
      );
    if (isValue && this.options.writeAnswer !== "result" && this.options.writeAnswer !== "ignored") {
      this.#callsLackValues = true;
      return answer;
    }
    if (input === undefined || carrierIn([...called, ...answered], false) !== null) throw lacksValue(stated);
    if (outcome === "info") this.#infoWithoutValue ??= stated;
    return null;
  }

  /** The output of a write, from fields such as `:observed` and `:previous`. */
  #outputIn(stated: Stated): JsonValue {
    const { function: name, answered } = stated;
    if (answered.length === 0) return name === "cas" ? { status: "ok" } : null;
    const observed = valueOf(answered, "observed");
    if (name === "cas") return observed === undefined ? { status: "ok" } : { status: "ok", observed };

    const recordedOutput = valueOf(answered, "minos/output");
    if (recordedOutput !== undefined) return recordedOutput;
    const previous = valueOf(answered, "previous");
    if (previous !== undefined) return { previous };

    if (name === "add" && typeof observed === "number" && isCounter(this.options.model)) {
      if (this.options.writeAnswer === "result" || this.#areTotalsObserved()) return observed;
      throw refusal(
        stated,
        `this add has observed ${observed}: say --write-answer result if that is the new value, or --field observed=ignored`,
      );
    }

    const [previousField] = answered.find(([field, value]) => roleOf(field) === "previous" && value !== null) ?? [];
    if (previousField !== undefined && (name === "put" || name === "delete"))
      throw refusal(stated, `this write has the field "${previousField}": ${askAbout(previousField, "previous")}`);
    return null;
  }

  /**
   * Whether the `:observed` of a counter's adds is the new total and not the old one. The first add shows that: it
   * observes its own amount, and not 0.
   */
  #areTotalsObserved(): boolean {
    const hasAdd = (holds: (total: JsonValue | undefined, input: JsonValue | undefined) => boolean): boolean =>
      some(
        this.all,
        ({ function: name, input, answered }) => name === "add" && holds(valueOf(answered, "observed"), input),
      );
    this.#observesTotals ??= hasAdd((total, input) => total === input) && !hasAdd((total) => total === 0);
    return this.#observesTotals;
  }

  /** With `--write-answer result`, the answer is the old value, the new total, or whether anything changed. */
  #meaningWithResult(stated: Stated, succeeded: Meaning, answer: JsonValue): Meaning {
    const { function: name } = stated;
    const { input } = succeeded;
    const flag = typeof answer === "boolean" ? answer : null;
    if (name === "put") return { ...succeeded, output: { previous: answer } };
    if (name === "add" || name === "remove") return { ...succeeded, output: answer };
    if (name === "delete")
      return { ...succeeded, output: flag === null ? { previous: answer } : { status: flag ? "ok" : "not-found" } };
    if (name === "cas") {
      const status = (flag ?? same(answer, fieldOf(input, "expected") ?? null)) ? "ok" : "mismatch";
      return { ...succeeded, output: flag === null ? { status, observed: answer } : { status } };
    }

    const answerKind = answer !== null && same(answer, input) ? "yes" : this.#answerKindOf(stated);
    if (answerKind === "no" || (answerKind === "unclear" && isFalsy(answer)))
      return { input, outcome: "fail", output: null };
    if (answerKind === "yes" || flagOf(answer) === true) return succeeded;
    throw refusal(stated, `no model judges the result of ${name}: say --write-answer ignored`);
  }
}
