// Parses the bytes of EDN (github.com/edn-format/edn) and of JSON. The result is not objects, but an array of integers,
// called cells. cells.ts describes them, and the terms "form" (one EDN value) and "leaf" (a form without parts).
//
// The scanner also reads the extensions of Clojure's printer: hexadecimal numbers, regular expressions, namespaced
// maps, metadata, vars and unreadable objects. JSON is parsed as if it were EDN in which a colon is white space, like a
// comma. So the scanner accepts more than JSON allows. It only notes that a form has something that strict JSON may
// forbid, and its caller then checks that form again. The text between two items is called a *gap*.
//
// Most of the time for reading a history is spent here. So the code works on bytes, and finds the cell of a token that
// it has seen before without making a string (see `RecentTokens`).
import * as ascii from "../ascii.js";
import { withMoreCapacity } from "../table/column.js";
import { cellOf, endOf, kindOf, Leaves, nilCell } from "./cells.js";
import * as kinds from "./kinds.js";
import * as tokens from "./tokens.js";
import { blankClass, blanks, endClass, SyntaxMistake, stringEnds, tokenEnds } from "./tokens.js";

const { space: plainBlank, comma: commaBlank, colon: colonBlank } = blankClass;
const { certain: certainEnd, possible: possibleEnd } = endClass;

/** Deeper nesting is rejected, so that it cannot overflow the stack. */
const maxDepth = 200;
/** The caches of strings and words are emptied at this many entries. By then, most entries probably never repeat. */
const maxCachedTokens = 1 << 16;
/** The bytes that a buffer needs after its text, because `RecentTokens` reads 12 bytes at a time. */
export const padding = 12;

export class Scanner {
  readonly leaves = new Leaves();
  bytes: Buffer = Buffer.alloc(0);
  /** The offset in `bytes` of the next byte to read. */
  offset = 0;
  /** The offset in `bytes` at which the text ends. */
  end = 0;
  /** The offset in `bytes` at which the latest form begins. */
  start = 0;
  /** The first `size` cells are those of the latest form. */
  cells = new Int32Array(0);
  size = 0;
  /** By cell that begins a map's key or value: its offset in `bytes`, for error messages. */
  offsets = new Int32Array(0);
  /**
   * What the last `skipBlank` has passed besides plain white space: 0 for nothing, the byte of the comma or colon if it
   * was just one, and -1 for anything else, such as two commas or a comment.
   */
  gap = 0;
  /** Whether the latest form has a token that JSON may not allow. */
  hasDoubtfulToken = false;
  /** Whether the latest form lacks a comma or a colon that JSON requires, or has anything else between its items. */
  hasDoubtfulGap = false;
  /** If true, `scanForm` stops before a top-level list, so that the caller can read its items one by one. */
  stopsAtList = false;
  #view: DataView = new DataView(new ArrayBuffer(0));
  readonly #recent = new tokens.RecentTokens();
  /**
   * The cells of the strings and of the words (tokens without quotes) so far, by their text. The two caches are emptied
   * only between forms, so equal strings and equal keywords within one form have equal cells.
   */
  readonly #strings = new Map<string, number>();
  readonly #words = new Map<string, number>();
  /** By leaf: the number of the latest map that has the leaf as a key. This finds a key that a map has twice. */
  #keyIn = new Int32Array(64);
  /** Counts the maps, to give each a number for `#keyIn`. */
  #maps = 0;
  /**
   * The stack of `#collection`, with two numbers for each depth. When a nested vector opens, they save the state of the
   * collection around it: the index of that collection's first cell, and the number of its items so far.
   */
  readonly #outer = new Int32Array(2 * maxDepth);

  constructor(readonly isJson: boolean) {}

  /** Begins to scan the first `end` of these bytes. The buffer must have `padding` more. */
  load(bytes: Buffer, end: number): void {
    if (bytes !== this.bytes) {
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      // Reserve cells for the densest possible text. That is a list such as `[-1 -2]`, in which a number of two bytes
      // takes three cells.
      this.cells = new Int32Array(Math.ceil(1.5 * bytes.length));
      this.offsets = new Int32Array(this.cells.length);
    }

    this.bytes = bytes;
    this.offset = 0;
    this.end = end | 0;
    // A zero stops all loops over bytes, so they need not compare with `end`.
    bytes[end] = 0;
  }

  /**
   * Begins to scan a string. One UTF-16 unit takes at most three bytes in UTF-8, so the old buffer is reused if it has
   * three bytes for each unit.
   */
  loadText(text: string): void {
    const bytes = this.bytes.length >= 3 * text.length + padding ? this.bytes : Buffer.alloc(4 * text.length + padding);
    this.load(bytes, bytes.write(text));
  }

  /**
   * Replaces the cells by those of the next form. `depth` is the number of brackets that are open around it.
   * Returns false at the end of the text, and before a closing bracket. Throws SyntaxMistake.
   */
  scanForm(depth = 0): boolean {
    if (this.#strings.size + this.#words.size > maxCachedTokens) {
      this.#strings.clear();
      this.#words.clear();
      this.#recent.slots.fill(0);
      this.#recent.guesses.fill(0);
    }

    this.size = 0;
    this.hasDoubtfulToken = false;
    this.hasDoubtfulGap = false;
    const start = this.#scanNext(depth);
    this.start = start < 0 ? this.offset : start;
    if (start < 0 && depth === 0 && this.offset < this.end && !"[(".includes(this.nextCharacter))
      throw new SyntaxMistake(`"${this.nextCharacter}" closes nothing`, this.offset);
    return start >= 0;
  }

  /** The next byte as a character. */
  get nextCharacter(): string {
    return this.bytes.toString("latin1", this.offset, Math.min(this.end, this.offset + 1));
  }

  /** Passes white space, commas and comments, and in JSON colons. Returns the offset after them. */
  skipBlank(): number {
    const { bytes, isJson } = this;
    let { offset } = this;
    let gap = 0;
    for (; ; offset++) {
      const kind = blanks[bytes[offset] ?? 0] ?? 0;
      if (kind === 0) break;
      if (kind === plainBlank) continue;
      if (kind === commaBlank || (kind === colonBlank && isJson)) gap = gap === 0 ? (bytes[offset] ?? 0) : -1;
      else if (kind === colonBlank || this.#lengthOfEdnBlank(offset) === 0) break;
      else {
        offset = offset + this.#lengthOfEdnBlank(offset) - 1;
        gap = -1;
      }
    }

    this.gap = gap;
    this.offset = offset;
    return offset;
  }

  /**
   * The length of the comment at this offset, or of a white-space character there that JSON does not allow. Returns 0
   * for anything else.
   */
  #lengthOfEdnBlank(offset: number): number {
    const rest = this.bytes.subarray(offset, this.end);
    if (rest[0] !== ascii.semicolon) return Buffer.byteLength(/^\s?/.exec(rest.toString("utf8", 0, 3))?.[0] ?? "");
    return rest.includes(ascii.newline) ? rest.indexOf(ascii.newline) : rest.length;
  }

  /** Adds the cells of the next form, and returns its offset. Returns -1 at the end, and before a closing bracket. */
  #scanNext(depth: number): number {
    if (depth > maxDepth) throw new SyntaxMistake(`nested deeper than ${maxDepth} forms`, this.offset);
    for (;;) {
      const offset = this.skipBlank();
      const byte = this.bytes[offset];
      if (this.#endsItems(offset)) return -1;
      if (this.stopsAtList && depth === 0 && (byte === ascii.openVector || byte === ascii.openList)) return -1;
      if (this.#scanFormAt(offset, depth)) return offset;
    }
  }

  /** Adds the cells of the form at this offset. Returns false for metadata and `#_`, which count as no form. */
  #scanFormAt(offset: number, depth: number): boolean {
    const byte = this.bytes[offset] ?? 0;
    if (byte === ascii.quote) this.#scanString(offset);
    else if (byte === ascii.openVector) this.#collection(kinds.vector, offset + 1, ascii.closeVector, depth);
    else if (byte === ascii.openMap) this.#collection(kinds.map, offset + 1, ascii.closeMap, depth);
    else if (byte === ascii.hash || byte === ascii.caret || byte === ascii.backslash || byte === ascii.openList)
      return this.#scanRareForm(offset, depth);
    else if (byte === ascii.colon || !this.#scanInteger(offset)) this.#scanWord(offset);
    return true;
  }

  /**
   * Adds the cells of a collection whose items begin at `from`, and end with the byte `closer`.
   *
   * Most bytes of a file pass through this loop. So it handles the common items itself, without a call: small integers,
   * recent tokens, and nested vectors, for which it keeps a stack in `#outer`. `head` is the index of the first cell of
   * the innermost open collection, `level` is that collection's depth, and `count` is the number of its items so far.
   * `size` is the number of cells so far, and `offset` is the next byte to read.
   */
  // oxlint-disable-next-line complexity -- common gaps, small integers, recent tokens and vectors must need no call
  #collection(kind: number, from: number, closer: number, depth: number): void {
    const { bytes, cells, offsets, isJson, end } = this;
    const recent = this.#recent;
    const view = this.#view;
    const outer = this.#outer;
    const separator = isJson ? ascii.comma : ascii.space;
    let head = this.size;
    let size = head + 1;
    let level = depth;
    let offset = from;
    this.offset = from;
    // If the items would be nested too deeply, this call throws the error for that.
    if (depth >= maxDepth) this.#scanNext(depth + 1);

    items: for (let count = 0; ; count++) {
      // Skip the gap before the item. It is usually a separator and a space.
      const before = offset;
      let byte = bytes[offset] ?? 0;
      let gap = byte === ascii.comma || (isJson && byte === ascii.colon) ? byte : 0;
      if (gap !== 0) byte = bytes[++offset] ?? 0;
      if (byte === ascii.space) byte = bytes[++offset] ?? 0;
      // A longer or unusual gap is left to `skipBlank`. In EDN, a colon begins a keyword and is no part of the gap.
      if ((isJson || byte !== ascii.colon) && blanks[byte] !== 0) {
        this.offset = before;
        offset = this.skipBlank();
        byte = bytes[offset] ?? 0;
        gap = this.gap;
      }

      const isInMap = level === depth && kind === kinds.map;
      const isClosed = byte === (level === depth ? closer : ascii.closeVector);
      // JSON requires a colon before a map's value, a comma before any other item but the first, and nothing at the
      // end.
      if (isJson) {
        const jsonSeparator = isInMap && (count & 1) === 1 ? ascii.colon : ascii.comma;
        if (gap !== (count === 0 || isClosed ? 0 : jsonSeparator)) this.hasDoubtfulGap = true;
      }

      // At a closing bracket, go back to the collection around this one, or return.
      if (isClosed) {
        cells[head] = cellOf(level === depth ? kind : kinds.vector, size - head - 1);
        this.offset = ++offset;
        this.size = size;
        if (isInMap) this.#requirePairs(head, count, from - 1);
        if (level-- === depth) return;
        head = outer[2 * level] ?? 0;
        count = outer[2 * level + 1] ?? 0;
        continue;
      }

      let start = offset;
      if (isInMap) offsets[size] = offset;
      if (byte >= ascii.zero && byte <= ascii.nine) {
        // A run of integers of up to nine digits. Any other number is left to `#scanFormAt`.
        for (;;) {
          let value = byte - ascii.zero;
          const isZero = value === 0;
          for (byte = bytes[++offset] ?? 0; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[++offset] ?? 0)
            value = (Math.imul(10, value) + byte - ascii.zero) | 0;
          // Give up on a leading zero, on more than nine digits, and on digits that do not end the token, as in `1.5`.
          if (offset > start + (isZero ? 1 : 9) || (byte !== separator && tokenEnds[byte] !== certainEnd)) break;
          cells[size++] = value;
          // Stay in this inner loop only if one separator and a further digit follow.
          if (isInMap || byte !== separator) continue items;
          byte = bytes[offset + 1] ?? 0;
          if (byte < ascii.zero || byte > ascii.nine) continue items;
          start = ++offset;
          count++;
        }
      } else if (byte === ascii.openVector && level + 1 < maxDepth) {
        // A nested vector becomes the innermost open collection.
        outer[2 * level] = head;
        outer[2 * level++ + 1] = count;
        head = size++;
        // The loop adds 1 to `count`, so the vector's first item gets the count 0.
        count = -1;
        offset++;
        continue;
      } else {
        // Look for a string or a keyword that has occurred recently. If none matches, `offset` is set to `end`, so that
        // the test below fails. A match counts only if the token in the text ends where the cached token does.
        const slot = recent.guess(view, offset);
        offset = slot < 0 ? end : (offset + (recent.guesses[slot + 1] ?? 0)) | 0;
        if (
          offset < end &&
          (byte === ascii.quote || (byte !== ascii.hash && tokenEnds[bytes[offset] ?? 0] === certainEnd))
        ) {
          cells[size++] = recent.guesses[slot] ?? 0;
          continue;
        }
      }

      // Any other item takes the general path.
      this.offset = start;
      this.size = size;
      if (this.#endsItems(start)) {
        const opener = kind === kinds.set ? "#{" : bytes.toString("latin1", from - 1, from);
        throw this.unclosed(level > depth ? "[" : opener);
      }
      // Metadata and discarded forms are no items, so they are not counted.
      if (!this.#scanFormAt(start, level + 1)) count--;
      ({ offset, size } = this);
    }
  }

  /** Whether the text ends at this offset, or has a closing bracket there. */
  #endsItems(offset: number): boolean {
    const byte = this.bytes[offset];
    return offset >= this.end || byte === ascii.closeVector || byte === ascii.closeMap || byte === ascii.closeList;
  }

  /** The error for a collection that `opener` began, if the text ends at the next byte or has a wrong bracket there. */
  unclosed(opener: string): SyntaxMistake {
    if (this.offset >= this.end) return new SyntaxMistake(`"${opener}" is never closed`, this.offset, true);
    return new SyntaxMistake(
      `expected "${tokens.closerOf(opener)}" to close "${opener}", found "${this.nextCharacter}"`,
      this.offset,
    );
  }

  /**
   * Checks that the map whose cells begin at `head` has a value for each key, and no string or keyword twice as a key.
   * `count` is the number of its keys and values together, and `start` is its offset in `bytes`, for the error.
   */
  #requirePairs(head: number, count: number, start: number): void {
    if ((count & 1) === 1) throw new SyntaxMistake("a map needs an even number of forms", start);
    const { cells, size, leaves } = this;
    while (this.#keyIn.length < leaves.list.length) this.#keyIn = withMoreCapacity(this.#keyIn);
    const keyIn = this.#keyIn;
    const mapNumber = ++this.#maps;
    for (let keyIndex = head + 1; keyIndex < size; keyIndex = endOf(cells, endOf(cells, keyIndex))) {
      const cell = cells[keyIndex] ?? 0;
      if (this.isJson && typeof leaves.at(cell) !== "string") this.hasDoubtfulToken = true;
      if (kindOf(cell) !== kinds.leaf) continue;
      const key = keyIn[~cell >> 3] === mapNumber ? leaves.formAt(cells, keyIndex) : null;
      if (key?.kind === "keyword" || key?.kind === "string") {
        const name = key.kind === "string" ? JSON.stringify(key.value) : `:${key.name}`;
        throw new SyntaxMistake(`key ${name} is given twice`, this.offsets[keyIndex] ?? 0);
      }
      keyIn[~cell >> 3] = mapNumber;
    }
  }

  /**
   * Adds the cells of an integer that has only digits and perhaps a minus, and is less than 2^31 × 10^9. Returns
   * false, and adds nothing, for any other token.
   */
  #scanInteger(start: number): boolean {
    const { bytes, cells } = this;
    const from = bytes[start] === ascii.minus ? start + 1 : start;
    let to = from;
    let byte = bytes[to] ?? 0;
    let rest = 0;
    for (; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[++to] ?? 0)
      rest = (Math.imul(10, rest) + byte - ascii.zero) | 0;
    const hasLeadingZero = bytes[from] === ascii.zero && to > start + 1;
    if (to === from || tokenEnds[byte] !== certainEnd || hasLeadingZero) return false;

    if (from === start && to <= from + 9) cells[this.size++] = rest;
    else {
      let billions = 0;
      for (let offset = from; offset < to - 9; offset++) billions = 10 * billions + (bytes[offset] ?? 0) - ascii.zero;
      if (billions >= 2 ** 31) return false;
      // `rest` holds the whole integer modulo 2^32. Subtracting the billions modulo 2^32 leaves exactly the last nine
      // digits, although both terms may have overflowed.
      rest = (rest - Math.imul(billions, 1e9)) | 0;
      cells[this.size++] = cellOf(kinds.long, 2);
      cells[this.size++] = from === start ? billions : -billions;
      cells[this.size++] = from === start ? rest : -rest;
    }
    this.offset = to;
    return true;
  }

  /** Passes the token at `from`, and returns its end. */
  #skipToken(from: number): number {
    const { bytes } = this;
    for (let offset = from; ; offset++) {
      const kind = tokenEnds[bytes[offset] ?? 0];
      if (kind === certainEnd || (kind === possibleEnd && (offset >= this.end || this.#lengthOfEdnBlank(offset) > 0))) {
        this.offset = offset;
        return offset;
      }
    }
  }

  /** Adds the cell of a token without quotes or brackets: a keyword, a symbol, a number, a boolean or nil. */
  #scanWord(from: number): void {
    const to = this.#skipToken(from);
    const { slots } = this.#recent;
    const slot = this.#recent.find(this.#view, from, to);
    let cell = slots[slot] ?? 0;
    if (cell === 0) {
      const token = this.#text(from, to);
      cell = this.#cellOfWord(token, from);
      // A token that JSON may forbid is not cached, so that each further use of it sets `hasDoubtfulToken` too.
      if (this.isJson && !tokens.jsonWord.test(token)) this.hasDoubtfulToken = true;
      else slots[slot] = cell;
    }
    this.cells[this.size++] = cell;
  }

  #cellOfWord(token: string, offset: number): number {
    if (token === (this.isJson ? "null" : "nil")) return nilCell;
    let cell = this.#words.get(token);
    if (cell === undefined) {
      cell = this.leaves.add(tokens.atomIn(token, offset));
      this.#words.set(token, cell);
    }
    return cell;
  }

  /** The cell of a string. */
  cellOfString(value: string): number {
    let cell = this.#strings.get(value);
    if (cell === undefined) {
      cell = this.leaves.add(value);
      this.#strings.set(value, cell);
    }
    return cell;
  }

  /** Passes the string at `from`, and returns the offset of its closing quote, or the end. */
  #skipQuoted(from: number): number {
    const { bytes, end } = this;
    let offset = from + 1;
    for (; ; offset++) {
      const byte = bytes[offset] ?? 0;
      if (byte === ascii.quote || offset >= end) break;
      if (stringEnds[byte] === 0) continue;
      if (byte === ascii.backslash) offset++;
      else this.hasDoubtfulToken = true;
    }
    this.offset = Math.min(offset + 1, end);
    return Math.min(offset, end);
  }

  #scanString(from: number): void {
    const to = this.#skipQuoted(from);
    const { slots } = this.#recent;
    const slot = this.#recent.find(this.#view, from, this.offset);
    let cell = slots[slot] ?? 0;
    if (cell === 0) {
      const text = this.#text(from + 1, to);
      // `unescaped` also gets some text after the string, so that it can quote a broken escape in full.
      const textAfter = text.includes("\\") ? this.bytes.toString("utf8", to, Math.min(this.end, to + 16)) : null;
      const value = textAfter === null ? text : tokens.unescaped(text + textAfter, text.length, from + 1);
      if (to === this.end) throw new SyntaxMistake("a string is never closed", to, true);
      cell = this.cellOfString(value);
      // A string that JSON may forbid is not cached, so that each further use of it sets `hasDoubtfulToken` too.
      if (!this.isJson || !this.hasDoubtfulToken) slots[slot] = cell;
    }
    this.cells[this.size++] = cell;
  }

  #text(from: number, to: number): string {
    return tokens.textIn(this.bytes, from, to, to === this.end);
  }

  /** Scans the form that must follow a prefix, such as a tag. `after` names that prefix in messages. */
  #scanRequiredForm(from: number, depth: number, after: string): void {
    this.offset = from;
    if (this.#scanNext(depth + 1) >= 0) return;
    if (this.offset >= this.end) throw new SyntaxMistake(`the text ends after ${after}`, this.offset, true);
    throw new SyntaxMistake(`${after} needs a form after it, found "${this.nextCharacter}"`, this.offset);
  }

  /**
   * Parses `(…)`, `\c`, `#{…}`, `##Inf`, `#"…"`, `#<…>` and tags, and returns true. For `#_ form`, which discards a
   * form, and for the metadata `^form`, it adds no cells and returns false.
   */
  #scanRareForm(offset: number, depth: number): boolean {
    const { bytes, cells, leaves, size, end } = this;
    const first = String.fromCharCode(bytes[offset] ?? 0);
    const second = String.fromCharCode(bytes[offset + 1] ?? 0);
    this.hasDoubtfulToken = true;
    if (first === "(") this.#collection(kinds.list, offset + 1, ascii.closeList, depth);
    else if (first === "\\") {
      if (offset + 2 > end) throw new SyntaxMistake('the text ends after "\\"', end, true);
      cells[this.size++] = leaves.add(tokens.charIn(this.#text(offset, this.#skipToken(offset + 2)), offset));
    } else if (first === "^" || second === "_") {
      // Scan the metadata or the discarded form, and drop its cells.
      if (first === "^") this.#scanRequiredForm(offset + 1, depth, '"^"');
      else this.#scanRequiredForm(offset + 2, depth, '"#_"');
      this.size = size;
      return false;
    } else if (second === "{") this.#collection(kinds.set, offset + 2, ascii.closeMap, depth);
    else if (second === "#") {
      const text = this.#text(offset, this.#skipToken(offset + 2));
      if (!/^##(?:-?Inf|NaN)$/.test(text)) throw new SyntaxMistake(`"${text}" is not a number`, offset);
      cells[this.size++] = leaves.add({ kind: "number", spelling: text, value: null });
    } else if (second === '"' || second === "<" || second === "'") {
      if (second === "'") this.#skipToken(offset + 1);
      else if (second === "<") this.offset = offset + tokens.lengthOfUnreadable(bytes.subarray(offset, end));
      else if (this.#skipQuoted(offset + 1) === end)
        throw new SyntaxMistake("a regular expression is never closed", end, true);
      // `lengthOfUnreadable` returns -1 for an object without an end, which has moved the offset backwards.
      if (this.offset < offset) throw new SyntaxMistake('"#<" is never closed', end, true);
      cells[this.size++] = leaves.add({ kind: "printed", text: this.#text(offset, this.offset) });
    } else this.#scanTagged(offset, depth);
    return true;
  }

  /**
   * Parses `#tag form`, and Clojure's namespaced maps, which look like a tag: `#:a{:b 1}` stands for `{:a/b 1}`. In
   * such a map, the key `:_/b` stands for `:b`, without a namespace.
   */
  #scanTagged(offset: number, depth: number): void {
    const { cells, leaves, size: head } = this;
    const to = this.#skipToken(offset + 1);
    if (to === offset + 1 && to === this.end) throw new SyntaxMistake('the text ends after "#"', to, true);
    if (to === offset + 1) throw new SyntaxMistake('"#" needs a tag, "{", "_" or "#" after it', offset);

    const slot = this.#recent.find(this.#view, offset, to);
    this.#recent.slots[slot] ||= this.cellOfString(this.#text(offset + 1, to));
    const cell = this.#recent.slots[slot] ?? 0;
    const tag = leaves.at(cell) as string;
    if (!tag.startsWith(":")) {
      // Leave room for the two cells of the tag. They are filled in once the size of the tagged form is known.
      this.size += 2;
      this.#scanRequiredForm(to, depth, `the tag #${tag}`);
      cells[head] = cellOf(kinds.tagged, this.size - head - 1);
      cells[head + 1] = cell;
      return;
    }

    this.#scanRequiredForm(to, depth, `the namespace #${tag}`);
    if (kindOf(cells[head]) !== kinds.map) throw new SyntaxMistake(`#${tag} needs a map after it`, offset);
    for (let keyCell = head + 1; keyCell < this.size; keyCell = endOf(cells, endOf(cells, keyCell))) {
      const key = leaves.formAt(cells, keyCell);
      if (key.kind !== "keyword" && key.kind !== "symbol") continue;
      const name = key.name.includes("/") ? key.name.replace(/^_\//, "") : `${tag.slice(1)}/${key.name}`;
      cells[keyCell] = key.kind === "symbol" ? leaves.add({ ...key, name }) : this.#cellOfWord(`:${name}`, offset);
    }
  }
}
