// A minimal gRPC client on one HTTP/2 connection (RFC 9113). `@grpc/grpc-js` takes ten times the processor time, which
// is more than etcd itself needs. Here a call takes at most one write to the socket, and nothing is ever sent twice.
//
// HTTP/2 carries frames: a header of nine bytes (length 3, type 1, flags 1, stream 4), and a payload. Each call is one
// stream:
//
//   client:  HEADERS (the method)   DATA (the request)
//   server:  HEADERS                DATA (the answer)    HEADERS (trailers, with `grpc-status`)
//
// A gRPC message has a prefix of five bytes: a flag for compression, and its length. Flow control allows each side to
// send only as many bytes of DATA as the other side's window, both for each stream and for the whole connection.
// oxlint-disable-next-line typescript/triple-slash-reference -- hpack.js brings no types.
/// <reference path="../../../common/hpack.d.ts" />
import type { Socket } from "node:net";
import hpack from "hpack.js";
import { openSocket, textOf, type Address } from "../../../cluster/index.js";
import { encode, Message, type Fields } from "./protobuf.js";

const frame = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, window: 8, continuation: 9 } as const;
const flag = { acknowledge: 1, endStream: 1, endHeaders: 4, padded: 8, priority: 32 } as const;
const setting = { tableSize: 1, initialWindow: 4 } as const;
const frameHeaderBytes = 9;
const messagePrefixBytes = 5;
/** A setting is an id of two bytes and a value of four. */
const settingBytes = 6;
const maxPayloadBytes = 16_384;
/** The window of each side until it announces another. */
const initialWindow = 65_535;
/** The window that this client grants, so large that the server never waits. */
const largeWindow = 2 ** 30;
/** The highest id of a stream. It also serves as the mask for the 31 bits of such an id, or of a window's increment. */
const maxStreamId = 2 ** 31 - 1;
/** A limit far above any real answer: etcd stores no value above 1.5 MiB, and Minos reads only a few keys at once. */
const maxAnswerBytes = 16 * 2 ** 20;
/**
 * The client delays its answer to a ping until a later call, and usually answers only one ping in this time. The server
 * sends a ping after each request unless its last ping is still unanswered, so prompt answers would double the number
 * of frames.
 */
const pingsEveryMs = 1_000;

/** The names of gRPC's status codes, by number. */
const statusNames = (
  "OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED " +
  "FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED"
).split(" ");

interface Call {
  readonly stream: number;
  /** The part of the request that the server has no room for yet. */
  unsent: Buffer;
  /** A second request, which waits for the first piece of the answer. */
  followUp: Fields | undefined;
  /** How much of its window the stream has used: the bytes that it has sent, minus the server's increments. */
  used: number;
  /** The bytes of the answer so far. */
  answer: Buffer | null;
  /** Gets each piece of the answer, if the method streams. */
  readonly onStream: ((piece: Buffer) => void) | undefined;
  resolve(answer: Message): void;
  reject(error: Error): void;
}

export class Channel {
  /**
   * If true, all calls of one turn of the event loop leave in one write, at the end of that turn. That saves system
   * calls on a channel that many clients share.
   */
  gathersCalls = false;
  readonly #calls = new Map<number, Call>();
  readonly #headersByPath = new Map<string, Buffer>();
  /** Frames for the next write. */
  #outgoing: Buffer[] = [];
  /** The start of a frame whose rest has not arrived yet. */
  #unread: Buffer | null = null;
  /** A block of headers that awaits a CONTINUATION frame. `ends` says whether the block ends its stream. */
  #partialHeaders: { readonly bytes: Buffer; readonly ends: boolean } | null = null;
  /** The last trailers that said OK. Nearly all trailers are the same bytes, so they need not be decoded again. */
  #lastOkTrailers: Buffer | null = null;
  #nextStream = 1;
  /** How many more bytes of DATA the server accepts on the whole connection. */
  #connectionWindow = initialWindow;
  /** The window with which each stream begins. */
  #streamWindow = initialWindow;
  /** The bytes of DATA that have arrived since this client last renewed the connection's window. */
  #received = 0;
  #unansweredPing: Buffer | null = null;
  #pingAnsweredAtMs = 0;
  /** The server has sent GOAWAY: it finishes the accepted calls, and takes no new ones. */
  #isGoingAway = false;
  /** Called at each GOAWAY. The owner of a call that never ends by itself, such as a watch, may then hang up. */
  onGoAway = (): void => undefined;
  /** Called when the server's SETTINGS arrive, for which `open` waits. */
  #onSettings = (): void => undefined;

  private constructor(
    readonly socket: Socket,
    private readonly authority: string,
  ) {}

  /** Resolves when the server has answered, because a proxy or a paused process accepts connections too. */
  static async open(address: Address, signal: AbortSignal): Promise<Channel> {
    let fail: (error: Error) => void = () => undefined;
    const socket = await openSocket(address, signal, {
      onBytes: (bytes) => channel.#receive(bytes),
      onEnd(error) {
        fail(error);
        for (const call of channel.#calls.values()) call.reject(new Error("Connection dropped", { cause: error }));
      },
    });
    const channel: Channel = new Channel(socket, textOf(address));

    const abort = (): void => void socket.destroy(signal.reason as Error);
    signal.addEventListener("abort", abort, { once: true });
    await new Promise<void>((resolve, reject) => {
      channel.#onSettings = resolve;
      fail = reject;
      channel.#sendPreface();
    }).finally(() => signal.removeEventListener("abort", abort));
    return channel;
  }

  /** False if the connection has ended, or the server takes no more calls on it. */
  get isOpen(): boolean {
    return this.socket.writable && !this.#isGoingAway && this.#nextStream < maxStreamId;
  }

  /**
   * Sends a request. `method` is a path such as `/etcdserverpb.KV/Put`.
   * Rejects with the server's status, such as `UNAVAILABLE: etcdserver: no leader`, or when the connection ends.
   * For a method that streams, `onStream` gets each piece and must copy what it keeps. The answer is then empty.
   * `followUp` is sent on the same stream when the first piece has come.
   */
  call(method: string, request: Fields, onStream?: Call["onStream"], followUp?: Fields): Promise<Message> {
    if (!this.isOpen) return Promise.reject(new Error("Connection dropped"));
    const unsent = withPrefix(request);

    return new Promise((resolve, reject) => {
      const call: Call = {
        stream: this.#nextStream,
        unsent,
        followUp,
        used: 0,
        answer: null,
        onStream,
        resolve,
        reject,
      };
      // The streams that a client opens have odd numbers.
      this.#nextStream += 2;
      this.#calls.set(call.stream, call);

      if (this.gathersCalls && this.#outgoing.length === 0) setImmediate(() => this.#flush());
      if (this.#unansweredPing !== null && performance.now() - this.#pingAnsweredAtMs >= pingsEveryMs)
        this.#answerPing();
      this.#queue(frame.headers, flag.endHeaders, call.stream, this.#headersOf(method));
      this.#queueData(call);
      if (!this.gathersCalls) this.#flush();
    });
  }

  #sendPreface(): void {
    // A table size of 0 forbids the server to compress headers with a dynamic table, so most blocks need not be decoded.
    const settings = Buffer.alloc(2 * settingBytes);
    settings.writeUInt16BE(setting.tableSize, 0);
    settings.writeUInt16BE(setting.initialWindow, settingBytes);
    settings.writeUInt32BE(largeWindow, settingBytes + 2);

    this.#outgoing.push(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    this.#queue(frame.settings, 0, 0, settings);
    this.#queueWindowUpdate(largeWindow);
    this.#flush();
  }

  #headersOf(path: string): Buffer {
    let block = this.#headersByPath.get(path);
    if (block === undefined) {
      const request = { ":method": "POST", ":scheme": "http", ":path": path, ":authority": this.authority };
      block = encodeHeaders({ ...request, "content-type": "application/grpc", te: "trailers" });
      this.#headersByPath.set(path, block);
    }
    return block;
  }

  #answerPing(): void {
    if (this.#unansweredPing === null) return;
    this.#queue(frame.ping, flag.acknowledge, 0, this.#unansweredPing);
    this.#unansweredPing = null;
    this.#pingAnsweredAtMs = performance.now();
  }

  /** Queues as much of the call's request as the windows allow. */
  #queueData(call: Call): void {
    for (;;) {
      const room = Math.min(
        call.unsent.length,
        maxPayloadBytes,
        this.#connectionWindow,
        this.#streamWindow - call.used,
      );
      if (room <= 0) return;
      const isLast = room === call.unsent.length;
      this.#queue(
        frame.data,
        isLast && call.followUp === undefined ? flag.endStream : 0,
        call.stream,
        isLast ? call.unsent : call.unsent.subarray(0, room),
      );
      call.unsent = isLast ? noBytes : call.unsent.subarray(room);
      call.used += room;
      this.#connectionWindow -= room;
    }
  }

  #queueFollowUp(call: Call): void {
    if (call.followUp === undefined) return;
    call.unsent = Buffer.concat([call.unsent, withPrefix(call.followUp)]);
    call.followUp = undefined;
    this.#queueData(call);
  }

  /** Lets the server send this many more bytes on the connection. */
  #queueWindowUpdate(bytes: number): void {
    const increment = Buffer.alloc(4);
    increment.writeUInt32BE(bytes);
    this.#queue(frame.window, 0, 0, increment);
  }

  #queue(type: number, flags: number, stream: number, payload: Buffer): void {
    const head = Buffer.allocUnsafe(frameHeaderBytes);
    // The length takes three bytes and the type the fourth, so both are written as one number.
    head.writeUInt32BE(256 * payload.length + type, 0);
    head.writeUInt8(flags, 4);
    head.writeUInt32BE(stream, 5);
    this.#outgoing.push(head, payload);
  }

  #flush(): void {
    if (this.#outgoing.length === 0) return;
    this.socket.write(Buffer.concat(this.#outgoing));
    this.#outgoing = [];
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#unread === null ? chunk : Buffer.concat([this.#unread, chunk]);
    let offset = 0;
    while (offset + frameHeaderBytes <= bytes.length) {
      const lengthAndType = bytes.readUInt32BE(offset);
      const length = lengthAndType >>> 8;
      if (length > maxPayloadBytes) throw new Error("the server does not speak HTTP/2");
      const end = offset + frameHeaderBytes + length;
      if (end > bytes.length) break;

      const flags = bytes.readUInt8(offset + 4);
      const stream = bytes.readUInt32BE(offset + 5) & maxStreamId;
      this.#onFrame(lengthAndType & 0xff, flags, stream, bytes.subarray(offset + frameHeaderBytes, end));
      offset = end;
    }
    this.#unread = offset === bytes.length ? null : Buffer.from(bytes.subarray(offset));

    // A server that shuts down waits for the answer to its ping, so that answer is not delayed.
    if (this.#isGoingAway) this.#answerPing();
    this.#flush();
  }

  #onFrame(type: number, flags: number, stream: number, payload: Buffer): void {
    const call = this.#calls.get(stream);
    const isAcknowledgement = (flags & flag.acknowledge) !== 0;
    switch (type) {
      case frame.data:
        return this.#onDataFrame(call, flags, payload);
      case frame.headers:
      case frame.continuation:
        return this.#onHeadersFrame(call, type, flags, payload);
      case frame.window:
        return this.#onWindowUpdate(call, stream, payload.readUInt32BE(0) & maxStreamId);
      case frame.reset:
        return this.#end(call, new Error(`RST_STREAM with code ${payload.readUInt32BE(0)}`));
      case frame.goAway:
        return this.#goAway(payload.readUInt32BE(0) & maxStreamId);
      case frame.settings:
        if (!isAcknowledgement) this.#onSettingsFrame(payload);
        return;
      case frame.ping:
        if (!isAcknowledgement) this.#onPing(payload);
    }
  }

  /** Widens the window of a stream, or for the stream 0 that of the whole connection, and sends what now fits. */
  #onWindowUpdate(call: Call | undefined, stream: number, increment: number): void {
    if (stream === 0) this.#connectionWindow += increment;
    else if (call !== undefined) call.used -= increment;
    for (const openCall of this.#calls.values()) this.#queueData(openCall);
  }

  /** Answers the previous ping, if it is still open, and keeps this one for later. */
  #onPing(payload: Buffer): void {
    if (this.gathersCalls && this.#outgoing.length === 0) setImmediate(() => this.#flush());
    this.#answerPing();
    this.#unansweredPing = Buffer.from(payload);
  }

  #onSettingsFrame(payload: Buffer): void {
    for (let offset = 0; offset + settingBytes <= payload.length; offset += settingBytes)
      if (payload.readUInt16BE(offset) === setting.initialWindow) this.#streamWindow = payload.readUInt32BE(offset + 2);
    this.#queue(frame.settings, flag.acknowledge, 0, noBytes);
    for (const call of this.#calls.values()) this.#queueData(call);
    this.#onSettings();
  }

  #onDataFrame(call: Call | undefined, flags: number, payload: Buffer): void {
    this.#received += payload.length;
    if (this.#received > largeWindow / 2) {
      this.#queueWindowUpdate(this.#received);
      this.#received = 0;
    }

    if (call === undefined) return;
    const content = contentOf(flags & flag.padded, payload);
    call.onStream?.(content);
    this.#queueFollowUp(call);
    // A stream's pieces are not collected. Its answer is an empty message, so that the call ends as any other does.
    call.answer = call.onStream === undefined ? Buffer.concat([call.answer ?? noBytes, content]) : emptyMessage;
    if (call.answer.length > maxAnswerBytes) throw new Error(`an answer has more than ${maxAnswerBytes} bytes`);
    if ((flags & flag.endStream) !== 0) this.#end(call, new Error("etcd's answer has no gRPC status"));
  }

  #onHeadersFrame(call: Call | undefined, type: number, flags: number, payload: Buffer): void {
    const earlier = type === frame.continuation ? this.#partialHeaders : null;
    const bytes = earlier === null ? contentOf(flags, payload) : Buffer.concat([earlier.bytes, payload]);
    const ends = earlier?.ends ?? (flags & flag.endStream) !== 0;
    this.#partialHeaders = (flags & flag.endHeaders) === 0 ? { bytes: Buffer.from(bytes), ends } : null;
    if (this.#partialHeaders !== null || !ends || call === undefined) return;

    // The complete block ends the stream, so it holds the trailers.
    const error = this.#errorIn(bytes);
    if (error !== null) return this.#end(call, error);
    const { answer } = call;
    if (answer === null || !isOneMessage(answer))
      return this.#end(call, new Error("etcd's answer does not hold exactly one gRPC message"));
    this.#end(call, new Message(answer, messagePrefixBytes));
  }

  #errorIn(trailers: Buffer): Error | null {
    if (this.#lastOkTrailers?.equals(trailers) === true) return null;
    const headers = decodeHeaders(trailers);
    const status = headers.get("grpc-status") ?? "no gRPC status";
    if (status !== "0")
      return new Error(`${statusNames[Number(status)] ?? status}: ${unescape(headers.get("grpc-message") ?? "")}`);
    this.#lastOkTrailers = Buffer.from(trailers);
    return null;
  }

  #goAway(lastAcceptedStream: number): void {
    this.#isGoingAway = true;
    this.onGoAway();
    for (const call of this.#calls.values())
      if (call.stream > lastAcceptedStream) this.#end(call, new Error("Connection dropped: GOAWAY"));
    if (this.#calls.size === 0) this.socket.destroy();
  }

  #end(call: Call | undefined, result: Message | Error): void {
    if (call === undefined) return;
    this.#calls.delete(call.stream);
    if (result instanceof Error) call.reject(result);
    else call.resolve(result);
    // After GOAWAY, the server waits for its connections to close before it stops. So this one closes with its last
    // call.
    if (this.#isGoingAway && this.#calls.size === 0) this.socket.destroy();
  }
}

const noBytes = Buffer.alloc(0);
const emptyMessage = Buffer.alloc(messagePrefixBytes);

const withoutTable = { table: { maxSize: 0 } };

/** Plain literals cost the server the least time. */
function encodeHeaders(headers: Readonly<Record<string, string>>): Buffer {
  const compressor = hpack.compressor.create(withoutTable);
  compressor.write(Object.entries(headers).map(([name, value]) => ({ name, value, neverIndex: true, huffman: false })));
  return compressor.read();
}

/** Throws for a malformed block. */
function decodeHeaders(block: Buffer): ReadonlyMap<string, string> {
  const decompressor = hpack.decompressor.create(withoutTable);
  decompressor.write(block);
  decompressor.execute();

  const headers = new Map<string, string>();
  for (let field = decompressor.read(); field !== null; field = decompressor.read())
    headers.set(field.name, field.value);
  return headers;
}

function withPrefix(request: Fields): Buffer {
  const bytes = encode(request);
  const message = Buffer.allocUnsafe(messagePrefixBytes + bytes.length);
  // The message is not compressed.
  message.writeUInt8(0, 0);
  message.writeUInt32BE(bytes.length, 1);
  message.set(bytes, messagePrefixBytes);
  return message;
}

/** Whether the bytes are exactly one gRPC message, without compression. */
const isOneMessage = (bytes: Buffer): boolean =>
  bytes.length >= messagePrefixBytes && bytes[0] === 0 && bytes.readUInt32BE(1) === bytes.length - messagePrefixBytes;

/** A frame's payload without padding and priority. */
function contentOf(flags: number, payload: Buffer): Buffer {
  if ((flags & (flag.padded | flag.priority)) === 0) return payload;
  const padding = (flags & flag.padded) === 0 ? null : payload.readUInt8(0);
  const paddingLengthBytes = padding === null ? 0 : 1;
  const priorityBytes = (flags & flag.priority) === 0 ? 0 : 5;
  const from = paddingLengthBytes + priorityBytes;
  return payload.subarray(from, payload.length - (padding ?? 0));
}
