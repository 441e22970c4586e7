// Parses the bytes of EDN (github.com/edn-format/edn) and JSON into the same cells. It also reads the
// extensions of Clojure's printer: hexadecimal numbers, regular expressions, namespaced maps,
// metadata, vars and unreadable objects. In JSON a colon counts as white space, like a comma in EDN.
import * as ascii from "../ascii.js";
import { grown } from "../transactions/column.js";
import { cellOf, endOf, kindOf, Leaves, nilCell } from "./cells.js";
import * as kinds from "./kinds.js";
import * as tokens from "./tokens.js";
import { blanks, Mistake, stringEnds, tokenEnds } from "./tokens.js";

/** Deeper nesting is rejected, so that it cannot overflow the stack. */
const maxDepth = 200;
/** After so many different tokens, the earlier ones are probably unique. */
const maxShared = 1 << 16;
/** The bytes that a buffer needs after its text. */
export const padding = 12;

export class Scanner {
  readonly leaves = new Leaves();
  bytes: Buffer = Buffer.alloc(0);
  /** Offsets in `bytes`: of the next byte, of the end, and of the latest form that `first` has found. */
  at = 0;
  end = 0;
  start = 0;
  cells = new Int32Array(0);
  size = 0;
  /** By cell: the offset of a map's key or value. */
  offsets = new Int32Array(0);
  /** The comma or colon that `skipBlank` has passed in JSON, or 0, or -1 for anything more. */
  gap = 0;
  /** Whether the latest form has a token that JSON may lack, and whether it has a wrong gap. */
  hasOddToken = false;
  hasOddGap = false;
  /** `first` stops before a list, whose items are then read one by one. */
  stopsAtList = false;
  #view: DataView = new DataView(new ArrayBuffer(0));
  readonly #recent = new tokens.RecentTokens();
  /** Within one form, equal strings and equal keywords have equal cells. */
  readonly #strings = new Map<string, number>();
  readonly #words = new Map<string, number>();
  /** By leaf: the number of the latest map that has it as a key. */
  #keyIn = new Int32Array(64);
  #maps = 0;
  /** By depth: the head and the count of the collection around an open vector. */
  readonly #outer = new Int32Array(2 * maxDepth);

  constructor(readonly isJson: boolean) {}

  /** Begins with the first `end` of these bytes, which need `padding`. */
  load(bytes: Buffer, end: number): void {
    if (bytes !== this.bytes) {
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      // A negative digit takes three cells.
      this.cells = new Int32Array(Math.ceil(1.5 * bytes.length));
      this.offsets = new Int32Array(this.cells.length);
    }
    [this.bytes, this.at, this.end, bytes[end]] = [bytes, 0, end | 0, 0];
  }

  loadText(text: string): void {
    const bytes = this.bytes.length >= 3 * text.length + padding ? this.bytes : Buffer.alloc(4 * text.length + padding);
    this.load(bytes, bytes.write(text));
  }

  /** Replaces the cells by those of the next form. False at the end, and before a closing bracket. Throws Mistake. */
  first(depth = 0): boolean {
    if (this.#strings.size + this.#words.size > maxShared) {
      this.#strings.clear();
      this.#words.clear();
      this.#recent.slots.fill(0);
      this.#recent.guesses.fill(0);
    }
    this.size = 0;
    this.hasOddToken = this.hasOddGap = false;
    const start = this.#next(depth);
    this.start = start < 0 ? this.at : start;
    if (start < 0 && depth === 0 && this.at < this.end && !"[(".includes(this.unit))
      throw new Mistake(`"${this.unit}" closes nothing`, this.at);
    return start >= 0;
  }

  /** The next byte as a character. */
  get unit(): string {
    return this.bytes.toString("latin1", this.at, Math.min(this.end, this.at + 1));
  }

  /** Passes white space, commas and comments, and in JSON colons. Returns the offset after them. */
  skipBlank(): number {
    const { bytes, isJson } = this;
    let { at } = this;
    let gap = 0;
    for (let kind; (kind = blanks[bytes[at] ?? 0] ?? 0) !== 0; at++) {
      if (kind === 1) continue;
      if (kind === 2 || (kind === 3 && isJson)) gap = gap === 0 ? (bytes[at] ?? 0) : -1;
      else if (kind === 3 || this.#rareBlank(at) === 0) break;
      else {
        at = at + this.#rareBlank(at) - 1;
        gap = -1;
      }
    }
    this.gap = gap;
    return (this.at = at);
  }

  /** The length of a comment, or of white space that JSON lacks. */
  #rareBlank(at: number): number {
    const rest = this.bytes.subarray(at, this.end);
    if (rest[0] !== ascii.semicolon) return Buffer.byteLength(/^\s?/.exec(rest.toString("utf8", 0, 3))?.[0] ?? "");
    return rest.includes(ascii.newline) ? rest.indexOf(ascii.newline) : rest.length;
  }

  /** Adds the cells of the next form, and returns its offset. -1 at the end, and before a closing bracket. */
  #next(depth: number): number {
    if (depth > maxDepth) throw new Mistake(`nested deeper than ${maxDepth} forms`, this.at);
    for (;;) {
      const at = this.skipBlank();
      const byte = this.bytes[at];
      if (this.#endsItems(at)) return -1;
      if (this.stopsAtList && depth === 0 && (byte === ascii.openVector || byte === ascii.openList)) return -1;
      if (this.#form(at, depth)) return at;
    }
  }

  /** False if what begins at `at` counts as no form. */
  #form(at: number, depth: number): boolean {
    const byte = this.bytes[at] ?? 0;
    if (byte === ascii.quote) this.#string(at);
    else if (byte === ascii.openVector) this.#collection(kinds.vector, at + 1, ascii.closeVector, depth);
    else if (byte === ascii.openMap) this.#collection(kinds.map, at + 1, ascii.closeMap, depth);
    else if (byte === ascii.hash || byte === ascii.caret || byte === ascii.backslash || byte === ascii.openList)
      return this.#rareForm(at, depth);
    else if (byte === ascii.colon || !this.#integer(at)) this.#word(at);
    return true;
  }

  /** Most bytes of a file pass here. */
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
    let at = (this.at = from);
    if (depth >= maxDepth) this.#next(depth + 1);
    items: for (let count = 0; ; count++) {
      const before = at;
      let byte = bytes[at] ?? 0;
      let gap = byte === ascii.comma || (isJson && byte === ascii.colon) ? byte : 0;
      if (gap !== 0) byte = bytes[++at] ?? 0;
      if (byte === ascii.space) byte = bytes[++at] ?? 0;
      if ((isJson || byte !== ascii.colon) && blanks[byte] !== 0) {
        this.at = before;
        byte = bytes[(at = this.skipBlank())] ?? 0;
        gap = this.gap;
        // Between two commas an item may be lost.
        if (gap < 0) this.hasOddToken = true;
      }
      const isInMap = level === depth && kind === kinds.map;
      const isOver = byte === (level === depth ? closer : ascii.closeVector);
      if (isJson && gap !== (count === 0 || isOver ? 0 : isInMap && (count & 1) === 1 ? ascii.colon : ascii.comma))
        this.hasOddGap = true;
      if (isOver) {
        cells[head] = cellOf(level === depth ? kind : kinds.vector, size - head - 1);
        this.at = ++at;
        this.size = size;
        if (isInMap) this.#requirePairs(head, count, from - 1);
        if (level-- === depth) return;
        head = outer[2 * level] ?? 0;
        count = outer[2 * level + 1] ?? 0;
        continue;
      }
      let start = at;
      if (isInMap) offsets[size] = at;
      if (byte >= ascii.zero && byte <= ascii.nine) {
        for (; ; start = ++at, count++) {
          let value = byte - ascii.zero;
          const isZero = value === 0;
          for (byte = bytes[++at] ?? 0; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[++at] ?? 0)
            value = (Math.imul(10, value) + byte - ascii.zero) | 0;
          if (at > start + (isZero ? 1 : 9) || (byte !== separator && tokenEnds[byte] !== 2)) break;
          cells[size++] = value;
          if (isInMap || byte !== separator || (byte = bytes[at + 1] ?? 0) < ascii.zero || byte > ascii.nine)
            continue items;
        }
      } else if (byte === ascii.openVector && level + 1 < maxDepth) {
        outer[2 * level] = head;
        outer[2 * level++ + 1] = count;
        head = size++;
        count = -1;
        at++;
        continue;
      } else {
        const slot = recent.guess(view, at);
        at = slot < 0 ? end : (at + (recent.guesses[slot + 1] ?? 0)) | 0;
        if (at < end && (byte === ascii.quote || (byte !== ascii.hash && tokenEnds[bytes[at] ?? 0] === 2))) {
          cells[size++] = recent.guesses[slot] ?? 0;
          continue;
        }
      }
      this.at = start;
      this.size = size;
      if (this.#endsItems(start))
        throw this.unclosed(level > depth ? "[" : kind === kinds.set ? "#{" : bytes.toString("latin1", from - 1, from));
      if (!this.#form(start, level + 1)) count--;
      ({ at, size } = this);
    }
  }

  #endsItems(at: number): boolean {
    const byte = this.bytes[at];
    return at >= this.end || byte === ascii.closeVector || byte === ascii.closeMap || byte === ascii.closeList;
  }

  /** The mistake of a collection whose items end at the next byte. */
  unclosed(opener: string): Mistake {
    if (this.at >= this.end) return new Mistake(`"${opener}" is never closed`, this.at, true);
    return new Mistake(`expected "${tokens.closerOf(opener)}" to close "${opener}", found "${this.unit}"`, this.at);
  }

  #requirePairs(head: number, count: number, start: number): void {
    if ((count & 1) === 1) throw new Mistake("a map needs an even number of forms", start);
    const { cells, size, leaves } = this;
    while (this.#keyIn.length < leaves.list.length) this.#keyIn = grown(this.#keyIn);
    const keyIn = this.#keyIn;
    const map = ++this.#maps;
    for (let at = head + 1; at < size; at = endOf(cells, endOf(cells, at))) {
      const cell = cells[at] ?? 0;
      if (this.isJson && typeof leaves.at(cell) !== "string") this.hasOddToken = true;
      if (kindOf(cell) !== kinds.leaf) continue;
      const key = keyIn[~cell >> 3] === map ? leaves.formAt(cells, at) : null;
      const name = key?.kind === "keyword" ? `:${key.name}` : key?.kind === "string" ? JSON.stringify(key.value) : null;
      if (name !== null) throw new Mistake(`key ${name} is given twice`, this.offsets[at] ?? 0);
      keyIn[~cell >> 3] = map;
    }
  }

  /** False unless the token is a plain integer whose billions fit a cell. */
  #integer(start: number): boolean {
    const { bytes, cells } = this;
    const from = bytes[start] === ascii.minus ? start + 1 : start;
    let to = from;
    let byte = bytes[to] ?? 0;
    let rest = 0;
    for (; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[++to] ?? 0)
      rest = (Math.imul(10, rest) + byte - ascii.zero) | 0;
    if (to === from || tokenEnds[byte] !== 2 || (bytes[from] === ascii.zero && to > start + 1)) return false;
    if (from === start && to <= from + 9) cells[this.size++] = rest;
    else {
      let billions = 0;
      for (let at = from; at < to - 9; at++) billions = 10 * billions + (bytes[at] ?? 0) - ascii.zero;
      if (billions >= 2 ** 31) return false;
      // Modulo 2^32, the overflows of both terms cancel out.
      rest = (rest - Math.imul(billions, 1e9)) | 0;
      cells[this.size++] = cellOf(kinds.long, 2);
      cells[this.size++] = from === start ? billions : -billions;
      cells[this.size++] = from === start ? rest : -rest;
    }
    this.at = to;
    return true;
  }

  /** Passes the token at `from`, and returns its end. */
  #token(from: number): number {
    const { bytes } = this;
    for (let at = from; ; at++) {
      const kind = tokenEnds[bytes[at] ?? 0];
      if (kind === 2 || (kind === 1 && (at >= this.end || this.#rareBlank(at) > 0))) return (this.at = at);
    }
  }

  #word(from: number): void {
    const to = this.#token(from);
    const { slots } = this.#recent;
    const slot = this.#recent.find(this.#view, from, to);
    let cell = slots[slot] ?? 0;
    if (cell === 0) {
      const token = this.#text(from, to);
      cell = this.#cellOfWord(token, from);
      if (this.isJson && !tokens.jsonWord.test(token)) this.hasOddToken = true;
      else slots[slot] = cell;
    }
    this.cells[this.size++] = cell;
  }

  #cellOfWord(token: string, at: number): number {
    if (token === (this.isJson ? "null" : "nil")) return nilCell;
    let cell = this.#words.get(token);
    if (cell === undefined) this.#words.set(token, (cell = this.leaves.add(tokens.atomIn(token, at))));
    return cell;
  }

  /** The cell of a string. */
  cellOfString(value: string): number {
    let cell = this.#strings.get(value);
    if (cell === undefined) this.#strings.set(value, (cell = this.leaves.add(value)));
    return cell;
  }

  /** Passes the string at `from`, and returns the offset of its closing quote, or the end. */
  #quoted(from: number): number {
    const { bytes, end } = this;
    let at = from + 1;
    for (let byte; (byte = bytes[at] ?? 0) !== ascii.quote && at < end; at++) {
      if (stringEnds[byte] === 0) continue;
      if (byte === ascii.backslash) at++;
      else this.hasOddToken = true;
    }
    this.at = Math.min(at + 1, end);
    return Math.min(at, end);
  }

  #string(from: number): void {
    const to = this.#quoted(from);
    const { slots } = this.#recent;
    const slot = this.#recent.find(this.#view, from, this.at);
    let cell = slots[slot] ?? 0;
    if (cell === 0) {
      const text = this.#text(from + 1, to);
      const more = text.includes("\\") ? this.bytes.toString("utf8", to, Math.min(this.end, to + 16)) : null;
      const value = more === null ? text : tokens.unescaped(text + more, text.length, from + 1);
      if (to === this.end) throw new Mistake("a string is never closed", to, true);
      cell = this.cellOfString(value);
      if (!this.isJson || !this.hasOddToken) slots[slot] = cell;
    }
    this.cells[this.size++] = cell;
  }

  #text(from: number, to: number): string {
    return tokens.textIn(this.bytes, from, to, to === this.end);
  }

  #required(from: number, depth: number, after: string): void {
    this.at = from;
    if (this.#next(depth + 1) >= 0) return;
    if (this.at >= this.end) throw new Mistake(`the text ends after ${after}`, this.at, true);
    throw new Mistake(`${after} needs a form after it, found "${this.unit}"`, this.at);
  }

  /** Parses `(…)`, `\c`, `#{…}`, `##Inf`, `#"…"`, `#<…>` and tags. `#_ form` and the metadata `^form` are no forms. */
  #rareForm(at: number, depth: number): boolean {
    const { bytes, cells, leaves, size, end } = this;
    const first = String.fromCharCode(bytes[at] ?? 0);
    const second = String.fromCharCode(bytes[at + 1] ?? 0);
    this.hasOddToken = true;
    if (first === "(") this.#collection(kinds.list, at + 1, ascii.closeList, depth);
    else if (first === "\\") {
      if (at + 2 > end) throw new Mistake('the text ends after "\\"', end, true);
      cells[this.size++] = leaves.add(tokens.charIn(this.#text(at, this.#token(at + 2)), at));
    } else if (first === "^" || second === "_") {
      this.#required(first === "^" ? at + 1 : at + 2, depth, first === "^" ? '"^"' : '"#_"');
      this.size = size;
      return false;
    } else if (second === "{") this.#collection(kinds.set, at + 2, ascii.closeMap, depth);
    else if (second === "#") {
      const text = this.#text(at, this.#token(at + 2));
      if (!/^##(?:-?Inf|NaN)$/.test(text)) throw new Mistake(`"${text}" is not a number`, at);
      cells[this.size++] = leaves.add({ kind: "number", spelling: text, value: null });
    } else if (second === '"' || second === "<" || second === "'") {
      if (second === "'") this.#token(at + 1);
      else if (second === "<") this.at = at + tokens.lengthOfUnreadable(bytes.subarray(at, end));
      else if (this.#quoted(at + 1) === end) throw new Mistake("a regular expression is never closed", end, true);
      if (this.at < at) throw new Mistake('"#<" is never closed', end, true);
      cells[this.size++] = leaves.add({ kind: "printed", text: this.#text(at, this.at) });
    } else this.#tagged(at, depth);
    return true;
  }

  /** Parses `#tag form`. `#:a{:b 1}` is `{:a/b 1}`, and `:_/b` in it has no namespace. */
  #tagged(at: number, depth: number): void {
    const { cells, leaves, size: head } = this;
    const to = this.#token(at + 1);
    if (to === at + 1 && to === this.end) throw new Mistake('the text ends after "#"', to, true);
    if (to === at + 1) throw new Mistake('"#" needs a tag, "{", "_" or "#" after it', at);
    const slot = this.#recent.find(this.#view, at, to);
    const cell = (this.#recent.slots[slot] ||= this.cellOfString(this.#text(at + 1, to)));
    const tag = leaves.at(cell) as string;
    if (!tag.startsWith(":")) {
      this.size += 2;
      this.#required(to, depth, `the tag #${tag}`);
      cells[head] = cellOf(kinds.tagged, this.size - head - 1);
      cells[head + 1] = cell;
      return;
    }
    this.#required(to, depth, `the namespace #${tag}`);
    if (kindOf(cells[head]) !== kinds.map) throw new Mistake(`#${tag} needs a map after it`, at);
    for (let place = head + 1; place < this.size; place = endOf(cells, endOf(cells, place))) {
      const key = leaves.formAt(cells, place);
      if (key.kind !== "keyword" && key.kind !== "symbol") continue;
      const name = key.name.includes("/") ? key.name.replace(/^_\//, "") : `${tag.slice(1)}/${key.name}`;
      cells[place] = key.kind === "symbol" ? leaves.add({ ...key, name }) : this.#cellOfWord(`:${name}`, at);
    }
  }
}
