// The protocol of MySQL and MariaDB (the chapter "Client/Server Protocol" of their manuals).
//
// Each packet has a length and a sequence number. A command has the number 0, and its answer begins with 1.
import { plural } from "../../../../common/index.js";
import { beginsTls, ignored, login, type Decoder, type Frame, type Message, type Protocol } from "./protocol.js";
import { preparation, SqlSession, statementWithoutValues, unknownStatement, type Dialect } from "./sql.js";

const capabilities = { compress: 0x20, tls: 0x800, noEof: 0x100_0000, queryAttributes: 0x800_0000 };
const statuses = { inTransaction: 0x1, moreResults: 0x8, hasCursor: 0x40, noEscapes: 0x200 };
const headers = { ok: 0, end: 0xfe, error: 0xff };
const commands = { query: 0x03, ping: 0x0e, prepare: 0x16, execute: 0x17, close: 0x19, executeBulk: 0xfa };
/** The server answers neither QUIT, nor a part of a long value, nor the closing of a statement. */
const unansweredCommands: ReadonlySet<number> = new Set([0x01, 0x18, commands.close]);
/** MariaDB lets a caller execute its latest statement under this id, before it knows the real one. */
const latestStatementId = 0xffff_ffff;

class MysqlDecoder implements Decoder {
  readonly #session = new SqlSession();
  readonly #prepared = new Map<number, string>();
  /** For each unanswered command, the statement that it prepares, or null. */
  readonly #unanswered: (string | null)[] = [];
  #capabilities: number | null = null;
  #isLoggedIn = false;
  #status = 0;
  /** The key that the latest packet of the server has reported for a new row, or 0. */
  #insertedId = 0;
  /** The set of rows that the server is sending. An older caller gets an end marker after the columns too. */
  #result: { rows: number; endMarkersLeft: number } | null = null;

  caller(bytes: Buffer): Frame | null {
    if (this.#has("tls") && beginsTls(bytes)) throw new Error("the connection is encrypted from here on");
    if (this.#has("compress") && this.#isLoggedIn) throw new Error("the connection is compressed");

    return packetOf(bytes, (body, sequence) => {
      if (this.#capabilities !== null) return sequence === 0 ? this.#requestOf(body) : ignored;

      this.#capabilities = body.readUInt32LE(0);
      return this.#has("tls") ? ignored : { type: "request", kind: login };
    });
  }

  server(bytes: Buffer): Frame | null {
    this.#insertedId = 0;
    const frame = packetOf(bytes, (body, sequence) => {
      if (body[0] === headers.error) return this.#endAnswer(`error ${body.readUInt16LE(1)}`);
      if (!this.#isLoggedIn) {
        this.#isLoggedIn = body[0] === headers.ok;
        if (this.#isLoggedIn) this.#status = body.readUInt16LE(3);
        return this.#isLoggedIn ? { type: "answer", summary: "ok", hasData: false } : ignored;
      }

      if (this.#result !== null) return this.#continueResult(this.#result, body);
      const beginsResult = sequence === 1 || (this.#status & statuses.moreResults) !== 0;
      return beginsResult ? this.#beginResult(body) : ignored;
    });
    return frame === null || this.#insertedId === 0 ? frame : { ...frame, values: [String(this.#insertedId)] };
  }

  get #dialect(): Dialect {
    return (this.#status & statuses.noEscapes) === 0 ? "mysql" : "mysql-without-escapes";
  }

  #has(capability: keyof typeof capabilities): boolean {
    return ((this.#capabilities ?? 0) & capabilities[capability]) !== 0;
  }

  #requestOf(body: Buffer): Message {
    const command = body.readUInt8(0);
    if (command === commands.close) this.#prepared.delete(body.readUInt32LE(1));
    if (unansweredCommands.has(command)) return ignored;

    const prepared =
      command === commands.prepare ? statementWithoutValues(body.toString("utf8", 1), this.#dialect) : null;
    if (prepared !== null) this.#prepared.set(latestStatementId, prepared);
    this.#unanswered.push(prepared);
    return { type: "request", kind: this.#kindOf(command, body) };
  }

  #kindOf(command: number, body: Buffer): string {
    switch (command) {
      case commands.query: {
        // The values of attributes would stand before the statement, and must not get into its kind.
        if (this.#has("queryAttributes") && body[1] !== 0) return "statement with attributes";
        const text = body.toString("utf8", this.#has("queryAttributes") ? 3 : 1);
        return this.#session.kindOf([statementWithoutValues(text, this.#dialect)]);
      }
      case commands.execute:
      case commands.executeBulk:
        return this.#session.kindOf([this.#prepared.get(body.readUInt32LE(1)) ?? unknownStatement]);
      case commands.prepare:
        return preparation;
      default:
        return command === commands.ping ? "PING" : `command ${command}`;
    }
  }

  #beginResult(body: Buffer): Message | undefined {
    const [prepared = null] = this.#unanswered;
    if (prepared !== null) {
      this.#prepared.set(body.readUInt32LE(1), prepared);
      return this.#endAnswer("ok");
    }
    if (body[0] === headers.end) return this.#endAnswer("ok");

    if (body[0] !== headers.ok) {
      this.#result = { rows: 0, endMarkersLeft: this.#has("noEof") ? 1 : 2 };
      return undefined;
    }

    const changedRows = integerAt(body, 1);
    const insertedId = integerAt(body, changedRows.end);
    this.#insertedId = insertedId.value;
    this.#status = body.readUInt16LE(insertedId.end);
    return this.#endResult(changedRows.value, "ok");
  }

  #continueResult(result: { rows: number; endMarkersLeft: number }, body: Buffer): Message | undefined {
    if (body[0] !== headers.end) {
      const isColumn = body[0] === 3 && body.toString("latin1", 1, 4) === "def";
      if (!isColumn) result.rows += 1;
      return undefined;
    }

    this.#status = body.readUInt16LE(3);
    result.endMarkersLeft -= 1;
    const isComplete = result.endMarkersLeft === 0 || (this.#status & statuses.hasCursor) !== 0;
    return isComplete ? this.#endResult(result.rows, "0 rows") : undefined;
  }

  #endResult(rows: number, summaryIfEmpty: string): Message | undefined {
    this.#result = null;
    if ((this.#status & statuses.moreResults) !== 0) return undefined;
    return rows === 0 ? this.#endAnswer(summaryIfEmpty) : this.#endAnswer(plural(rows, "row"), true);
  }

  #endAnswer(summary: string, hasData = false): Message {
    this.#unanswered.shift();
    this.#result = null;
    this.#status &= ~statuses.moreResults;

    const isInTransaction = (this.#status & statuses.inTransaction) !== 0;
    if (!isInTransaction && this.#unanswered.length === 0) this.#session.endTransaction();
    return { type: "answer", summary, hasData, isInTransaction };
  }
}

function packetOf(bytes: Buffer, messageOf: (body: Buffer, sequence: number) => Message | undefined): Frame | null {
  if (bytes.length < 4) return null;
  const length = 4 + bytes.readUIntLE(0, 3);
  return bytes.length < length ? null : { length, message: messageOf(bytes.subarray(4, length), bytes.readUInt8(3)) };
}

/** Reads a length-encoded integer, whose first byte is either its value or a code for its size. */
function integerAt(bytes: Buffer, start: number): { readonly value: number; readonly end: number } {
  const first = bytes.readUInt8(start);
  const size = { 0xfc: 2, 0xfd: 3, 0xfe: 8 }[first];
  if (size === undefined) return { value: first, end: start + 1 };
  return { value: bytes.readUIntLE(start + 1, Math.min(size, 6)), end: start + 1 + size };
}

const protocolVersion = 10;

export const mysql: Protocol = {
  recognises: (bytes, side) =>
    side === "server" && bytes[4] === protocolVersion && bytes.readUInt32LE(0) === bytes.length - 4,
  createDecoder: () => new MysqlDecoder(),
};
