// Tells whether the answer of a write or of a lock means yes or no.
//
// In the files of other tools, an operation may end with ok, and yet answer `false`, `:busy` or `{:ok false}`. To take
// that for a success could cause a false violation. So one rule holds for all formats and models: if an answer is not
// plainly yes or no, the file is refused. The exception is a value that cannot mean no, such as an id.
import { parseEdn } from "../edn/parse.js";
import { ednToJson, printEdn } from "../edn/values.js";
import { fieldOf } from "../field-of.js";
import type { JsonValue } from "../operation.js";
import { deniesSuccess, roleOf, wordsOf, type ExtraField } from "./fields.js";
import { flagOf, reasonIn, stringOf } from "./reasons.js";

/**
 * What an answer means.
 * - `yes`: `true`, "OK", `:acquired` or `{:ok true}`.
 * - `no`: `false`, "no", `:fail` or `{:ok false}`.
 * - `value`: a positive number, an id such as "grant-81", or a map or a list without a sign of failure.
 * - `unclear`: anything else, such as 0, "", `:busy` or the text of an error.
 */
export type AnswerKind = "yes" | "no" | "value" | "unclear";

/** Words that make a text an error instead of an id. */
const errorWord = /^(?:err|error|exception|fail|failed|failure|denied|refused|rejected|busy|held|full|invalid|not)$/;
/** A keyword, or a text of only letters and separators. */
const plainWords = /^:?[a-z _-]+$/i;
/** The ways in which locks say yes, and Maelstrom's types of replies, such as `write_ok`. */
const grantWord = /^:?(?:acquired|granted|released|unlocked|(?!not?_)[a-z]+_ok)$/i;

/** Classifies an answer. Nil is `unclear`, because only the other answers of its function show what it means. */
export function classifyAnswer(answer: JsonValue): AnswerKind {
  if (typeof answer === "boolean") return answer ? "yes" : "no";
  if (typeof answer === "number") return answer > 0 ? "value" : "unclear";
  if (Array.isArray(answer)) {
    const items = answer as readonly JsonValue[];
    return items.some((item) => classifyAnswer(item) === "no") ? "unclear" : classifyAnswer(items[0] ?? null);
  }
  const fields = fieldsIn(answer);
  return fields === null ? classifyText(stringOf(answer) ?? "") : classifyFields(fields);
}

function classifyText(text: string): AnswerKind {
  const reason = reasonIn(text);
  if (plainWords.test(text)) {
    if (flagOf(text) === false || reason === "refused") return "no";
    // `reasonIn` takes "nil", "null" and "none" for a success, because as an error they mean "no error". As an answer
    // they are no yes, so the words that begin with "n" are excluded here.
    const isSuccess = reason === "success" && !/^:?n/i.test(text);
    if (flagOf(text) === true || grantWord.test(text) || isSuccess) return "yes";
  }

  // An id has a digit other than 0, and neither a sign nor white space.
  const isId = /[1-9]/.test(text) && !/^-|\s/.test(text.replace(/^#uuid /, ""));
  const isError = !["success", "other"].includes(reason) || wordsOf(text).some((word) => errorWord.test(word));
  return isId && !isError ? "value" : "unclear";
}

function classifyFields(fields: readonly ExtraField[]): AnswerKind {
  const flags = fields.filter(([name]) => roleOf(name) === "success").map(([, value]) => classifyAnswer(value));
  const signsOfFailure = fields.filter(([name, value]) => {
    const role = roleOf(name);
    const isOutcome = role === "status" || role === "value" || name === "type" || name === "reason";
    const isFalseFlag = value === false && (role === null || isOutcome);
    const isHttpError = role === "status" && typeof value === "number" && value >= 300;
    return deniesSuccess([name, value]) || isFalseFlag || isHttpError || (isOutcome && isFailure(value));
  });

  if (signsOfFailure.length === 0) return flags.includes("yes") ? "yes" : "value";
  // The answer is a plain no only if a flag such as `:ok false` is its sole sign of failure. If the answer has an error
  // too, such as a time-out, the flag may only say that the client got no reply, and the write may have happened.
  return signsOfFailure.length === 1 && flags.includes("no") ? "no" : "unclear";
}

/** Whether a value is a text that may report a failure: neither a word for success nor an id. */
const isFailure = (value: JsonValue): boolean =>
  stringOf(value) !== null &&
  reasonIn(stringOf(value) ?? "") !== "success" &&
  !["yes", "value"].includes(classifyAnswer(value));

/** A cache of `fieldsIn`, by EDN text. Maps such as the transfers of a bank repeat, and parsing one is slow. */
const fieldsOfTexts = new Map<string, readonly ExtraField[]>();

/** The fields of a map, whether keywords or strings name them. Null for any other value. */
export function fieldsIn(value: JsonValue | undefined): readonly ExtraField[] | null {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return null;
  const edn = fieldOf(value, "edn");
  // This is a plain object. `Object.entries` is avoided, because it takes several times as long if the names are
  // numbers.
  if (typeof edn !== "string") return Object.keys(value).map((name) => [name, fieldOf(value, name) as JsonValue]);

  const known = fieldsOfTexts.get(edn);
  if (known !== undefined) return known;
  try {
    const [form] = edn.startsWith("{") ? parseEdn(edn).forms : [];
    if (form?.kind !== "map") return null;
    const fields = form.entries.map(([name, fieldValue]): ExtraField => [
      printEdn(name).replaceAll(/^:|"/g, ""),
      ednToJson(fieldValue),
    ]);
    if (fieldsOfTexts.size < 10_000 && edn.length < 200) fieldsOfTexts.set(edn, fields);
    return fields;
  } catch {
    // The text is no EDN, so the value is an ordinary object with a field named "edn".
    return Object.entries(value);
  }
}

/** Whether an answer is a status code with which HTTP servers refuse a request. */
export const isErrorCode = (answer: JsonValue): boolean =>
  typeof answer !== "object" && /^(?:40[013489]|41[02]|42[239]|50[0234])$/.test(String(answer));

/**
 * The id that an answer of `generate` holds. Some tests record the server's whole reply. Such replies differ from each
 * other even if their ids repeat, so only their field `id` counts. Any other answer is an id itself.
 */
export function idIn(answer: JsonValue): JsonValue {
  const fields = new Map(fieldsIn(answer));
  const isReply = [...fields.keys()].some((name) => /^(?:type|ok|status|in.?reply.?to|(?:msg|req).*id)$/i.test(name));
  return (isReply ? fields.get("id") : null) ?? answer;
}

/** Whether an answer that should be data, such as an id or a message, may say that there is none. */
export const isBlank = (answer: JsonValue | undefined): boolean =>
  answer === false || answer === "" || (Array.isArray(answer) && answer.length === 0);
