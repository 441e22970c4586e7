// HTTP/1 (RFC 9112). A kind is a method and a route, such as "POST /orders/?/items".
import { textOf } from "../../outside-service/request.js";
import { unavailable } from "./http-errors.js";
import {
  ignored,
  lineAt,
  LostPlace,
  nameWithoutValues,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
} from "./protocol.js";

const headerOf = (head: string, name: string): string | undefined =>
  new RegExp(`^${name}: *(.*)`, "im").exec(head)?.[1];

function headOf(bytes: Buffer): string | null {
  const end = bytes.indexOf("\r\n\r\n");
  return end < 0 ? null : bytes.toString("latin1", 0, end + 4);
}

const isChunked = (head: string): boolean => /chunked/i.test(headerOf(head, "transfer-encoding") ?? "");

interface Chunk {
  readonly data: Buffer;
  readonly end: number;
  readonly isLast: boolean;
}

/** Reads the chunk of a body that begins at `start`. Returns null if it is not complete. */
function chunkAt(bytes: Buffer, start: number): Chunk | null {
  const line = lineAt(bytes, start);
  if (line === null) return null;

  const size = Number.parseInt(line.text, 16);
  if (!(size >= 0)) throw new LostPlace("this is no chunk of HTTP");

  const data = bytes.subarray(line.end, line.end + size);
  if (size > 0) return line.end + size + 2 > bytes.length ? null : { data, end: line.end + size + 2, isLast: false };

  const trailersEnd = bytes.indexOf("\r\n\r\n", line.end - 2);
  return trailersEnd < 0 ? null : { data, end: trailersEnd + 4, isLast: true };
}

/** The body of a message without its framing, and where the message ends. Null if the body is not complete. */
function bodyOf(head: string, bytes: Buffer): { readonly data: Buffer; readonly end: number } | null {
  if (!isChunked(head)) {
    const end = head.length + Number(headerOf(head, "content-length") ?? 0);
    return end > bytes.length ? null : { data: bytes.subarray(head.length, end), end };
  }

  const parts: Buffer[] = [];
  let chunk = chunkAt(bytes, head.length);
  for (; chunk?.isLast === false; chunk = chunkAt(bytes, chunk.end)) parts.push(chunk.data);
  return chunk && { data: Buffer.concat(parts), end: chunk.end };
}

/** A body that says "nothing" is no longer than this, even if it is compressed. */
const maxEmptyBodyBytes = 128;
/** Matches a text of JSON without any value, such as `[]` or `{"jobs": [], "next": null}`, and a short word such as `OK`. */
const emptyBody = /^(?:(?:[\s[\]{},]|"[^"]*"\s*:|""|null|false|0)*|\w{1,4}\s?)$/;

export function saysNothing(body: Buffer, encoding: string | undefined): boolean {
  if (body.length > maxEmptyBodyBytes) return false;

  const text = body.length === 0 ? "" : textOf(body, encoding);
  return text !== null && emptyBody.test(text);
}

/** The services of AWS, such as SQS, have one path, and name the action in the header `x-amz-target` or in the body. */
export function kindOfRequest(
  method: string,
  target: string,
  actionInHeader: string | undefined,
  body: Buffer,
): string {
  const [path = ""] = target.split("?", 1);
  const action = actionInHeader ?? /(?:^|&)Action=(\w+)/.exec(body.toString("latin1"))?.[1] ?? "";
  return `${method} ${nameWithoutValues(path)} ${action}`.trim();
}

/** A body whose chunks keep coming for this long is a stream of events, as that of a watch is. */
const minStreamMs = 500;

class HttpDecoder implements Decoder {
  #answerBeganMs: number | null = null;
  /** The kinds of the unanswered requests. */
  readonly #unanswered: string[] = [];
  /** Set while the server sends a body that has no foreseeable end. Each part of it is this message. */
  #stream: { readonly message: Message; readonly isChunked: boolean } | null = null;

  caller(bytes: Buffer): Frame | null {
    const head = headOf(bytes);
    const body = head === null ? null : bodyOf(head, bytes);
    if (head === null || body === null) return null;

    const [, method, target = ""] = /^([A-Z]+) (\S*)/.exec(head) ?? [];
    if (method === undefined) throw new LostPlace("this is no request of HTTP");
    if (method === "CONNECT") throw new Error("the connection is a tunnel from here on");

    const kind = kindOfRequest(method, target, headerOf(head, "x-amz-target"), body.data);
    this.#unanswered.push(kind);
    const refusals = [unavailable(head, headerOf(head, "connection") ?? "", body.end)];
    return { length: body.end, message: { type: "request", kind, refusals } };
  }

  server(bytes: Buffer, timeMs: number): Frame | null {
    if (this.#stream !== null) return this.#partOfStream(bytes, this.#stream);
    const head = headOf(bytes);
    if (head === null) return null;

    const status = Number(/^HTTP\/1\.\d (\d{3})/.exec(head)?.[1]);
    if (Number.isNaN(status)) throw new LostPlace("this is no answer of HTTP");
    if (status === 101) throw new Error("the connection speaks another protocol from here on");
    if (status < 200) return { length: head.length };

    const [kind = ""] = this.#unanswered;
    const hasBody = !kind.startsWith("HEAD ") && status !== 204 && status !== 304;
    this.#answerBeganMs ??= timeMs;
    const hasEvents =
      timeMs - this.#answerBeganMs > minStreamMs ||
      headerOf(head, "content-type")?.startsWith("text/event-stream") === true;
    const hasLength = headerOf(head, "content-length") !== undefined;
    const isStream = hasBody && !hasLength && (hasEvents || !isChunked(head));
    const body = hasBody && !isStream ? bodyOf(head, bytes) : { data: Buffer.alloc(0), end: head.length };
    if (body === null) return null;

    this.#unanswered.shift();
    this.#answerBeganMs = null;
    if (isStream)
      this.#stream = {
        message: hasEvents ? { type: "push", kind: `event of ${kind}` } : ignored,
        isChunked: isChunked(head),
      };
    const hasData = status < 300 && !saysNothing(body.data, headerOf(head, "content-encoding"));
    return { length: body.end, message: { type: "answer", summary: String(status), hasData } };
  }

  #partOfStream(bytes: Buffer, stream: { readonly message: Message; readonly isChunked: boolean }): Frame | null {
    const part = stream.isChunked ? chunkAt(bytes, 0) : { end: bytes.length, isLast: false };
    if (part === null) return null;

    if (part.isLast) this.#stream = null;
    return { length: part.end, message: part.isLast ? ignored : stream.message };
  }
}

export const http: Protocol = {
  recognises: (bytes, side) => side === "caller" && /^[A-Z]+ \S+ HTTP\/1/.test(bytes.toString("latin1", 0, 8_192)),
  createDecoder: () => new HttpDecoder(),
  isRead: (kind) => /^(?:GET|HEAD) /.test(kind),
};
