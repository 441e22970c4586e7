// HTTP/2 without TLS, and gRPC on top of it. The streams of a connection overlap, so each answer names its request by its stream.
//
// A plain request or answer is complete at the end of its stream, and has the same kind as in HTTP/1. A call of gRPC is a request
// as soon as its first message is complete, because the server may then act. Its answer is the status at the end of the stream.
// A call that streams may never end. So its first message from the server is its answer, and all further messages count by themselves:
//
//   unary    HEADERS DATA(request)                    HEADERS DATA HEADERS(answer)
//   stream   HEADERS DATA(request) DATA(one-way)      HEADERS DATA(answer) DATA(push) DATA(push) HEADERS
import { textOf } from "../../outside-service/request.js";
import { GrpcMessages, isGrpc, isReadingCall, kindOfCall, summaryOfStatus } from "./grpc.js";
import { http, kindOfRequest, saysNothing } from "./http.js";
import { unavailableCall, unavailableRequest, type ConnectionState, type HeaderBlock } from "./http2-errors.js";
import { frameAt, frameTypes, hasHeaders, headerReader, tableSizeIn } from "./http2-frames.js";
import type { HeaderFields, Http2Frame } from "./http2-frames.js";
import { valuesOfProtobuf } from "./protobuf.js";
import {
  ignored,
  LostPlace,
  type Decoder,
  type Frame,
  type IsKnownKind,
  type Protocol,
  type Side,
} from "./protocol.js";

const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const defaultTableSize = 4_096;
const maxOpenStreams = 10_000;
const maxBodyBytes = 65_536;
/** Matches the headers of the protocol itself, which hold no value of the application, although some look like a generated key. */
const technicalHeader = /^(?::(?!path)|grpc-|content-|accept|user-agent$|te$|date$|authorization$)/;

/** What a frame has completed. */
type Said = Omit<Frame, "length"> | undefined;

/** What one side has sent on a stream. */
class Half {
  readonly headers = new Map<string, string>();
  readonly messages = new GrpcMessages();
  body: Buffer = Buffer.alloc(0);

  get valuesOfHeaders(): readonly string[] {
    return [...this.headers].flatMap(([name, value]) => (technicalHeader.test(name) ? [] : `${name}: ${value}`));
  }

  get valuesOfBody(): readonly string[] {
    if (/^application\/(?:x-)?proto/.test(this.headers.get("content-type") ?? "")) return valuesOfProtobuf(this.body);

    const encoding = this.headers.get("content-encoding");
    return [(encoding === undefined ? null : textOf(this.body, encoding)) ?? this.body.toString("latin1")];
  }
}

class Stream {
  readonly halves: Readonly<Record<Side, Half>> = { caller: new Half(), server: new Half() };
  readonly hasEnded: Record<Side, boolean> = { caller: false, server: false };
  /** The kind of the request, once it is complete. */
  kind: string | undefined;
  isAnswered = false;

  constructor(readonly id: number) {}

  get status(): string | undefined {
    return this.halves.server.headers.get(":status");
  }

  get path(): string {
    return this.halves.caller.headers.get(":path") ?? "";
  }

  get isCall(): boolean {
    return isGrpc(this.halves.caller.headers.get("content-type"));
  }

  answer(summary: string, hasData: boolean, values: readonly string[] = []): Said {
    if (this.kind === undefined || this.isAnswered) return undefined;

    this.isAnswered = true;
    const message = { type: "answer", summary, hasData, correlation: this.id } as const;
    return { message, values: [...values, ...this.halves.server.valuesOfHeaders] };
  }
}

class Http2Decoder implements Decoder {
  readonly #readHeaders = { caller: headerReader(), server: headerReader() };
  readonly #streams = new Map<number, Stream>();
  readonly #connection: ConnectionState = {
    hasServerSettings: false,
    unconfirmedTableSize: undefined,
    droppedStreams: new Set(),
  };
  #hasPreface = false;
  #lastStream = 0;
  #lastBlock: HeaderBlock = { fields: [] };
  /** The incomplete plain request to which all of the caller's latest frames belong, from its headers on. */
  #unbroken: { readonly stream: number; length: number } | null = null;

  constructor(private readonly isKnownKind: IsKnownKind) {}

  get refusableLength(): number {
    return this.#unbroken?.length ?? 0;
  }

  caller(bytes: Buffer): Frame | null {
    if (this.#hasPreface) return this.#read("caller", bytes);
    if (bytes.length < preface.length) return null;
    if (bytes.toString("latin1", 0, preface.length) !== preface) throw new Error("the caller speaks no HTTP/2");

    this.#hasPreface = true;
    return { length: preface.length, message: ignored, values: [] };
  }

  server(bytes: Buffer): Frame | null {
    return this.#read("server", bytes);
  }

  /** Reads as many frames of one stream as follow each other, so that a break loses the whole of a message where it can. */
  #read(side: Side, bytes: Buffer): Frame | null {
    const first = frameAt(bytes, 0);
    if (first === null) return null;

    let length = 0;
    for (let frame: Http2Frame | null = first; frame?.stream === first.stream; frame = frameAt(bytes, length)) {
      const said = this.#take(side, frame, frame.end - length);
      length = frame.end;
      if (said !== undefined) return { ...said, length };
    }
    return { length, message: ignored, values: [] };
  }

  #take(side: Side, frame: Http2Frame, length: number): Said {
    const fields = hasHeaders(frame) ? this.#readHeaders[side](frame.payload) : [];
    if (side === "caller") this.#noteCallerFrame(frame, fields, length);
    else this.#noteServerFrame(frame);

    const stream = this.#streams.get(frame.stream);
    if (stream === undefined) return undefined;
    if (frame.type === frameTypes.reset) return this.#reset(side, stream);
    if (frame.type !== frameTypes.headers && frame.type !== frameTypes.data) return undefined;

    // An informational answer, such as 100, precedes the real one.
    if (fields[0]?.[0] === ":status" && fields[0][1].startsWith("1")) return undefined;
    for (const [name, value] of fields) stream.halves[side].headers.set(name, value);
    stream.hasEnded[side] ||= frame.endsStream;
    if (stream.hasEnded.server) this.#streams.delete(stream.id);

    const data = frame.type === frameTypes.data ? frame.payload : Buffer.alloc(0);
    if (!stream.isCall) return side === "caller" ? this.#request(stream, data) : answerTo(stream, data);

    this.#unbroken = side === "caller" ? null : this.#unbroken;
    return side === "caller" ? this.#call(stream, data, length) : this.#answerToCall(stream, data);
  }

  #noteCallerFrame(frame: Http2Frame, fields: HeaderFields, length: number): void {
    const { type, stream } = frame;
    if (this.#unbroken?.stream === stream) this.#unbroken.length += length;
    else this.#unbroken = null;

    const tableSize = type === frameTypes.settings ? tableSizeIn(frame) : undefined;
    if (tableSize !== undefined && tableSize < defaultTableSize) this.#connection.unconfirmedTableSize = tableSize;
    if (type !== frameTypes.headers) return;

    this.#lastBlock.next = { fields };
    this.#lastBlock = this.#lastBlock.next;
    if (stream <= this.#lastStream) return;
    if (this.#streams.size >= maxOpenStreams) throw new LostPlace("too many streams are open");

    this.#lastStream = stream;
    this.#streams.set(stream, new Stream(stream));
    this.#unbroken = { stream, length };
  }

  #noteServerFrame(frame: Http2Frame): void {
    this.#connection.hasServerSettings = true;
    if (hasHeaders(frame)) this.#connection.unconfirmedTableSize = undefined;
  }

  #reset(side: Side, stream: Stream): Said {
    this.#streams.delete(stream.id);
    stream.hasEnded.server = true;
    return side === "server"
      ? stream.answer("error RST_STREAM", false)
      : { message: { type: "cancel", correlation: stream.id }, values: [] };
  }

  #request(stream: Stream, data: Buffer): Said {
    const half = stream.halves.caller;
    addToBody(half, data);
    if (!stream.hasEnded.caller) return undefined;

    const length = this.refusableLength;
    const refusals = length === 0 ? [] : [unavailableRequest(this.#connection, stream, length, this.#lastBlock)];
    this.#unbroken = null;

    const { headers, body } = half;
    stream.kind = kindOfRequest(headers.get(":method") ?? "", stream.path, headers.get("x-amz-target"), body);
    const message = { type: "request", kind: stream.kind, correlation: stream.id, refusals } as const;
    return { message, values: [...half.valuesOfBody, ...half.valuesOfHeaders] };
  }

  #call(stream: Stream, data: Buffer, length: number): Said {
    const half = stream.halves.caller;
    if (!half.messages.add(data)) return undefined;

    const values = half.messages.takeValues();
    if (stream.kind !== undefined)
      return { message: { type: "request", kind: `message to ${stream.kind}`, isOneWay: true }, values };

    stream.kind = kindOfCall(stream.path);
    const refusals = [unavailableCall(this.#connection, stream, length)];
    const message = { type: "request", kind: stream.kind, correlation: stream.id, refusals } as const;
    return { message, values: [...values, ...half.valuesOfHeaders] };
  }

  #answerToCall(stream: Stream, data: Buffer): Said {
    const { messages, headers } = stream.halves.server;
    const hasNewMessage = messages.add(data);
    const pushedKind = `message of ${kindOfCall(stream.path)}`;

    if (stream.isAnswered || stream.kind === undefined)
      return hasNewMessage ? { message: { type: "push", kind: pushedKind }, values: messages.takeValues() } : undefined;

    // Nothing on the wire marks a method that streams, until a second message comes, or one before the caller has finished.
    const streams = hasNewMessage && (messages.count > 1 || !stream.hasEnded.caller || this.isKnownKind(pushedKind));
    if (!streams && !stream.hasEnded.server) return undefined;

    const values = messages.takeValues();
    const summary = streams ? "OK" : summaryOfStatus(headers.get("grpc-status"));
    return stream.answer(summary, summary === "OK" && values.length > 0, values);
  }
}

function addToBody(half: Half, data: Buffer): void {
  if (half.body.length < maxBodyBytes) half.body = Buffer.concat([half.body, data]);
}

/** Takes the next part of the answer to a plain request. */
function answerTo(stream: Stream, data: Buffer): Said {
  const half = stream.halves.server;
  const { headers } = half;
  if (stream.isAnswered && data.length > 0)
    return { message: { type: "push", kind: `event of ${stream.kind}` }, values: [data.toString("latin1")] };

  addToBody(half, data);
  const hasEvents = headers.get("content-type")?.startsWith("text/event-stream") === true;
  if (!stream.hasEnded.server && !hasEvents) return undefined;

  const hasData = Number(stream.status) < 300 && !saysNothing(half.body, headers.get("content-encoding"));
  return stream.answer(stream.status ?? "an answer", hasData, half.valuesOfBody);
}

/** A server may send its settings before the caller has said anything. */
const beginsWithSettings = (bytes: Buffer): boolean =>
  bytes.length >= 9 &&
  bytes.readUIntBE(0, 3) % 6 === 0 &&
  bytes.readUInt16BE(3) === frameTypes.settings << 8 &&
  bytes.readUInt32BE(5) === 0;

export const http2: Protocol = {
  recognises: (bytes, side) =>
    side === "caller" ? bytes.toString("latin1", 0, 14) === preface.slice(0, 14) : beginsWithSettings(bytes),
  createDecoder: (isKnownKind) => new Http2Decoder(isKnownKind),
  isRead: (kind) => isReadingCall(kind) || http.isRead?.(kind) === true,
};
