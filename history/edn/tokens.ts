// The lexical side of the scanner (scanner.ts): which bytes end a token, what the text of a single token of EDN or
// JSON means, and a cache of the tokens that have occurred recently. A cell is the 32-bit integer that stands for a
// parsed token; see cells.ts.
import { isUtf8 } from "node:buffer";
import { doubleOf, exactNumber } from "../exact-number.js";
import type { Edn } from "./cells.js";

/** Makes a table that has for each byte the number of the first pattern that matches it, from 1, or 0 if none does. */
const classesOf = (...patterns: readonly RegExp[]): Uint8Array =>
  new Uint8Array(256).map((_, byte) => 1 + patterns.findIndex((pattern) => pattern.test(String.fromCharCode(byte))));
/* oxlint-disable no-control-regex -- a zero ends the text, and JSON's strings hold no control characters */
/**
 * By byte: whether it ends a token, as one of `endClass`, or 0 if it does not. White space, brackets and quotes are a
 * `certain` end. Two kinds of bytes are a `possible` end, which the scanner must examine: a zero ends a token if it
 * marks the end of the text, and a byte beyond ASCII does if it begins Unicode white space.
 */
export const tokenEnds = classesOf(/[\0\x80-\xff]/, /[\s,()[\]{}";\\]/);
/** The entries of `tokenEnds`. */
export const endClass = { possible: 1, certain: 2 } as const;
/** By byte: 1 for a quote, a backslash or a control character, which need a closer look within a string. Else 0. */
export const stringEnds = classesOf(/["\\\0-\x1f]/);
/** By byte: how it may separate tokens, as one of `blankClass`, or 0 if it cannot. */
export const blanks = classesOf(/[ \t\r\n]/, /,/, /:/, /[;\v\f\xc2\xe1-\xe3\xef]/);
/** The entries of `blanks`. A `rare` byte may begin a comment, or white space that JSON does not allow. */
export const blankClass = { space: 1, comma: 2, colon: 3, rare: 4 } as const;
/** The tokens without quotes that are certainly valid JSON. */
export const jsonWord = /^(?:null|true|false|-?(?:0|[1-9]\d*)(?:\.\d+)?)$/;

/** An integer or a decimal, perhaps with Clojure's suffix N or M, a hexadecimal integer, or a ratio such as 1/3. */
const ednNumber = /^-?(?:(?:0|[1-9]\d*)(?:N|(?:\.\d*)?(?:[eE][+-]?\d+)?M?)|0[xX][\da-fA-F]+|\d+\/0*[1-9]\d*)$/;
/** A backslash, and then one character, its name, or its code. */
const ednCharacter = /^\\(?:[^]|newline|return|space|tab|formfeed|backspace|u[0-9a-fA-F]{4}|o[0-7]{1,3})$/;

/**
 * A mistake of syntax at an offset in bytes. `isTorn` says that the text ends inside a form (an EDN value), so the text
 * may have been cut short.
 */
export class SyntaxMistake {
  constructor(
    readonly problem: string,
    readonly offset: number,
    readonly isTorn = false,
  ) {}
}

/** The bracket that closes `opener`. */
export function closerOf(opener: string): string {
  if (opener === "[") return "]";
  return opener === "(" ? ")" : "}";
}

/**
 * Decodes some bytes. Invalid UTF-8 is a mistake, because replacement characters could make two different values equal.
 * With `mayBeCut`, invalid UTF-8 is accepted, because the end of the text may have split a character.
 */
export function textIn(bytes: Buffer, from: number, to: number, mayBeCut: boolean): string {
  const text = bytes.toString("utf8", from, to);
  if (mayBeCut || !text.includes("\uFFFD") || isUtf8(bytes.subarray(from, to))) return text;
  throw new SyntaxMistake("expected UTF-8", from);
}

/** Parses a boolean, a keyword, a number or a symbol. `offset` is the token's offset. Throws SyntaxMistake. */
export function atomIn(token: string, offset: number): Edn {
  if (token === "true" || token === "false") return { kind: "boolean", value: token === "true" };
  if (token === ":" || token.startsWith("::")) throw new SyntaxMistake(`"${token}" is not a keyword`, offset);
  if (token.startsWith(":")) return { kind: "keyword", name: token.slice(1) };
  const form = /^[+-]?\d/.test(token) ? numberIn(token) : ({ kind: "symbol", name: token } as const);
  if (form === null) throw new SyntaxMistake(`"${token}" is not a number`, offset);
  return form;
}

/** Parses a number. Returns null if the token is none. */
export function numberIn(token: string): Edn | null {
  const text = token.replace(/^\+/, "");
  if (!ednNumber.test(text)) return null;
  return {
    kind: "number",
    spelling: text,
    value: String(Number(text)) === text ? Number(text) : doubleOf(exactNumber(text)),
  };
}

/** Parses a character such as `\a` or `\newline`. `text` begins with the backslash. Throws SyntaxMistake. */
export function charIn(text: string, offset: number): Edn {
  if (!ednCharacter.test(text)) throw new SyntaxMistake(`"${text}" is not a character`, offset);
  return { kind: "char", text };
}

/**
 * Replaces the escapes in the first `length` characters of `text`. The rest of `text` only serves to quote a broken
 * escape in full. `position` is the offset in bytes at which `text` begins, for errors. Throws SyntaxMistake.
 */
export function unescaped(text: string, length: number, position: number): string {
  return text.slice(0, length).replaceAll(/\\(?:u[0-9a-fA-F]{4}|[^])/g, (escape, offset: number) => {
    if (escape.length > 2 || /^\\[trnbf\\"/]/.test(escape)) return JSON.parse(`"${escape}"`) as string;
    const problem =
      escape === "\\u"
        ? `"${text.slice(offset, offset + 6)}" needs four hexadecimal digits`
        : `"${escape}" is not an escape of a string`;
    throw new SyntaxMistake(problem, position + Buffer.byteLength(text.slice(0, offset)));
  });
}

/**
 * Measures an unreadable object at the start of `bytes`: `#<Class text>`, which Clojure wrote for objects before
 * version 1.7. The object ends at the matching `>` if white space, a comma or a closing bracket follows that. The `>`
 * of an arrow (`->`, `=>`) does not count. Returns the length in bytes, or -1 if the object never ends.
 */
export function lengthOfUnreadable(bytes: Buffer): number {
  const lessThan = 0x3c;
  const greaterThan = 0x3e;
  for (let offset = 1, openBrackets = 0; offset < bytes.length; offset++) {
    const closes = bytes[offset] === greaterThan && !/[-=]/.test(bytes.toString("latin1", offset - 1, offset));
    if (bytes[offset] === lessThan) openBrackets += 1;
    else if (closes) openBrackets -= 1;
    if (closes && openBrackets <= 0 && /^(?:[\s,)\]}]|$)/.test(bytes.toString("utf8", offset + 1, offset + 4)))
      return offset + 1;
  }
  return -1;
}

/** Each hash table has 2^slotBits slots. */
const slotBits = 12;
/** The number of 32-bit words in a slot of `slots`. */
const slotLength = 16;
/** A multiplicative hash. Its highest bits are the best mixed, so they choose the slot. */
const hashOf = (word: number): number => Math.imul(word, 0x2c1b3c6d);

/**
 * A cache that finds the cell of a recent token by its bytes. That is ten times as fast as making a string of the token
 * to look it up. The cache has two hash tables of 32-bit words. In both, a new token replaces the one that had its
 * slot.
 */
export class RecentTokens {
  /**
   * The table for tokens whose end is known. Each slot holds a cell, the length of its token, and the token's bytes.
   */
  readonly slots = new Int32Array(slotLength << slotBits);
  /**
   * The table for tokens of up to 12 bytes whose end is not known yet. The first four bytes choose the slot. Each slot
   * has eight words: a cell, the length of its token, and three pairs of words for the 12 bytes. A pair holds four
   * bytes, and a mask that says which of the four belong to the token.
   */
  readonly guesses = new Int32Array(8 << slotBits);

  /**
   * Looks for a cached token with which the text at the offset `from` begins. Returns the index of its slot in
   * `guesses`, or -1. The caller must still check that the token in the text is not longer than the cached one.
   */
  guess(view: DataView, from: number): number {
    const { guesses } = this;
    const first = view.getInt32(from, true);
    const slot = (hashOf(first) >>> (32 - slotBits)) << 3;
    // Compare 12 bytes with the cached token, four at a time. The masks hide the bytes behind the token's end.
    const difference =
      ((first ^ (guesses[slot + 2] ?? 0)) & (guesses[slot + 3] ?? 0)) |
      ((view.getInt32(from + 4, true) ^ (guesses[slot + 4] ?? 0)) & (guesses[slot + 5] ?? 0)) |
      ((view.getInt32(from + 8, true) ^ (guesses[slot + 6] ?? 0)) & (guesses[slot + 7] ?? 0));
    return difference === 0 && guesses[slot] !== 0 ? slot : -1;
  }

  /**
   * Finds the token between the offsets `from` and `to`, or else stores it. Returns the index of its slot in `slots`.
   * For a new token, `slots` has 0 at that index, and the caller may store the token's cell there.
   */
  find(view: DataView, from: number, to: number): number {
    const { slots, guesses } = this;
    const length = to - from;
    // A token that is too long for a slot is not cached. It gets slot 0 with the length 0, which no token matches.
    if (length > 4 * (slotLength - 2)) {
      slots[0] = 0;
      slots[1] = 0;
      return 0;
    }

    let hash = 0;
    for (let offset = from; offset < to; offset += 4) hash = hashOf((hash >>> 15) ^ hash ^ wordAt(view, offset, to));
    const slot = (hash >>> (32 - slotBits)) * slotLength;

    // Compare the token with the one in the slot, and overwrite that one in the same pass.
    let difference = (slots[slot + 1] ?? 0) ^ length;
    slots[slot + 1] = length;
    let word = slot + 2;
    for (let offset = from; offset < to; offset += 4) {
      difference |= (slots[word] ?? 0) ^ wordAt(view, offset, to);
      slots[word++] = wordAt(view, offset, to);
    }
    if (difference !== 0) slots[slot] = 0;
    if (difference !== 0 || length > 12) return slot;

    // The token is short, and has occurred before. Copy it to `guesses`, where the next use finds it faster.
    const guess = (hashOf(view.getInt32(from, true)) >>> (32 - slotBits)) << 3;
    guesses[guess] = slots[slot] ?? 0;
    guesses[guess + 1] = length;
    for (let offset = from, entry = guess + 2; offset < from + 12; offset += 4) {
      guesses[entry++] = view.getInt32(offset, true);
      guesses[entry++] = maskOfBytes(to - offset);
    }
    return slot;
  }
}

/** The mask of the first `count` bytes of a little-endian word. */
function maskOfBytes(count: number): number {
  if (count >= 4) return -1;
  return count <= 0 ? 0 : (1 << (8 * count)) - 1;
}

/** The four bytes at an offset as one word. The bytes from the offset `to` on are shifted out of the word. */
const wordAt = (view: DataView, offset: number, to: number): number =>
  view.getInt32(offset, true) << (to - offset < 4 ? 32 - 8 * (to - offset) : 0);
