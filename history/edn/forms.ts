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
import { isAscii } from "node:buffer";
import * as ascii from "../ascii.js";
import { assertUtf8 } from "../decode.js";
import type { TextPlace, TornLine } from "../document.js";
import { jsonErrorOffset } from "../json-offset.js";
import { MalformedHistory } from "../malformed.js";
import { guardLimits } from "../read-file.js";
import { bytesOf, placeIn, type Source } from "../source.js";
import type { Edn } from "./cells.js";
import { padding, Scanner } from "./scanner.js";
import { closerOf, SyntaxMistake } from "./tokens.js";

const windowBytes = 1 << 20;
/** The window moves on when fewer bytes are left, so that it rarely cuts a form. */
const marginBytes = 1 << 16;
const listNeverClosed = "the list of events is never closed: the end of the file may be missing";

/** The byte after `#` in `#_`, which makes EDN skip the next form. */
const underscore = 0x5f;
/** A mistake within this many bytes of the window's end may be a token that the window cuts. */
const maxCutBytes = 16;

/** The constructor and the methods throw MalformedHistory. */
export class FormReader {
  /** The scanner holds the cells of the current form. */
  readonly scanner: Scanner;
  /** The number of forms so far. The count begins again if the first list turns out to be one form of several. */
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
  /** The offset in the window of the next newline after that, or -1. */
  #newline = -1;
  /** The open brackets around the forms, the innermost first. Empty once all are closed, and null without a list. */
  #openers: string | null = null;
  // The scanner accepts more than JSON allows. These are the offsets in the source of the first such mistakes.
  /** Within a form. */
  #notJson = Infinity;
  /** Between two forms, if they turn out to be lines of their own. */
  #badLine = Infinity;
  /** Between two forms, if they turn out to be the items of a list. */
  #badGap = Infinity;

  /**
   * `ofTransactions` says that the file holds transactions. There, a lost bracket must not hide later events, and the
   * commas of JSON are optional.
   */
  constructor(
    private readonly source: Source,
    syntax: "edn" | "json",
    private readonly ofTransactions = false,
  ) {
    this.scanner = new Scanner(syntax === "json");
    this.#rewind();

    // Look at the first bracket of the file, to learn which layout it has.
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

  get warnings(): readonly string[] {
    return this.#openers === null || this.#openers === "" ? [] : [listNeverClosed];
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
      const openers = this.#openers;
      // Skip the other fields of the map around the list. If a form follows the list, the list was only the first form.
      if (found && openers === "{") continue;
      if (found && openers === "") this.#rewind();
      else if (found) break;
      else if (scanner.offset >= scanner.end) return this.#requireJson();
      else this.#closeBracket(openers ?? "");
    }

    if (scanner.isJson && (scanner.hasOddToken || (scanner.hasOddGap && !this.ofTransactions))) this.#checkJson();
    this.#advanceLocation(scanner.start);
    this.count++;
    return true;
  }

  /** Notes where the current form first breaks the rules of JSON, if it does. */
  #checkJson(): void {
    const { scanner } = this;
    const text = scanner.bytes.toString("utf8", scanner.start, scanner.offset);
    const offset = scanner.start + Buffer.byteLength(text.slice(0, jsonErrorOffset(text)));
    if (offset < scanner.offset) this.#notJson = Math.min(this.#notJson, this.#windowStart + offset);
    if (this.ofTransactions) this.#requireJson();
  }

  /** Throws the first mistake against JSON, or returns false. Called at the end, so that other mistakes come first. */
  #requireJson(): false {
    const offset = Math.min(this.#notJson, this.#openers === "" ? this.#badGap : this.#badLine);
    if (offset === Infinity) return false;
    throw new MalformedHistory("expected JSON", placeIn(this.source, offset));
  }

  /** Passes the bracket that closes the innermost of `openers`, or throws if there is another one. */
  #closeBracket(openers: string): void {
    const { scanner } = this;
    const opener = openers.charAt(0);
    const { problem } = scanner.unclosed(opener);
    if (scanner.nextCharacter !== closerOf(opener))
      throw this.#refusal(this.ofTransactions ? `"${scanner.nextCharacter}" closes nothing` : problem, scanner.offset);
    this.#openers = openers.slice(1);
    scanner.offset++;
  }

  /**
   * Looks for the list of events in the file's first map. That list counts if the map is the file's only form, or does
   * not fit the window, as no single event would. Returns the open brackets at that list, or null if there is none.
   */
  #enterMap(): string | null {
    const { scanner } = this;
    if (scanner.nextCharacter !== "{") return null;
    const start = scanner.offset++;
    let list = -1;
    try {
      while (list < 0 && scanner.scanForm(1)) {
        const key = this.form();
        const name = key.kind === "keyword" ? key.name : key.kind === "string" ? key.value : "";
        scanner.skipBlank();
        const isListOfEvents = name === "history" || name === "operations";
        if (isListOfEvents && scanner.bytes[scanner.offset] === ascii.openVector) list = scanner.offset;
        else scanner.scanForm(1);
      }

      scanner.offset = start;
      if (list < 0) return null;
      if (scanner.scanForm() && scanner.isJson) this.#checkJson();
      if (scanner.scanForm()) return null;
    } catch (error) {
      if (!(error instanceof SyntaxMistake)) throw error;
      if (list < 0 || this.#isLastWindow || !this.#mayBeCut(error)) return null;
    }
    scanner.offset = list;
    return "[{";
  }

  /**
   * Scans the next form, in a window that holds all of it. Returns false at the end, and before a bracket of the list.
   */
  #scan(): boolean {
    const { scanner } = this;
    if (scanner.offset + marginBytes > scanner.end && !this.#isLastWindow) this.#moveWindow(windowBytes);
    for (;;) {
      const before = scanner.offset;
      const from = scanner.skipBlank();
      const { gap } = scanner;
      const isAfterList = this.#openers === "" && this.ofTransactions;
      if (isAfterList && scanner.nextCharacter !== "" && scanner.bytes[from + 1] !== underscore)
        throw this.#refusal("expected the end of the file after the list of events", from);
      // The first map may hold the whole history, so the constructor must look into it before it is scanned.
      if (scanner.stopsAtList && scanner.nextCharacter === "{") {
        scanner.start = from;
        return true;
      }

      try {
        const found = scanner.scanForm(this.#openers === null || this.#openers === "" ? 0 : 1);
        if (scanner.offset < scanner.end || this.#isLastWindow) {
          this.#checkGap(before, from, gap, found);
          return found;
        }
      } catch (error) {
        if (!(error instanceof SyntaxMistake)) throw error;
        if (this.#isLastWindow && error.isTorn) {
          this.#checkGap(before, from, gap, true);
          return this.#leaveOutTorn(from, error);
        }
        if (this.#isLastWindow || !this.#mayBeCut(error)) throw this.#refusal(error.problem, error.offset);
      }

      // The form may go on beyond the window. Try again with a larger one.
      const maxMebibytes = this.ofTransactions ? 32 : 256;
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

  /**
   * Checks the text between two forms. JSON has one comma between the items of a list, and only commas and white space
   * between lines. `gap` is that of the scanner, and `found` says whether a form follows.
   */
  #checkGap(from: number, to: number, gap: number, found: boolean): void {
    if (!this.scanner.isJson || this.ofTransactions) return;
    const isInList = this.#openers !== null && this.#openers !== "";
    const isPlainGap = gap === ascii.comma ? !isInList || (found && this.count > 0) : gap === 0 && !isInList;
    if (this.#openers === "{" || isPlainGap) return;

    const text = this.scanner.bytes.toString("latin1", from, to);
    if (this.count > 0 && /[^\s,]/.test(text))
      this.#badLine = Math.min(this.#badLine, this.#windowStart + from + text.search(/[^ \t\r\n]/));
    const before = this.count > 0 ? "[0" : "[";
    const offset = from + jsonErrorOffset(`${before}${text}${found ? '""' : "]"}`) - before.length;
    if (isInList && offset <= to) this.#badGap = Math.min(this.#badGap, this.#windowStart + offset);
  }

  /**
   * Leaves out a form that the end of the file cuts short. A crash cuts only the last line, so anything more is
   * refused.
   */
  #leaveOutTorn(from: number, { problem }: SyntaxMistake): false {
    const { scanner } = this;
    const text = scanner.bytes.toString("utf8", from, scanner.end);
    const isMoreThanOneEvent = this.ofTransactions && (text.includes("\n") || text.split(/[:"]value\b/).length > 2);
    if ((this.count === 0 && this.#openers !== "") || isMoreThanOneEvent || text.endsWith("\n"))
      throw this.#refusal(problem, from);

    this.#advanceLocation(from);
    this.torn = { line: this.line, text };
    scanner.offset = scanner.end;
    return false;
  }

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
