// Tells the user about fields that may matter, but that no model judges.
//
// Each reader hands over the fields that it does not pass on to the model. An unknown field causes a warning. Some
// fields could even explain a violation: a write with a `:ttl` may vanish from a correct system. Such a field causes an
// `Ambiguity`, which turns a violation into an unknown verdict until the user says that the field does not matter.
import type { Ambiguity, ReadOptions } from "../document.js";
import type { JsonValue } from "../operation.js";
import { fieldsIn, classifyAnswer } from "./answers.js";
import { meaningsByName, plainName, roleOf, wordsOf, type ExtraField } from "./fields.js";
import { otherWritingFunctions, functionsWithInput, writingFunctions } from "./functions.js";
import { flagOf, reasonOf, stringOf } from "./reasons.js";

/** Words for an expiry or a dry run. If a field's name has one, a correct system may drop what was written. */
const expiryWords = /^(?:ttl|expir[a-z]+|lease|lifetime|retention|evict[a-z]*|dry)$/;
/**
 * By function: the words that weaken its guarantee. If a field's name has one, a correct system may reorder messages,
 * share a lock, or answer a read with an old value.
 */
const weakeningWords: ReadonlyMap<string, RegExp> = new Map([
  ["enqueue", /^(?:priority|prio|delay(?:ed)?|visib[a-z]+|deliver|schedul[a-z]+|dedup[a-z]*|group|capacity|maxlen)$/],
  ["acquire", /^(?:mode|shared?|exclusive|read(?:only)?|permits?|capacity|reentrant|recursive|force|steal)$/],
  ["get", /^(?:consistency|stale(?:ness)?|serializable|snapshot|cached?|limit)$/],
]);
/** A weakening field with one of these values, as in `:consistency :strong`, asks for just what the models require. */
const strictValues = /^:?(?:exclusive|write|linearizable|strong|strict)$/i;
/** Words that suggest a further promise of the system, such as that versions rise. */
const promiseWords = /^(?:token|fence|fencing|version|revision|rev|term|epoch|generation|etag|owner|holder)$/;
/** The names of fields that need no warning: those that Jepsen's tests record only for people, and Minos' own. */
const ordinaryFields = /^(?:minos.*|message|msg|stacktrace|link|txn|subvia|pollms|rebalancelog|endprocess)$/;
/** The warning names at most this many fields. */
const maxNamed = 8;

const hasWord = (name: string, kind: RegExp): boolean => wordsOf(name).some((word) => kind.test(word));

/** Whether the name of a field suggests a promise, or an expiry, that no model knows. */
const bearsOnMeaning = (name: string): boolean => hasWord(name, expiryWords) || hasWord(name, promiseWords);

/** Whether a field may explain a violation. `:lease 0`, `:nx false` and `:exclusive true` cannot. */
function mayExplain([name, value]: ExtraField, functionName: string): boolean {
  // An acquire of a taken lock may answer with an empty grant, such as `{:token nil}`. If that counted as a success,
  // the lock would seem to have two holders.
  if (functionName === "acquire" && (value === null || value === "")) return /token|fenc|grant/i.test(name);

  // A flag that is false explains nothing. A flag named "exclusive" is the opposite: it is harmless if it is true.
  const isHarmlessFlag = flagOf(value) === /exclusive/i.test(name);
  if (value === null || isHarmlessFlag || strictValues.test(stringOf(value) ?? "")) return false;

  const role = roleOf(name);
  const words = weakeningWords.get(functionName);
  if (words !== undefined && hasWord(name, words)) return true;

  const mayWrite =
    writingFunctions.has(functionName) ||
    otherWritingFunctions.has(functionName) ||
    /^(?:txn|transaction)$/.test(functionName);
  if (!mayWrite) return false;
  const mayBeNo =
    role === "status" || (/^(?:result|response|reply)$/i.test(name) && classifyAnswer(value) === "unclear");
  return hasWord(name, expiryWords) || role === "condition" || mayBeNo;
}

/** Whether a field beside the value may matter, because Minos does not know what it means. */
export const isUnknownField = (name: string): boolean =>
  bearsOnMeaning(name) ||
  ([null, "value", "condition", "status"].includes(roleOf(name)) && !ordinaryFields.test(plainName(name)));

/**
 * Reduces a value to the part that can change what its field means: a short text without digits, a flag, or "" for nil.
 * All other values, such as ids and counts, give null. So a field with a million different ids is examined only once.
 */
function significantPartOf(value: JsonValue): string | boolean | null {
  if (value === null) return "";
  if (typeof value === "number" && value > 1) return null;
  const text = stringOf(value);
  return text !== null && /^\D{0,20}$/.test(text) ? text : flagOf(value);
}

/** Collects the fields that no model judges. */
export class Unjudged {
  /** By name: the place of its first use. */
  readonly #fields = new Map<string, string>();
  /**
   * By the name of a field, and then by function: the results of `significantPartOf` for the field's values so far, so
   * that each is examined only once. The first set is for a field of the event, and the second for a field within the
   * event's value.
   */
  readonly #seen = new Map<string, Map<string, readonly [Set<unknown>, Set<unknown>]>>();
  readonly #meaningsFromUser: ReadonlyMap<string, unknown>;
  /** The warnings of `note`, by subject. */
  readonly #notes = new Map<string, string>();
  /** Set if a field may explain a violation. */
  #ambiguity: Ambiguity<never> | undefined;

  /** `fieldMeanings` are the fields whose meaning the user has given. They cause no warning. */
  constructor(fieldMeanings?: ReadOptions["fields"]) {
    this.#meaningsFromUser = meaningsByName(fieldMeanings);
  }

  /**
   * Takes an operation that may have happened: its function's name, its further fields, its input and its answer.
   * `place` locates the operation in messages.
   */
  take(name: string, extras: readonly ExtraField[], input: JsonValue, answer: JsonValue, place: string): void {
    for (const extra of extras) this.#takeField(extra, false, name, place);
    if (!writingFunctions.has(name) && !otherWritingFunctions.has(name) && name !== "lease-acquire") return;
    // A model compares a written value as a whole, so the fields within such a value are judged already. Only the
    // inputs of other functions are searched for fields.
    if (!functionsWithInput.has(name) && name !== "cas")
      for (const field of fieldsIn(input) ?? [])
        if (name !== "lease-acquire" || field[0] !== "ttl_ms") this.#takeField(field, true, name, place);
    for (const field of fieldsIn(answer) ?? []) this.#takeField(field, true, name, place);
  }

  /** Adds a warning about something other than a field, once for each `subject`. */
  note(subject: string, describe: () => string): void {
    if (!this.#notes.has(subject)) this.#notes.set(subject, describe());
  }

  /** Examines one field. `isInValue` says that it stands within the input or the answer, and not beside them. */
  #takeField([name, value]: ExtraField, isInValue: boolean, functionName: string, place: string): void {
    // The readers use or refuse each status that they understand, so such a status needs no warning.
    if (roleOf(name) === "status" && reasonOf(value) !== "other") return;

    let uses = this.#seen.get(name);
    if (uses === undefined) {
      uses = new Map();
      this.#seen.set(name, uses);
    }
    if (!uses.has(functionName)) uses.set(functionName, [new Set(), new Set()]);
    const words = uses.get(functionName)?.[isInValue ? 1 : 0];
    const word = significantPartOf(value);
    if (words === undefined || words.has(word)) return;
    words.add(word);
    if (this.#meaningsFromUser.has(plainName(name))) return;

    const explains = mayExplain([name, value], functionName);
    const mayMatter = isInValue ? bearsOnMeaning : isUnknownField;
    if (!explains && (value === null || !mayMatter(name))) return;
    if (!this.#fields.has(name)) this.#fields.set(name, place);
    if (!explains) return;
    this.#ambiguity ??= {
      problem: `${place}: no model judges the field "${name}", and it may explain what looks like a violation: if it does not matter, remove it or pass --field ${name}=ignored`,
      choices: [{ when: "it does not matter", options: { fields: { [name]: "ignored" } } }],
    };
  }

  /** The warnings, and the ambiguity that makes a violation unknown. */
  result(): { readonly warnings: readonly string[]; readonly ambiguities: readonly Ambiguity<never>[] } {
    const named = [...this.#fields].map(([name, place]) => `"${name}" (${place})`);
    const more = named.length > maxNamed ? ` and ${named.length - maxNamed} more` : "";
    const fields = `these fields were not judged: ${named.slice(0, maxNamed).join(", ")}${more}`;
    const warnings = [...(named.length === 0 ? [] : [fields]), ...this.#notes.values()];
    return { warnings, ambiguities: this.#ambiguity === undefined ? [] : [this.#ambiguity] };
  }
}
