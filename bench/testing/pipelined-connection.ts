// Many sequential sessions over one connection, with batched writes, for benchmarks. It has no
// retries or time-outs. If the connection ends, all open requests get an error.
import { once } from "node:events";
import * as net from "node:net";

import type { Address } from "../../cluster/index.js";
import type {
  ClientRequest,
  ClientResponse,
  GroupId,
  KvOperation,
  KvResult,
} from "../../system/store/core/interface.js";
import { ByteWriter } from "../../system/store/runtime/bytes.js";
import { decodeResponse, writeRequest } from "../../system/store/runtime/client-codec.js";
import { FrameReader } from "../../system/store/runtime/frame.js";

/** Sessions of one connection. */
const maximumSessions = 100_000;

export type PipelinedAnswer = { readonly result: KvResult } | { readonly error: string };

/** One sequential session: the next operation begins after the answer to the last. */
export interface PipelinedSession {
  invoke(operation: KvOperation, done: (answer: PipelinedAnswer) => void): void;
}

export class PipelinedConnection {
  readonly #socket: net.Socket;
  /** Each session has one request at a time, so its place here is the id of all its requests. */
  readonly #open: (((response: ClientResponse | null) => void) | null)[] = [];
  /** Frames of the requests of this turn of the event loop. */
  #unsent: ByteWriter | null = null;
  #lastSent = 1024;

  private constructor(socket: net.Socket) {
    this.#socket = socket;
    const reader = new FrameReader();
    const take = (bytes: Buffer, start: number, end: number): void => this.#receive(decodeResponse(bytes, start, end));
    socket.on("data", (chunk: Buffer) => {
      try {
        reader.read(chunk, take);
      } catch {
        socket.destroy();
      }
    });
    socket.on("error", () => socket.destroy());
    socket.once("close", () => this.#lost());
  }

  /** Rejects when the node cannot be reached. */
  static async open(address: Address): Promise<PipelinedConnection> {
    const socket = net.connect({ host: address.host, port: address.port, noDelay: true });
    await once(socket, "connect");
    return new PipelinedConnection(socket);
  }

  /** Opens a session in a group. Rejects when the node refuses or the connection ends. */
  async session(group: GroupId): Promise<PipelinedSession> {
    if (this.#open.length >= maximumSessions) throw new Error("one connection has too many sessions");
    const id = this.#open.push(null) - 1;
    const opened = await new Promise<ClientResponse | null>((resolve) => {
      this.#ask({ type: "open-session", id, group }, resolve);
    });
    if (opened?.type !== "session-opened") throw new Error(`no session was opened: ${JSON.stringify(opened)}`);
    const { session } = opened;
    let number = 0;
    let waiting: (answer: PipelinedAnswer) => void;
    const answer = (response: ClientResponse | null): void => {
      if (response?.type === "result") waiting(response);
      else waiting({ error: response?.type === "refused" ? response.reason : "the connection ended" });
    };
    return {
      invoke: (operation, done) => {
        number++;
        waiting = done;
        this.#ask({ type: "operation", id, group, session, number, acknowledgedBelow: number, operation }, answer);
      },
    };
  }

  close(): void {
    this.#socket.destroy();
  }

  #ask(request: ClientRequest, answer: (response: ClientResponse | null) => void): void {
    if (this.#open[request.id] !== null) throw new Error("a session has one request at a time");
    if (this.#socket.destroyed) {
      setImmediate(answer, null);
      return;
    }
    this.#open[request.id] = answer;
    if (this.#unsent === null) {
      this.#unsent = new ByteWriter(this.#lastSent * 2);
      setImmediate(() => this.#flush());
    }
    writeRequest(this.#unsent, request);
  }

  #flush(): void {
    const frames = this.#unsent;
    this.#unsent = null;
    if (frames === null || this.#socket.destroyed) return;
    this.#lastSent = frames.length;
    this.#socket.write(frames.view());
  }

  #receive(response: ClientResponse | null): void {
    if (response === null) throw new Error("a malformed response");
    const answer = this.#open[response.id];
    if (answer === null || answer === undefined) return;
    this.#open[response.id] = null;
    answer(response);
  }

  #lost(): void {
    const open = [...this.#open];
    this.#open.fill(null);
    for (const answer of open) answer?.(null);
  }
}
