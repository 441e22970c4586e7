// Streams the forms of an EDN or JSON file, one event at a time, so that a file of any size can be read.
//
// The events may be laid out in three ways:
//
//   {…} {…} {…}                  one after another, usually one on each line
//   [{…} {…} {…}]                all in one vector, list or array
//   {:history [{…} {…} {…}]}     that list in a map, under the name `history` or `operations`
//
// The reader holds a window of the file in memory, and lets a `Scanner` parse the next form in it. If a form does not
// end within the window, the window moves or grows, and the form is parsed again. A last line that a crash has cut
// short is called torn. The reader leaves it out, and reports it.
//
// The scanner accepts more than JSON allows, and only notes what is doubtful. This reader then checks that text again,
// so that broken JSON is refused: in `["r", "x",]`, a value is missing, and must not pass for null.
//
// A form is one EDN or JSON value. The scanner stores a form as integers, called cells; see cells.ts.
import { isAscii } from "node:buffer";
import * as ascii from "../../../history/ascii.js";
import {
  assertUtf8,
  bytesOf,
  closerOf,
  describeJsonMistake,
  findJsonMistake,
  guardLimits,
  MalformedHistory,
  padding,
  placeIn,
  Scanner,
  SyntaxMistake,
  type Edn,
  type Source,
  type TextPlace,
  type TornLine,
} from "../../../history/index.js";

/** The usual size of the window. */
const windowBytes = 1 << 20;
/** The window moves on when fewer than this many of its bytes are unread, so that its end rarely cuts a form. */
const marginBytes = 1 << 16;
const listNeverClosed = "the list of events is never closed: the end of the file may be missing";

/** The byte after `#` in `#_`, which makes EDN skip the next form. */
const underscore = 0x5f;
/** A mistake within this many bytes of the window's end may only be a token that the window's end has cut in two. */
const maxCutBytes = 16;
/** Matches a text that has the same field of an event twice, and so probably holds several events. */
const repeatedField = /[:"](value|process|f|Call|Kind)["\s][^]*?[:"]\1["\s]/;
/** Matches a text that is a single token without quotes or brackets. */
const singleToken = /^[^\s,"()[\]{}]+$/;

/** Reads one form after another. The constructor and the methods throw MalformedHistory. */
export class FormReader {
  /** The scanner holds the cells of the current form. */
  readonly scanner: Scanner;
  /** The number of forms so far. */
  count = 0;
  /** The line and the column at which the current form begins. */
  line = 1;
  column = 1;
  /** The last line, if the file ends in the middle of a form. */
  torn: TornLine | null = null;
  /** The offset of the window in the source. */
  #windowStart = 0;
  /** Whether the window has only ASCII, so that columns can be counted in bytes. */
  #isAscii = true;
  /** The offset in the window that `line` and `column` describe. */
  #locatedOffset = 0;
  /** The offset in the window of the first newline from `#locatedOffset` on, or -1. */
  #newline = -1;
  /**
   * The brackets that are open around the events, the innermost first, such as "[{" for the third layout. Empty once
   * all are closed. Null if the events stand in no list.
   */
  #openers: string | null = null;

  /** An event of more than `maxEventMebibytes` is refused. */
  constructor(
    private readonly source: Source,
    syntax: "edn" | "json",
    private readonly maxEventMebibytes = 256,
  ) {
    this.scanner = new Scanner(syntax === "json");
    this.#rewind();

    // Look at the first bracket of the file, to learn which layout it has. With `stopsAtList`, the scan finds no form
    // if the file begins with a list. Otherwise the first form may be the map of the third layout.
    this.scanner.stopsAtList = true;
    const found = this.#scan();
    this.scanner.stopsAtList = false;
    this.scanner.offset = this.scanner.start;
    this.#openers = found ? this.#enterMap() : this.scanner.nextCharacter || null;
    if (this.#openers === null) this.#rewind();
    else this.scanner.offset++;
  }

  get place(): TextPlace {
    return { line: this.line, column: this.column };
  }

  /** The number of bytes that have been read so far. */
  get offset(): number {
    return this.#windowStart + this.scanner.offset;
  }

  /** After the last form: whether the file has lost its end, within an event or between two events of its list. */
  get isCut(): boolean {
    return this.torn !== null || this.#isInBrackets;
  }

  get warnings(): readonly string[] {
    return this.#isInBrackets ? [listNeverClosed] : [];
  }

  get #isInBrackets(): boolean {
    return this.#openers !== null && this.#openers !== "";
  }

  /** The current form as an object. */
  form(): Edn {
    return this.scanner.leaves.formAt(this.scanner.cells, 0);
  }

  /** The line and column of an offset in the window. This reads the file again, so it is only for error messages. */
  placeAt(offset: number): TextPlace {
    return placeIn(this.source, this.#windowStart + offset);
  }

  /** Goes on to the next form. Returns false at the end of the file. */
  next(): boolean {
    const { scanner } = this;
    guardLimits();
    for (;;) {
      const found = this.#scan();
      // If the list is closed and its map is still open, the form is another field of that map, and is skipped.
      if (found && this.#openers !== "{") break;
      if (found) continue;
      if (scanner.offset >= scanner.end) return false;
      this.#closeBracket(this.#openers ?? "");
    }

    if (scanner.hasDoubtfulToken || scanner.hasDoubtfulGap) this.#requireJson(scanner.start, scanner.offset);
    this.#advanceLocation(scanner.start);
    this.count++;
    return true;
  }

  /** In a file of JSON, throws if the form that begins at the offset `from` breaks the rules of JSON before `to`. */
  #requireJson(from: number, to: number): void {
    if (!this.scanner.isJson) return;
    const text = this.scanner.bytes.toString("utf8", from, to);
    const { offset, problem, isAfterValue } = findJsonMistake(text);
    if (isAfterValue || offset === text.length) return;
    throw this.#refusal(problem, from + Buffer.byteLength(text.slice(0, offset)));
  }

  /** Passes the bracket that closes the innermost of `openers`. Throws if a different bracket comes next. */
  #closeBracket(openers: string): void {
    const { scanner } = this;
    const opener = openers.charAt(0);
    const { problem } = scanner.unclosed(opener);
    if (scanner.nextCharacter !== closerOf(opener)) throw this.#refusal(problem, scanner.offset);
    this.#openers = openers.slice(1);
    scanner.offset++;
  }

  /**
   * Looks in the file's first map for a list under the name `history` or `operations`. That list holds the events if
   * the map is the file's only form, or if the map is larger than the window, which no single event would be.
   * Returns the brackets that are open at that list, the innermost first, or null if there is no such list.
   */
  #enterMap(): string | null {
    const { scanner } = this;
    if (scanner.nextCharacter !== "{") return null;
    const start = scanner.offset++;
    let listOffset = -1;
    try {
      while (listOffset < 0 && scanner.scanForm(1)) {
        const name = nameOfKey(this.form());
        scanner.skipBlank();
        const isListOfEvents = name === "history" || name === "operations";
        if (isListOfEvents && scanner.bytes[scanner.offset] === ascii.openVector) listOffset = scanner.offset;
        else scanner.scanForm(1);
      }

      scanner.offset = start;
      if (listOffset < 0) return null;
      // Scan the whole map. If a second form follows it, the map was only the first event.
      if (scanner.scanForm()) this.#requireJson(scanner.start, scanner.offset);
      if (scanner.scanForm()) return null;
    } catch (error) {
      if (!(error instanceof SyntaxMistake)) throw error;
      if (listOffset < 0 || this.#isLastWindow || !this.#mayBeCut(error)) return null;
    }
    scanner.offset = listOffset;
    return "[{";
  }

  /**
   * Scans the next form, and moves or grows the window until it holds all of that form. Returns false at the end of
   * the file, and before a bracket of the list of events.
   */
  #scan(): boolean {
    const { scanner } = this;
    if (scanner.offset + marginBytes > scanner.end && !this.#isLastWindow) this.#moveWindow(windowBytes);
    for (;;) {
      // `before` is where the previous form ended, and `from` is where the next one begins.
      const before = scanner.offset;
      const from = scanner.skipBlank();
      const { gap } = scanner;
      // A missing bracket could close the list too early, so no event may follow it.
      if (this.#openers === "" && scanner.nextCharacter !== "" && scanner.bytes[from + 1] !== underscore)
        throw this.#refusal("expected the end of the file after the list of events", from);
      // The first map may hold the whole history, so the constructor must look into it before it is scanned.
      if (scanner.stopsAtList && scanner.nextCharacter === "{") {
        scanner.start = from;
        return true;
      }

      try {
        const found = scanner.scanForm(this.#isInBrackets ? 1 : 0);
        if (scanner.offset < scanner.end || this.#isLastWindow) {
          // The scanner passes over a form that EDN discards, so the next one may begin later than `from`.
          if (scanner.start !== from) this.#requireJson(from, scanner.start);
          this.#checkGap(before, from, gap, found);
          return found;
        }
      } catch (error) {
        if (!(error instanceof SyntaxMistake)) throw error;
        if (this.#isLastWindow && (error.isTorn || this.#isInLastToken(from, error))) {
          this.#checkGap(before, from, gap, true);
          return this.#leaveOutTorn(from, error);
        }
        if (this.#isLastWindow || !this.#mayBeCut(error)) throw this.#refusalOfSyntax(from, error);
      }

      // The form may go on beyond the window. Try again with a larger one.
      const maxMebibytes = this.maxEventMebibytes;
      if (scanner.end - before >= maxMebibytes * 2 ** 20)
        throw this.#refusal(`this event does not end within ${maxMebibytes} MiB`, from);
      scanner.offset = before;
      this.#moveWindow(Math.max(windowBytes, Math.min(4 * (scanner.end - before), maxMebibytes * 2 ** 20)));
    }
  }

  /** Whether a mistake may only be due to the end of the window, and so would go away in a larger one. */
  #mayBeCut({ isTorn }: SyntaxMistake): boolean {
    return isTorn || this.scanner.offset + maxCutBytes >= this.scanner.end;
  }

  /** Whether a mistake in the form at `from` is in the last token of the file, such as `1e` or `:`, which a cut explains. */
  #isInLastToken(from: number, { offset }: SyntaxMistake): boolean {
    const { bytes, end } = this.scanner;
    return offset > from && end - offset <= maxCutBytes && singleToken.test(bytes.toString("utf8", offset, end));
  }

  /**
   * The error for a mistake of syntax in the form at `from`. The scanner words its mistakes in the terms of EDN, and
   * may notice one only at the end of a map. So in JSON, an earlier breach of that syntax is thrown instead.
   */
  #refusalOfSyntax(from: number, mistake: SyntaxMistake): MalformedHistory {
    const { offset, end } = this.scanner;
    this.#requireJson(from, Math.min(end, Math.max(offset, mistake.offset) + 1));
    return this.#refusal(mistake.problem, mistake.offset);
  }

  /**
   * Checks the text between two forms of JSON, from the offset `from` to `to`. Exactly one comma stands between the
   * items of a list, and at most one between lines. `gap` is `Scanner.gap` for this text: the comma's byte for a single
   * comma, and 0 for mere white space. `found` says whether a form follows.
   */
  #checkGap(from: number, to: number, gap: number, found: boolean): void {
    const { scanner } = this;
    if (!scanner.isJson || this.#openers === "{") return;

    const isBeforeBracket = !found && to < scanner.end;
    const allowsComma = this.count > 0 && !isBeforeBracket && this.#openers !== "";
    const needsComma = allowsComma && found && this.#isInBrackets;
    if (gap === 0 ? !needsComma : gap === ascii.comma && allowsComma) return;

    // The mistake is the first thing after the white space, and after the one comma that may follow an event.
    const text = scanner.bytes.toString("latin1", from, to);
    const [passed = ""] = (this.count > 0 ? /^[ \t\r\n]*,?[ \t\r\n]*/ : /^[ \t\r\n]*/).exec(text) ?? [];
    const wanted = needsComma && !passed.includes(",") ? '"," or "]"' : "an event";
    const offset = from + passed.length;
    const rest = scanner.bytes.toString("utf8", offset, Math.min(scanner.end, offset + maxCutBytes));
    throw this.#refusal(describeJsonMistake(wanted, rest), offset);
  }

  /**
   * Leaves out a form that the end of the file cuts short. A crash cuts only the last line. So the file is refused if
   * the unfinished form is its only one, has a line break, or seems to hold several events: a missing bracket or quote
   * would otherwise make the reader skip the rest of the file.
   */
  #leaveOutTorn(from: number, { problem }: SyntaxMistake): false {
    const { scanner } = this;
    const text = scanner.bytes.toString("utf8", from, scanner.end);
    const isOnlyForm = this.count === 0 && this.#openers !== "";
    if (isOnlyForm || text.includes("\n") || repeatedField.test(text)) throw this.#refusal(problem, from);

    this.#advanceLocation(from);
    this.torn = { line: this.line, text };
    scanner.offset = scanner.end;
    return false;
  }

  /** The error for a mistake at an offset in the window. If the file is not UTF-8, this throws that error instead. */
  #refusal(problem: string, offset: number): MalformedHistory {
    assertUtf8(this.source);
    return new MalformedHistory(problem, this.placeAt(offset));
  }

  get #isLastWindow(): boolean {
    return this.#windowStart + this.scanner.end >= this.source.size;
  }

  /** Goes back to the start of the file, after any byte order mark, and takes its forms to stand in no list. */
  #rewind(): void {
    this.#windowStart = bytesOf(this.source, 0, 3).toString() === "\uFEFF" ? 3 : 0;
    this.#openers = null;
    this.count = 0;
    this.#locatedOffset = 0;
    this.scanner.offset = 0;
    this.line = 1;
    this.column = 1;
    this.#moveWindow(windowBytes);
  }

  /** Loads a window of at most `maxBytes` that begins at the scanner's next byte. */
  #moveWindow(maxBytes: number): void {
    const { scanner, source } = this;
    if (scanner.offset > 0) this.#advanceLocation(scanner.offset);
    this.#windowStart += scanner.offset;

    const length = Math.min(maxBytes, source.size - this.#windowStart);
    const bytes = scanner.bytes.length >= length + padding ? scanner.bytes : Buffer.alloc(length + padding);
    const text = bytes.subarray(0, length);
    if (source.read(text, this.#windowStart) < length) throw this.#refusal("the file shrank while it was read", 0);

    scanner.load(bytes, length);
    this.#isAscii = isAscii(text);
    this.#locatedOffset = 0;
    // `| 0` keeps the offset a small integer for V8. It does not change the value.
    this.#newline = bytes.indexOf(ascii.newline) | 0;
  }

  /** Moves `line` and `column` on to an offset in the window. */
  #advanceLocation(to: number): void {
    const { bytes } = this.scanner;
    while (this.#newline >= 0 && this.#newline < to) {
      this.#locatedOffset = this.#newline + 1;
      this.line++;
      this.column = 1;
      this.#newline = bytes.indexOf(ascii.newline, this.#locatedOffset) | 0;
    }
    this.column +=
      this.#isAscii || to === this.#locatedOffset
        ? to - this.#locatedOffset
        : bytes.toString("utf8", this.#locatedOffset, to).length;
    this.#locatedOffset = to;
  }
}

/** The name of a map's key if that is a keyword or a string, and else "". */
function nameOfKey(key: Edn): string {
  if (key.kind === "keyword") return key.name;
  return key.kind === "string" ? key.value : "";
}
