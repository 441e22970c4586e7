// Most lines of a history have the same fields as an earlier one. Comparing their bytes with that line
// is several times as fast as JSON.parse and the checks that must follow it.
import { inexactJson } from "./json-exact.js";
import { knownEventFields, type Fields } from "./meaning/records.js";
import { outcomes } from "./operation.js";
import { asIndex } from "./table/packed-values.js";
import * as ascii from "./ascii.js";

const names = [...knownEventFields];
/** Strings that were read lately, by a hash of their bytes. */
const recent: string[] = Array.from({ length: 4096 }, () => "");

/** Four bytes are compared as fast as one. The last word may overlap the others. */
function wordsOf(text: string) {
  const bytes = Buffer.from(text);
  const words = Array.from({ length: (bytes.length - 1) >> 2 }, (_, word) => bytes.readInt32LE(4 * word));
  return { length: bytes.length, words, last: bytes.readInt32LE(bytes.length - 4) };
}

export class LinePattern {
  /** Where the line after the last match begins. */
  end = 0;
  /** The names of the fields that Minos does not know. */
  readonly extras: readonly string[];
  readonly #fields;
  /** In the order of `knownEventFields`, and then of `extras`. */
  readonly #values: unknown[] = names.map(() => undefined);

  /** The lines that match the pattern of a valid event have fields of the right types too. Null if it has none. */
  static of(event: Fields): LinePattern | null {
    const isOfClient = ["invoke", ...outcomes].includes(String(event["type"]));
    return isOfClient && !Object.hasOwn(event, "__proto__") && !("" in event) ? new LinePattern(event) : null;
  }

  private constructor(event: Fields) {
    this.extras = Object.keys(event).filter((name) => !knownEventFields.has(name));
    this.#fields = Object.entries(event).map(([name, value]) => ({
      label: wordsOf(`${JSON.stringify(name)}:`),
      place: [...names, ...this.extras].indexOf(name),
      value,
      isFree: !knownEventFields.has(name) || ["key", "input", "output"].includes(name),
      isOfAnyString: name !== "type" && name !== "phase" && typeof value === "string",
      isOfAnyInteger: name !== "phase" && Number.isSafeInteger(value),
    }));
  }

  /** The event on the line that begins at `start`, with undefined for absent fields. Null if the line differs. */
  read(bytes: Buffer, view: DataView, start: number): Fields | null {
    const values = this.#values;
    let at = start;
    for (const field of this.#fields) {
      if (bytes[at] !== (at === start ? ascii.openMap : ascii.comma)) return null;
      if (bytes[++at] === ascii.space) at++;
      const { length, words, last } = field.label;
      if (at + length > bytes.length || view.getInt32(at + length - 4, true) !== last) return null;
      for (let word = 0; word < words.length; word++)
        if (view.getInt32(at + 4 * word, true) !== words[word]) return null;
      at += length;
      if (bytes[at] === ascii.space) at++;
      const value = this.#plain(bytes, at) ?? this.#nested(bytes, at, 0) ?? this.#other(bytes, at);
      const isAlike =
        typeof value === "string" ? field.isOfAnyString : field.isOfAnyInteger && Number.isSafeInteger(value);
      if (value === undefined || !(field.isFree || isAlike || value === field.value)) return null;
      values[field.place] = value;
      at = this.end;
    }
    if (bytes[at++] !== ascii.closeMap || bytes[bytes[at] === ascii.carriageReturn ? ++at : at] !== ascii.newline)
      return null;
    this.end = at + 1;
    const event: Record<string, unknown> = {
      type: values[0],
      time: values[1],
      process: values[2],
      thread: values[3],
      node: values[4],
      function: values[5],
      key: values[6],
      input: values[7],
      output: values[8],
      error: values[9],
      intended: values[10],
      phase: values[11],
      attempts: values[12],
      systemIndex: values[13],
    };
    for (let place = 0; place < this.extras.length; place++)
      event[this.extras[place] ?? ""] = values[names.length + place];
    return event;
  }

  /** A natural number or a string without escapes. Else undefined. */
  #plain(bytes: Buffer, from: number): number | string | undefined {
    let at = from;
    let sum = 0;
    for (let byte; (byte = bytes[at] ?? 0) >= ascii.zero && byte <= ascii.nine; at++)
      sum = 10 * sum + (byte - ascii.zero);
    this.end = at;
    if (at > from) {
      const isWhole = bytes[at] === ascii.comma || bytes[at] === ascii.closeMap || bytes[at] === ascii.closeVector;
      return isWhole && sum < 2 ** 53 && (at === from + 1 || bytes[from] !== ascii.zero) ? sum : undefined;
    }
    if (bytes[at] !== ascii.quote) return undefined;
    let hash = 0;
    for (let byte; (byte = bytes[++at] ?? 0) !== ascii.quote; hash = (31 * hash + byte) & 4095)
      if (byte < ascii.space || byte === ascii.backslash || byte > 0x7f) return undefined;
    this.end = at + 1;
    const known = recent[hash] ?? "";
    let same = 0;
    while (same < known.length && known.charCodeAt(same) === bytes[from + 1 + same]) same++;
    if (same === known.length && same === at - from - 1) return known;
    return (recent[hash] = bytes.toString("latin1", from + 1, at));
  }

  /** A plain value, or lists and objects of such, without blanks or a repeated name. Else undefined. */
  #nested(bytes: Buffer, from: number, depth: number): unknown {
    const isList = bytes[from] === ascii.openVector;
    if (depth > 8 || (!isList && bytes[from] !== ascii.openMap)) return this.#plain(bytes, from);
    const whole = (isList ? [] : {}) as Record<string | number, unknown>;
    const closer = isList ? ascii.closeVector : ascii.closeMap;
    let at = bytes[from + 1] === closer ? from + 1 : from;
    for (let count = 0; at === from || bytes[at] === ascii.comma; at = this.end) {
      const text = isList ? undefined : this.#plain(bytes, at + 1);
      const name = typeof text === "string" ? asIndex(text) : count++;
      if (!isList && (typeof text !== "string" || name in whole || bytes[(at = this.end)] !== ascii.colon)) return;
      if ((whole[name] = this.#nested(bytes, at + 1, depth + 1)) === undefined) return undefined;
    }
    this.end = at + 1;
    return bytes[at] === closer ? whole : undefined;
  }

  /** Any value. Undefined if it is not exact JSON. */
  #other(bytes: Buffer, from: number): unknown {
    this.end = from + 4;
    if (bytes[from] === 0x6e && bytes[from + 1] === 0x75 && bytes[from + 2] === 0x6c && bytes[from + 3] === 0x6c)
      return null;
    let at = from;
    for (let depth = 0, isInString = false; ; at++) {
      const byte = bytes[at] ?? ascii.newline;
      if (byte === ascii.newline) return undefined;
      if (byte === ascii.quote) isInString = !isInString;
      else if (isInString) at += byte === ascii.backslash ? 1 : 0;
      else if (depth === 0 && (byte === ascii.comma || byte === ascii.closeMap)) break;
      else if (byte === ascii.openMap || byte === ascii.openVector) depth++;
      else if (byte === ascii.closeMap || byte === ascii.closeVector) depth--;
    }
    this.end = at;
    const text = bytes.toString("utf8", from, at);
    try {
      const value: unknown = JSON.parse(text);
      return inexactJson(text, value, 1) === null ? value : undefined;
    } catch {
      return undefined;
    }
  }
}
