// Decides what the operations of another tool's file mean. All such readers pass through here, so
// that one rule holds for all: a field that bears on the meaning is used or refused.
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

/** Functions whose answer counts, also where it equals their input. */
const mayRepeat: ReadonlySet<string> = new Set(["echo", "send", "poll"]);

/** Methods throw MalformedHistory. */
export class Interpreter {
  #hasAcquires = false;
  #acquireList: readonly Stated[] | null = null;
  /** Whether some write names its value only in its completion. */
  #callsLackValues = false;
  /** An indeterminate write whose value is nil. */
  #unanswered: Stated | null = null;
  #observesTotals: boolean | null = null;
  #hasOnlyCodes: boolean | null = null;
  #written: ReadonlySet<string> | null = null;
  #isOwner: ((input: JsonValue) => boolean) | null = null;
  /** By function: what its answers say, apart from nil and from those that repeat the call. */
  readonly #said = new Map<string, Set<Said>>();
  readonly #nothing: JsonValue;

  /** `all` are the operations that `take` will get. Some rules pass over them again. */
  constructor(
    private readonly all: Iterable<Stated>,
    private readonly how: Understanding,
    private readonly unjudged = new Unjudged(how.fields),
  ) {
    this.#nothing = nothingIn(how.model);
  }

  /** The meaning of the next operation, or null for a read that says nothing. */
  take(stated: Stated): Meaning | null {
    guardLimits();
    const meaning = this.#meaningOf(stated);
    const { function: name, input = null, answer = null, called, answered, place } = stated;
    this.#hasAcquires ||= name === "acquire";
    const hasFields = called.length + answered.length > 0 || isComposite(input) || isComposite(answer);
    if (!hasFields || meaning?.outcome === "fail") return meaning;
    const isOwn = meaning === null || same(answer, meaning.input) || (writing.has(name) && meaning.output !== null);
    // A call may hold nil in place of its answer.
    const extras = called.length === 0 ? answered : called.filter(([, value]) => value !== null).concat(answered);
    this.unjudged.take(name, extras, input, isOwn ? null : answer, `line ${place.line}`);
    return meaning;
  }

  #meaningOf(stated: Stated): Meaning | null {
    const { function: name, input = null, outcome, answer = null } = stated;
    if (outcome === "fail") return this.#failed(stated);
    if (answering.includes(name)) return this.#read(stated);
    if (writing.has(name)) return this.#write(stated);
    if (outcome === "info") return { input, outcome, output: null };
    requireSuccess(stated);
    const own = valueOf(stated.answered, "minos/output");
    if (own !== undefined) return { input, outcome, output: own };
    const repeats = same(answer, input) && !mayRepeat.has(name);
    const said = acknowledging.has(name) && (answer === null || !repeats) ? this.#saidIn(stated) : "value";
    // An add that changes nothing answers false too.
    if (said === "no" && name !== "set-add") return { input, outcome: "fail", output: null };
    if (acknowledging.has(name) && this.how.writeAnswer === "ignored") return { input, outcome, output: null };
    const mayBeNo =
      name === "generate"
        ? isBlank(answer) || answer === -1 || ["unknown", "refused"].includes(this.#reasonInAnswer(answer))
        : name === "lease-acquire"
          ? typeof answer === "number" && answer <= 0
          : said === "unclear" && (answer === null || (name !== "counter-add" && isErrorCode(answer)));
    if (mayBeNo)
      throw refusal(
        stated,
        `this ${name} ends with ok, but answers ${shown(answer)}, which may mean that it failed: record it as fail or info`,
      );
    // A user's model may know this function.
    return { input, outcome, output: name === "generate" ? idIn(answer) : repeats ? null : answer };
  }

  /** What the answer says, in the light of the other answers of its function. */
  #saidIn({ function: name, answer, place }: Stated): Said {
    if (answer === undefined) return "yes";
    if (isErrorCode(answer) && (this.#hasOnlyCodes ??= answersOnlyCodes(this.#acquires))) return "unclear";
    if (answer !== null && answer !== "") return saidBy(answer);
    let others = this.#said.get(name);
    if (others === undefined) {
      this.#said.set(name, (others = new Set()));
      for (const { function: own, outcome, input = null, answer: one = null } of this.all)
        if (own === name && outcome === "ok" && one !== null && !same(one, input)) others.add(saidBy(one));
    }
    // Many clients answer nil for no, as Redis does for a SET NX. Those that say false do not.
    const namesGrants = name === "acquire" && others.has("value");
    if (answer === null) return !others.has("no") && (others.has("yes") || namesGrants) ? "unclear" : "yes";
    if (!namesGrants) return "unclear";
    this.unjudged.note("", () => `line ${place.line}: an acquire that answers "" got no grant, as others name theirs`);
    return "no";
  }

  get #acquires(): readonly Stated[] {
    return (this.#acquireList ??= [...filter(this.all, ({ function: name }) => name === "acquire")]);
  }

  /** The warnings name what was not judged. */
  finish(): ReturnType<Unjudged["result"]> {
    if (this.how.writeAnswer === "token" && !this.#hasAcquires)
      throw new MalformedHistory("--write-answer token applies only to the acquire of a lock: leave it out");
    if (this.#callsLackValues && this.#unanswered !== null)
      throw refusal(
        this.#unanswered,
        "this write is indeterminate and does not say what it writes, while others name their value only when they end: record the value in each call",
      );
    const acquires = this.#hasAcquires ? this.#acquires : [];
    const { warnings, ambiguity = ambiguityOfNames(acquires, this.how) ?? ambiguityOfTokens(acquires, this.how) } =
      this.unjudged.result();
    return ambiguity === undefined ? { warnings } : { warnings, ambiguity };
  }

  /** Some failures are answers: the queue was empty, the key had no value, the comparison failed. */
  #failed(stated: Stated): Meaning {
    const { function: name, input = null, error, answered } = stated;
    if (name === "cas") return this.#failedCas(stated);
    if (name !== "get" && name !== "dequeue") return { input, outcome: "fail", output: null };
    const reason =
      error ?? answered.flatMap(([field, value]) => (roleOf(field) === "harmless" ? [] : (stringOf(value) ?? [])))[0];
    const found = reason === undefined ? null : reasonIn(reason);
    // If the keys start with a value, a test may read before it has created them.
    const isNothing = name === "dequeue" ? found === "empty" : found === "absent" && !this.#startsWithValue();
    if (!isNothing) return { input: name === "get" ? null : input, outcome: "fail", output: null };
    return { input: null, outcome: "ok", output: name === "get" ? this.#nothing : null };
  }

  #startsWithValue(): boolean {
    return (this.how.initial ?? null) !== null;
  }

  #failedCas({ input = null, error, answered }: Stated): Meaning {
    const observed = valueOf(answered, "observed");
    const seen = observed === undefined ? {} : { observed };
    const status = stringOf(valueOf(answered, "minos/status"))?.slice(1);
    if (status === "mismatch" || status === "not-found") return { input, outcome: "ok", output: { status, ...seen } };
    if (observed !== undefined) return { input, outcome: "ok", output: { status: "mismatch", observed } };
    const isCompared = error === null || reasonIn(error) === "mismatch";
    const isMismatch = isCompared && (this.how.failedCas === "mismatch" || foundBy(input, answered) !== undefined);
    return isMismatch ? mismatch(input, answered) : { input, outcome: "fail", output: null };
  }

  #read(stated: Stated): Meaning | null {
    const { function: name, outcome, answer, error, answered } = stated;
    const input = name === "get" ? null : (stated.input ?? null);
    if (outcome !== "ok") return { input, outcome, output: null };
    if (name === "contains" && stated.input === undefined) throw lacksValue(stated);
    const text = this.#reasonInAnswer(answer);
    if (text === "unknown" || text === "refused")
      throw refusal(stated, `this read ends with ok, but answers ${shown(answer)}: record it as fail or info`);
    if (name === "dequeue" && (answer ?? null) !== null && isFalsy(answer ?? null) && !this.#isWritten(answer ?? null))
      throw refusal(stated, `this dequeue answers ${shown(answer)}: record nil if the queue was empty`);
    const isNil = (answer ?? null) === null || text === (name === "dequeue" ? "empty" : "absent");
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
    return { input, outcome, output: isNil ? (name === "get" ? this.#nothing : null) : (answer ?? null) };
  }

  /** What an answer such as `:empty`, "timeout" or `{:error 7}` says, unless it is a value of this history. */
  #reasonInAnswer(answer: JsonValue | undefined): Reason {
    const text = this.how.model === "kv-append" ? null : stringOf(answer);
    const isWord = text !== null && /^:?[a-z][a-z _-]{3,30}$/i.test(text);
    const reason = isWord ? reasonIn(text) : fieldsIn(answer)?.some(deniesSuccess) === true ? "unknown" : "other";
    return reason === "other" || this.#isWritten(answer ?? null) ? "other" : reason;
  }

  #isWritten(value: JsonValue): boolean {
    this.#written ??= writtenIn(this.all, this.how.initial ?? null);
    return this.#written.has(canonical(value));
  }

  #write(stated: Stated): Meaning {
    const { function: name, outcome, answer = null, answered } = stated;
    if (name === "acquire" || name === "release") return this.#lock(stated);
    const input =
      takesValue.has(name) && (stated.input ?? null) === null ? this.#chosen(stated) : (stated.input ?? null);
    const [condition] =
      stated.called.find(
        ([field, value]) => roleOf(field) === "condition" && value !== null && flagOf(value) !== false,
      ) ?? [];
    if (condition !== undefined)
      throw refusal(stated, `no model knows the field "${condition}" of this ${name}: ${askAbout(condition)}`);
    const { writeAnswer } = this.how;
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
    return this.#acknowledged(stated, input, repeats);
  }

  #lock(stated: Stated): Meaning {
    const { function: name, outcome, input: given = null, answer = null, place } = stated;
    const { writeAnswer } = this.how;
    const input = name === "acquire" || (this.#isOwner ??= ownersIn(this.#acquires))(given) ? given : null;
    if (outcome === "info") return { input, outcome, output: null };
    requireAcknowledgement(stated);
    const isEcho = answer !== null && same(answer, given);
    // A lock that is taken may answer with its holder, or with an empty grant such as `{:token nil}`.
    const isHolder = stringOf(answer) !== null && this.#isWritten(answer);
    const isEmpty = name === "acquire" && fieldsIn(answer)?.every(([, value]) => isFalsy(value)) === true;
    const mayBeTaken = isHolder || (isEmpty && saidBy(answer) === "value");
    const said = isEcho ? "yes" : mayBeTaken ? "unclear" : this.#saidIn(stated);
    if (said === "no" || (said === "unclear" && writeAnswer === "result" && isFalsy(answer)))
      return { input, outcome: "fail", output: null };
    const own = valueOf(stated.answered, "minos/output") ?? null;
    if (name === "acquire" && writeAnswer === "token") {
      const token = tokenIn(own ?? answer);
      if (token !== null) return { input, outcome, output: { token } };
      throw refusal(stated, `this acquire answers ${shown(answer)}, which is no token: record a refusal as fail`);
    }
    if (writeAnswer === "written" && answer !== null) return { input: answer, outcome, output: own };
    if (said === "unclear" && writeAnswer !== "ignored") throw unclear(stated);
    if ((said === "value" || (!isEcho && Array.isArray(answer))) && writeAnswer !== "ignored" && name === "acquire")
      this.unjudged.note(
        name,
        () =>
          `the answers of acquire, such as ${shown(answer)} on line ${place.line}, count only as grants: say --write-answer token if they are fencing tokens`,
      );
    return { input, outcome, output: own };
  }

  /** A write that ends with ok. `repeats`: its answer says nothing new. */
  #acknowledged(stated: Stated, input: JsonValue, repeats: boolean): Meaning {
    const { function: name, outcome, answer = null, answered } = stated;
    const { writeAnswer } = this.how;
    const done: Meaning = { input, outcome, output: this.#outputIn(stated) };
    if (writeAnswer === "result" && stated.answer !== undefined && !(name === "cas" && repeats))
      return this.#result(stated, done, answer);
    if (writeAnswer === "ignored" || (answer !== null && repeats)) return done;
    if (writeAnswer === "written") return { ...done, input: answer ?? input };
    const said = this.#saidIn(stated);
    // Where booleans or words are written, `false` and "no" may be values.
    const mayBeValue =
      answer !== null && (typeof answer === "boolean" ? typeof input === "boolean" : this.#isWritten(answer));
    if (said === "yes" && !mayBeValue) return done;
    // An add, a remove or a delete that changes nothing answers false too.
    if (said !== "no" || mayBeValue || ["add", "remove", "delete"].includes(name)) throw unclear(stated);
    const isCompared = name === "cas" && flagOf(answer) === false;
    return isCompared ? mismatch(input, answered) : { input, outcome: "fail", output: null };
  }

  /** The value of a write whose call has none. A client may choose it while the write runs. */
  #chosen(stated: Stated): JsonValue {
    const { function: name, input, outcome, answer = null, called, answered } = stated;
    // An add without an amount may count by one, and answer the new value.
    const isValue = isChosen(answer);
    if (isValue && name === "add" && isCounter(this.how.model) && this.how.writeAnswer !== "written")
      throw refusal(
        stated,
        `this add has no amount and answers ${shown(answer)}: say --write-answer written if that is the amount`,
      );
    if (isValue && this.how.writeAnswer !== "result" && this.how.writeAnswer !== "ignored") {
      this.#callsLackValues = true;
      return answer;
    }
    if (input === undefined || carrierIn([...called, ...answered], false) !== null) throw lacksValue(stated);
    if (outcome === "info") this.#unanswered ??= stated;
    return null;
  }

  /** The output that the fields beside the value give. */
  #outputIn(stated: Stated): JsonValue {
    const { function: name, answered } = stated;
    if (answered.length === 0) return name === "cas" ? { status: "ok" } : null;
    const observed = valueOf(answered, "observed");
    if (name === "cas") return observed === undefined ? { status: "ok" } : { status: "ok", observed };
    const own = valueOf(answered, "minos/output");
    if (own !== undefined) return own;
    const previous = valueOf(answered, "previous");
    if (previous !== undefined) return { previous };
    if (name === "add" && typeof observed === "number" && isCounter(this.how.model)) {
      if (this.how.writeAnswer === "result" || this.#areTotalsObserved()) return observed;
      throw refusal(
        stated,
        `this add has observed ${observed}: say --write-answer result if that is the new value, or --field observed=ignored`,
      );
    }
    const [other] = answered.find(([field, value]) => roleOf(field) === "previous" && value !== null) ?? [];
    if (other !== undefined && (name === "put" || name === "delete"))
      throw refusal(stated, `this write has the field "${other}": ${askAbout(other, "previous")}`);
    return null;
  }

  /** The first add tells the new value from the old one: it observes its own amount, and not 0. */
  #areTotalsObserved(): boolean {
    const hasAdd = (holds: (total: JsonValue | undefined, input: JsonValue | undefined) => boolean): boolean =>
      some(
        this.all,
        ({ function: name, input, answered }) => name === "add" && holds(valueOf(answered, "observed"), input),
      );
    return (this.#observesTotals ??= hasAdd((total, input) => total === input) && !hasAdd((total) => total === 0));
  }

  /** The answer as that of the model: the old value, the new total, or whether anything changed. */
  #result(stated: Stated, done: Meaning, answer: JsonValue): Meaning {
    const { function: name } = stated;
    const { input } = done;
    const flag = typeof answer === "boolean" ? answer : null;
    if (name === "put") return { ...done, output: { previous: answer } };
    if (name === "add" || name === "remove") return { ...done, output: answer };
    if (name === "delete")
      return { ...done, output: flag === null ? { previous: answer } : { status: flag ? "ok" : "not-found" } };
    if (name === "cas") {
      const status = (flag ?? same(answer, fieldOf(input, "expected") ?? null)) ? "ok" : "mismatch";
      return { ...done, output: flag === null ? { status, observed: answer } : { status } };
    }
    const said = answer !== null && same(answer, input) ? "yes" : this.#saidIn(stated);
    if (said === "no" || (said === "unclear" && isFalsy(answer))) return { input, outcome: "fail", output: null };
    if (said === "yes" || flagOf(answer) === true) return done;
    throw refusal(stated, `no model judges the result of ${name}: say --write-answer ignored`);
  }
}
