// A minimal HTTP client for the documents that Minos fetches many times a second, such as statuses. `node:http` takes
// three times the processor time for such a request, and `fetch` even more.
import type { Address } from "../../names.js";
import { pooledRequester, textOf, type PooledConnection } from "./pooled-requester.js";
import { openSocket } from "./open-socket.js";

interface Response {
  readonly status: number;
  readonly body: string;
}

const maxHeadBytes = 2 ** 16;
const maxBodyBytes = 64 * 2 ** 20;

const get = pooledRequester(openConnection);

/** Gets a document as `getText` does, and parses it. Also rejects if the document is not JSON. */
export async function getJson(address: Address, path: string, signal: AbortSignal): Promise<unknown> {
  return JSON.parse(await getText(address, path, signal)) as unknown;
}

/**
 * Gets a document over HTTP/1.1, on a connection that stays open. The server must send
 * `Content-Length`. Rejects if the status is not 200, if the connection fails, or when `signal` aborts.
 */
export async function getText(address: Address, path: string, signal: AbortSignal): Promise<string> {
  const { status, body } = await get(address, path, signal);
  if (status !== 200) throw new Error(`${path} answers ${status}: ${body.slice(0, 200)}`);
  return body;
}

async function openConnection(address: Address, signal: AbortSignal): Promise<PooledConnection<string, Response>> {
  // `waiting` settles the promise of the request under way. It is null between requests.
  let waiting: { resolve(response: Response): void; reject(error: Error): void } | null = null;
  let reader = new ResponseReader();
  const socket = await openSocket(address, signal, {
    onBytes(bytes) {
      if (waiting === null) throw new Error("the server sent data although no request was open");
      const response = reader.push(bytes);
      if (response === null) return;

      if (reader.serverCloses) socket.destroy();
      waiting.resolve(response);
      waiting = null;
      reader = new ResponseReader();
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

/** The empty line between the head of a response and its body. */
const endOfHead = "\r\n\r\n";
const statusLine = /^HTTP\/1\.[01] (\d{3})/;
const announcesClose = /^HTTP\/1\.0|\nconnection: *close/i;
const contentLength = /\ncontent-length: *(\d+)\r/i;

/** Reads one response (RFC 9112), which may arrive in any number of pieces. */
class ResponseReader {
  /** Whether the server closes the connection after this response, so that it must not be reused. */
  serverCloses = false;
  #head = "";
  #status = 0;
  /** Null until the head is complete. */
  #body: Buffer | null = null;
  #bodyBytesRead = 0;

  /** Adds the next piece. Returns the response once it is complete. */
  push(bytes: Buffer): Response | null {
    let bodyOffset = 0;
    if (this.#body === null) {
      const earlierLength = this.#head.length;
      const endInPiece = bytes.indexOf(endOfHead);
      this.#head += bytes.toString("latin1", 0, endInPiece < 0 ? bytes.length : endInPiece + endOfHead.length);

      // The empty line may begin in one piece and end in the next, so it is searched again in the whole head so far.
      const end = this.#head.indexOf(endOfHead);
      if (end < 0 && this.#head.length > maxHeadBytes) throw new Error("the server's answer is not HTTP");
      if (end < 0) return null;
      const bodyLength = this.#parseHead(this.#head.slice(0, end + "\r\n".length));
      this.#body = Buffer.allocUnsafe(bodyLength);
      bodyOffset = end + endOfHead.length - earlierLength;
    }

    this.#bodyBytesRead += bytes.copy(this.#body, this.#bodyBytesRead, bodyOffset);
    return this.#bodyBytesRead < this.#body.length ? null : { status: this.#status, body: this.#body.toString() };
  }

  /** Sets `#status` and `serverCloses` from the head, and returns the length of the body. */
  #parseHead(head: string): number {
    this.#status = Number(statusLine.exec(head)?.[1]);
    this.serverCloses = announcesClose.test(head);
    const length = Number(contentLength.exec(head)?.[1]);

    if (Number.isNaN(this.#status)) throw new Error("the server's answer is not HTTP");
    if (Number.isNaN(length)) throw new Error(`the server answers ${this.#status} without a Content-Length`);
    if (length > maxBodyBytes) throw new Error(`the server answers with more than ${maxBodyBytes} bytes`);
    return length;
  }
}
