// A field that bears on the meaning is judged, or named as not judged. Each reader hands over the
// fields that it does not pass on to the model.
import type { Ambiguity, ReadOptions } from "../document.js";
import type { JsonValue } from "../operation.js";
import { fieldsIn, saidBy } from "./answers.js";
import { meaningsByName, plainName, roleOf, wordsOf, type Extra } from "./fields.js";
import { acknowledging, takesValue, writing } from "./functions.js";
import { flagOf, reasonOf } from "./reasons.js";

/** With these, a correct system may drop or reorder what a model expects. */
const excusing = /^(?:ttl|expir[a-z]+|lease|priority)$/;
const promising = /^(?:token|fence|fencing|version|revision|rev|term|epoch|generation|etag|owner|holder|delay)$/;
/** Jepsen's tests record these for people. */
const ordinary = /^(?:minos.*|message|msg|stacktrace|link|txn|subvia|pollms|rebalancelog|endprocess)$/;
const maxNamed = 8;

const has = (name: string, kind: RegExp): boolean => wordsOf(name).some((word) => kind.test(word));

/** Whether the name of a field suggests a promise, or an explanation of a violation, that no model knows. */
const bearsOnMeaning = (name: string): boolean => has(name, excusing) || has(name, promising);

/** Whether a field beside the value may matter, because Minos does not know what it means. */
export const isUnknownField = (name: string): boolean =>
  bearsOnMeaning(name) ||
  ([null, "value", "condition", "status"].includes(roleOf(name)) && !ordinary.test(plainName(name)));

/** Collects the fields that no model judges. */
export class Unjudged {
  /** By name: the place of its first use. */
  readonly #fields = new Map<string, string>();
  readonly #seen = new Set<string>();
  readonly #told: ReadonlyMap<string, unknown>;
  readonly #notes = new Map<string, string>();
  /** Set if a field may explain a violation. */
  #ambiguity: Ambiguity | undefined;

  /** `told`: the fields whose meaning the user has given. */
  constructor(told?: ReadOptions["fields"]) {
    this.#told = meaningsByName(told);
  }

  /** Takes the other fields of an operation that may have happened, and its call's and answer's values. */
  take(name: string, extras: readonly Extra[], input: JsonValue, answer: JsonValue, place: string): void {
    const isWrite = writing.has(name);
    for (const extra of extras) this.#field(extra, false, isWrite, place);
    if (!isWrite && !acknowledging.has(name) && name !== "lease-acquire") return;
    // A model compares written values as a whole.
    if (!takesValue.has(name) && name !== "cas")
      for (const field of fieldsIn(input) ?? [])
        if (name !== "lease-acquire" || field[0] !== "ttl_ms") this.#field(field, true, isWrite, place);
    for (const field of fieldsIn(answer) ?? []) this.#field(field, true, isWrite, place);
  }

  /** Names something other than a field, once for each `subject`. */
  note(subject: string, describe: () => string): void {
    if (!this.#notes.has(subject)) this.#notes.set(subject, describe());
  }

  #field([name, value]: Extra, isInValue: boolean, isWrite: boolean, place: string): void {
    const role = roleOf(name);
    // The readers use or refuse each status that they understand.
    if (value === null || (role === "status" && reasonOf(value) !== "other")) return;
    // `:lease 0` and `:nx false` ask for nothing.
    const isInForce = isWrite && flagOf(value) !== false;
    const mayBeNo = role === "status" || (/^(?:result|response|reply)$/i.test(name) && saidBy(value) === "unclear");
    const use = `${isInValue} ${isInForce} ${mayBeNo} ${name}`;
    if (this.#seen.has(use) || this.#told.has(plainName(name))) return;
    this.#seen.add(use);
    if (!(isInValue ? bearsOnMeaning : isUnknownField)(name)) return;
    if (!this.#fields.has(name)) this.#fields.set(name, place);
    if (!isInForce || !(has(name, excusing) || role === "condition" || mayBeNo)) return;
    this.#ambiguity ??= {
      problem: `${place}: no model judges the field "${name}", and it may explain what looks like a violation: if it does not matter, remove it or say --field ${name}=ignored`,
      choices: [{ when: "it does not matter", options: { fields: { [name]: "ignored" } } }],
    };
  }

  /** The warnings, and the doubt about a violation. */
  result(): { readonly warnings: readonly string[]; readonly ambiguity?: Ambiguity } {
    const named = [...this.#fields].map(([name, place]) => `"${name}" (${place})`);
    const more = named.length > maxNamed ? ` and ${named.length - maxNamed} more` : "";
    const fields = `these fields were not judged: ${named.slice(0, maxNamed).join(", ")}${more}`;
    const warnings = [...(named.length === 0 ? [] : [fields]), ...this.#notes.values()];
    return this.#ambiguity === undefined ? { warnings } : { warnings, ambiguity: this.#ambiguity };
  }
}
