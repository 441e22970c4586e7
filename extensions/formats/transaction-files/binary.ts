// The binary formats of dbcop and Cobra, as in the histories that VeriStrong publishes
// (github.com/CzxingcHen/VeriStrong). All their numbers have 64 bits. Keys and values are read as atoms: the 32-bit
// integers that stand for JSON values (see transactions/interning.ts).
import { bytesOf, MalformedHistory, type Source } from "../../../history/index.js";
import type { Atom } from "../../transactions/history/interning.js";
import type { Sessions } from "./sessions.js";

/**
 * Whether the beginning of a file looks like dbcop's format, which has no signature. It begins with an id, four small
 * counts and a small length, so the upper halves of those five numbers are zero.
 */
export function isDbcop(head: Buffer): boolean {
  return (
    head.length >= 48 &&
    [12, 20, 28, 36, 44].every((offset) => head.readUInt32LE(offset) === 0) &&
    head.readUInt32LE(8) > 0
  );
}

/**
 * Reads dbcop's format: five parameters and three strings, and then lists of sessions, of transactions and of steps.
 */
export function readDbcop(source: Source, sessions: Sessions): void {
  const file = new Cursor(source, sessions, "little", "");
  sessions.describePlace = byteDescriber(null);
  // The five parameters have eight bytes each, and each string begins with its length. Minos needs none of them.
  file.skip(40);
  for (let text = 0; text < 3; text++) file.skip(file.length());

  let partlyFailed = 0;
  for (let session = 0, count = file.length(); session < count; session++)
    for (let left = file.length(); left > 0; left--) if (readDbcopTransaction(file, session, sessions)) partlyFailed++;
  if (!file.isAtEnd()) throw file.malformed("expected the end of the file after the last session", 0);

  if (partlyFailed > 0)
    sessions.warnings.push(
      `a step failed in ${partlyFailed} of the committed transactions; Minos counts their other steps as committed, and treats the failed writes as an aborted transaction`,
    );
}

/**
 * Reads one transaction. Each step ends with a flag for its success. Returns whether the transaction committed although
 * one of its steps failed.
 */
function readDbcopTransaction(file: Cursor, session: number, sessions: Sessions): boolean {
  const start = file.offset;
  const transaction = sessions.begin(session, "fail", start);
  // The failed writes of a transaction are collected in a second transaction, which counts as aborted.
  let abortedTransaction = -1;
  let hasFailure = false;

  for (let left = file.length(); left > 0; left--) {
    const isWrite = file.flag();
    const key = file.integer();
    const value = file.integer();
    if (file.flag()) sessions.add(transaction, isWrite, key, value);
    else {
      hasFailure = true;
      if (isWrite && abortedTransaction < 0) abortedTransaction = sessions.begin(session, "fail", start);
      if (isWrite) sessions.add(abortedTransaction, true, key, value);
    }
  }

  // The last flag says whether the transaction committed.
  if (!file.flag()) return false;
  sessions.outcomes[transaction] = "ok";
  return hasFailure;
}

/**
 * Whether a file begins like a log of Cobra: with the letter `S`, an id of eight bytes and the letter of another
 * record. A text could begin like that too, so the beginning must also have a zero byte.
 */
export function isCobraLog(head: Buffer): boolean {
  const start = head.toString("latin1", 0, 34);
  return /^S.{8}[RWC]/s.test(start) && start.includes("\0");
}

/** The two ids that Cobra records in place of a write's id: for a read of the initial value, and of an absent key. */
const cobraUnwritten = [0xbebeebee, 0xdeadbeef];

/**
 * Reads Cobra's logs, one for each session. A transaction is a record `S` (start), records `R` (read) and `W` (write),
 * and a record `C` (commit). A log has only hashes of values, so the id of a write stands for its value.
 */
export function readCobra(logs: readonly (readonly [name: string, source: Source])[], sessions: Sessions): void {
  const { atoms } = sessions;
  sessions.describePlace = byteDescriber(logs.map(([name]) => name));
  const unwritten = cobraUnwritten.map((id) => atoms.of(id));
  // By the id of a write: the hash of its value, as the first record with that id gives it.
  const hashes = new Map<Atom, Atom>();
  const valueOf = (id: Atom, hash: Atom): Atom => {
    if (unwritten.includes(id)) return sessions.initial;
    if (!hashes.has(id)) hashes.set(id, hash);
    // A read with the id of a write but another hash has seen a wrong value. It gets a value that no step writes.
    return hashes.get(id) === hash ? id : atoms.ofList([id, hash]);
  };

  for (const [session, [name, source]] of logs.entries()) {
    const file = new Cursor(source, sessions, "big", `${name}, `);
    while (!file.isAtEnd()) {
      const transaction = sessions.begin(session, "info", file.offset);
      file.letter("S");
      const id = file.integer();
      let record = "";
      while (!file.isAtEnd()) {
        record = file.letter("RWC");
        if (record === "C") break;
        // A read begins with the id of the transaction that wrote its value. The id of the write suffices, so skip it.
        if (record === "R") file.skip(8);
        const writeId = file.integer();
        sessions.add(transaction, record === "W", file.integer(), valueOf(writeId, file.integer()));
      }
      if (record !== "C") break;
      if (file.integer() !== id) throw file.malformed("the commit names another transaction than the open one", 8);
      sessions.outcomes[transaction] = "ok";
    }
  }
}

/**
 * Returns the function that says where a transaction begins. `files` has the name of each session's file, if there are
 * several.
 */
function byteDescriber(files: readonly string[] | null): Sessions["describePlace"] {
  return (byte, session) => `${files === null ? "" : `${files[session]}, `}byte ${byte}`;
}

/** Reads the numbers of a binary file one after another. The methods throw MalformedHistory. */
class Cursor {
  /** The offset in the file of the next byte. */
  offset = 0;
  /** The part of the file that is in memory, which begins at the offset `#viewStart`. */
  #view: DataView = new DataView(new ArrayBuffer(0));
  #viewStart = 0;

  /** Each error message begins with `prefix`, which names the file if there are several. */
  constructor(
    private readonly source: Source,
    private readonly sessions: Sessions,
    private readonly endian: "little" | "big",
    private readonly prefix: string,
  ) {}

  isAtEnd(): boolean {
    return this.offset === this.source.size;
  }

  /**
   * Passes some bytes, and returns their offset in `#view`. This may replace `#view`, so read `#view` only afterwards.
   */
  skip(count: number): number {
    if (this.offset + count > this.source.size) throw this.malformed("the file ends inside a record", 0);
    if (this.offset + count > this.#viewStart + this.#view.byteLength) {
      this.#viewStart = this.offset;
      const bytes = bytesOf(this.source, this.offset, 2 ** 16);
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    this.offset += count;
    return this.offset - count - this.#viewStart;
  }

  /** Reads a 64-bit integer. Only one whose upper half is not zero takes the slow path through a bigint. */
  integer(): Atom {
    const offset = this.skip(8);
    const isLittle = this.endian === "little";
    if (this.#view.getInt32(isLittle ? offset + 4 : offset) !== 0)
      return this.sessions.integer(this.#view.getBigInt64(offset, isLittle));
    return this.sessions.atoms.of(this.#view.getUint32(isLittle ? offset : offset + 4, isLittle));
  }

  /** Reads a count or a length, which cannot exceed the rest of the file. */
  length(): number {
    const length = this.integer();
    if (length < 0 || length > this.source.size - this.offset)
      throw this.malformed("a length exceeds the rest of the file", 8);
    return length;
  }

  flag(): boolean {
    const offset = this.skip(1);
    const byte = this.#view.getUint8(offset);
    if (byte > 1) throw this.malformed(`expected 0 or 1, found ${byte}`, 1);
    return byte === 1;
  }

  /** Reads one byte, which must be one of the `allowed` letters. */
  letter(allowed: string): string {
    const offset = this.skip(1);
    const letter = String.fromCharCode(this.#view.getUint8(offset));
    if (allowed.includes(letter)) return letter;
    throw this.malformed(`expected a record ${allowed.split("").join(" or ")}, found ${JSON.stringify(letter)}`, 1);
  }

  /** An error about the bytes that begin `bytesBack` before the current offset. */
  malformed(problem: string, bytesBack: number): MalformedHistory {
    return new MalformedHistory(`${this.prefix}byte ${this.offset - bytesBack}: ${problem}`);
  }
}
