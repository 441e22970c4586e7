// Decides what the operations of another tool's file mean. All such readers pass through here, so
// that one rule holds for all: a field that bears on the meaning is used or refused.
import { canonical } from "../canonical.js";
import type { ReadOptions, TextPlace } from "../document.js";
import { answering, jsonToEdn } from "../edn/values.js";
import { fieldOf } from "../field-of.js";
import { MalformedHistory } from "../malformed.js";
import type { JsonValue, Outcome } from "../operation.js";
import { guardLimits } from "../read-file.js";
import { askAbout, carrierIn, deniesSuccess, roleOf, type Extra } from "./fields.js";
import { isCounter, nothingIn, takesValue, writing } from "./functions.js";
import { flagOf, reasonIn, stringOf, type Reason } from "./reasons.js";

/** An operation as its file states it. A value that the file lacks is undefined. */
export interface Stated {
  readonly function: string;
  /** The value of the call. Of a cas: `{expected, new}`. */
  readonly input: JsonValue | undefined;
  readonly outcome: Outcome;
  /** The value of the completion. Jepsen's writes repeat their input here. */
  readonly answer: JsonValue | undefined;
  readonly error: string | null;
  /** The other fields of the call, and those of the completion. */
  readonly called: readonly Extra[];
  readonly answered: readonly Extra[];
  readonly place: TextPlace;
}

export interface Meaning {
  readonly input: JsonValue;
  readonly outcome: Outcome;
  readonly output: JsonValue;
}

export interface Understanding extends Pick<ReadOptions, "initial" | "writeAnswer"> {
  readonly model: string;
  /** Whether a failed cas without another reason means a failed comparison. */
  readonly failedCas: "unknown-reason" | "mismatch";
}

/** The meaning of each operation. Null: a read that says nothing. Throws MalformedHistory. */
export function understand(all: readonly Stated[], how: Understanding): readonly (Meaning | null)[] {
  const reader = new Reader(all, how);
  const meanings = all.map((stated) => {
    guardLimits();
    return reader.meaningOf(stated);
  });
  reader.finish();
  return meanings;
}

/** Functions whose answer counts, also where it equals their input. */
const mayRepeat: ReadonlySet<string> = new Set(["echo", "send", "poll"]);

const shown = (value: JsonValue | undefined): string => jsonToEdn(value ?? null).slice(0, 60);
const refusal = ({ place }: Stated, problem: string) => new MalformedHistory(problem, place);
const valueOf = (extras: readonly Extra[], wanted: string) => extras.find(([name]) => name === wanted)?.[1];
const same = (one: JsonValue, other: JsonValue): boolean =>
  one === other || (typeof one === "object" && typeof other === "object" && canonical(one) === canonical(other));

/** `true`, `:ok` or "OK" in place of a value. */
export function isReceipt(answer: JsonValue): boolean {
  const text = stringOf(answer);
  return answer === true || (text !== null && /^:?[a-z]+$/i.test(text) && reasonIn(text) === "success");
}

/** Whether an indeterminate write has an error in place of its value: `{:code 7}`, `[:timeout 5]`, `false`. */
function isErrorFor(input: JsonValue, answer: JsonValue): boolean {
  if (Array.isArray(answer)) return !Array.isArray(input) && stringOf((answer as readonly JsonValue[])[0]) !== null;
  return typeof answer !== typeof input && typeof answer !== "number";
}

class Reader {
  /** Whether some write names its value only in its completion. */
  #callsLackValues = false;
  /** An indeterminate write whose value is nil. */
  #unanswered: Stated | null = null;
  #observesTotals: boolean | null = null;
  #writtenTexts: ReadonlySet<string | null> | null = null;
  readonly #nothing: JsonValue;

  constructor(
    private readonly all: readonly Stated[],
    private readonly how: Understanding,
  ) {
    this.#nothing = nothingIn(how.model);
  }

  meaningOf(stated: Stated): Meaning | null {
    const { function: name, input = null, outcome, answer = null } = stated;
    if (outcome === "fail") return this.#failed(stated);
    if (answering.includes(name)) return this.#read(stated);
    if (writing.has(name)) return this.#write(stated);
    // A user's model may know this function.
    const own =
      valueOf(stated.answered, "minos/output") ?? (same(answer, input) && !mayRepeat.has(name) ? null : answer);
    return { input, outcome, output: outcome === "ok" ? own : null };
  }

  finish(): void {
    if (this.#callsLackValues && this.#unanswered !== null)
      throw refusal(
        this.#unanswered,
        "this write is indeterminate and does not say what it writes, while others name their value only when they end: record the value in each call",
      );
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
    const isNil = (answer ?? null) === null || text === (name === "dequeue" ? "empty" : "absent");
    const saysNil = isNil && ["absent", "empty"].includes(reasonIn(error ?? ""));
    if (!saysNil) this.#requireSuccess(stated);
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

  /** What an answer such as `:empty` or "timeout" says, unless it is a value of this history. */
  #reasonInAnswer(answer: JsonValue | undefined): Reason {
    const text = this.how.model === "kv-append" ? null : stringOf(answer);
    const reason = text !== null && /^:?[a-z][a-z _-]{3,30}$/i.test(text) ? reasonIn(text) : "other";
    if (reason === "other") return reason;
    this.#writtenTexts ??= new Set([
      stringOf(this.how.initial),
      ...this.all.flatMap(({ function: name, input, answer: chosen }) =>
        writing.has(name)
          ? [stringOf(fieldOf(input, "new") ?? input ?? chosen), stringOf(fieldOf(input, "expected"))]
          : [],
      ),
    ]);
    return this.#writtenTexts.has(text) ? "other" : reason;
  }

  #requireSuccess(stated: Stated): void {
    const { error, answered } = stated;
    const denial = error !== null && reasonIn(error) !== "success" ? ["error", error] : answered.find(deniesSuccess);
    if (denial === undefined) return;
    const [name = "", value] = denial;
    throw refusal(
      stated,
      `this operation ends with ok, but its field "${name}" says ${shown(value)}: record it as fail or info, or ${askAbout(name)}`,
    );
  }

  #write(stated: Stated): Meaning {
    const { function: name, outcome, answered } = stated;
    const input =
      takesValue.has(name) && (stated.input ?? null) === null ? this.#chosen(stated) : (stated.input ?? null);
    const isLock = name === "acquire" || name === "release";
    const [condition] =
      stated.called.find(
        ([field, value]) => roleOf(field) === "condition" && value !== null && flagOf(value) !== false,
      ) ?? [];
    if (condition !== undefined && !isLock)
      throw refusal(stated, `no model knows the field "${condition}" of this ${name}: ${askAbout(condition)}`);
    const { answer = null } = stated;
    const { writeAnswer } = this.how;
    const repeats = answer === null || same(answer, input);
    if (outcome === "info") {
      if (repeats || isErrorFor(input, answer) || writeAnswer === "ignored" || writeAnswer === "result")
        return { input, outcome, output: null };
      if (writeAnswer === "written") return { input: answer, outcome, output: null };
      throw this.#unclear(stated);
    }
    const isDenied =
      name === "cas" && answered.some(([field, value]) => roleOf(field) === "success" && value === false);
    if (isDenied || (name === "cas" && reasonIn(stated.error ?? "") === "mismatch")) return mismatch(input, answered);
    this.#requireSuccess(stated);
    return this.#acknowledged(stated, input, repeats, isLock);
  }

  /** A write that ends with ok. `repeats`: its answer says nothing new. */
  #acknowledged(stated: Stated, input: JsonValue, repeats: boolean, isLock: boolean): Meaning {
    const { function: name, outcome, answer = null, answered } = stated;
    const { writeAnswer } = this.how;
    // Under the name of a result, or in place of the value, `false` may say that nothing was written.
    const [denying] =
      answered.find(([field, value]) => {
        const isResult = roleOf(field) === "value" || (roleOf(field) === null && stated.answer === undefined);
        return isResult && (value === false || deniesSuccess(["status", value]));
      }) ?? [];
    if (denying !== undefined)
      throw refusal(
        stated,
        `the field "${denying}" may say that this ${name} failed: ${askAbout(denying, "value", "success")}`,
      );
    const done: Meaning = { input, outcome, output: this.#outputIn(stated) };
    if (writeAnswer === "result" && stated.answer !== undefined && !(name === "cas" && repeats))
      return this.#result(stated, done, answer);
    if (repeats || writeAnswer === "ignored") return done;
    if (writeAnswer === "written") return { ...done, input: answer };
    // Where booleans are written, `true` and `false` may be values.
    if (typeof answer === "boolean" && typeof input === "boolean") throw this.#unclear(stated);
    if (isReceipt(answer)) return done;
    if (answer === false && name === "cas") return mismatch(input, answered);
    // An add, a remove or a delete that changes nothing answers false too.
    if (answer === false && !["add", "remove", "delete"].includes(name))
      return { input, outcome: "fail", output: null };
    // A lock may answer its owner or a fencing token, which its model does not judge.
    if (isLock && !(stringOf(answer)?.startsWith(":") ?? false)) return done;
    throw this.#unclear(stated);
  }

  /** The value of a write whose call has none. A client may choose it while the write runs. */
  #chosen(stated: Stated): JsonValue {
    const { function: name, input, outcome, answer = null, called, answered } = stated;
    // An add without an amount may count by one, and answer the new value.
    const isValue = answer !== null && answer !== false && !isReceipt(answer);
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
    const totals = () =>
      this.all.flatMap(({ function: name, input, answered }) =>
        name === "add" ? [{ input, total: valueOf(answered, "observed") }] : [],
      );
    return (this.#observesTotals ??=
      totals().some(({ input, total }) => total === input) && totals().every(({ total }) => total !== 0));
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
    if (flagOf(answer) === false) return { input, outcome: "fail", output: null };
    if (answer === null || same(answer, input) || isReceipt(answer)) return done;
    throw refusal(stated, `no model judges the result of ${name}: say --write-answer ignored`);
  }

  #unclear(stated: Stated): MalformedHistory {
    const { function: name, input, answer } = stated;
    const results: Readonly<Record<string, string>> = {
      put: "the value before it",
      delete: "the value before it, or whether there was one",
      cas: "the value that it found",
      add: "the new value of a counter, or whether a set changed",
      remove: "whether the set changed",
    };
    const result = results[name] === undefined ? "" : `--write-answer result if it is ${results[name]}, `;
    return refusal(
      stated,
      `this ${name} is called with ${shown(input)} and answers ${shown(answer)}: say --write-answer written if that is what it wrote, ${result}or --write-answer ignored`,
    );
  }
}

function lacksValue(stated: Stated): MalformedHistory {
  const carrier = carrierIn([...stated.called, ...stated.answered], true);
  const way =
    carrier === null ? "record one in its call" : `it has the field "${carrier}": ${askAbout(carrier, "value")}`;
  return refusal(stated, `this ${stated.function} has no value; ${way}`);
}

/** What a failed cas has found. The expected value can only come from a later read. */
function foundBy(input: JsonValue, answered: readonly Extra[]): JsonValue | undefined {
  const [, found] = answered.find(([name]) => roleOf(name) === "observed") ?? [];
  return found === undefined || found === null || same(found, fieldOf(input, "expected") ?? null) ? undefined : found;
}

function mismatch(input: JsonValue, answered: readonly Extra[]): Meaning {
  const observed = foundBy(input, answered);
  return { input, outcome: "ok", output: { status: "mismatch", ...(observed === undefined ? {} : { observed }) } };
}
