// The protocol of MySQL and MariaDB (the chapter "Client/Server Protocol" of their manuals).
//
// Each packet has a length and a sequence number. A command has the number 0, and its answer begins with 1. That number has
// only one byte, so it cannot tell where an answer begins. The decoder counts the packets, and uses the numbers as a check.
import { plural } from "../../../../common/index.js";
import { deadlockCode, mysqlRefusals } from "./mysql-errors.js";
import {
  executedText,
  integerAt,
  typeOfColumn,
  valuesOfBinaryRow,
  valuesOfTextRow,
  type PreparedText,
} from "./mysql-values.js";
import {
  beginsTls,
  ignored,
  login,
  LostPlace,
  textAt,
  valuesIfReadable,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
} from "./protocol.js";
import {
  isReadingStatement,
  preparation,
  SqlSession,
  statementWithoutValues,
  unknownStatement,
  type Dialect,
} from "./sql.js";

const capabilities = { compress: 0x20, tls: 0x800, noEof: 0x100_0000, queryAttributes: 0x800_0000 };
const statuses = { inTransaction: 0x1, moreResults: 0x8, hasCursor: 0x40, noEscapes: 0x200 };
const headers = { ok: 0, localFile: 0xfb, end: 0xfe, error: 0xff };
const commands = {
  query: 0x03,
  fieldList: 0x04,
  statistics: 0x09,
  ping: 0x0e,
  changeUser: 0x11,
  prepare: 0x16,
  execute: 0x17,
  close: 0x19,
  fetch: 0x1c,
  executeBulk: 0xfa,
};
/** A replica asks for the binary log with one of these commands, by position or by GTID. */
const replicationCommands: ReadonlySet<number> = new Set([0x12, 0x1e]);
/** MariaDB reports the progress of a long statement as an error with this code. */
const progressCode = 0xffff;
/** The server answers neither QUIT, nor a part of a long value, nor the closing of a statement. */
const unansweredCommands: ReadonlySet<number> = new Set([0x01, 0x18, commands.close]);
/** MariaDB lets a caller execute its latest statement under this id, before it knows the real one. */
const latestStatementId = 0xffff_ffff;

interface Unanswered {
  readonly command: number;
  /** The statement that the command prepares, or null. */
  readonly prepared: string | null;
  readonly text: PreparedText | undefined;
}

class MysqlDecoder implements Decoder {
  readonly #session = new SqlSession();
  readonly #prepared = new Map<number, string>();
  readonly #texts = new Map<number, PreparedText>();
  readonly #unanswered: Unanswered[] = [];
  #capabilitiesOfServer: number | null = null;
  #capabilities: number | null = null;
  #isMariadb = false;
  #isLoggedIn = false;
  #status = 0;
  /** The values of the packet that is being read. */
  #values: readonly string[] | undefined;
  /** The types of the columns of the latest result. */
  #columnTypes: number[] = [];
  /** The number that the next packet of an answer must have. */
  #nextSequence = 1;
  /** How many rows all results of the present answer have had or changed. */
  #rows = 0;
  /** This is above 0 while the server sends a set of rows. An older caller gets an end marker after the columns too. */
  #endMarkersLeft = 0;
  /** How many packets the answer to a preparation still has, which describe its parameters and its columns. */
  #definitionsLeft = 0;
  /** Whether the caller is sending the file of `LOAD DATA LOCAL`, which ends with an empty packet. */
  #isUploading = false;

  caller(bytes: Buffer): Frame | null {
    if (this.#has("tls") && beginsTls(bytes)) throw new Error("the connection is encrypted from here on");
    if (this.#has("compress") && this.#isLoggedIn) throw new Error("the connection is compressed");

    return this.#packetOf(bytes, (body, sequence) => {
      if (this.#isUploading) return this.#continueUpload(body, sequence);
      if (this.#capabilities !== null) return sequence === 0 ? this.#requestOf(body) : ignored;

      this.#capabilities = body.readUInt32LE(0) & (this.#capabilitiesOfServer ?? 0);
      return this.#has("tls") ? ignored : { type: "request", kind: login };
    });
  }

  server(bytes: Buffer): Frame | null {
    return this.#packetOf(bytes, (body, sequence) => this.#answerOf(body, sequence));
  }

  #packetOf(bytes: Buffer, messageOf: (body: Buffer, sequence: number) => Message | undefined): Frame | null {
    if (bytes.length < 4) return null;
    const length = 4 + bytes.readUIntLE(0, 3);
    if (bytes.length < length) return null;

    this.#values = [];
    const message = messageOf(bytes.subarray(4, length), bytes.readUInt8(3));
    return { length, message, values: this.#values };
  }

  get #dialect(): Dialect {
    return (this.#status & statuses.noEscapes) === 0 ? "mysql" : "mysql-without-escapes";
  }

  get #isInTransaction(): boolean {
    return (this.#status & statuses.inTransaction) !== 0;
  }

  #has(capability: keyof typeof capabilities): boolean {
    return ((this.#capabilities ?? 0) & capabilities[capability]) !== 0;
  }

  #requestOf(body: Buffer): Message {
    const command = body.readUInt8(0);
    if (command === commands.close) for (const byId of [this.#prepared, this.#texts]) byId.delete(body.readUInt32LE(1));
    if (unansweredCommands.has(command)) return ignored;
    if (replicationCommands.has(command))
      throw new Error("the connection speaks the protocol of replication from here on");
    if (command === commands.changeUser) this.#isLoggedIn = false;

    const prepared =
      command === commands.prepare ? statementWithoutValues(body.toString("utf8", 1), this.#dialect) : null;
    if (prepared !== null) this.#prepared.set(latestStatementId, prepared);
    const text = this.#readValues(command, body);
    this.#unanswered.push({ command, prepared, text });
    const statement = this.#statementOf(command, body);
    if (statement === undefined) return { type: "request", kind: kindOfCommand(command) };

    const refusals = mysqlRefusals(
      { statement, isPrepared: command !== commands.query, length: 4 + body.length },
      {
        isMariadb: this.#isMariadb,
        hasQueryAttributes: this.#has("queryAttributes"),
        isInTransaction: () => this.#isInTransaction,
      },
    );
    return { type: "request", kind: this.#session.kindOf([statement]), refusals };
  }

  /** Reads the values of a command. Returns the text of the statement, if it prepares one. */
  #readValues(command: number, body: Buffer): PreparedText | undefined {
    const hasAttributes = this.#has("queryAttributes");
    if (command === commands.query) this.#values = [body.toString("latin1", 1)];
    if (command === commands.execute) {
      const statement = this.#texts.get(body.readUInt32LE(1));
      this.#values = statement && valuesIfReadable(() => [executedText(body, statement, hasAttributes)]);
    }
    if (command !== commands.prepare) return undefined;

    const text = body.toString("latin1", 1);
    const statement = { text, parameterCount: text.split("?").length - 1, types: [] };
    this.#texts.set(latestStatementId, statement);
    return statement;
  }

  /** The statement that a command carries out, without its values. */
  #statementOf(command: number, body: Buffer): string | undefined {
    if (command === commands.execute || command === commands.executeBulk)
      return this.#prepared.get(body.readUInt32LE(1)) ?? unknownStatement;
    if (command !== commands.query) return undefined;

    // The values of attributes would stand before the statement, and must not get into its kind.
    if (this.#has("queryAttributes") && body[1] !== 0) return "statement with attributes";
    return statementWithoutValues(body.toString("utf8", this.#has("queryAttributes") ? 3 : 1), this.#dialect);
  }

  #continueUpload(body: Buffer, sequence: number): Message | undefined {
    this.#nextSequence = (sequence + 1) % 256;
    this.#isUploading = body.length > 0;
    return this.#isUploading ? undefined : { type: "data" };
  }

  #answerOf(body: Buffer, sequence: number): Message | undefined {
    if (this.#capabilitiesOfServer === null) {
      this.#capabilitiesOfServer = capabilitiesIn(body);
      this.#isMariadb = textAt(body, 1).includes("MariaDB");
      return ignored;
    }
    if (!this.#isLoggedIn) return this.#continueLogin(body);

    // A server that closes an idle connection may say why.
    const [asked] = this.#unanswered;
    const errorCode = body[0] === headers.error ? body.readUInt16LE(1) : null;
    // An error has no status, but a deadlock always ends the transaction.
    if (errorCode === deadlockCode) this.#status &= ~statuses.inTransaction;
    if (errorCode !== null && errorCode !== progressCode)
      return asked === undefined ? ignored : this.#endAnswer(`error ${errorCode}`);

    if (asked === undefined || sequence !== this.#nextSequence) throw new LostPlace("this packet was not expected");
    this.#nextSequence = (sequence + 1) % 256;
    if (errorCode !== null) return undefined;

    if (this.#definitionsLeft > 0) return this.#awaitDefinitions(this.#definitionsLeft - 1);
    // The answers to these commands are bare rows, without the head of a result.
    if (asked.command === commands.fetch || asked.command === commands.fieldList) this.#endMarkersLeft = 1;
    return this.#endMarkersLeft > 0 ? this.#continueResult(asked, body) : this.#beginResult(asked, body);
  }

  #continueLogin(body: Buffer): Message {
    if (body[0] === headers.error) return this.#endAnswer(`error ${body.readUInt16LE(1)}`);
    if (body[0] !== headers.ok) return ignored;

    this.#isLoggedIn = true;
    this.#status = body.readUInt16LE(3);
    return this.#endAnswer("ok");
  }

  #beginResult({ command, prepared, text }: Unanswered, body: Buffer): Message | undefined {
    const markerCount = this.#has("noEof") ? 0 : 1;
    if (prepared !== null && text !== undefined) {
      this.#prepared.set(body.readUInt32LE(1), prepared);
      this.#texts.set(body.readUInt32LE(1), text);
      text.parameterCount = body.readUInt16LE(7);
      const packetsOf = (count: number): number => (count === 0 ? 0 : count + markerCount);
      return this.#awaitDefinitions(packetsOf(body.readUInt16LE(5)) + packetsOf(body.readUInt16LE(7)));
    }
    if (body[0] === headers.end || command === commands.statistics) return this.#endAnswer("ok");

    if (body[0] !== headers.ok) {
      this.#columnTypes = [];
      this.#isUploading = body[0] === headers.localFile;
      this.#endMarkersLeft = this.#isUploading ? 0 : 1 + markerCount;
      return undefined;
    }

    const changedRows = integerAt(body, 1);
    const insertedId = integerAt(body, changedRows.end);
    if (insertedId.value > 0) this.#values = [String(insertedId.value)];
    this.#status = body.readUInt16LE(insertedId.end);
    this.#rows += changedRows.value;
    return this.#endResult("ok");
  }

  #awaitDefinitions(count: number): Message | undefined {
    this.#definitionsLeft = count;
    return count === 0 ? this.#endAnswer("ok") : undefined;
  }

  #continueResult({ command }: Unanswered, body: Buffer): Message | undefined {
    if (body[0] !== headers.end) {
      const isColumn = body[0] === 3 && body.toString("latin1", 1, 4) === "def";
      if (isColumn) return void this.#columnTypes.push(typeOfColumn(body));

      this.#rows += 1;
      this.#values = valuesIfReadable(() =>
        command === commands.query ? valuesOfTextRow(body) : valuesOfBinaryRow(body, this.#columnTypes),
      );
      return undefined;
    }

    this.#status = body.readUInt16LE(3);
    this.#endMarkersLeft -= 1;
    const isComplete = this.#endMarkersLeft === 0 || (this.#status & statuses.hasCursor) !== 0;
    return isComplete ? this.#endResult("0 rows") : undefined;
  }

  #endResult(summaryIfEmpty: string): Message | undefined {
    this.#endMarkersLeft = 0;
    if ((this.#status & statuses.moreResults) !== 0) return undefined;
    return this.#rows === 0 ? this.#endAnswer(summaryIfEmpty) : this.#endAnswer(plural(this.#rows, "row"), true);
  }

  #endAnswer(summary: string, hasData = false): Message {
    this.#unanswered.shift();
    this.#nextSequence = 1;
    this.#rows = 0;
    this.#endMarkersLeft = 0;
    this.#definitionsLeft = 0;
    this.#status &= ~statuses.moreResults;

    const isInTransaction = this.#isInTransaction;
    if (!isInTransaction && this.#unanswered.length === 0) this.#session.endTransaction();
    return { type: "answer", summary, hasData, isInTransaction };
  }
}

function kindOfCommand(command: number): string {
  if (command === commands.prepare) return preparation;
  return command === commands.ping ? "PING" : `command ${command}`;
}

/** Reads the server's greeting. Its capabilities stand in two halves, after its version, the connection's id and a nonce. */
function capabilitiesIn(greeting: Buffer): number {
  const start = greeting.indexOf(0, 1) + 14;
  return greeting.readUInt16LE(start) | (greeting.readUInt16LE(start + 5) << 16);
}

const protocolVersion = 10;

export const mysql: Protocol = {
  recognises: (bytes, side) =>
    side === "server" && bytes[4] === protocolVersion && bytes.readUInt32LE(0) === bytes.length - 4,
  createDecoder: () => new MysqlDecoder(),
  isRead: isReadingStatement,
};
