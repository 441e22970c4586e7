// A field that bears on the meaning is judged, or named as not judged. Each reader hands over the
// fields that it does not pass on to the model.
import type { Ambiguity } from "../document.js";
import type { JsonValue } from "../operation.js";
import { fieldsIn } from "./answers.js";
import { askAbout, plainName, roleOf, wordsOf, type Extra } from "./fields.js";
import { acknowledging, takesValue, writing } from "./functions.js";

/** With these, a correct system may drop or reorder what a model expects. */
const excusing = /^(?:ttl|expir[a-z]+|lease|priority)$/;
const promising = /^(?:token|fence|fencing|version|revision|rev|term|epoch|generation|etag|owner|holder|delay)$/;
/** Jepsen's tests record these for people. */
const ordinary = /^(?:minos.*|message|msg|stacktrace|link|txn|subvia|pollms|rebalancelog|endprocess)$/;
const maxNamed = 8;

const has = (name: string, kind: RegExp): boolean => wordsOf(name).some((word) => kind.test(word));

/** Whether the name of a field suggests a promise, or an excuse, that no model knows. */
export const bearsOnMeaning = (name: string): boolean => has(name, excusing) || has(name, promising);

/** Collects the fields that no model judges. */
export class Unjudged {
  /** By name: the place of its first use, or null if the field does not matter. */
  readonly #fields = new Map<string, string | null>();
  readonly #notes = new Map<string, string>();
  /** Set if a field may explain a violation. */
  excuse: Ambiguity | undefined;

  /** `told`: the fields whose meaning the user has given. */
  constructor(private readonly told: ReadonlyMap<string, unknown> = new Map()) {}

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
    if (value === null || this.#fields.has(name) || this.told.has(plainName(name))) return;
    const isUnknown = [null, "value", "condition"].includes(roleOf(name)) && !ordinary.test(plainName(name));
    const matters = bearsOnMeaning(name) || (isUnknown && !isInValue);
    this.#fields.set(name, matters ? place : null);
    if (!isWrite || !has(name, excusing)) return;
    this.excuse ??= {
      problem: `${place}: no model judges the field "${name}", and it may explain what looks like a violation: ${askAbout(name)}`,
      choices: [{ when: "it does not matter", options: { fields: { [name]: "ignored" } } }],
    };
  }

  warnings(): readonly string[] {
    const named = [...this.#fields].flatMap(([name, place]) => (place === null ? [] : `"${name}" (${place})`));
    const more = named.length > maxNamed ? ` and ${named.length - maxNamed} more` : "";
    const fields = `these fields were not judged: ${named.slice(0, maxNamed).join(", ")}${more}`;
    return [...(named.length === 0 ? [] : [fields]), ...this.#notes.values()];
  }
}
