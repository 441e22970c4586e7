// HTTP/1 (RFC 9112). A kind is a method and a route, such as "POST /orders/?/items".
import {
  ignored,
  lineAt,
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

/** Reads the chunk of a body that begins at `start`. Returns null if it is not complete. */
function chunkAt(bytes: Buffer, start: number): { readonly end: number; readonly isLast: boolean } | null {
  const line = lineAt(bytes, start);
  if (line === null) return null;

  const size = Number.parseInt(line.text, 16);
  if (!(size >= 0)) throw new Error("this is no chunk of HTTP");
  if (size > 0) return line.end + size + 2 > bytes.length ? null : { end: line.end + size + 2, isLast: false };

  const trailersEnd = bytes.indexOf("\r\n\r\n", line.end - 2);
  return trailersEnd < 0 ? null : { end: trailersEnd + 4, isLast: true };
}

/** The length of a message with its body, or null if the body is not complete. */
function lengthOf(head: string, bytes: Buffer): number | null {
  if (!isChunked(head)) {
    const length = head.length + Number(headerOf(head, "content-length") ?? 0);
    return length > bytes.length ? null : length;
  }

  let chunk = chunkAt(bytes, head.length);
  while (chunk?.isLast === false) chunk = chunkAt(bytes, chunk.end);
  return chunk?.end ?? null;
}

/** A body that says "nothing", such as `[]` or `null`, is no longer than this. */
const maxEmptyBodyLength = 5;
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
    const length = head === null ? null : lengthOf(head, bytes);
    if (head === null || length === null) return null;

    const [, method, path = ""] = /^([A-Z]+) ([^? ]*)/.exec(head) ?? [];
    if (method === undefined) throw new Error("this is no request of HTTP");

    // The services of AWS, such as SQS, have one path, and name the action elsewhere.
    const formField = /(?:^|&)Action=(\w+)/.exec(bytes.toString("latin1", head.length, length))?.[1];
    const action = headerOf(head, "x-amz-target") ?? formField ?? "";
    const kind = `${method} ${nameWithoutValues(path)} ${action}`.trim();
    this.#unanswered.push(kind);
    return { length, message: { type: "request", kind } };
  }

  server(bytes: Buffer, timeMs: number): Frame | null {
    if (this.#stream !== null) return this.#partOfStream(bytes, this.#stream);
    const head = headOf(bytes);
    if (head === null) return null;

    const status = Number(head.split(" ", 2)[1]?.slice(0, 3));
    if (status === 101 || Number.isNaN(status)) throw new Error("the connection speaks another protocol from here on");
    if (status < 200) return { length: head.length };

    const [kind = ""] = this.#unanswered;
    const hasBody = !kind.startsWith("HEAD ") && status !== 204 && status !== 304;
    this.#answerBeganMs ??= timeMs;
    const hasEvents =
      timeMs - this.#answerBeganMs > minStreamMs ||
      headerOf(head, "content-type")?.startsWith("text/event-stream") === true;
    const hasLength = headerOf(head, "content-length") !== undefined;
    const isStream = hasBody && !hasLength && (hasEvents || !isChunked(head));
    const length = hasBody && !isStream ? lengthOf(head, bytes) : head.length;
    if (length === null) return null;

    this.#unanswered.shift();
    this.#answerBeganMs = null;
    if (isStream)
      this.#stream = {
        message: hasEvents ? { type: "push", kind: `event of ${kind}` } : ignored,
        isChunked: isChunked(head),
      };
    const hasData = status < 300 && length > head.length + maxEmptyBodyLength;
    return { length, message: { type: "answer", summary: String(status), hasData } };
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
};
