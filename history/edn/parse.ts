// Parses EDN (github.com/edn-format/edn) and JSON into the same forms. Each form keeps its offset,
// for messages. It also reads the extensions of Clojure's printer: hexadecimal numbers, regular
// expressions, namespaced maps, metadata, vars and unreadable objects.
import { countWhile } from "../count-while.js";
import type { TextPlace } from "../document.js";
import { MalformedHistory } from "../malformed.js";
import { guardLimits } from "../read-file.js";
import { doubleOf, exactNumber } from "../exact-number.js";

interface Placed {
  /** Offset in the text. */
  readonly at: number;
}
export type Edn = Placed &
  (
    | { readonly kind: "nil" }
    | { readonly kind: "boolean"; readonly value: boolean }
    /** `text` has no leading "+". `value` is null for fractions like 1/3, and if a double would be inexact. */
    | { readonly kind: "number"; readonly text: string; readonly value: number | null }
    | { readonly kind: "string"; readonly value: string }
    /**
     * As written. `printed`: a regular expression, a var, an object of the old printer (`#<…>`).
     */
    | { readonly kind: "char" | "printed"; readonly text: string }
    | { readonly kind: "keyword" | "symbol"; readonly name: string }
    | { readonly kind: "list" | "vector" | "set"; readonly items: readonly Edn[] }
    | { readonly kind: "map"; readonly entries: readonly (readonly [Edn, Edn])[] }
    | { readonly kind: "tagged"; readonly tag: string; readonly value: Edn }
  );

/** Deeper nesting is rejected, so that it cannot overflow the stack. */
const maxDepth = 200;
const closers: Readonly<Record<string, string>> = { "(": ")", "[": "]", "{": "}", "#{": "}" };
const stringEscapes: Readonly<Record<string, string>> = {
  t: "\t",
  r: "\r",
  n: "\n",
  b: "\b",
  f: "\f",
  "\\": "\\",
  '"': '"',
  "/": "/",
};

const ednBlank = /[\s,]*/y;
const jsonBlank = /[\s,:]*/y;
const tokenUnits = /[^\s,()[\]{}";\\]*/y;
const stringUnits = /[^"\\]*/y;

/** The end offset of a sticky pattern's match at `from`. */
function endOf(units: RegExp, text: string, from: number): number {
  units.lastIndex = from;
  units.test(text);
  return units.lastIndex;
}

/** Thrown when the text ends inside a form: the file may have been cut short. */
export class EdnTorn extends MalformedHistory {
  /** Offset where the unfinished top-level form begins. */
  constructor(
    problem: string,
    place: TextPlace,
    readonly from: number,
  ) {
    super(problem, place);
  }
}

/**
 * Parses all top-level forms. Sets `torn` if the text ends inside one. Throws MalformedHistory.
 * JSON is read leniently: a colon counts as white space, like a comma in EDN.
 * `keep` gets each form with its number, and returns what the result holds in its place.
 */
export function parseEdn(
  text: string,
  syntax: "edn" | "json" = "edn",
  keep: (form: Edn, count: number) => Edn = (form) => form,
): { readonly forms: readonly Edn[]; readonly torn: EdnTorn | null } {
  const parser = new Parser(text, syntax === "json");
  const forms: Edn[] = [];
  for (;;) {
    let from = 0;
    try {
      parser.skipBlank();
      from = parser.offset;
      const form = parser.next(0);
      if (form === null) return { forms, torn: null };
      forms.push(keep(form, forms.length));
    } catch (error) {
      if (error instanceof EdnTorn) return { forms, torn: new EdnTorn(error.problem, parser.placeOf(from), from) };
      throw error;
    }
  }
}

/** Parses the first form, if any, and returns the text after it. Throws MalformedHistory. */
export function parseFirst(
  text: string,
  syntax: "edn" | "json" = "edn",
): { readonly form: Edn; readonly rest: string } | null {
  const parser = new Parser(text, syntax === "json");
  const form = parser.next(0);
  return form === null ? null : { form, rest: text.slice(parser.offset) };
}

/** Line and column, from 1, of any offset of a text. */
export function placesIn(text: string): (offset: number) => TextPlace {
  const starts = [0];
  for (let at = text.indexOf("\n"); at !== -1; at = text.indexOf("\n", at + 1)) starts.push(at + 1);
  return (offset) => {
    const line = countWhile(starts.length, (place) => (starts[place] ?? 0) <= offset);
    return { line, column: offset - (starts[line - 1] ?? 0) + 1 };
  };
}

class Parser {
  offset = 0;
  constructor(
    readonly text: string,
    readonly json: boolean,
  ) {}

  placeOf(offset: number): TextPlace {
    return placesIn(this.text)(offset);
  }

  fail(problem: string, offset = this.offset): MalformedHistory {
    return new MalformedHistory(problem, this.placeOf(offset));
  }

  torn(problem: string): EdnTorn {
    return new EdnTorn(problem, this.placeOf(this.offset), this.offset);
  }

  /** White space, commas, comments; in JSON colons. */
  skipBlank(): void {
    // Most forms follow one blank, or none.
    if (this.text.charCodeAt(this.offset) === 0x20) this.offset += 1;
    const next = this.text.charCodeAt(this.offset);
    if (next > 0x20 && next < 0x7f && next !== 0x2c && next !== 0x3b && !(this.json && next === 0x3a)) return;
    const blank = this.json ? jsonBlank : ednBlank;
    for (;;) {
      this.offset = endOf(blank, this.text, this.offset);
      if (this.text.charAt(this.offset) !== ";") return;
      const newline = this.text.indexOf("\n", this.offset);
      this.offset = newline === -1 ? this.text.length : newline;
    }
  }

  /** The next form, or null at the end of the text or before a closing bracket. */
  next(depth: number): Edn | null {
    guardLimits();
    if (depth > maxDepth) throw this.fail(`nested deeper than ${maxDepth} forms`);
    for (;;) {
      this.skipBlank();
      const at = this.offset;
      if (at >= this.text.length) return null;
      const unit = this.text.charAt(at);
      if (unit === ")" || unit === "]" || unit === "}") {
        if (depth === 0) throw this.fail(`"${unit}" closes nothing`);
        return null;
      }
      if (unit === "(" || unit === "[") {
        this.offset += 1;
        return { at, kind: unit === "(" ? "list" : "vector", items: this.#until(unit, depth) };
      }
      if (unit === "{") {
        this.offset += 1;
        return { at, kind: "map", entries: this.#pairs(at, depth) };
      }
      if (unit === '"') return this.#string(at);
      if (unit === "\\") return this.#char(at);
      if (unit === "^") {
        // Metadata of the form after it.
        this.offset += 1;
        this.#required(depth + 1, '"^"');
        continue;
      }
      if (unit === "#") {
        const form = this.#dispatch(at, depth);
        if (form === null) continue;
        return form;
      }
      return this.#atom(at);
    }
  }

  #required(depth: number, after: string): Edn {
    const form = this.next(depth);
    if (form !== null) return form;
    if (this.offset >= this.text.length) throw this.torn(`the text ends after ${after}`);
    throw this.fail(`${after} needs a form after it, found "${this.text.charAt(this.offset)}"`);
  }

  #until(opener: string, depth: number): Edn[] {
    const closer = closers[opener];
    const items: Edn[] = [];
    for (;;) {
      const form = this.next(depth + 1);
      if (form !== null) {
        items.push(form);
        continue;
      }
      if (this.offset >= this.text.length) throw this.torn(`"${opener}" is never closed`);
      const found = this.text.charAt(this.offset);
      if (found !== closer) throw this.fail(`expected "${closer}" to close "${opener}", found "${found}"`);
      this.offset += 1;
      return items;
    }
  }

  #pairs(at: number, depth: number): (readonly [Edn, Edn])[] {
    const items = this.#until("{", depth);
    if (items.length % 2 === 1) throw this.fail("a map needs an even number of forms", at);
    const entries: (readonly [Edn, Edn])[] = [];
    const keywords = new Set<string>();
    const strings = this.json ? keywords : new Set<string>();
    for (let place = 0; place < items.length; place += 2) {
      const key = items[place];
      const value = items[place + 1];
      if (key === undefined || value === undefined) continue;
      const name = key.kind === "keyword" ? key.name : key.kind === "string" ? key.value : null;
      const names = key.kind === "keyword" ? keywords : strings;
      if (name !== null && names.size === names.add(name).size)
        throw this.fail(`key ${key.kind === "keyword" ? `:${name}` : JSON.stringify(name)} is given twice`, key.at);
      entries.push([key, value]);
    }
    return entries;
  }

  /**
   * Parses `#{…}`, `#_ form` (as null), `#tag form`, `##Inf`, `#"…"`, `#:a{…}`, `#'var`, `#<…>`.
   */
  #dispatch(at: number, depth: number): Edn | null {
    const unit = this.text.charAt(at + 1);
    if (unit === "{") {
      this.offset += 2;
      return { at, kind: "set", items: this.#until("#{", depth) };
    }
    if (unit === "_") {
      this.offset += 2;
      this.#required(depth + 1, '"#_"');
      return null;
    }
    if (unit === "#") {
      this.offset += 2;
      const name = this.#token();
      const known: Readonly<Record<string, number>> = { Inf: Infinity, "-Inf": -Infinity, NaN };
      if (!(name in known)) throw this.fail(`"##${name}" is not a number`, at);
      return { at, kind: "number", text: `##${name}`, value: null };
    }
    this.offset += 1;
    if (unit === '"') return this.#regularExpression(at);
    if (unit === "<") return this.#unreadable(at);
    const tag = this.#token();
    if (tag.startsWith("'")) return { at, kind: "printed", text: `#${tag}` };
    if (tag.startsWith(":")) return this.#namespaced(at, tag.slice(1), depth);
    if (tag === "") {
      if (this.offset >= this.text.length) throw this.torn('the text ends after "#"');
      throw this.fail('"#" needs a tag, "{", "_" or "#" after it', at);
    }
    return { at, kind: "tagged", tag, value: this.#required(depth + 1, `the tag #${tag}`) };
  }

  /** Reads up to the first unescaped quote, and keeps the backslashes. */
  #regularExpression(at: number): Edn {
    for (let offset = this.offset + 1; offset < this.text.length; offset++) {
      const unit = this.text.charAt(offset);
      if (unit === "\\") offset += 1;
      else if (unit === '"') {
        this.offset = offset + 1;
        return { at, kind: "printed", text: this.text.slice(at, this.offset) };
      }
    }
    throw this.torn("a regular expression is never closed");
  }

  /**
   * Reads `#<Class text>`, which Clojure wrote for objects before version 1.7.
   * It ends at the matching `>` before a delimiter. Arrows in the text do not count.
   */
  #unreadable(at: number): Edn {
    let open = 0;
    for (let offset = this.offset; offset < this.text.length; offset++) {
      const unit = this.text.charAt(offset);
      const closes = unit === ">" && !/[-=]/.test(this.text.charAt(offset - 1));
      open += unit === "<" ? 1 : closes ? -1 : 0;
      if (closes && open <= 0 && /^(?:[\s,)\]}]|$)/.test(this.text.slice(offset + 1, offset + 2))) {
        this.offset = offset + 1;
        return { at, kind: "printed", text: this.text.slice(at, this.offset) };
      }
    }
    throw this.torn('"#<" is never closed');
  }

  /** `#:a{:b 1}` is `{:a/b 1}`; `:_/b` in it has no namespace. */
  #namespaced(at: number, namespace: string, depth: number): Edn {
    const map = this.#required(depth + 1, `the namespace #:${namespace}`);
    if (map.kind !== "map") throw this.fail(`#:${namespace} needs a map after it`, at);
    const named = (key: Edn): Edn => {
      if (key.kind !== "keyword" && key.kind !== "symbol") return key;
      if (key.name.startsWith("_/")) return { ...key, name: key.name.slice(2) };
      return key.name.includes("/") ? key : { ...key, name: `${namespace}/${key.name}` };
    };
    return { at, kind: "map", entries: map.entries.map(([key, value]) => [named(key), value]) };
  }

  #string(at: number): Edn {
    let value = "";
    for (let offset = at + 1; ;) {
      const stop = endOf(stringUnits, this.text, offset);
      value += this.text.slice(offset, stop);
      this.offset = stop;
      if (stop >= this.text.length) throw this.torn("a string is never closed");
      if (this.text.charAt(stop) === '"') {
        this.offset = stop + 1;
        return { at, kind: "string", value };
      }
      const escape = this.text.charAt(stop + 1);
      if (escape === "") throw this.torn("a string is never closed");
      if (escape === "u") {
        const hex = this.text.slice(stop + 2, stop + 6);
        if (!/^[0-9a-fA-F]{4}$/.test(hex)) throw this.fail(`"\\u${hex}" needs four hexadecimal digits`);
        value += String.fromCharCode(Number.parseInt(hex, 16));
        offset = stop + 6;
        continue;
      }
      const plain = stringEscapes[escape];
      if (plain === undefined) throw this.fail(`"\\${escape}" is not an escape of a string`);
      value += plain;
      offset = stop + 2;
    }
  }

  #char(at: number): Edn {
    this.offset = at + 2;
    if (this.offset > this.text.length) throw this.torn('the text ends after "\\"');
    const name = this.text.charAt(at + 1) + this.#token();
    if (name.length > 1 && !/^(newline|return|space|tab|formfeed|backspace|u[0-9a-fA-F]{4}|o[0-7]{1,3})$/.test(name))
      throw this.fail(`"\\${name}" is not a character`, at);
    return { at, kind: "char", text: `\\${name}` };
  }

  #token(): string {
    const from = this.offset;
    this.offset = endOf(tokenUnits, this.text, from);
    return this.text.slice(from, this.offset);
  }

  #atom(at: number): Edn {
    const token = this.#token();
    if (token === "") throw this.fail(`"${this.text.charAt(at)}" begins no form`);
    if (token === (this.json ? "null" : "nil")) return { at, kind: "nil" };
    if (token === "true" || token === "false") return { at, kind: "boolean", value: token === "true" };
    if (token.startsWith(":")) {
      if (token === ":" || token.startsWith("::")) throw this.fail(`"${token}" is not a keyword`, at);
      return { at, kind: "keyword", name: token.slice(1) };
    }
    const number = /^[+-]?\d/.test(token) ? numberOf(at, token) : { at, kind: "symbol" as const, name: token };
    if (number === null) throw this.fail(`"${token}" is not a number`, at);
    return number;
  }
}

function numberOf(at: number, token: string): Edn | null {
  if (/^[1-9]\d{0,14}$/.test(token)) return { at, kind: "number", text: token, value: Number(token) };
  const text = token.replace(/^\+/, "");
  if (!/^-?(?:(?:0|[1-9]\d*)(?:N|(?:\.\d*)?(?:[eE][+-]?\d+)?M?)|0[xX][\da-fA-F]+|\d+\/0*[1-9]\d*)$/.test(text))
    return null;
  return { at, kind: "number", text, value: text === "0" ? 0 : doubleOf(exactNumber(text)) };
}
