// The protocol of PostgreSQL, version 3 (the chapter "Frontend/Backend Protocol" of its manual).
//
// A request is a simple query, or all frames up to a Sync. Its answer ends with ReadyForQuery.
//
// The data of `COPY FROM STDIN` belongs to the request that has begun the copy. The server ignores a Sync while it takes that data, so
// in the extended protocol, the second Sync begins no request:
//
//   caller   Parse Bind Execute Sync                  CopyData … CopyDone Sync
//   server                             CopyInResponse                            CommandComplete ReadyForQuery
import { plural } from "../../../../common/index.js";
import {
  beginsTls,
  ignored,
  login,
  LostPlace,
  textAt,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
  type Side,
} from "./protocol.js";
import { PostgresqlRefusals } from "./postgresql-errors.js";
import type { Refusal } from "./refusal.js";
import { CallerValues, valuesOfServer } from "./postgresql-values.js";
import { isReadingStatement, preparation, SqlSession, statementWithoutValues, unknownStatement } from "./sql.js";

/** The first frames of a caller have no type, but a version. That of the requests for TLS or a cancellation is 1234. */
const versions = { startup: 3, special: 1234 };

/** The types of all frames that each side may send. */
const frameTypes = { caller: "BCDEFHPQSXcdfp", server: "123ACDEGHIKNRSTVWZcdnstv" };

/** A frame begins with its type and its length. */
const headLength = 5;

interface Unanswered {
  /** The server confirms each Bind, which shows whether an answer belongs to this request. */
  readonly bindCount: number;
  readonly endsWithSync: boolean;
}

class PostgresqlDecoder implements Decoder {
  readonly #session = new SqlSession();
  readonly #refusals = new PostgresqlRefusals();
  readonly #values = new CallerValues();
  readonly #prepared = new Map<string, string>();
  /** The statement of each portal. A cursor executes its portal again for each further batch of rows. */
  readonly #portals = new Map<string, string>();
  /** The portals that were bound, and not executed yet. */
  readonly #newPortals = new Set<string>();
  /** The statements that were bound or executed since the last request. */
  #statements: string[] = [];
  #bindCount = 0;
  #confirmedBindCount = 0;
  readonly #unanswered: Unanswered[] = [];
  /** Whether the server takes data for the only unanswered request, or the caller has begun to send it. */
  #isCopying = false;
  /** The server answers a request for encryption with a single byte. */
  #awaitsSingleByte = false;
  #rows: number | null = null;
  #problem: string | null = null;

  caller(bytes: Buffer): Frame | null {
    if (beginsTls(bytes)) throw new Error("the connection is encrypted from here on");
    if (bytes[0] !== 0) {
      const frame = typedFrame("caller", bytes, (type, body) => ({
        message: this.#requestOf(type, body),
        values: this.#values.of(type, body),
      }));
      this.#refusals.noteFrame(frame?.length ?? 0);
      return frame;
    }
    if (bytes.length < 8 || bytes.length < bytes.readUInt32BE(0)) return null;

    this.#awaitsSingleByte = bytes.readUInt16BE(4) === versions.special;
    const message: Message = this.#awaitsSingleByte ? ignored : this.#endRequest(login);
    return { length: bytes.readUInt32BE(0), message, values: [] };
  }

  server(bytes: Buffer): Frame | null {
    if (!this.#awaitsSingleByte)
      return typedFrame("server", bytes, (type, body) => ({
        message: this.#answerOf(type, body),
        values: valuesOfServer(type, body),
      }));

    this.#awaitsSingleByte = false;
    return { length: 1, message: ignored };
  }

  #requestOf(type: string, body: Buffer): Message | undefined {
    const first = textAt(body, 0);
    const second = textAt(body, first.length + 1);

    switch (type) {
      case "Q": // Query
        return this.#endRequest(
          this.#session.kindOf([...this.#statements, withoutValues(first)]),
          false,
          this.#refusals.ofQuery(first, headLength + body.length),
        );
      case "F": // FunctionCall, as for large objects
        return this.#endRequest("function call");
      case "P": // Parse
        this.#prepared.set(first, withoutValues(second));
        return undefined;
      case "B": // Bind
        this.#portals.set(first, this.#prepared.get(second) ?? unknownStatement);
        this.#statements.push(this.#prepared.get(second) ?? unknownStatement);
        this.#newPortals.add(first);
        this.#bindCount += 1;
        return undefined;
      case "E": // Execute
        this.#statements.push(this.#portals.get(first) ?? unknownStatement);
        if (this.#newPortals.delete(first)) this.#refusals.noteExecute(this.#portals.get(first) ?? unknownStatement);
        return undefined;
      case "C": // Close, of a statement or of a portal
        if (first.startsWith("S")) this.#prepared.delete(first.slice(1));
        return undefined;
      case "d": // CopyData
        this.#beginCopy();
        return undefined;
      case "c": // CopyDone
      case "f": // CopyFail
        this.#beginCopy();
        return this.#isCopying ? { type: "data" } : undefined;
      case "S": // Sync
        if (this.#isCopying && this.#unanswered[0]?.endsWithSync === true && this.#bindCount === 0)
          return { type: "data" };
        return this.#endRequest(
          this.#statements.length === 0 ? preparation : this.#session.kindOf(this.#statements),
          true,
          this.#refusals.ofSync(headLength),
        );
      default:
        return undefined;
    }
  }

  #endRequest(kind: string, endsWithSync = false, refusals: readonly Refusal[] = []): Message {
    this.#unanswered.push({ bindCount: this.#bindCount, endsWithSync });
    this.#statements = [];
    this.#bindCount = 0;
    return { type: "request", kind, refusals };
  }

  /** If no request is unanswered, the copy has failed already, or its only Sync is still to come. */
  #beginCopy(): void {
    if (this.#unanswered.length > 1) throw new LostPlace("a copy stands in a pipeline");
    this.#isCopying = this.#unanswered.length === 1;
  }

  #answerOf(type: string, body: Buffer): Message | undefined {
    switch (type) {
      case "2": // BindComplete
        this.#confirmedBindCount += 1;
        return undefined;
      case "G": // CopyInResponse
        this.#beginCopy();
        return undefined;
      case "W": // CopyBothResponse
        throw new Error("the connection speaks the protocol of replication from here on");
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
        this.#refusals.noteReady(textAt(body, 0), this.#unanswered.length <= 1 && this.#bindCount === 0);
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
    // After an error, the server skips the rest of its request.
    const { bindCount = this.#confirmedBindCount } = this.#unanswered.shift() ?? {};
    const lacksBinds = this.#confirmedBindCount < bindCount && this.#problem === null;
    if (lacksBinds || this.#confirmedBindCount > bindCount) throw new LostPlace("this answers another request");

    const summary = this.#problem ?? (this.#rows === null ? "ok" : plural(this.#rows, "row"));
    const hasData = (this.#rows ?? 0) > 0;

    this.#rows = null;
    this.#problem = null;
    this.#confirmedBindCount = 0;
    this.#isCopying = false;
    if (!isInTransaction) this.#session.endTransaction();
    if (!isInTransaction && this.#bindCount === 0) this.#portals.clear();
    return { type: "answer", summary, hasData, isInTransaction };
  }
}

const withoutValues = (latin1: string): string =>
  statementWithoutValues(Buffer.from(latin1, "latin1").toString(), "postgresql");

/** Reads a frame that has a letter for its type, its length, and its body. */
function typedFrame(
  side: Side,
  bytes: Buffer,
  read: (type: string, body: Buffer) => Omit<Frame, "length">,
): Frame | null {
  if (bytes.length < headLength) return null;
  const type = bytes.toString("latin1", 0, 1);
  if (!frameTypes[side].includes(type)) throw new LostPlace("this is no frame of PostgreSQL");

  const length = 1 + bytes.readUInt32BE(1);
  if (bytes.length < length) return null;

  return { length, ...read(type, bytes.subarray(headLength, length)) };
}

export const postgresql: Protocol = {
  recognises(bytes, side) {
    if (side !== "caller" || bytes.length < 8) return false;
    if (/^[QPB]$/.test(bytes.toString("latin1", 0, 1)))
      return bytes.readUInt32BE(1) > 4 && bytes.readUInt16BE(1) === 0 && bytes.readUInt32BE(1) < bytes.length;
    return bytes.readUInt32BE(0) === bytes.length && Object.values(versions).includes(bytes.readUInt16BE(4));
  },
  createDecoder: () => new PostgresqlDecoder(),
  isRead: isReadingStatement,
};
