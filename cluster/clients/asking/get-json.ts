// HTTP for what Minos asks many times a second. `node:http` takes three times the processor time for
// such a question, and `fetch` more.
import type { Address } from "../../names.js";
import { pooledRequester, textOf, type Line } from "./asker.js";
import { openSocket } from "./open-socket.js";

interface Response {
  readonly status: number;
  readonly body: string;
}

const maxHeadBytes = 2 ** 16;
const maxBodyBytes = 64 * 2 ** 20;

const ask = pooledRequester(openLine);

/** Like `getText`. It also rejects if the document is not JSON. */
export async function getJson(address: Address, path: string, signal: AbortSignal): Promise<unknown> {
  return JSON.parse(await getText(address, path, signal)) as unknown;
}

/**
 * Gets a document over HTTP/1.1, on a connection that stays open. The server must send
 * `Content-Length`. Rejects if the status is not 200, if the connection fails, or when `signal` aborts.
 */
export async function getText(address: Address, path: string, signal: AbortSignal): Promise<string> {
  const { status, body } = await ask(address, path, signal);
  if (status !== 200) throw new Error(`${path} answers ${status}: ${body.slice(0, 200)}`);
  return body;
}

async function openLine(address: Address, signal: AbortSignal): Promise<Line<string, Response>> {
  let waiting: { resolve(response: Response): void; reject(error: Error): void } | null = null;
  let reader = new ResponseReader();
  const socket = await openSocket(address, signal, {
    onBytes(bytes) {
      if (waiting === null) throw new Error("the server sent bytes that nothing had asked for");
      const response = reader.take(bytes);
      if (response === null) return;
      if (reader.closes) socket.destroy();
      waiting.resolve(response);
      [waiting, reader] = [null, new ResponseReader()];
    },
    onEnd: (error) => waiting?.reject(error),
  });
  return {
    socket,
    query: (path) =>
      new Promise((resolve, reject) => {
        waiting = { resolve, reject };
        socket.write(`GET ${path} HTTP/1.1\r\nHost: ${textOf(address)}\r\n\r\n`);
      }),
  };
}

/** Reads one response (RFC 9112). */
class ResponseReader {
  /** The server will not answer again on this connection. */
  closes = false;
  #head = "";
  #status = 0;
  #body: Buffer | null = null;
  #filled = 0;

  /** Returns the response once it is whole. */
  take(bytes: Buffer): Response | null {
    let from = 0;
    if (this.#body === null) {
      const before = this.#head.length;
      const own = bytes.indexOf("\r\n\r\n");
      this.#head += bytes.toString("latin1", 0, own < 0 ? bytes.length : own + 4);
      const end = this.#head.indexOf("\r\n\r\n");
      if (end < 0 && this.#head.length > maxHeadBytes) throw new Error("the server's answer is not HTTP");
      if (end < 0) return null;
      this.#body = this.#bodyFor(this.#head.slice(0, end + 2));
      from = end + 4 - before;
    }
    this.#filled += bytes.copy(this.#body, this.#filled, from);
    return this.#filled < this.#body.length ? null : { status: this.#status, body: this.#body.toString() };
  }

  #bodyFor(head: string): Buffer {
    this.#status = Number(/^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1]);
    this.closes = /^HTTP\/1\.0|\nconnection: *close/i.test(head);
    const length = Number(/\ncontent-length: *(\d+)\r/i.exec(head)?.[1]);
    if (Number.isNaN(this.#status)) throw new Error("the server's answer is not HTTP");
    if (Number.isNaN(length)) throw new Error(`the server answers ${this.#status} without a Content-Length`);
    if (length > maxBodyBytes) throw new Error(`the server answers with more than ${maxBodyBytes} bytes`);
    return Buffer.allocUnsafe(length);
  }
}
