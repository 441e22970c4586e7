// A session whose requests Minos encodes itself. The client library lacks `reconfig` and containers, cannot resume a
// session at another server, and throws at some error codes. The layout of the requests comes from ZooKeeper's file
// zookeeper.jute.
import { connect, type Socket } from "node:net";
import { textOf, type Address } from "../../cluster/index.js";
import { unlessAborted } from "../../common/index.js";
import { int32, sessionTimeoutMs } from "./session.js";

export const opCodes = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getAcl: 6,
  setAcl: 7,
  getChildren: 8,
  getChildrenWithStat: 12,
  check: 13,
  multi: 14,
  createWithStat: 15,
  reconfig: 16,
  createContainer: 19,
  createTtl: 21,
  multiRead: 22,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  closeSession: -11,
} as const;

/** A session that asks for this time-out outlasts any run, so only its client ends it. */
export const longestSessionMs = 20 * 24 * 60 * 60 * 1_000;

/** The notification of a watch has this in place of a request's id. */
const xidOfNotification = -1;

function withLength(...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([int32(body.length), body]);
}
/** Encodes a string. The length -1 stands for null. */
export const text = (value: string | null): Buffer => (value === null ? int32(-1) : withLength(Buffer.from(value)));
export const int64 = (hex: string): Buffer => Buffer.from(hex.padStart(16, "0"), "hex");

/** Reads the fields of an answer, one after the other. */
export class Fields {
  #offset = 0;

  constructor(private readonly frame: Buffer) {}

  bytes(length: number): Buffer {
    this.#offset += length;
    return this.frame.subarray(this.#offset - length, this.#offset);
  }

  int32(): number {
    return this.bytes(4).readInt32BE();
  }

  /** ZooKeeper's null reads as an empty buffer. */
  buffer(): Buffer {
    return this.bytes(Math.max(0, this.int32()));
  }

  text(): string {
    return this.buffer().toString();
  }

  list<Item>(readItem: () => Item): Item[] {
    return Array.from({ length: this.int32() }, readItem);
  }
}

export type Request = readonly [opCode: number, ...body: Buffer[]];

export interface Answer {
  /** The code 0 means success. */
  readonly errorCode: number;
  readonly fields: Fields;
}

/** What a client needs in order to resume its session on another connection. */
interface Ticket {
  /** The id has 16 hexadecimal digits. */
  id: string;
  password: Buffer;
  /**
   * The id of the latest request. A server matches a commit to a waiting request by this id, so a session must not
   * repeat one on its next connection.
   */
  lastXid: number;
}

/** The server does not resume the session, because that has expired or was closed. */
export class SessionEnded extends Error {}

interface Waiter {
  readonly resolve: (frame: Buffer) => void;
  readonly reject: (error: Error) => void;
}

/** One connection of a session. It sends no heartbeats, so an idle session expires, and the server then hangs up. */
export class RawSession {
  /** The highest zxid in the answers so far. The server had applied all transactions up to it. */
  lastZxid = 0n;
  readonly #socket: Socket;
  /** A server answers the requests of a connection in their order. */
  readonly #waiters: Waiter[] = [];
  #watcher: Waiter | null = null;
  #unread: Buffer = Buffer.alloc(0);
  #whyClosed: Error | null = null;

  private constructor(
    address: Address,
    readonly ticket: Ticket,
  ) {
    this.#socket = connect({ ...address, noDelay: true });
    this.#socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    this.#socket.on("error", (error) => this.close(error));
    this.#socket.on("close", () => this.close(new Error(`${textOf(address)} ended the connection without an answer`)));
  }

  /** Opens a new session, which needs a majority, or resumes that of the `ticket`. Rejects if the server does not serve. */
  static async open(
    address: Address,
    signal: AbortSignal,
    timeoutMs = sessionTimeoutMs,
    ticket: Ticket = { id: "0", password: Buffer.alloc(16), lastXid: 0 },
  ): Promise<RawSession> {
    const session = new RawSession(address, ticket);
    try {
      await unlessAborted(signal, session.#greet(timeoutMs));
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }

  get isOpen(): boolean {
    return this.#whyClosed === null;
  }

  async send([opCode, ...body]: Request): Promise<Answer> {
    this.ticket.lastXid += 1;
    const xid = this.ticket.lastXid;

    const fields = new Fields(await this.#exchange(int32(xid), int32(opCode), ...body));
    if (fields.int32() !== xid) throw new Error("the server answered another request");

    const zxid = fields.bytes(8).readBigInt64BE();
    if (zxid > this.lastZxid) this.lastZxid = zxid;
    return { errorCode: fields.int32(), fields };
  }

  /** Sends a read that sets a watch, and waits until any watch fires. A read that fails sets none, and returns at once. */
  async watch(read: Request): Promise<void> {
    const fired = new Promise<Buffer>((resolve, reject) => {
      this.#watcher = { resolve, reject };
    });
    fired.catch(() => undefined);

    const { errorCode } = await this.send(read);
    if (errorCode === 0) await fired;
  }

  /** Ends the connection, but not the session. */
  close(reason = new Error("the connection was closed")): void {
    this.#whyClosed ??= reason;
    this.#socket.destroy();

    for (const waiter of this.#waiters.splice(0)) waiter.reject(this.#whyClosed);
    this.#watcher?.reject(this.#whyClosed);
  }

  async #greet(timeoutMs: number): Promise<void> {
    const { ticket } = this;
    const protocolVersion = int32(0);
    const lastZxidSeen = int64("0");
    const isReadOnly = Buffer.of(0);
    const identity = [int64(ticket.id), withLength(ticket.password)];

    const frame = await this.#exchange(protocolVersion, lastZxidSeen, int32(timeoutMs), ...identity, isReadOnly);
    const fields = new Fields(frame.subarray(protocolVersion.length));
    const grantedTimeoutMs = fields.int32();
    if (grantedTimeoutMs === 0) throw new SessionEnded("the session has ended");

    ticket.id = fields.bytes(8).toString("hex");
    ticket.password = Buffer.from(fields.buffer());
  }

  #exchange(...parts: readonly Buffer[]): Promise<Buffer> {
    if (this.#whyClosed !== null) return Promise.reject(this.#whyClosed);

    // The requests of one tick share a system call.
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      process.nextTick(() => this.#socket.uncork());
    }
    this.#socket.write(withLength(...parts));
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  #receive(chunk: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, chunk]);

    while (this.#unread.length >= 4) {
      const end = 4 + this.#unread.readUInt32BE();
      if (this.#unread.length < end) return;

      const frame = this.#unread.subarray(4, end);
      this.#unread = this.#unread.subarray(end);

      const isNotification = frame.length >= 4 && frame.readInt32BE() === xidOfNotification;
      const waiter = isNotification ? this.#watcher : this.#waiters.shift();
      waiter?.resolve(frame);
    }
  }
}

/** Sends one request in a session of its own. Returns the text with which its answer begins, and rejects if it has failed. */
export async function inOwnSession(address: Address, signal: AbortSignal, request: Request): Promise<string> {
  const session = await RawSession.open(address, signal);
  try {
    const answered = session.send(request);
    // A server that the request has removed may hang up before it has closed the session.
    const closed = session.send([opCodes.closeSession]).catch(() => undefined);

    const [{ errorCode, fields }] = await unlessAborted(signal, Promise.all([answered, closed]));
    if (errorCode === 0) return fields.text();
    throw new Error(`${textOf(address)} answered the operation ${request[0]} with the error code ${errorCode}`);
  } finally {
    session.close();
  }
}
