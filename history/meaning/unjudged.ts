// A field that bears on the meaning is judged, or named as not judged. Each reader hands over the
// fields that it does not pass on to the model.
import type { Ambiguity, ReadOptions } from "../document.js";
import type { JsonValue } from "../operation.js";
import { fieldsIn, saidBy } from "./answers.js";
import { meaningsByName, plainName, roleOf, wordsOf, type Extra } from "./fields.js";
import { acknowledging, takesValue, writing } from "./functions.js";
import { flagOf, reasonOf, stringOf } from "./reasons.js";

/** With these, a correct system may drop what was written. */
const expiring = /^(?:ttl|expir[a-z]+|lease|lifetime|retention|evict[a-z]*|dry)$/;
/** By function: with these, a correct system may reorder messages, share a lock or answer from the past. */
const weakening: ReadonlyMap<string, RegExp> = new Map([
  ["enqueue", /^(?:priority|prio|delay(?:ed)?|visib[a-z]+|deliver|schedul[a-z]+|dedup[a-z]*|group|capacity|maxlen)$/],
  ["acquire", /^(?:mode|shared?|exclusive|read(?:only)?|permits?|capacity|reentrant|recursive|force|steal)$/],
  ["get", /^(?:consistency|stale(?:ness)?|serializable|snapshot|cached?|limit)$/],
]);
/** As the value of such a field, these ask for what the models require. */
const strict = /^:?(?:exclusive|write|linearizable|strong|strict)$/i;
const promising = /^(?:token|fence|fencing|version|revision|rev|term|epoch|generation|etag|owner|holder)$/;
/** Jepsen's tests record these for people. */
const ordinary = /^(?:minos.*|message|msg|stacktrace|link|txn|subvia|pollms|rebalancelog|endprocess)$/;
const maxNamed = 8;

const has = (name: string, kind: RegExp): boolean => wordsOf(name).some((word) => kind.test(word));

/** Whether the name of a field suggests a promise, or an expiry, that no model knows. */
const bearsOnMeaning = (name: string): boolean => has(name, expiring) || has(name, promising);

/** Whether a field may explain a violation. `:lease 0`, `:nx false` and `:exclusive true` cannot. */
function mayExplain([name, value]: Extra, called: string): boolean {
  // A lock that is taken may answer with an empty grant.
  if (called === "acquire" && (value === null || value === "")) return /token|fenc|grant/i.test(name);
  if (value === null || flagOf(value) === /exclusive/i.test(name) || strict.test(stringOf(value) ?? "")) return false;
  const role = roleOf(name);
  const words = weakening.get(called);
  if (words !== undefined && has(name, words)) return true;
  if (!writing.has(called) && !acknowledging.has(called) && !/^(?:txn|transaction)$/.test(called)) return false;
  const mayBeNo = role === "status" || (/^(?:result|response|reply)$/i.test(name) && saidBy(value) === "unclear");
  return has(name, expiring) || role === "condition" || mayBeNo;
}

/** Whether a field beside the value may matter, because Minos does not know what it means. */
export const isUnknownField = (name: string): boolean =>
  bearsOnMeaning(name) ||
  ([null, "value", "condition", "status"].includes(roleOf(name)) && !ordinary.test(plainName(name)));

/** Collects the fields that no model judges. */
export class Unjudged {
  /** By name: the place of its first use. */
  readonly #fields = new Map<string, string>();
  /** By name and function: the words that a field has had, beside a value and in it. */
  readonly #seen = new Map<string, Map<string, readonly [Set<unknown>, Set<unknown>]>>();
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
    for (const extra of extras) this.#field(extra, false, name, place);
    if (!writing.has(name) && !acknowledging.has(name) && name !== "lease-acquire") return;
    // A model compares written values as a whole.
    if (!takesValue.has(name) && name !== "cas")
      for (const field of fieldsIn(input) ?? [])
        if (name !== "lease-acquire" || field[0] !== "ttl_ms") this.#field(field, true, name, place);
    for (const field of fieldsIn(answer) ?? []) this.#field(field, true, name, place);
  }

  /** Names something other than a field, once for each `subject`. */
  note(subject: string, describe: () => string): void {
    if (!this.#notes.has(subject)) this.#notes.set(subject, describe());
  }

  #field([name, value]: Extra, isInValue: boolean, called: string, place: string): void {
    // The readers use or refuse each status that they understand.
    if (roleOf(name) === "status" && reasonOf(value) !== "other") return;
    // Only a word, a flag or nil changes what a field means.
    const word =
      typeof value === "number" && value > 1
        ? null
        : (/^\D{0,20}$/.exec(stringOf(value) ?? "0")?.[0] ?? (value === null ? "" : flagOf(value)));
    let uses = this.#seen.get(name);
    if (uses === undefined) this.#seen.set(name, (uses = new Map()));
    if (!uses.has(called)) uses.set(called, [new Set(), new Set()]);
    const words = uses.get(called)?.[isInValue ? 1 : 0];
    if (words?.size === words?.add(word).size || this.#told.has(plainName(name))) return;
    const explains = mayExplain([name, value], called);
    if (!explains && (value === null || !(isInValue ? bearsOnMeaning : isUnknownField)(name))) return;
    if (!this.#fields.has(name)) this.#fields.set(name, place);
    if (!explains) return;
    this.#ambiguity ??= {
      problem: `${place}: no model judges the field "${name}", and it may explain what looks like a violation: if it does not matter, remove it or say --field ${name}=ignored`,
      choices: [{ when: "it does not matter", options: { fields: { [name]: "ignored" } } }],
    };
  }

  /** The warnings, and the ambiguity that makes a violation unknown. */
  result(): { readonly warnings: readonly string[]; readonly ambiguity?: Ambiguity } {
    const named = [...this.#fields].map(([name, place]) => `"${name}" (${place})`);
    const more = named.length > maxNamed ? ` and ${named.length - maxNamed} more` : "";
    const fields = `these fields were not judged: ${named.slice(0, maxNamed).join(", ")}${more}`;
    const warnings = [...(named.length === 0 ? [] : [fields]), ...this.#notes.values()];
    return this.#ambiguity === undefined ? { warnings } : { warnings, ambiguity: this.#ambiguity };
  }
}
