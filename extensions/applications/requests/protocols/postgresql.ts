// The protocol of PostgreSQL, version 3 (the chapter "Frontend/Backend Protocol" of its manual).
//
// A request is a simple query, or all frames up to a Sync. Its answer ends with ReadyForQuery.
import { plural } from "../../../../common/index.js";
import {
  beginsTls,
  ignored,
  login,
  textAt,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
} from "./protocol.js";
import { valuesOfCaller, valuesOfServer } from "./postgresql-values.js";
import { preparation, SqlSession, statementWithoutValues, unknownStatement } from "./sql.js";

/** The first frames of a caller have no type, but a version. That of the requests for TLS or a cancellation is 1234. */
const versions = { startup: 3, special: 1234 };

class PostgresqlDecoder implements Decoder {
  readonly #session = new SqlSession();
  readonly #prepared = new Map<string, string>();
  /** The statements that were bound since the last Sync. */
  #bound: string[] = [];
  /** The server answers a request for encryption with a single byte. */
  #awaitsSingleByte = false;
  #rows: number | null = null;
  #problem: string | null = null;

  caller(bytes: Buffer): Frame | null {
    if (beginsTls(bytes)) throw new Error("the connection is encrypted from here on");
    if (bytes[0] !== 0) return typedFrame(bytes, (type, body) => this.#requestOf(type, body), valuesOfCaller);
    if (bytes.length < 8 || bytes.length < bytes.readUInt32BE(0)) return null;

    this.#awaitsSingleByte = bytes.readUInt16BE(4) === versions.special;
    const message: Message = this.#awaitsSingleByte ? ignored : { type: "request", kind: login };
    return { length: bytes.readUInt32BE(0), message };
  }

  server(bytes: Buffer): Frame | null {
    if (!this.#awaitsSingleByte) return typedFrame(bytes, (type, body) => this.#answerOf(type, body), valuesOfServer);

    this.#awaitsSingleByte = false;
    return { length: 1, message: ignored };
  }

  #requestOf(type: string, body: Buffer): Message | undefined {
    const first = textAt(body, 0);
    const second = textAt(body, first.length + 1);

    switch (type) {
      case "Q": // Query
        return { type: "request", kind: this.#session.kindOf([withoutValues(first)]) };
      case "P": // Parse
        this.#prepared.set(first, withoutValues(second));
        return undefined;
      case "B": // Bind
        this.#bound.push(this.#prepared.get(second) ?? unknownStatement);
        return undefined;
      case "C": // Close, of a statement or of a portal
        if (first.startsWith("S")) this.#prepared.delete(first.slice(1));
        return undefined;
      case "S": // Sync
        return {
          type: "request",
          kind: this.#bound.length === 0 ? preparation : this.#session.kindOf(this.#bound.splice(0)),
        };
      default:
        return undefined;
    }
  }

  #answerOf(type: string, body: Buffer): Message | undefined {
    switch (type) {
      case "A": // NotificationResponse
        return { type: "push", kind: withoutValues(`NOTIFY ${textAt(body, 4)}`) };
      case "C": // CommandComplete
        this.#noteCompletion(textAt(body, 0));
        return undefined;
      case "E": {
        // ErrorResponse
        const code = body
          .toString("latin1")
          .split("\0")
          .find((field) => field.startsWith("C"));
        this.#problem = `error ${code?.slice(1)}`;
        return undefined;
      }
      case "Z": // ReadyForQuery
        return this.#endAnswer(textAt(body, 0) !== "I");
      default:
        return undefined;
    }
  }

  #noteCompletion(tag: string): void {
    // The server also answers the COMMIT of a failed transaction in this way.
    if (tag === "ROLLBACK") this.#problem = "rolled back";

    const count = /\d+$/.exec(tag)?.[0];
    if (count !== undefined) this.#rows = (this.#rows ?? 0) + Number(count);
  }

  #endAnswer(isInTransaction: boolean): Message {
    const summary = this.#problem ?? (this.#rows === null ? "ok" : plural(this.#rows, "row"));
    const hasData = (this.#rows ?? 0) > 0;

    this.#rows = null;
    this.#problem = null;
    if (!isInTransaction) this.#session.endTransaction();
    return { type: "answer", summary, hasData, isInTransaction };
  }
}

const withoutValues = (latin1: string): string =>
  statementWithoutValues(Buffer.from(latin1, "latin1").toString(), "postgresql");

/** Reads a frame that has a letter for its type, its length, and its body. */
function typedFrame(
  bytes: Buffer,
  messageOf: (type: string, body: Buffer) => Message | undefined,
  valuesOf: (type: string, body: Buffer) => Frame["values"],
): Frame | null {
  if (bytes.length < 5) return null;
  const length = 1 + bytes.readUInt32BE(1);
  if (bytes.length < length) return null;

  const type = bytes.toString("latin1", 0, 1);
  const body = bytes.subarray(5, length);
  return { length, message: messageOf(type, body), values: valuesOf(type, body) };
}

export const postgresql: Protocol = {
  recognises(bytes, side) {
    if (side !== "caller" || bytes.length < 8) return false;
    if (/^[QPB]$/.test(bytes.toString("latin1", 0, 1)))
      return bytes.readUInt32BE(1) > 4 && bytes.readUInt16BE(1) === 0 && bytes.readUInt32BE(1) < bytes.length;
    return bytes.readUInt32BE(0) === bytes.length && Object.values(versions).includes(bytes.readUInt16BE(4));
  },
  createDecoder: () => new PostgresqlDecoder(),
};
