// Reads two text formats for transactions on registers: that of the checker AWDIT (github.com/lassemoldrup/AWDIT), and
// that of the checker Plume, which AWDIT reads too.
import { bytesOf, MalformedHistory, partsOf, placeIn, type Source } from "../../../history/index.js";
import { nullAtom, Numbering, type Atom } from "../../transactions/history/interning.js";
import * as ascii from "../../../history/ascii.js";
import type { Sessions } from "./sessions.js";

/** Lines like `w 1 7`. A line of `-` ends a transaction, and a line of `=` ends a session. */
export function readAwdit(source: Source, sessions: Sessions): void {
  const text = new Cursor(source, sessions, '"r key value", "w key value", "-----" or "====="');
  let session = 0;
  let transaction = -1;
  while (text.nextLine()) {
    const endsSession = text.takeAll("=");
    if (endsSession) session++;
    if (endsSession || text.takeAll("-")) transaction = -1;
    else {
      if (transaction < 0) transaction = sessions.begin(session, "ok", text.line);
      sessions.add(transaction, text.isWrite(), text.integer(), text.integer());
    }
  }
}

/**
 * The number of the last line if it ends with a digit and without a line break, so that its last number may have been
 * cut short. Otherwise null.
 */
export function lineOfOpenNumber(source: Source): number | null {
  const lastCharacter = bytesOf(source, Math.max(0, source.size - 1)).toString("latin1");
  return /\d/.test(lastCharacter) ? placeIn(source, source.size).line : null;
}

/** Lines like `w(key,value,session,transaction)`. Transaction -1 holds the aborted writes. */
export function readPlume(source: Source, sessions: Sessions): void {
  const text = new Cursor(source, sessions, "r(key,value,session,transaction) or the same with w");
  const aborted = sessions.atoms.of(-1);
  const transactions = new Numbering();
  const readLine = (): void => {
    const isWrite = text.isWrite();
    const key = text.skip("(").integer();
    const value = text.skip(",").integer();
    const session = text.skip(",").integer();
    const name = text.skip(",").integer();
    text.skip(")");

    // A transaction is identified by its session and its name, and `transactions` gives each such pair a number. In
    // most files the name alone is unique, and the lookup is fastest if all pairs have the same session. So the dummy
    // session `nullAtom` is tried first. The real session is used only if another session has taken that name.
    let transaction = transactions.of(nullAtom, name);
    if (transaction < sessions.outcomes.length && sessions.sessionOf(transaction) !== session)
      transaction = transactions.of(session, name);
    if (transaction === sessions.outcomes.length) sessions.begin(session, name === aborted ? "fail" : "ok", text.line);
    sessions.add(transaction, isWrite, key, value);
  };
  while (text.nextLine()) readLine();
}

/** Reads the tokens of a text one after another. The methods throw MalformedHistory. */
class Cursor {
  line = 1;
  #nextByte = 0;
  #lineStart = 0;
  /**
   * The part of the source that is in memory, which consists of whole lines, and that part's offset in the source.
   * `#nextByte` and `#lineStart` are offsets within the part.
   */
  #bytes: Buffer = Buffer.alloc(0);
  #offset = 0;
  readonly #parts: ReturnType<typeof partsOf>;

  /** `expected` describes a valid line, for error messages. */
  constructor(
    private readonly source: Source,
    private readonly sessions: Sessions,
    private readonly expected: string,
  ) {
    this.#parts = partsOf(source, () => this.line);
  }

  /** Goes on to the next line that is not blank. Returns false at the end of the text. */
  nextLine(): boolean {
    for (;;) {
      for (; this.#peek() === ascii.newline; this.#nextByte++) this.line++;
      this.#lineStart = this.#nextByte;
      if (this.#nextByte < this.#bytes.length) return true;
      const part = this.#parts.next();
      if (part.done === true) return false;
      ({ bytes: this.#bytes, offset: this.#offset } = part.value);
      this.#nextByte = this.#offset === 0 && this.#bytes.toString("utf8", 0, 3) === "\uFEFF" ? 3 : 0;
    }
  }

  /** Passes a run of this character, and returns whether there was any. */
  takeAll(letter: string): boolean {
    const from = this.#nextByte;
    while (this.#bytes[this.#nextByte] === letter.charCodeAt(0)) this.#nextByte++;
    return this.#nextByte > from;
  }

  /** Passes this character, which must come next. */
  skip(letter: string): this {
    if (this.#peek() !== letter.charCodeAt(0)) throw this.#unexpected();
    this.#nextByte++;
    return this;
  }

  /** Passes the letter `r` or `w`. */
  isWrite(): boolean {
    const isWrite = this.#peek() === ascii.w;
    this.skip(isWrite ? "w" : "r");
    return isWrite;
  }

  /** Reads an integer, and returns its atom: the 32-bit number that stands for it (see transactions/interning.ts). */
  integer(): Atom {
    const bytes = this.#bytes;
    const signLength = this.#peek() === ascii.minus ? 1 : 0;
    const from = this.#nextByte;
    let offset = from + signLength;
    let value = 0;
    for (let byte = bytes[offset] ?? 0; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[++offset] ?? 0)
      value = (10 * value + byte - ascii.zero) | 0;
    if (offset === from + signLength || offset > from + 20) throw this.#unexpected();
    this.#nextByte = offset;
    // An integer of up to nine digits without a sign is its own atom, and needs no bigint.
    return signLength === 0 && offset <= from + 9
      ? value
      : this.sessions.integer(BigInt(bytes.toString("latin1", from, offset)));
  }

  /** The next byte after spaces, tabs and carriage returns. */
  #peek(): number {
    let byte = this.#bytes[this.#nextByte] ?? 0;
    while (byte === ascii.space || byte === ascii.tab || byte === ascii.carriageReturn)
      byte = this.#bytes[++this.#nextByte] ?? 0;
    return byte;
  }

  #unexpected(): MalformedHistory {
    const [found] = bytesOf(this.source, this.#offset + this.#lineStart, 60)
      .toString()
      .split("\n");
    return new MalformedHistory(
      `expected ${this.expected}, found ${JSON.stringify(found)}`,
      placeIn(this.source, this.#offset + this.#nextByte),
    );
  }
}
